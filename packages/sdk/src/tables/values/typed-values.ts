/**
 * Reads the payload values of described columns, in every form that `ColumnType` allows. No function rounds or truncates.
 * Each throws an `InvalidValue` for a value that is not of its type.
 */
import type { ColumnType } from "@mqb/core/plugin";
import { Decimal, isJsonArray, isLimitError, JsonNumber, type JsonValue, parseJson } from "@mqb/json";
import { formatIsoInstant, InvalidValue, parseDate, parseTime, parseTimestamp } from "./temporal.ts";

/** Converts a payload value to the value of a sink. */
export type ValueConverter<T> = (value: JsonValue) => T;

/** A value, or an array of any depth. */
export type Nested<T> = T | null | Nested<T>[];

/** Bounds the size of an expanded exponent. PostgreSQL's numeric has up to 131,072 digits before the point. */
const MAX_SCALE = 150_000;

/**
 * Extends the converters of scalar types to `null` and to arrays of any dimension.
 * @param scalar Called once, with the type or its innermost element type. Its result never receives `null`.
 * @example compileConverter(column.type, (type) => (type.kind === "boolean" ? readBoolean : (value) => value))
 */
export function compileConverter<T>(
  type: ColumnType,
  scalar: (type: ColumnType) => ValueConverter<T>,
): ValueConverter<Nested<T>> {
  if (type.kind !== "array") {
    const convert = scalar(type);
    return (value) => (value === null ? null : convert(value));
  }
  const element = compileConverter(type.element, scalar);
  const holdsArrays = type.element.kind === "json" || type.element.kind === "array";
  const convert = (value: JsonValue): Nested<T> => {
    if (value === null) return null;
    if (!isJsonArray(value)) throw new InvalidValue("it is not an array");
    return value.map((item) => (isJsonArray(item) && !holdsArrays ? convert(item) : element(item)));
  };
  return convert;
}

export function readBoolean(value: JsonValue): boolean {
  const text = typeof value === "boolean" ? `${value}` : scalarText(value);
  if (["true", "t", "1", "\u0001"].includes(text)) return true;
  if (["false", "f", "0", "\u0000"].includes(text)) return false;
  throw new InvalidValue("it is not a boolean");
}

/** Reads a number or a numeric string. The caller checks the range. */
export function readInteger(value: JsonValue): bigint {
  if (typeof value === "string" && /^[+-]?\d{1,80}$/.test(value)) return BigInt(value);
  const integer = value instanceof JsonNumber ? value.toBigInt() : undefined;
  if (integer === undefined) throw new InvalidValue("it is not an integer");
  return integer;
}

/** Returns the nearest double. The strings `NaN`, `Infinity` and `-Infinity` give those values. */
export function readFloat(value: JsonValue): number {
  const text = scalarText(value);
  if (/^(?:NaN|-?Infinity)$/.test(text)) return Number(text);
  const number = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text) ? Number(text) : Number.NaN;
  if (!Number.isFinite(number)) throw new InvalidValue("it is not a number in the range of a double");
  return number;
}

/** Reads a finite number or numeric string and keeps its scale. `toString()` of the result has no exponent. */
export function readDecimal(value: JsonValue): Decimal {
  const decimal = Decimal.parse(scalarText(value));
  if (!decimal || Math.abs(decimal.scale) > MAX_SCALE) throw new InvalidValue("it is not a finite number");
  return decimal.expand();
}

/** @param type The column's type, for its `latin1`. */
export function readBytes(value: JsonValue, type?: { readonly kind: string; readonly latin1?: boolean }): Buffer {
  const text = stringOf(value);
  if (type?.latin1) {
    if (/[\u0100-\uffff]/.test(text)) throw new InvalidValue("it has a character that is not a byte");
    return Buffer.from(text, "latin1");
  }
  const hex = text.startsWith("\\x") ? text.slice(2) : text;
  if (hex.length % 2 !== 0 || /[^\da-f]/i.test(hex)) throw new InvalidValue("it is not a string of hex digits");
  return Buffer.from(hex, "hex");
}

/** Returns the days since 1970. Accepts years BC and after 9999, but not `infinity` or `0000-00-00`. */
export function readDate(value: JsonValue): number {
  return parseDate(stringOf(value));
}

/**
 * Returns the units since midnight. The result can be negative or exceed a day, as MySQL's TIME does.
 * @param digits The fractional digits of the unit, such as 6 for microseconds. A finer value is invalid.
 */
export function readTime(value: JsonValue, digits: number): bigint {
  return parseTime(stringOf(value), digits);
}

/**
 * Returns the units since 1970. A value without an offset is in UTC.
 * @param digits The fractional digits of the unit, such as 3 for milliseconds. A finer value is invalid.
 */
export function readTimestamp(value: JsonValue, digits: number): bigint {
  return parseTimestamp(stringOf(value), digits);
}

/**
 * Returns a timestamp in UTC, with all of its significant digits. A year outside 0000 to 9999 has a sign, as in ISO 8601.
 * @example toRfc3339("2024-01-02 03:04:05.250+01") // "2024-01-02T02:04:05.25Z"
 */
export function toRfc3339(value: JsonValue): string {
  return formatIsoInstant(readTimestamp(value, 9)).replace(/\.?0*Z$/, "Z");
}

/** Returns the value of a `json` column, parsed if the type is `serialized`. */
export function readJson(value: JsonValue, type: { readonly kind: string; readonly serialized?: boolean }): JsonValue {
  if (!type.serialized || typeof value !== "string") return value;
  try {
    return parseJson(Buffer.from(value));
  } catch (cause) {
    throw new InvalidValue(isLimitError(cause) ? cause.message : "it is not valid JSON", { cause });
  }
}

function scalarText(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.text;
  return typeof value === "string" ? value : "";
}

function stringOf(value: JsonValue): string {
  if (typeof value !== "string") throw new InvalidValue("it is not a string");
  return value;
}
