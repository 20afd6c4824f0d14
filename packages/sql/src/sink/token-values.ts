import { isUtf8 } from "node:buffer";
import type { MessageBatch } from "@mqb/core/plugin";
import { FieldKind } from "@mqb/json";
import { PayloadFields } from "@mqb/sdk";
import type { Bound, Encoder, Kind } from "../contract.ts";
import { errors } from "../errors.ts";
import type { ValueSource } from "../statement/parse.ts";
import { EncodedRow, type ValueTaker } from "./encoded-row.ts";

interface Binding {
  readonly encoders: readonly Encoder[];
  text(value: number, text: string): Bound;
}

/** The values of the tokens of one statement, found in the bytes of a payload in one pass. */
export class TokenValues {
  private readonly sources: readonly ValueSource[];
  private readonly binding: Binding;
  private readonly fields: PayloadFields;
  /** For each token the number of its field; -1 where it is none of the payload. */
  private readonly numbers: readonly number[];
  private readonly encoded = new EncodedRow();

  constructor(sources: readonly ValueSource[], binding: Binding) {
    this.sources = sources;
    this.binding = binding;
    const paths: (readonly string[])[] = [];
    this.numbers = sources.map((source) => (source.from === "payload" ? paths.push(source.path) - 1 : -1));
    this.fields = new PayloadFields(paths);
  }

  /** One value for each token; what is not there is null. `isText`: of the whole batch. Throws a `permanent` error. */
  of(batch: MessageBatch, index: number, isText: boolean): Bound[] {
    const row = this.encoded.begin(this.binding.encoders);
    this.write(batch, index, isText, this.encoded);
    return row;
  }

  /** The same, handed over one by one. */
  write(batch: MessageBatch, index: number, isText: boolean, taker: ValueTaker): void {
    const { fields, sources } = this;
    fields.select(batch, index);
    if (fields.json && !isText && !isUtf8(batch.payload(index))) throw errors.NOT_AN_OBJECT({ what: "not UTF-8" });
    for (let i = 0; i < sources.length; i++) {
      const source = sources[i]!;
      if (source.from === "metadata") {
        const text = batch.metadata(index).get(source.key);
        taker.bound(i, text === undefined ? null : this.binding.text(i, text));
      } else this.field(i, taker);
    }
  }

  private field(token: number, taker: ValueTaker): void {
    const { json, spans } = this.fields;
    const at = json ? this.fields.spanIndex(this.numbers[token]!) : -1;
    const kind = at < 0 ? FieldKind.null : (spans!.kinds[at] as Kind);
    if (kind === FieldKind.null) taker.bound(token, null);
    else taker.field(token, kind, json!, spans!.starts[at]!, spans!.ends[at]!);
  }
}
