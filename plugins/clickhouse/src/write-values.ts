/** Rewrites the values that ClickHouse would read as something other than what the input means. */
import { JsonNumber, type JsonObject, type JsonValue, writeJson } from "@mqb/json";
import type { Metadata } from "@mqb/sdk";
import {
  type ColumnDescription,
  type ColumnType,
  InvalidValue,
  isJsonNull,
  JSON_NULLS,
  readBoolean,
  readBytes,
  readJson,
  type StringRule,
  type TableDescription,
  toInferredValue,
  valueFitsInferred,
} from "@mqb/sdk/tables";
import { columnName } from "./column-names.ts";
import { hasBinaryLeaves, hasMark, leafType } from "./column-types.ts";
import { type Inference, inferenceOf } from "./inferred-columns.ts";
import { stringOf } from "./row.ts";
import { type Column, misfit, type Table } from "./table.ts";
import { toServerDate, toServerTimestamp } from "./times.ts";
import {
  type Converter,
  compileLeaves,
  holdsBytes,
  isDateTime,
  isStructured,
  localZone,
  type ParsedType,
  parseType,
} from "./types.ts";
import { isRounded, ROUNDINGS } from "./validate.ts";

const NUMERIC = /^(?:U?Int\d|Decimal|B?Float)/;
const BIT_STRING = /^bit(?: varying)?(?:\(\d+\))?$/;

export function describedColumn(source: TableDescription | undefined, name: string): ColumnDescription | undefined {
  return source?.columns.find((column) => column.name === name || columnName(column.name) === name);
}

/**
 * Returns a function that converts the rows of one input table. It returns its argument if nothing changes, and throws
 * `MQB_REJECTED` for a value that has no counterpart in its column.
 * @param rule Set if the route may widen inferred columns. A value of another type is then not left to the server to convert.
 */
export function rowConverter(
  source: TableDescription | undefined,
  table: Table,
  rule: StringRule | undefined,
  target: string,
): (row: JsonObject, metadata?: Metadata) => JsonObject {
  const untyped = source?.untyped === true;
  const converters = [...table.columns.values()].flatMap((column) => {
    const described = describedColumn(source, column.name);
    const inference = rule && inferenceOf(column, described, rule);
    const convert = inference
      ? inferredConverter(inference)
      : columnConverter(column, described, untyped && !described, table);
    if (!convert) return [];
    const convertValue: Converter = (value) => {
      try {
        return convert(value);
      } catch (error) {
        throw error instanceof InvalidValue ? misfit(column, error.message, target) : error;
      }
    };
    return { name: column.name, convertValue };
  });
  return (row, metadata) => {
    let result = metadata?.has(JSON_NULLS) ? withJsonNulls(row, metadata, table) : undefined;
    for (const { name, convertValue } of converters) {
      const value = row.get(name) ?? null;
      const converted = value === null ? null : convertValue(value);
      if (converted !== value) (result ??= new Map(row)).set(name, converted);
    }
    return result ?? row;
  };
}

function inferredConverter({ type, rule }: Inference): Converter {
  return (value) => {
    if (!valueFitsInferred(type, rule, value)) throw new InvalidValue("the type was inferred from earlier rows");

    // The server also reads a quoted number, and an unchanged row need not be encoded again.
    const converted = toInferredValue(type, value);
    const written = value instanceof JsonNumber ? value.text : value;
    return converted instanceof JsonNumber && converted.text === written ? value : converted;
  };
}

/** Keeps the JSON value `null` distinct from SQL NULL in the columns that hold JSON text. */
function withJsonNulls(row: JsonObject, metadata: Metadata, { columns }: Table): Map<string, JsonValue> {
  const isJsonText = (name: string) =>
    isJsonNull(metadata, name) && parseType(columns.get(name)?.type ?? "").name === "String";
  return new Map(Array.from(row, ([name, value]) => [name, value === null && isJsonText(name) ? "null" : value]));
}

function columnConverter(
  column: Column,
  described: ColumnDescription | undefined,
  untyped: boolean,
  table: Table,
): Converter | undefined {
  const type = parseType(column.type);
  const isSerialized = described?.type.kind === "json" && described.type.serialized === true;
  const isNested = described?.type.kind === "json" || described?.type.kind === "array";
  const isJsonValue = described ? isNested : hasMark(column, "json") && hasMark(column, "inferred") && !untyped;
  if (isJsonValue && !isStructured(type))
    return holdsBytes(type) && !isSerialized ? (value) => writeJson(value).toString() : undefined;
  const isHex = described ? described.type.kind === "json" && hasBinaryLeaves(described) : hasMark(column, "binary");
  const leaves = compileLeaves(column.type, (leaf) =>
    isHex && holdsBytes(leaf) ? bytesConverter({ kind: "binary" }, leaf) : leafConverter(described, leaf, table),
  );
  const convert: Converter = leaves ?? ((value) => value);
  if (isStructured(type) && (untyped || isSerialized))
    return (value) => (value === "" ? null : convert(readJson(value, { kind: "json", serialized: true })));
  if (!untyped || holdsBytes(type)) return leaves;
  const isFlag = /^(?:Bool|U?Int8)$/.test(type.name);
  return (value) => {
    if (value === "") return null;
    const isBoolean = isFlag && typeof value === "string" && /^(?:t|true|f|false)$/i.test(value);
    return isBoolean ? readBoolean(value.toLowerCase()) : convert(value);
  };
}

function leafConverter(
  described: ColumnDescription | undefined,
  leaf: ParsedType,
  { timezone, isLenient }: Table,
): Converter | undefined {
  const source = described && leafType(described.type);
  if (isDateTime(leaf)) {
    const isUtc = source?.kind === "timestamp" && source.utc && localZone(leaf, timezone) !== undefined;
    return (value) => (typeof value === "string" ? toServerTimestamp(value, isUtc) : value);
  }
  if (leaf.name === "Date" || leaf.name === "Date32")
    return (value) => (typeof value === "string" ? toServerDate(value) : value);

  switch (source?.kind) {
    case "boolean":
      return readBoolean;
    case "binary":
      return bytesConverter(source, leaf);
    case "integer":
    case "decimal":
    case "float":
      return isLenient ? undefined : floatConverter(source, leaf);
    case "string":
    case undefined:
      if (source && leaf.name === "FixedString") return (value) => fixedString(value, Number(leaf.args[0]));
      if (!NUMERIC.test(leaf.name)) return undefined;
      return BIT_STRING.test(described?.native?.type ?? "") ? bitsToNumber : rejectPadded;
    default:
      return undefined;
  }
}

function bytesConverter(source: Extract<ColumnType, { kind: "binary" }>, leaf: ParsedType): Converter {
  return (value) => {
    const bytes = readBytes(value, source);
    if (leaf.name === "FixedString" && bytes.length !== Number(leaf.args[0]))
      throw new InvalidValue(`it has ${bytes.length} bytes`);
    if (holdsBytes(leaf)) return stringOf(bytes);
    if (leaf.name === "UUID") return bytes.toString("hex");
    // MySQL's BIT is a number.
    if (source.latin1 && NUMERIC.test(leaf.name)) return JsonNumber.of(BigInt(`0x0${bytes.toString("hex")}`));
    throw new InvalidValue("it is binary");
  };
}

/** A typed number means exactly its digits, so its fraction must not be rounded either. */
function floatConverter(source: ColumnType, { name }: ParsedType): Converter | undefined {
  const round = ROUNDINGS.get(name);
  if (!round || (source.kind === "float" && (name === "Float64" || name === `Float${source.bits}`))) return undefined;
  return (value) => {
    if (isRounded(value instanceof JsonNumber ? value.text : String(value), round))
      throw new InvalidValue("it has more digits than the type stores");
    return value;
  };
}

function fixedString(value: JsonValue, length: number): JsonValue {
  if (typeof value === "string" && Buffer.byteLength(value) < length)
    throw new InvalidValue("it would be padded with zero bytes");
  return value;
}

/** PostgreSQL emits a bit string as its binary digits. */
function bitsToNumber(value: JsonValue): JsonValue {
  if (typeof value !== "string" || !/^[01]+$/.test(value)) throw new InvalidValue("it is not a string of bits");
  return JsonNumber.of(BigInt(`0b${value}`));
}

/** A leading zero or plus sign marks a code or a phone number. */
function rejectPadded(value: JsonValue): JsonValue {
  if (typeof value === "string" && /^(?:\+\d|-?0\d)/.test(value))
    throw new InvalidValue("a number cannot keep its leading zero or plus sign");
  return value;
}
