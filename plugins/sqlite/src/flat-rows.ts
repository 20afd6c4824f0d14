import { isAscii } from "node:buffer";
import { FieldKind } from "@mqb/json";
import { type Bound, type Encoder, type Kind, RowText, type RowWriter } from "@mqb/sql";

/** Far below the longest string. */
const TOGETHER = 1 << 24;

export interface FlatStatement {
  readonly encoders: readonly Encoder[];
  /** For each value, whether its encoder gives a string without escapes back as it is. */
  readonly keepsTexts: readonly boolean[];
  run(values: readonly Bound[]): Promise<void>;
}

/** The values of all rows in one list. Their texts are decoded together: a call into Node for each costs more than its insert. */
export class FlatRows implements RowWriter {
  private readonly statement: FlatStatement;
  private readonly values: Bound[] = [];
  private readonly text = new RowText();
  /** Of each text: which value it is, and where it ends. */
  private readonly places: number[] = [];
  private failure: unknown;

  constructor(statement: FlatStatement) {
    this.statement = statement;
  }

  field(value: number, kind: Kind, bytes: Buffer, start: number, end: number): void {
    const { statement, values, text } = this;
    if (kind === FieldKind.string && statement.keepsTexts[value] && text.copy(bytes, start + 1, end - 1)) {
      this.places.push(values.push(null) - 1, text.length);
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

  async execute(): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const { values, places } = this;
    const bytes = this.text.bytes.subarray(0, this.text.length);
    const all = bytes.length <= TOGETHER && isAscii(bytes) ? bytes.toString("latin1") : undefined;
    for (let i = 0, from = 0; i < places.length; i += 2) {
      const to = places[i + 1]!;
      values[places[i]!] = all === undefined ? bytes.toString("utf8", from, to) : all.slice(from, to);
      from = to;
    }
    await this.statement.run(values);
  }
}
