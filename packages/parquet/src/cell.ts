import { type BatchFields, FieldKind, JsonNumber, type JsonValue, numberText, parseJson, readString } from "@mqb/json";
import type { PlainReader } from "./plain-values.ts";

/** The value of a top-level field, as a range of its payload. Loops reuse one instance, so that they allocate nothing. */
export class Cell {
  kind: (typeof FieldKind)[keyof typeof FieldKind] = FieldKind.absent;
  bytes: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;

  get isString(): boolean {
    return this.kind === FieldKind.string;
  }

  /** Moves to a field of the current message. Returns `false` if that is absent or null. */
  select(fields: BatchFields, field: number): boolean {
    this.kind = fields.kind(field) as Cell["kind"];
    this.bytes = fields.bytes;
    this.start = fields.start(field);
    this.end = fields.end(field);
    return this.kind !== FieldKind.absent && this.kind !== FieldKind.null;
  }

  read<T>(reader: PlainReader<T> | undefined): T | undefined {
    const quote = this.isString ? 1 : 0;
    return reader?.(this.bytes, this.start + quote, this.end - quote);
  }

  parse(): JsonValue {
    const { kind, bytes, start, end } = this;
    if (kind === FieldKind.string) return readString(bytes, start, end);
    if (kind === FieldKind.number) return new JsonNumber(numberText(bytes, start, end));
    return parseJson(bytes.subarray(start, end));
  }
}
