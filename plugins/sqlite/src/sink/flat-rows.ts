import { isAscii } from "node:buffer";
import { FieldKind } from "@mqb/json";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type Bound, type BulkWriter, copyVerbatim, type Duplicates, type Encoder, type Kind } from "@mqb/sql/unstable";

/** Well below the maximum string length. */
const MAX_DECODE_BYTES = 1 << 24;

export interface FlatStatement {
  readonly encoders: readonly Encoder[];
  /** For each value, whether its encoder leaves a string without escapes unchanged. */
  readonly storesVerbatim: readonly boolean[];
  run(values: readonly Bound[]): Promise<Duplicates>;
}

/**
 * Collects the values of all rows in one array. Strings are decoded together, because decoding each costs more than
 * inserting it.
 */
export class FlatRows implements BulkWriter {
  private readonly statement: FlatStatement;
  private readonly values: Bound[] = [];
  private readonly text = new GrowingBuffer();
  /** The value index and end offset of each string. */
  private readonly offsets: number[] = [];
  private failure: unknown;

  constructor(statement: FlatStatement) {
    this.statement = statement;
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    const { statement, values, text } = this;
    if (kind === FieldKind.string && statement.storesVerbatim[value] && copyVerbatim(text, bytes, start + 1, end - 1)) {
      this.offsets.push(values.push(null) - 1, text.length);
      return;
    }
    try {
      values.push(statement.encoders[value]!(kind, bytes, start, end));
    } catch (error) {
      this.failure ??= error;
    }
  }

  bound(_value: number, bound: Bound): void {
    this.values.push(bound);
  }

  async execute(): Promise<Duplicates> {
    if (this.failure !== undefined) throw this.failure;
    const { values, offsets } = this;
    const bytes = this.text.written();
    const all = bytes.length <= MAX_DECODE_BYTES && isAscii(bytes) ? bytes.toString("latin1") : undefined;
    for (let i = 0, from = 0; i < offsets.length; i += 2) {
      const to = offsets[i + 1]!;
      values[offsets[i]!] = all === undefined ? bytes.toString("utf8", from, to) : all.slice(from, to);
      from = to;
    }
    return await this.statement.run(values);
  }
}
