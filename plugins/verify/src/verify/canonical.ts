import { isDeepStrictEqual } from "node:util";
import { canonicalJson, isJsonArray, isJsonObject, JsonNumber, type JsonValue, parseJson } from "@mqb/json";
import type { ReadableColumn } from "@mqb/sdk/commands";
import {
  type ColumnType,
  compileConverter,
  DateTime,
  readDateTime,
  TimeZone,
  type ValueConverter,
} from "@mqb/sdk/tables";
import { type ColumnInfo, storageOf } from "@mqb/sql/unstable";
import { readableOf } from "./reader-side.ts";

/** Converts a value that is not SQL NULL to a string that is equal in every database if the values are equal. */
type Canonicalizer = (value: JsonValue) => string;

const NUMBER = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,4}))?$/i;
const PADDING = /(?<!\0)\0+$/;
const BPCHAR = "pg_catalog.bpchar";
const TRUE = new Set(["true", "t", "1", "\u0001"]);
const FALSE = new Set(["false", "f", "0", "\u0000"]);

/** Parts of a value that PostgreSQL ignores, and adds or omits when it prints the value. */
const INSIGNIFICANT: ReadonlyMap<string | undefined, RegExp> = new Map([
  [BPCHAR, /(?<! ) +$/],
  ["pg_catalog.inet", /(?<=^[\d.]+)\/32$|\/128$/],
]);

/**
 * @param compareAs The source column.
 * @param stored The column that the values are read from, which determines their representation.
 */
export function columnCanonicalizer(compareAs: ColumnInfo, stored: ColumnInfo | undefined): Canonicalizer {
  const canonical = canonicalizer(compareAs.neutral, stored?.neutral);
  const readable = readableOf(stored);
  const restore = readable && asWritten(compareAs.neutral, readable);
  if (isBits(compareAs)) {
    const type = restore ? { kind: "binary" as const } : stored?.neutral;
    return (value) => canonicalBits(restore ? restore(value) : value, type);
  }
  if (compareAs.neutral?.kind === "binary" && stored && storageOf(stored) === "text" && !readable)
    return (value) => Buffer.from(text(value)).toString("hex");
  const convert: Canonicalizer = restore ? (value) => canonical(restore(value)) : canonical;
  const isPadded = compareAs.neutral?.kind !== "binary" && [compareAs, stored].some((one) => readableOf(one)?.isPadded);
  const suffix = isPadded ? PADDING : INSIGNIFICANT.get(stored?.base === BPCHAR ? BPCHAR : compareAs.base);
  return suffix ? (value) => convert(value).replace(suffix, "") : convert;
}

/** Whether two columns in databases of one dialect have equal values wherever they print the same text. */
export function isComparableAsText(source: ColumnInfo, target: ColumnInfo): boolean {
  if (source.base === target.base && isDeepStrictEqual(source.neutral, target.neutral)) return true;

  const kind = source.neutral?.kind;
  const isPlain = kind === "integer" || kind === "decimal" || kind === "string";
  return isPlain && kind === target.neutral?.kind && source.base !== BPCHAR && target.base !== BPCHAR;
}

/** Converts the values of a column that a connector reads to the form that they had when they were written to it. */
function asWritten(
  compareAs: ColumnType | undefined,
  { type, timeZone }: ReadableColumn,
): ValueConverter<JsonValue> | undefined {
  const leafOf = (one: ColumnType | undefined): ColumnType | undefined =>
    one?.kind === "array" ? leafOf(one.element) : one;
  if (leafOf(compareAs)?.kind === "binary" && leafOf(type)?.kind === "string")
    return compileConverter(type, () => (value) => Buffer.from(text(value)).toString("hex"));
  if (compareAs?.kind !== "timestamp" || compareAs.utc || timeZone === undefined) return undefined;

  const zone = TimeZone.find(timeZone);
  if (!zone) throw new Error(`the time zone ${timeZone} is unknown`);
  return (value) => {
    const time = readDateTime(text(value))?.toUtc();
    if (!time) return value;
    return new DateTime(time.days, time.seconds + zone.offsetAt(time.epochMilliseconds), time.fraction).toString();
  };
}

function canonicalizer(compareAs: ColumnType | undefined, stored: ColumnType | undefined): Canonicalizer {
  switch (compareAs?.kind) {
    case "boolean":
      return (value) => canonicalBoolean(text(value));
    case "integer":
    case "decimal":
      return (value) => (typeof value === "boolean" ? String(Number(value)) : canonicalNumber(text(value)));
    case "float": {
      const round = compareAs.bits === 32 ? Math.fround : Number;
      return (value) => (NUMBER.test(text(value)) ? String(round(Number(text(value)))) : text(value));
    }
    case "binary":
      if (stored?.kind === "uuid") return (value) => text(value).replaceAll("-", "");
      if (stored?.kind === "binary" && stored.latin1)
        return (value) => Buffer.from(text(value), "latin1").toString("hex");
      return (value) => text(value).replace(/^\\x/, "");
    case "uuid":
      return (value) => text(value).toLowerCase().replaceAll("-", "");
    case "date":
    case "timestamp":
      return (value) => canonicalTimestamp(text(value));
    case "time":
      return (value) => text(value).replace(/\.\d+$/, trimFraction);
    case "json":
      return (value) => canonicalJson(deserialize(value, stored)).toString();
    case "array": {
      const element = canonicalizer(compareAs.element, compareAs.element);
      const convert = (value: JsonValue): unknown => {
        if (value === null) return null;
        return isJsonArray(value) ? value.map(convert) : element(value);
      };
      return (value) => JSON.stringify(convert(deserialize(value, stored)));
    }
    default:
      if (stored?.kind !== "binary" || compareAs?.kind !== "string") return text;
      return (value) => Buffer.from(text(value).replace(/^\\x/, ""), "hex").toString();
  }
}

/** A BIT column of a fixed width is an unsigned integer. MySQL's `bit(1)` is compared as a boolean. */
function isBits({ neutral, portableType = "" }: ColumnInfo): boolean {
  return /^bit\(/.test(portableType) && neutral?.kind !== "boolean";
}

function canonicalBits(value: JsonValue, stored: ColumnType | undefined): string {
  const spelled = text(value);
  if (stored?.kind === "string") return /^[01]+$/.test(spelled) ? String(BigInt(`0b${spelled}`)) : spelled;
  if (stored?.kind !== "binary") return canonicalNumber(canonicalBoolean(spelled));
  const hex = stored.latin1 ? Buffer.from(spelled, "latin1").toString("hex") : spelled.replace(/^\\x/, "");
  return /^[\da-f]+$/.test(hex) ? String(BigInt(`0x${hex}`)) : spelled;
}

function text(value: JsonValue): string {
  if (value instanceof JsonNumber) return value.text;
  return isJsonArray(value) || isJsonObject(value) ? canonicalJson(value).toString() : String(value);
}

/** MySQL and SQLite return JSON as a string that contains it. */
function deserialize(value: JsonValue, stored: ColumnType | undefined): JsonValue {
  const isNative = stored?.kind === "array" || (stored?.kind === "json" && !stored.serialized);
  if (typeof value !== "string" || isNative) return value;
  try {
    return parseJson(Buffer.from(value));
  } catch {
    return value;
  }
}

/** Plain decimal notation without leading or trailing zeros. No digit is rounded. */
function canonicalNumber(number: string): string {
  const match = NUMBER.exec(number);
  if (!match) return number;
  const [, sign, whole = "", fraction = "", exponent = "0"] = match;
  const point = whole.length + Number(exponent);
  const digits = ("0".repeat(Math.max(0, -point)) + whole + fraction).padEnd(point, "0");
  const split = Math.max(0, point);
  const plain = (digits.slice(0, split).replace(/^0+/, "") || "0") + trimFraction(`.${digits.slice(split)}`);
  return sign === "-" && plain !== "0" ? `-${plain}` : plain;
}

/** A value without an offset counts as UTC. */
function canonicalTimestamp(value: string): string {
  const time = readDateTime(value);
  // MySQL's zero dates name no day, but are equal in columns of any precision.
  if (!time) return value.replace(/[T ]00:00:00(?:\.0+)?Z?$/, "");

  const fraction = trimFraction(`.${time.fraction}`).slice(1);
  return new DateTime(time.days, time.seconds - (time.offset ?? 0), fraction).toString();
}

function trimFraction(fraction: string): string {
  let end = fraction.length;
  while (fraction[end - 1] === "0") end--;
  return end > 1 ? fraction.slice(0, end) : "";
}

function canonicalBoolean(value: string): string {
  if (TRUE.has(value)) return "1";
  return FALSE.has(value) ? "0" : value;
}
