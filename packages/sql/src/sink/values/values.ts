import {
  FieldKind,
  isJsonArray,
  isValidJson,
  JsonNumber,
  type JsonValue,
  parseJson,
  readString,
  writeJson,
} from "@mqb/json";
import { DateTime, readDateTime } from "@mqb/sdk/tables";
import type { Kind } from "../../contract/statements.ts";
import type { Coercion, ColumnInfo } from "../../contract/table.ts";
import { errors, rejected } from "../../errors.ts";
import { isInteger } from "../rows/row-text.ts";
import type { Loss } from "../warnings.ts";

/** One JSON value. */
export interface Field {
  readonly kind: Kind;
  readonly bytes: Buffer;
  /** `bytes` is not JSON but binary data, for a SQLite column without a type. */
  readonly isBlob?: boolean;
}

/** Encoders pass the bytes of an object through as JSON text. */
export const JSON_NULL: Field = { kind: FieldKind.object, bytes: Buffer.from("null") };

/** Describes the message that a value belongs to, and receives its warnings. */
export interface ValueContext {
  /** How to treat a string for a JSON column, if the configuration or the message's source determines it. */
  jsonStrings(): "parse" | "keep" | undefined;
  /** Whether a string of hexadecimal digit pairs is decoded for a binary column. */
  readonly decodesHex: boolean;
  /** `value_format: mq_bridge`: the database may round a decimal or a time, and parse a string as JSON. */
  readonly isLenient: boolean;
  /** The string is a cell of a CSV file, which can hold a JSON value only as its text. */
  readonly isCell?: boolean;
  report(loss: Loss, message: string): void;
  /** @param isUnexpected More than a fraction is lost, or the column is not a floating-point column. */
  rounded(column: ColumnInfo, isUnexpected?: boolean): void;
}

const POINT = 0x2e;
const DIGIT_ZERO = 0x30;
const DIGIT_NINE = 0x39;
/** A double holds every decimal number with this many digits. */
const DOUBLE_DIGITS = 15;
const EXACT_INTEGERS = { float32: 2 ** 24, float64: 2 ** 53 };
const TEMPORAL_HINT = "write the value in ISO 8601, or change the column's type";
const DECIMAL = /^[+-]?(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const JSON_TEXT = /^(?:[[{].*|".*"|true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/s;
const DATE_LENGTH = "2026-01-02".length;
// Servers accept more spellings than `readDateTime` does, such as zone names and zero dates. These patterns read no value.
// They test for the parts of a text that a server would drop.
/** The form that every server takes as it is. */
const LOCAL_TIMESTAMP = /^\d{4}-\d\d-\d\d[T ][\d:.]+$/;
const STARTS_WITH_DATE = /^\s*[+-]?(?:\d{4,}-\d\d?-\d|\d{8}T)/i;
const DATE_AND_CLOCK = /^[+-]?\d{4,}-\d\d-\d\d[T ]\d\d:[\d:.]/i;
const AFTER_MIDNIGHT = /^[+-]?\d{4,}-\d\d-\d\d[T ](?=\d\d:)[0:.]*[1-9]/i;
/** A time of day, perhaps a year, and then an offset or a zone name that does not mean UTC, as in `10:00 PM EST`. */
const OTHER_ZONE =
  /(?:\d:\d\d(?:\.\d+)?|\dT\d{4,6}(?:\.\d+)?)(?: ?[AP]M)?(?: \d{4})?\s*(?:(?:UTC|GMT)?[+-][\d:]*[1-9]|(?!(?:[AP]M|Z|UTC?|GMT|Etc\/UTC|BC|AD)\b)[a-z])/i;

/** Rejects a string that UTF-8 cannot represent. Node would replace the surrogate with U+FFFD. */
export function wellFormed(text: string): string {
  if (!/\p{Surrogate}/u.test(text)) return text;
  const hint = "check whether the producer truncates strings in the middle of a character";
  throw rejected("a string contains an unpaired UTF-16 surrogate, which cannot be stored as UTF-8", { hint });
}

/** Decodes the JSON string in `bytes[start .. end)`. Throws a permanent error for an unpaired surrogate. */
export function readText(bytes: Buffer, start: number, end: number): string {
  return wellFormed(readString(bytes, start, end));
}

/**
 * Checks a string or number against a column that the server would coerce it to without an error.
 * Returns a replacement, or `undefined` to write the value as it is. Throws a permanent error if it does not fit.
 */
export function adaptValue(
  column: ColumnInfo,
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
  context: ValueContext,
): Field | undefined {
  const { coercion, name } = column;
  if (kind === FieldKind.null) return undefined;
  if (coercion?.type === "array")
    return adaptArray({ ...column, coercion: coercion.element }, kind, bytes.subarray(start, end), context);
  if (coercion?.type === "string") return checkLength(name, coercion, kind, bytes, start, end);
  if (coercion?.type === "label") return adaptLabel(name, coercion.labels, kind, textOf(kind, bytes, start, end));
  if (coercion?.type === "byte") return checkByte(name, coercion.readsEscapes, textOf(kind, bytes, start, end));
  if (coercion?.type === "json") return adaptJson(column, coercion, kind, bytes.subarray(start, end), context);
  if (kind !== FieldKind.string && kind !== FieldKind.number) return checkScalar(column);
  if (coercion?.type === "float64" && coercion.scale === undefined && end - start <= DOUBLE_DIGITS) return undefined;
  const takesIntegers = coercion?.type === "integer" || (coercion?.type === "decimal" && coercion.scale >= 0);
  if (takesIntegers && isInteger(bytes, start, end)) return undefined;
  if (coercion?.type === "integer" && kind === FieldKind.string && isDigit(bytes[start + 1]!)) return undefined;
  const isDecimal = kind === FieldKind.number && coercion?.type === "decimal" && !coercion.moneyPoint;
  if (isDecimal && decimalPlaces(bytes, start, end) <= coercion.scale) return undefined;
  return adaptText(column, kind, textOf(kind, bytes, start, end), context);
}

/** Counts the digits after the point of a JSON number. Returns `Infinity` unless it ends with a point and digits. */
function decimalPlaces(bytes: Buffer, start: number, end: number): number {
  let at = end - 1;
  while (at > start && isDigit(bytes[at]!)) at--;
  return bytes[at] === POINT ? end - 1 - at : Infinity;
}

function isDigit(byte: number): boolean {
  return byte >= DIGIT_ZERO && byte <= DIGIT_NINE;
}

/** PostgreSQL finds a date inside the text of an array, and MySQL reads `true` as the year 2001. */
function checkScalar({ name, coercion }: ColumnInfo): undefined {
  if (coercion?.type !== "date" && coercion?.type !== "time" && coercion?.type !== "year") return undefined;
  throw errors.INEXACT({ column: name, reason: "it is a boolean, an array or an object" }, { hint: TEMPORAL_HINT });
}

/** PostgreSQL emits a byte that is not ASCII as an octal escape. */
function checkByte(column: string, readsEscapes: boolean, text: string): undefined {
  if (/^\p{ASCII}?$/u.test(text)) return undefined;
  if (!/^\\[0-3][0-7]{2}$/.test(text)) throw errors.INEXACT({ column, reason: "it is longer than one byte" });
  if (readsEscapes) return undefined;
  const reason = "it is an octal escape, of which PostgreSQL before version 15 keeps only the backslash";
  throw errors.INEXACT({ column, reason }, { hint: "change the column to text, or upgrade the server" });
}

/** Rejects a number or time of which the column would store only a part, or reports it if the database may round. */
function losesPrecision(column: ColumnInfo, reason: string, context: ValueContext): void {
  if (!context.isLenient) throw errors.INEXACT({ column: column.name, reason });
  context.rounded(column);
}

/** Rejects text that does not begin like a number. The server would too, but the batch would then be halved to find the row. */
function checkNumber(column: string, text: string): void {
  if (/^\s*[+-]?(?:\.?\d|nan|inf)/i.test(text)) return;
  throw rejected(`column ${column} cannot store the value: it is not a number`, {
    hint: "correct the value, or change the column to text",
  });
}

function checkScale(column: ColumnInfo, scale: number, text: string, context: ValueContext): undefined {
  if (digitsOf(text).scale > scale) losesPrecision(column, `it has more than ${scale} decimal places`, context);
  return undefined;
}

function checkInteger(column: string, text: string): undefined {
  checkNumber(column, text);
  if (digitsOf(text).scale <= 0) return undefined;

  const hint = `change the column to a decimal, or round the field with the step '|edit?compute.${column}=round(number(${column}))'`;
  throw errors.INEXACT({ column, reason: "it has a fraction, and the column's type is an integer" }, { hint });
}

/**
 * PostgreSQL ignores its thousands separator wherever it is, so it would read another locale's 12,50 as 1250. A plain
 * decimal gets the database's decimal separator. An amount in any other format must already have it.
 */
function adaptMoney(
  info: ColumnInfo,
  point: string,
  scale: number,
  kind: Kind,
  text: string,
  context: ValueContext,
): Field | undefined {
  const column = info.name;
  if (DECIMAL.test(text.trim())) {
    checkScale(info, scale, text, context);
    if (point === ".") return undefined;
    if (kind === FieldKind.number || !/^\s*[+-]?[1-9]\d{0,2}\.\d{3}\s*$/.test(text))
      return stringField(text.replace(".", point));
    const reason = 'its "." may be a decimal point or, as in the database\'s lc_monetary, a thousands separator';
    throw errors.INEXACT({ column, reason }, { hint: "write the amount as a number, or change the column to numeric" });
  }
  // A point after a letter belongs to a currency symbol such as "Fr.".
  const [, before = "", separator, digits = ""] = /^(.*)(?<!\p{L})([.,])(\d+)/su.exec(text) ?? [];
  if (separator === undefined) return undefined;
  if (separator === point) return checkScale(info, scale, `.${digits}`, context);
  // It groups thousands if it is between a digit and three digits, and the decimal separator does not precede it.
  if (digits.length === 3 && /\d$/.test(before) && !before.includes(point, before.search(/\d/))) return undefined;
  const reason = `its decimal separator is "${separator}", and that of the database's lc_monetary is "${point}"`;
  const hint = "give both databases the same lc_monetary, or change the column to numeric";
  throw errors.INEXACT({ column, reason }, { hint });
}

/** The part of `adaptValue` that needs the text of a string or number. */
function adaptText(column: ColumnInfo, kind: Kind, text: string, context: ValueContext): Field | undefined {
  const { coercion, name } = column;
  switch (coercion?.type) {
    case "integer":
      return checkInteger(name, text);
    case "decimal":
      if (coercion.moneyPoint) return adaptMoney(column, coercion.moneyPoint, coercion.scale, kind, text, context);
      // MySQL's integers are decimals without a scale.
      if (column.neutral?.kind === "integer" || column.neutral?.kind === "boolean") return checkInteger(name, text);
      checkNumber(name, text);
      return checkScale(column, coercion.scale, text, context);
    case "float32":
    case "float64":
      if (isRounded(coercion, text)) context.rounded(column, Math.abs(Number(text)) >= EXACT_INTEGERS[coercion.type]);
      return undefined;
    case "interval":
      if (isRounded(coercion, text)) context.rounded(column);
      return undefined;
    case "date":
      return adaptDate(column, text, context);
    case "time":
      return adaptTime(column, coercion, text, context);
    case "binary": {
      const isHex = context.decodesHex && kind === FieldKind.string && /^(?:[0-9a-f]{2})*$/.test(text);
      if (Buffer.byteLength(text, isHex ? "hex" : "utf8") >= coercion.length) return undefined;
      const reason = `it is shorter than ${coercion.length} bytes, and would be padded with zero bytes`;
      throw errors.INEXACT({ column: name, reason }, { hint: "change the column to VARBINARY" });
    }
    case "trimmed":
      // Spaces up to the column's length are the padding of a CHAR value.
      if (!text.endsWith(" ") || [...text].length === coercion.length) return undefined;
      throw trailingSpaces(name);
    case "year":
      return checkYear(name, kind, text);
    default:
      return undefined;
  }
}

export function trailingSpaces(column: string): Error {
  return errors.INEXACT({ column, reason: "it has trailing spaces" }, { hint: "change the column to VARCHAR" });
}

/** Whether a column stores fewer digits than the value has. */
function isRounded(coercion: Coercion, text: string): boolean {
  switch (coercion.type) {
    case "float32":
      return !fitsFloat32(text) || exceedsScale(text, coercion.scale, Math.fround);
    case "float64":
      return !fitsFloat64(text) || exceedsScale(text, coercion.scale, Number);
    case "time": {
      const fraction = /(?::\d\d|T\d{6})[.,](\d+)/i.exec(text)?.[1];
      return fraction !== undefined && /[1-9]/.test(fraction.slice(coercion.scale));
    }
    case "interval": {
      const [, clock, seconds] = /:\d+\.(\d+)|\.(\d+)\s*(?:s|$)/i.exec(text) ?? [];
      return /[1-9]/.test((clock ?? seconds ?? "").slice(coercion.scale));
    }
    default:
      return false;
  }
}

function adaptDate(column: ColumnInfo, text: string, context: ValueContext): Field | undefined {
  checkTemporal(column.name, text, true);
  if (text.length <= DATE_LENGTH) return undefined;

  if (hasTimeOfDay(text)) losesPrecision(column, "it has a time of day", context);
  if (!DATE_AND_CLOCK.test(text)) return undefined;

  const date = text.slice(0, text.search(/[T ]/i));
  return stringField(text.endsWith(" BC") ? `${date} BC` : date);
}

function hasTimeOfDay(text: string): boolean {
  if (DATE_AND_CLOCK.test(text)) return AFTER_MIDNIGHT.test(text);
  const time = readDateTime(text);
  return time !== undefined && (time.seconds > 0 || !time.fitsDigits(0));
}

function adaptTime(
  column: ColumnInfo,
  coercion: Extract<Coercion, { type: "time" }>,
  text: string,
  context: ValueContext,
): Field | undefined {
  const { dropsDate, dropsZone } = coercion;
  if (dropsDate && STARTS_WITH_DATE.test(text)) losesPrecision(column, "it has a date", context);
  if (dropsDate && dropsZone && OTHER_ZONE.test(text))
    throw errors.INEXACT(
      { column: column.name, reason: "it has a time zone" },
      { hint: "use a column with a time zone, or a text column" },
    );
  checkTemporal(column.name, text, !dropsDate);
  if (isRounded(coercion, text)) context.rounded(column);
  if (!dropsZone || LOCAL_TIMESTAMP.test(text)) return undefined;

  const utc = toUtc(text);
  if (utc || !OTHER_ZONE.test(text)) return utc;

  // PostgreSQL would ignore the zone, and store the local time.
  const reason = "it has a time zone, and is not a valid time in the form 2026-01-02T10:00:00+02:00";
  throw errors.INEXACT({ column: column.name, reason }, { hint: TEMPORAL_HINT });
}

/** MySQL reads 127 as 00:01:27 or as January 27, 2000, and 03:04:05 as April 5, 2003. */
function checkTemporal(column: string, text: string, needsDate: boolean): void {
  if (text[4] === "-" && text[7] === "-") return;
  const isBasicFormat = needsDate ? /^\d{8}(?:\d{6}(?:\.\d+)?)?$/.test(text) : /^\d{6}(?:\.\d+)?$/.test(text);
  if (isBasicFormat || !(DECIMAL.test(text.trim()) || (needsDate && /^\s*-?\d{1,3}:/.test(text)))) return;
  throw errors.INEXACT({ column, reason: `it is not a ${needsDate ? "date" : "time"}` }, { hint: TEMPORAL_HINT });
}

function checkYear(column: string, kind: Kind, text: string): undefined {
  // The zero year is the number 0 or the string "0000". The string "0" means 2000.
  const isZero = text === (kind === FieldKind.number ? "0" : "0000");
  if (digitsOf(text).scale <= 0 && (isZero || !(Number(text) < 100))) return undefined;
  throw errors.INEXACT({ column, reason: "it is not a four-digit year" });
}

/** Applies the checks and conversions of a scalar column to each element of a JSON array. */
function adaptArray(element: ColumnInfo, kind: Kind, json: Buffer, context: ValueContext): Field | undefined {
  if (kind !== FieldKind.array) return undefined;
  let isChanged = false;
  const adapt = (value: JsonValue): JsonValue => {
    if (isJsonArray(value)) return value.map(adapt);
    const isString = typeof value === "string";
    if (!isString && !(value instanceof JsonNumber)) return value;
    const bytes = Buffer.from(isString ? JSON.stringify(value) : value.text);
    const field = adaptValue(element, isString ? FieldKind.string : FieldKind.number, bytes, 0, bytes.length, context);
    isChanged ||= field !== undefined;
    return field ? parseJson(field.bytes) : value;
  };
  const adapted = adapt(parseJson(json));
  return isChanged ? { kind, bytes: Buffer.from(writeJson(adapted)) } : undefined;
}

/** Compares stored values, because a source emits 1.24 in a FLOAT(5,2) as 1.2400000095367432. */
function exceedsScale(text: string, scale: number | undefined, store: (value: number) => number): boolean {
  const value = Number(text);
  return scale !== undefined && Number.isFinite(value) && store(Number(value.toFixed(scale))) !== store(value);
}

/** Returns a decoded string, or the JSON text of any other value. */
export function textOf(kind: Kind, bytes: Buffer, start: number, end: number): string {
  return kind === FieldKind.string ? readString(bytes, start, end) : bytes.toString("utf8", start, end);
}

/** Servers truncate excess spaces, and PostgreSQL truncates any string that it casts to a domain. */
function checkLength(
  column: string,
  { length, padded }: Extract<Coercion, { type: "string" }>,
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
): undefined {
  const quotes = kind === FieldKind.string ? 2 : 0;
  if (end - start - quotes <= length) return undefined;
  const text = textOf(kind, bytes, start, end);
  let excess = 0;
  for (let count = 0; count < length && excess < text.length; count++)
    excess += text.codePointAt(excess)! > 0xffff ? 2 : 1;
  if (excess === text.length || (padded && !/[^ ]/.test(text.slice(excess)))) return undefined;
  throw errors.INEXACT({ column, reason: `it is longer than ${length} characters` });
}

/** Writes a number or boolean as the label of that name, never as a position. */
function adaptLabel(column: string, labels: readonly string[], kind: Kind, text: string): Field | undefined {
  if (/^\s*[+-]?\d+\s*$/.test(text) && !labels.includes(text))
    throw errors.INEXACT({ column, reason: "it is not one of the column's labels" });
  return kind === FieldKind.string ? undefined : stringField(text);
}

/** Significant digits and decimal places, without trailing zeros. Zero and non-numbers have neither. */
export function digitsOf(text: string): { precision: number; scale: number } {
  const [, whole = "", fraction = "", exponent = "0"] = DECIMAL.exec(text.trim()) ?? [];
  const digits = whole + fraction;
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  if (end === 0) return { precision: 0, scale: Number.NEGATIVE_INFINITY };
  return { precision: end - digits.search(/[1-9]/), scale: end - whole.length - Number(exponent) };
}

function fitsFloat32(text: string): boolean {
  const { precision } = digitsOf(text);
  const value = Number(text);
  if (precision > DOUBLE_DIGITS && !fitsFloat64(text)) return false;
  return precision === 0 || Number(Math.fround(value).toPrecision(Math.min(precision, 17))) === value;
}

/** Fractions of up to 17 digits are assumed to be doubles already, which saves converting them. */
function fitsFloat64(text: string): boolean {
  if (!/^-?\d+$/.test(text)) return text.length <= 18 || digitsOf(text).precision <= 17;
  const value = Number(text);
  return String(value) === text || (Number.isFinite(value) && BigInt(value) === BigInt(text));
}

/** Converts a time with a zone to UTC without one. Returns `undefined` for any other text. */
function toUtc(text: string): Field | undefined {
  const time = readDateTime(text);
  if (time?.offset === undefined) return undefined;

  const utc = new DateTime(time.days, time.seconds - time.offset, time.fraction).toString();
  // Servers do not read the years BC and after 9999 as ISO 8601 writes them.
  if (utc[0] === "+" || utc[0] === "-" || (utc.startsWith("0000") && /BC/i.test(text))) return undefined;
  return stringField(utc.replace("T", " "));
}

function adaptJson(
  column: ColumnInfo,
  { strings, rejectsNumbers, roundsNumbers }: Extract<Coercion, { type: "json" }>,
  kind: Kind,
  json: Buffer,
  context: ValueContext,
): Field | undefined {
  const isString = kind === FieldKind.string;
  if (roundsNumbers && !(isString && (context.jsonStrings() ?? strings) === "keep")) {
    const text = textOf(kind, json, 0, json.length);
    if (quoteLongNumbers(text) !== text) context.rounded(column, true);
  }
  if (isString) return adaptJsonString(column.name, strings, readString(json, 0, json.length), context);
  // SQLite's encoder would store a boolean as 1 or 0.
  const isBoolean = kind === FieldKind.true || kind === FieldKind.false;
  const needsText = isBoolean ? strings === "parse" : kind === FieldKind.number && rejectsNumbers;
  return needsText ? { kind: FieldKind.object, bytes: json } : undefined;
}

/** Turns the numbers of JSON text that are neither 64-bit integers nor doubles into strings. */
export function quoteLongNumbers(json: string): string {
  if (!/[\d.]{19}/.test(json)) return json;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?[\d.]{19,}(?:e[+-]?\d+)?/gi, (token) => {
    const isInt64 = /^-?\d{1,20}$/.test(token) && BigInt(token) >= -(2n ** 63n) && BigInt(token) < 2n ** 64n;
    return token.startsWith('"') || isInt64 || fitsFloat64(token) ? token : `"${token}"`;
  });
}

/** PostgreSQL sources emit a JSON column as a nested value; MySQL and SQLite sources emit its text as a string. */
function adaptJsonString(
  column: string,
  native: "parse" | "keep",
  text: string,
  context: ValueContext,
): Field | undefined {
  let mode = context.jsonStrings();
  // A string that is not JSON text is left to the driver, so that PostgreSQL does not reject its row.
  if (context.isLenient || context.isCell) mode ??= native === "parse" || isJsonText(text) ? "parse" : "keep";

  if (mode === undefined && (native === "keep" ? JSON_TEXT.test(text) : !/^\s*[[{]/.test(text))) {
    const effect =
      native === "keep"
        ? "stores a string that looks like JSON as a JSON string"
        : 'reads a string as JSON text, so "1" becomes a number';
    context.report(
      "ambiguous_values",
      `column ${column} ${effect}; set json_strings to parse or keep, with columns: auto`,
    );
  }
  if (mode === undefined || mode === native) return undefined;
  // Encoders pass the bytes of an object through as JSON text.
  return { kind: FieldKind.object, bytes: Buffer.from(mode === "parse" ? wellFormed(text) : JSON.stringify(text)) };
}

function isJsonText(text: string): boolean {
  return JSON_TEXT.test(text.trim()) && isValidJson(Buffer.from(text));
}

export function stringField(text: string): Field {
  return { kind: FieldKind.string, bytes: Buffer.from(JSON.stringify(text)) };
}
