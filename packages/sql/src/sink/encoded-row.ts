import type { Bound, Encoder, Kind, RowWriter } from "../contract.ts";

/** Receives the values of a row in order. */
export type ValueWriter = Pick<RowWriter, "field" | "bound">;

/** Encodes the values of one row at a time. Propagates encoder errors. */
export class EncodedRow implements ValueWriter {
  private encoders: readonly Encoder[] = [];
  private row: Bound[] = [];

  /** Starts a new row and returns it. */
  begin(encoders: readonly Encoder[]): Bound[] {
    this.encoders = encoders;
    return (this.row = new Array<Bound>(encoders.length));
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    this.row[value] = this.encoders[value]!(kind, bytes, start, end);
  }

  bound(value: number, bound: Bound): void {
    this.row[value] = bound;
  }
}
