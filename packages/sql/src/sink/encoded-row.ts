import type { Bound, Encoder, Kind, RowWriter } from "../contract.ts";

/** Takes the values of a row one by one. */
export type ValueTaker = Pick<RowWriter, "field" | "bound">;

/** Makes what is bound of them, a row at a time. Throws what the encoders throw. */
export class EncodedRow implements ValueTaker {
  private encoders: readonly Encoder[] = [];
  private row: Bound[] = [];

  /** The row that is filled from now on. */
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
