import { GrowingBuffer } from "@mqb/sdk/unstable";
import { isElement, type PgType } from "../convert.ts";

/** The binary format of a JSON type is its text, after a version byte if it has one. */
export interface JsonType {
  readonly oid: number;
  readonly version?: number;
}

const JSON_TYPES: ReadonlyMap<string, JsonType> = new Map([
  ["pg_catalog.json", { oid: 114 }],
  ["pg_catalog.jsonb", { oid: 3802, version: 1 }],
]);
const INT32_BYTES = 4;
/** The number of dimensions, the flag for NULLs, the element type, and the length and first index of the dimension. */
const HEADER_BYTES = 5 * INT32_BYTES;
const NULL_LENGTH = -1;

/** Returns `undefined` unless a parameter for values of `type` is a `json[]` or a `jsonb[]`. */
export function jsonTypeOf(type: PgType): JsonType | undefined {
  return isElement(type) ? JSON_TYPES.get(type.base) : undefined;
}

/** An array of JSON values in the server's binary format. In an array literal, each quote would need an escape. */
export class JsonArray {
  private readonly type: JsonType;
  private readonly out = new GrowingBuffer(HEADER_BYTES);
  private count = 0;

  constructor(type: JsonType) {
    this.type = type;
    this.out.length = HEADER_BYTES;
  }

  add(bytes: Buffer, start: number, end: number): void {
    const { out, type } = this;
    this.beginElement(end - start + (type.version === undefined ? 0 : 1));
    if (type.version !== undefined) out.byte(type.version);
    out.copy(bytes, start, end);
  }

  addText(text: string | null | undefined): void {
    if (text == null) {
      this.beginElement(NULL_LENGTH);
      return;
    }

    const bytes = Buffer.from(text);
    this.add(bytes, 0, bytes.length);
  }

  written(): Buffer {
    const bytes = this.out.written();
    for (const [i, field] of [1, 1, this.type.oid, this.count, 1].entries()) bytes.writeInt32BE(field, i * INT32_BYTES);
    return bytes;
  }

  private beginElement(length: number): void {
    const { out } = this;
    out.length = out.reserve(INT32_BYTES).writeInt32BE(length, out.length);
    this.count++;
  }
}
