import { type BatchFields, type JsonObject, type JsonValue, readString } from "@mqb/json";
import { readFloat } from "@mqb/sdk/tables";
import type { ColumnSource, SchemaElement } from "hyparquet-writer";
import { Cell } from "./cell.ts";
import { type FieldType, isScalar } from "./field-type.ts";
import { leafOf } from "./leaf.ts";
import type { PlainReader } from "./plain-values.ts";

const SAMPLE_SIZE = 1000;
const BACKSLASH = 0x5c;
/** The prototype of converted structs. It has no `__proto__` accessor, and unlike `null` it keeps objects compact. */
const NO_MEMBERS: object = Object.create(null) as object;

type Converter = (value: JsonValue) => unknown;

/** The rows of one row group. */
export interface ScannedRows {
  /** Has scanned the rows, which are all in one buffer. */
  readonly finder: BatchFields;
  readonly count: number;
}

/** Converts one column to the input of the Parquet library. The schema has already ensured that its values fit. */
export class Column {
  /** The column and its descendants, depth first. */
  readonly elements: readonly SchemaElement[];
  private readonly name: string;
  private readonly field: number;
  private readonly isText: boolean;
  private readonly read: PlainReader | undefined;
  private readonly convert: Converter;

  /** @param field The index of its path in the finder. */
  constructor(name: string, type: FieldType, field: number) {
    this.name = name;
    this.field = field;
    this.elements = elementsOf(name, type);
    this.isText = type.kind === "string";
    this.read = isScalar(type) ? leafOf(type).read : undefined;
    this.convert = converterOf(type);
  }

  /** The values are converted when the library reaches the column, so that only one column is in memory. */
  source(rows: ScannedRows): ColumnSource {
    const { name, read, convert } = this;
    if (this.isText) return this.textSource(rows);

    if (this.elements.some(({ type }) => type === "DOUBLE" || type === "FLOAT")) {
      const data = this.values(rows, read, convert);
      // The library's dictionaries do not distinguish 0 from -0.
      return data.some(hasNegativeZero) ? { name, data, encoding: "PLAIN" } : { name, data };
    }
    return withLazyData({ name }, () => this.values(rows, read, convert));
  }

  private textSource(rows: ScannedRows): ColumnSource {
    const { name, convert } = this;
    const step = Math.ceil(rows.count / SAMPLE_SIZE);
    const sample = this.values(rows, repeatedText(), convert, step).filter((text) => text !== null);
    if (new Set(sample).size < 0.95 * sample.length)
      return withLazyData({ name, encoding: "RLE_DICTIONARY" }, () => this.values(rows, repeatedText(), convert));

    // Given strings, the library would allocate an `ArrayBuffer` for each.
    const toBytes: Converter = (value) => Buffer.from(convert(value) as string);
    return withLazyData({ name, encoding: "PLAIN" }, () => this.values(rows, textViews(rows.finder.bytes), toBytes));
  }

  private values(
    { finder, count }: ScannedRows,
    read: PlainReader | undefined,
    convert: Converter,
    step = 1,
  ): unknown[] {
    const cell = new Cell();
    const values = new Array<unknown>(Math.ceil(count / step));
    for (let index = 0; index < values.length; index++) {
      finder.at(index * step);
      values[index] = cell.select(finder, this.field) ? (cell.read(read) ?? convert(cell.parse())) : null;
    }
    return values;
  }
}

function withLazyData(source: Omit<ColumnSource, "data">, values: () => unknown[]): ColumnSource {
  return {
    ...source,
    get data() {
      return values();
    },
  };
}

/** Returns a reader of the strings in one buffer that decodes a repeated string only once. */
function repeatedText(): PlainReader<string> {
  const byHash = new Map<number, { readonly start: number; readonly length: number; readonly text: string }>();
  return (bytes, start, end) => {
    let hash = 0;
    for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + bytes[at]!) & 0x3fff_ffff;

    const length = end - start;
    const known = byHash.get(hash);
    if (known?.length === length && areEqual(bytes, known.start, start, length)) return known.text;
    const text = readString(bytes, start - 1, end + 1);
    byHash.set(hash, { start, length, text });
    return text;
  };
}

function areEqual(bytes: Buffer, first: number, second: number, length: number): boolean {
  for (let at = 0; at < length; at++) if (bytes[first + at] !== bytes[second + at]) return false;
  return true;
}

/** Returns a reader of the strings in this buffer that have no escapes. */
function textViews({ buffer, byteOffset }: Buffer): PlainReader<Uint8Array> {
  return (bytes, start, end) => {
    for (let at = start; at < end; at++) if (bytes[at] === BACKSLASH) return undefined;
    return new Uint8Array(buffer, byteOffset + start, end - start);
  };
}

function elementsOf(name: string, type: FieldType): SchemaElement[] {
  const element = { name, repetition_type: "OPTIONAL" } as const;
  if (isScalar(type)) return [{ ...element, ...leafOf(type).element }];
  if (type.kind === "struct") {
    const descendants = [...type.fields].flatMap(([key, inner]) => elementsOf(key, inner));
    return [{ ...element, num_children: type.fields.size }, ...descendants];
  }
  return [
    { ...element, converted_type: "LIST", num_children: 1 },
    { name: "list", repetition_type: "REPEATED", num_children: 1 },
    ...elementsOf("element", type.element),
  ];
}

function converterOf(type: FieldType): Converter {
  const convert = valueConverter(type);
  // Other types accept an empty string only as an empty CSV cell.
  const hasEmptyValue = type.kind === "string" || type.kind === "json" || type.kind === "binary";
  return (value) => (value === null || (value === "" && !hasEmptyValue) ? null : convert(value));
}

function valueConverter(type: FieldType): Converter {
  if (type.kind === "float" && type.bits === 64) return readFloat;
  if (isScalar(type)) return leafOf(type).convert;
  if (type.kind === "array") {
    const item = converterOf(type.element);
    return (value) => (value as readonly JsonValue[]).map(item);
  }

  const members = new Map(Array.from(type.fields, ([name, inner]) => [name, converterOf(inner)]));
  return (value) => {
    const struct = Object.create(NO_MEMBERS) as Record<string, unknown>;
    for (const [name, member] of value as JsonObject) struct[name] = members.get(name)?.(member);
    return struct;
  };
}

function hasNegativeZero(value: unknown): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return Object.is(value, -0);
  return (Array.isArray(value) ? value : Object.values(value)).some(hasNegativeZero);
}
