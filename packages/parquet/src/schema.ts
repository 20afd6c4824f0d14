import type { ColumnDescription, ColumnType } from "@mqb/core/plugin";
import {
  isJsonArray,
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  writeJson,
} from "@mqb/json";
import type { SchemaElement } from "hyparquet-writer";
import { decimalDigits, decimalLeaf, type Leaf, leafOf, MAX_PRECISION } from "./column-types.ts";
import { parquetErrors } from "./errors.ts";

const MAX_COLUMNS = 4096;
/** An object with more distinct keys, or a deeper value, is stored as JSON. */
const MAX_FIELDS = 256;
const MAX_DEPTH = 24;
const LONE_SURROGATE = /\p{Surrogate}/u;
const PLAIN_NUMBER = /^-?(\d+)(?:\.(\d+))?$/;

/**
 * Parses the payload of one row.
 * @throws A `permanent` error unless it is a JSON object without duplicate keys.
 */
export function parseRow(payload: Uint8Array): JsonObject {
  let row: JsonValue;
  try {
    row = parseJson(payload, { duplicateKeys: "reject" });
  } catch (cause) {
    throw parquetErrors.INVALID_ROW({ reason: "it is not valid JSON" }, { cause });
  }
  if (!isJsonObject(row)) throw parquetErrors.INVALID_ROW({ reason: "it is not a JSON object" });
  return row;
}

/**
 * Returns a function that converts serialized JSON to values and Latin-1 bytes to hex, which is how rows are read from
 * Parquet. Returns `undefined` if no column needs that.
 */
export function rowNormalizer(columns: readonly ColumnDescription[]): ((row: JsonObject) => JsonObject) | undefined {
  const encoded = columns.filter(
    ({ type }) => (type.kind === "json" && type.serialized) || (type.kind === "binary" && type.latin1),
  );
  if (encoded.length === 0) return undefined;
  return (row) => {
    const result = new Map(row);
    for (const { name, type } of encoded) {
      const text = row.get(name);
      if (typeof text !== "string") continue;
      try {
        result.set(
          name,
          type.kind === "json"
            ? parseJson(Buffer.from(text), { duplicateKeys: "reject" })
            : Buffer.from(text, "latin1").toString("hex"),
        );
      } catch {
        // SQLite does not validate its JSON columns, so this value stays a string.
      }
    }
    return result;
  };
}

/** The Parquet form of one field. */
export interface Column {
  readonly name: string;
  /** The field and its descendants, depth first. */
  readonly elements: readonly SchemaElement[];
  /** Overrides the encoding that the library would choose. */
  readonly encoding?: "PLAIN";
  /** Converts a value to the input of the Parquet library. */
  convert(value: JsonValue | undefined): unknown;
}

/**
 * Finds a schema that represents every added row exactly. A field keeps its declared type if all of its values fit, and
 * otherwise gets the narrowest type that they do fit. Add all rows before writing the first.
 */
export class RowSchema {
  private readonly fields = new Map<string, Shape>();
  private readonly declared: ReadonlyMap<string, ColumnDescription>;

  constructor(declared: ReadonlyMap<string, ColumnDescription> = new Map()) {
    this.declared = declared;
  }

  get isEmpty(): boolean {
    return this.fields.size === 0;
  }

  /** @throws A `permanent` error if the row's keys cannot become columns. The schema is then unchanged. */
  add(row: JsonObject): void {
    let columns = this.fields.size;
    for (const key of row.keys()) {
      if (this.fields.has(key)) continue;
      if (LONE_SURROGATE.test(key)) throw parquetErrors.INVALID_ROW({ reason: "a key is not valid Unicode" });
      if (++columns > MAX_COLUMNS)
        throw parquetErrors.INVALID_ROW({ reason: `the file would have more than ${MAX_COLUMNS} columns` });
    }
    for (const [key, value] of row) {
      if (!this.fields.has(key)) this.fields.set(key, this.shapeFor(key));
      this.fields.get(key)!.add(value, 0);
    }
  }

  columns(): Column[] {
    // The library's dictionaries do not distinguish 0 from -0.
    const fields = this.isEmpty
      ? Array.from(this.declared.keys(), (name) => [name, this.shapeFor(name)] as const)
      : this.fields;
    return Array.from(fields, ([name, shape]) => ({
      ...shape.column(name),
      ...(shape.hasNegativeZero() && { encoding: "PLAIN" as const }),
    }));
  }

  private shapeFor(name: string): Shape {
    const column = this.declared.get(name);
    return new Shape(column?.native?.system === "parquet" ? undefined : column?.type);
  }
}

function addFields(fields: Map<string, Shape>, object: JsonObject, depth: number): void {
  for (const [key, value] of object) {
    let shape = fields.get(key);
    if (!shape) fields.set(key, (shape = new Shape()));
    shape.add(value, depth);
  }
}

type Kind = "null" | "boolean" | "string" | "number" | "list" | "struct" | "json";

/** Summarizes the values of one field. Values of different kinds make it a JSON column. */
class Shape {
  private kind: Kind = "null";
  private numbers: NumberShape | undefined;
  private item: Shape | undefined;
  private fields: Map<string, Shape> | undefined;
  /** Reset when a value does not fit. */
  private declared: DeclaredType | undefined;

  constructor(type?: ColumnType) {
    if (type?.kind === "json") this.kind = "json";
    else if (type?.kind === "array") [this.kind, this.item] = ["list", new Shape(type.element)];
    else if (type) this.declared = new DeclaredType(type);
  }

  add(value: JsonValue, depth: number): void {
    if (value === null) return;
    if (this.declared?.accepts(value) === false) this.declared = undefined;
    if (this.kind === "json") return;
    const kind = depth > MAX_DEPTH ? "json" : kindOf(value);
    this.kind = this.kind === "null" || this.kind === kind ? kind : "json";
    if (this.kind === "number") (this.numbers ??= new NumberShape()).add(value as JsonNumber);
    else if (this.kind === "list") {
      this.item ??= new Shape();
      for (const item of value as readonly JsonValue[]) this.item.add(item, depth + 1);
    } else if (this.kind === "struct") {
      addFields((this.fields ??= new Map()), value as JsonObject, depth + 1);
      if (this.fields.size > MAX_FIELDS) this.kind = "json";
    }
  }

  hasNegativeZero(): boolean {
    const children = [this.item, ...(this.fields?.values() ?? [])];
    return (
      this.declared?.type.kind === "float" ||
      this.numbers?.hasNegativeZero === true ||
      children.some((child) => child?.hasNegativeZero())
    );
  }

  column(name: string): Column {
    const leaf = this.declared?.leaf();
    const typed = leaf ? column(name, leaf.element, leaf.convert) : this.typed(name);
    // The annotation JSON is completed by the writer; see `ParquetWriter.finish`.
    return typed ?? column(name, { type: "BYTE_ARRAY", logical_type: { type: "JSON" } }, writeJson);
  }

  private typed(name: string): Column | undefined {
    switch (this.kind) {
      case "null":
        return column(name, { type: "INT32", logical_type: { type: "NULL" } }, () => null);
      case "boolean":
        return column(name, { type: "BOOLEAN" }, (value) => value);
      case "string":
        return column(name, { type: "BYTE_ARRAY", converted_type: "UTF8" }, (value) => value);
      case "number":
        return this.numbers!.column(name);
      case "list":
        return listColumn(name, this.item!.column("element"));
      case "struct": {
        const fields = Array.from(this.fields!, ([key, shape]) => shape.column(key));
        // Parquet has no struct without fields.
        return fields.length > 0 ? structColumn(name, fields) : undefined;
      }
      default:
        return undefined;
    }
  }
}

/** A scalar type that the input declares. The scale of an unbounded decimal comes from its values. */
class DeclaredType {
  readonly type: ColumnType;
  private readonly fixed: Leaf | undefined;
  private integerDigits = 0;
  private scale = 0;

  constructor(type: ColumnType) {
    this.type = type;
    this.fixed = leafOf(type);
  }

  accepts(value: JsonValue): boolean {
    if (this.fixed) return this.fixed.convert(value) !== undefined;
    const digits = decimalDigits(value);
    this.integerDigits = Math.max(this.integerDigits, digits?.integer.length ?? Infinity);
    this.scale = Math.max(this.scale, digits?.fraction.length ?? 0);
    return this.integerDigits + this.scale <= MAX_PRECISION;
  }

  leaf(): Leaf {
    return this.fixed ?? decimalLeaf(MAX_PRECISION, this.scale);
  }
}

function kindOf(value: Exclude<JsonValue, null>): Kind {
  if (typeof value === "string") return LONE_SURROGATE.test(value) ? "json" : "string";
  if (typeof value === "boolean") return "boolean";
  if (isJsonArray(value)) return "list";
  if (!isJsonObject(value)) return "number";
  for (const key of value.keys()) if (LONE_SURROGATE.test(key)) return "json";
  return "struct";
}

/** Tracks which numeric types represent all values of a field. */
class NumberShape {
  hasNegativeZero = false;
  private int64 = true;
  private uint64 = true;
  private double = true;
  private integerDigits = 1;
  private scale = 0;

  add(number: JsonNumber): void {
    const { text } = number;
    const plain = PLAIN_NUMBER.exec(text);
    const isInteger = plain !== null && plain[2] === undefined && text !== "-0";
    this.hasNegativeZero ||= text.startsWith("-0") && Number(text) === 0;
    if (!isInteger) this.int64 = this.uint64 = false;
    else if (text.length > 18) {
      const value = text.length > 21 ? 1n << 64n : BigInt(text);
      this.int64 &&= BigInt.asIntN(64, value) === value;
      this.uint64 &&= BigInt.asUintN(64, value) === value;
    } else this.uint64 &&= !text.startsWith("-");
    // Every decimal of up to 15 digits survives a conversion to a double and back.
    if (this.double && (!plain || text.length > 15)) {
      const value = number.toNumber();
      const isExact = Number.isFinite(value) && JsonNumber.of(value).equals(number);
      this.double = isExact && (!isInteger || BigInt(value).toString() === text);
    }
    const digits = plain ?? PLAIN_NUMBER.exec(number.canonical());
    this.integerDigits = Math.max(this.integerDigits, digits?.[1]?.length ?? Infinity);
    this.scale = Math.max(this.scale, digits?.[2]?.length ?? 0);
  }

  column(name: string): Column | undefined {
    const integer = ({ text }: JsonNumber): bigint => BigInt(text);
    if (this.int64) return column(name, { type: "INT64" }, integer);
    if (this.uint64) return column(name, { type: "INT64", converted_type: "UINT_64" }, integer);
    if (this.double) return column(name, { type: "DOUBLE" }, (number: JsonNumber) => number.toNumber());
    const { scale } = this;
    if (this.integerDigits + scale > MAX_PRECISION) return undefined;
    const { element, convert } = decimalLeaf(MAX_PRECISION, scale);
    return column(name, element, convert);
  }
}

function column<T extends JsonValue>(
  name: string,
  type: Omit<SchemaElement, "name">,
  convert: (value: T) => unknown,
  descendants: readonly SchemaElement[] = [],
): Column {
  return {
    name,
    elements: [{ name, repetition_type: "OPTIONAL", ...type }, ...descendants],
    convert: (value) => (value == null ? null : convert(value as T)),
  };
}

function listColumn(name: string, item: Column): Column {
  const convert = (items: readonly JsonValue[]): unknown => items.map((value) => item.convert(value));
  const repeated: SchemaElement = { name: "list", repetition_type: "REPEATED", num_children: 1 };
  return column(name, { converted_type: "LIST", num_children: 1 }, convert, [repeated, ...item.elements]);
}

function structColumn(name: string, fields: readonly Column[]): Column {
  const convert = (object: JsonObject): unknown => {
    const struct = Object.create(null) as Record<string, unknown>;
    for (const field of fields) struct[field.name] = field.convert(object.get(field.name));
    return struct;
  };
  const descendants = fields.flatMap((field) => field.elements);
  return column(name, { num_children: fields.length }, convert, descendants);
}
