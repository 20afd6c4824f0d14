import { JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import type { ColumnDescription, ColumnType, TableDescription } from "@mqb/sdk";
import { quoteName, quoteString, quoteTable } from "./client.ts";
import { parseType } from "./convert.ts";

/** ClickHouse has one type for text and bytes, and its JSON type holds only objects. A comment marks these columns. */
const COMMENTS: Partial<Record<ColumnType["kind"], string>> = { binary: "mqb:hex", json: "mqb:json" };

/** A row of DESCRIBE. */
export interface DescribedColumn {
  readonly name: string;
  readonly type: string;
  readonly comment?: string;
}

export function describeColumn({ name, type, comment }: DescribedColumn): ColumnDescription {
  return {
    name,
    type: markedType(comment) ?? neutralType(type),
    nullable: parseType(type).nullable,
    native: { system: "clickhouse", type },
  };
}

function markedType(comment: string | undefined): ColumnType | undefined {
  if (comment === COMMENTS.binary) return { kind: "binary" };
  return comment === COMMENTS.json ? { kind: "json", serialized: true } : undefined;
}

function neutralType(declared: string): ColumnType {
  const { name, args } = parseType(declared);
  const [, unsigned, width] = /^(U?)Int(\d+)$/.exec(name) ?? [];
  const bits = ([8, 16, 32, 64] as const).find((one) => one === Number(width));
  if (width)
    return bits ? { kind: "integer", bits, unsigned: unsigned === "U" } : { kind: "decimal", precision: 78, scale: 0 };
  switch (name) {
    case "Bool":
      return { kind: "boolean" };
    case "Float32":
    case "Float64":
      return { kind: "float", bits: name === "Float32" ? 32 : 64 };
    case "Decimal":
      return { kind: "decimal", precision: Number(args[0]), scale: Number(args[1]) };
    case "UUID":
      return { kind: "uuid" };
    case "Date":
    case "Date32":
      return { kind: "date" };
    case "DateTime":
    case "DateTime64":
      return { kind: "timestamp", precision: name === "DateTime" ? 0 : Number(args[0]), utc: true };
    case "Array":
      return { kind: "array", element: neutralType(args[0]!) };
    default:
      return { kind: /^(?:Tuple|Map|Nested|JSON|Variant|Dynamic)$/.test(name) ? "json" : "string" };
  }
}

/** Returns the statement that creates a table for the described rows, sorted by their primary key. */
export function createTableStatement(table: string, { columns, primaryKey }: TableDescription): string {
  const definitions = columns.map(({ name, type, nullable, native }) => {
    // An Array cannot be NULL, so a nullable one is stored as JSON text.
    const stored: ColumnType = type.kind === "array" && nullable ? { kind: "json" } : type;
    const isNative = native?.system === "clickhouse";
    const declared = isNative ? native.type : clickHouseType(stored, nullable && !primaryKey.includes(name));
    const comment = /^(?:Nullable\()?String/.test(declared) ? COMMENTS[stored.kind] : undefined;
    return `${quoteName(name)} ${declared}${comment ? ` COMMENT ${quoteString(comment)}` : ""}`;
  });
  const order = `tuple(${primaryKey.map(quoteName).join(", ")})`;
  return `CREATE TABLE IF NOT EXISTS ${quoteTable(table)} (${definitions.join(", ")}) ENGINE = MergeTree ORDER BY ${order}`;
}

function clickHouseType(type: ColumnType, nullable: boolean): string {
  if (type.kind === "array") return `Array(${clickHouseType(type.element, true)})`;
  if (nullable) return `Nullable(${clickHouseType(type, false)})`;
  switch (type.kind) {
    case "boolean":
      return "Bool";
    case "integer":
      return `${type.unsigned ? "U" : ""}Int${type.bits}`;
    case "float":
      return `Float${type.bits}`;
    case "decimal":
      return (type.precision ?? Infinity) > 76 ? "String" : `Decimal(${type.precision}, ${type.scale ?? 0})`;
    case "uuid":
      return "UUID";
    case "date":
      return "Date32";
    case "timestamp":
      return `DateTime64(${type.precision}, 'UTC')`;
    default:
      return "String";
  }
}

type Converter = (value: JsonValue) => JsonValue;

/** Returns a function that rewrites the values that ClickHouse would misread, or `undefined` if there are none. */
export function rowConverter(
  source: TableDescription | undefined,
  columns: ReadonlyMap<string, { readonly comment?: string | undefined }>,
): ((row: JsonObject) => JsonObject) | undefined {
  const converters = new Map<string, Converter>();
  for (const { name, type } of source?.columns ?? []) {
    const isJsonValue = type.kind === "array" || (type.kind === "json" && !type.serialized);
    if (isJsonValue && columns.get(name)?.comment === COMMENTS.json)
      converters.set(name, (value) => writeJson(value).toString());
    else if (type.kind === "boolean") converters.set(name, toBoolean);
    else if (type.kind === "binary" && type.latin1)
      converters.set(name, (value) =>
        typeof value === "string" ? Buffer.from(value, "latin1").toString("hex") : value,
      );
  }
  if (converters.size === 0) return undefined;
  return (row) =>
    new Map(
      Array.from(row, ([name, value]) => [name, value === null ? null : (converters.get(name)?.(value) ?? value)]),
    );
}

function toBoolean(value: JsonValue): JsonValue {
  const text = value instanceof JsonNumber ? value.text : value;
  if (["true", "t", "1", "\u0001"].includes(text as string)) return true;
  return ["false", "f", "0", "\u0000"].includes(text as string) ? false : value;
}
