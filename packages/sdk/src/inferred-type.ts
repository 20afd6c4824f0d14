/** Infers column types from JSON values, for sinks that create tables from an input without a description. */
import type { ColumnType } from "@mqb/core/plugin";
import { FieldKind, isJsonArray, JsonNumber, type JsonValue, writeJson } from "@mqb/json";

type Kind = (typeof FieldKind)[keyof typeof FieldKind];

const STRING: ColumnType = { kind: "string" };
const JSON_VALUE: ColumnType = { kind: "json" };
const BOOLEAN: ColumnType = { kind: "boolean" };
const INTEGER: ColumnType = { kind: "integer", bits: 64 };
const DATE: ColumnType = { kind: "date" };
const LOCAL_TIME: ColumnType = { kind: "timestamp", precision: 6, utc: false };
const INSTANT: ColumnType = { kind: "timestamp", precision: 6, utc: true };
/** Stands for a decimal column without declared digits. */
const WIDE_DECIMAL = { kind: "decimal", precision: 38, scale: 16 } as const;

/** The types that are inferred, other than a decimal with digits. They are compared by identity. */
export const INFERRED_TYPES = {
  STRING,
  JSON_VALUE,
  BOOLEAN,
  INTEGER,
  DATE,
  LOCAL_TIME,
  INSTANT,
  WIDE_DECIMAL,
} as const;

/** What a double holds, what most engines hold, and what MySQL holds. */
const PRECISIONS = [15, 38, 65];
const MAX_SCALE = 30;
const SAFE_INTEGER_DIGITS = 18;
const DATE_LENGTH = "YYYY-MM-DD".length;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
/** An offset other than UTC would be lost, so such values stay strings. */
const DATE_TIME =
  /^[1-9]\d{3}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])(?:[T ](?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,6})?(?:Z|\+00(?::00)?)?)?$/;

/** Infers the narrowest type that stores every value of one field exactly. */
export class InferredType {
  /** `undefined` while every value was null. */
  private current: ColumnType | undefined;
  private integerDigits = 1;
  private scale = 0;
  private readonly untyped: boolean;

  /** @param untyped Strings may stand for other types, as in CSV. Otherwise a string is always a string. */
  constructor(untyped: boolean) {
    this.untyped = untyped;
  }

  get type(): ColumnType {
    return this.current ?? STRING;
  }

  /** Widens the type as far as the value requires. */
  add(kind: Kind, bytes: Buffer, start: number, end: number): void {
    if (this.current === JSON_VALUE) return;
    const value = classify(kind, bytes, start, end, this.untyped);
    if (value === undefined) return;
    if (isDigits(value) && (this.current === undefined || isNumeric(this.current))) this.addNumber(value);
    else if (value === JSON_VALUE || this.current === undefined) this.current = value as ColumnType;
    else if (value !== this.current) this.current = STRING;
  }

  /** Like `add`, for a parsed value. */
  addValue(value: JsonValue): void {
    const bytes = writeJson(value);
    this.add(kindOf(value), bytes, 0, bytes.length);
  }

  /** Continues the inference for a column that an earlier run created. Its numbers must be added again. */
  static of(type: ColumnType, untyped = false): InferredType {
    const inferred = new InferredType(untyped);
    inferred.current = type;
    if (type.kind === "decimal") inferred.scale = type.scale!;
    if (type === WIDE_DECIMAL) inferred.integerDigits = WIDE_DECIMAL.precision - WIDE_DECIMAL.scale;
    return inferred;
  }

  /** Records that the column exists, so that a field that was always null keeps its string type. */
  settle(): void {
    this.current ??= STRING;
  }

  private addNumber({ integerDigits, scale, isInt64 }: Digits): void {
    this.integerDigits = Math.max(this.integerDigits, integerDigits);
    this.scale = Math.max(this.scale, scale);
    if (isInt64 && this.current?.kind !== "decimal") {
      this.current = INTEGER;
      return;
    }
    const precision = PRECISIONS.find((digits) => digits >= this.integerDigits + this.scale);
    this.current =
      precision === undefined || this.scale > MAX_SCALE ? STRING : { kind: "decimal", precision, scale: this.scale };
  }
}

/** Whether a column of an inferred type stores the value exactly. A server would, for example, read `007` as 7. */
export function fitsInferred(
  type: ColumnType,
  untyped: boolean,
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
): boolean {
  const value = classify(kind, bytes, start, end, untyped);
  if (value === undefined) return true;
  if (!isDigits(value)) return value === type;
  if (type.kind !== "decimal") return type === INTEGER && value.isInt64;
  return value.scale <= type.scale! && value.integerDigits <= type.precision! - type.scale!;
}

/** Like `fitsInferred`, for a parsed value. */
export function valueFitsInferred(type: ColumnType, untyped: boolean, value: JsonValue): boolean {
  const bytes = writeJson(value);
  return fitsInferred(type, untyped, kindOf(value), bytes, 0, bytes.length);
}

/**
 * The remedy for a CSV cell that a number or time column cannot take because of a local convention, if it has one.
 * @param field The name of the cell's column in the file.
 */
export function conventionHint(field: string, cell: string, column: "number" | "time"): string | undefined {
  const add = (...options: string[]): string =>
    `add ${options.map((one) => `?csv.${one}`).join(" or ")} to the CSV source`;
  const text = cell.trim();
  if (/^(?:null|\\N|n\/?a|#N\/A|none|nil|-)$/i.test(text)) return `if it means null, ${add(`null_values=${text}`)}`;
  if (column === "number") {
    if (/^-?\d{1,3},\d{3}$/.test(text)) return add("decimal=, (1,234 is 1.234)", "thousands=, (it is 1234)");
    if (/^-?\d+,\d+$/.test(text)) return add("decimal=,");
    const group = /^-?\d{1,3}(?:([.,' \u00a0\u202f])\d{3})+([.,]\d+)?$/.exec(text);
    if (!group || /^-?\d+\.\d+$/.test(text)) return undefined;
    const thousands = /\s/.test(group[1]!) ? "space" : group[1];
    return add(`${group[2]?.startsWith(",") ? "decimal=,&csv." : ""}thousands=${thousands}`);
  }
  const digits = /^(\d{9,10}|\d{12,13}|\d{15,16})(?:\.\d+)?$/.exec(text)?.[1]?.length;
  if (digits) return `if it is a Unix time, ${add(`epoch.${field}=${["s", "ms", "us"][Math.floor(digits / 3) - 3]}`)}`;
  const [, first, mark, second, year] = /^(\d\d?)([-/.])(\d\d?)\2(\d{4}|\d\d)\b/.exec(text) ?? [];
  if (year === undefined) return undefined;
  const orders = [...(Number(second) > 12 ? [] : [["DD", "MM"]]), ...(Number(first) > 12 ? [] : [["MM", "DD"]])];
  return orders.length > 0
    ? add(...orders.map((order) => `date_format=${[...order, "Y".repeat(year.length)].join(mark)}`))
    : undefined;
}

function kindOf(value: JsonValue): Kind {
  if (value === null) return FieldKind.null;
  if (typeof value === "boolean") return value ? FieldKind.true : FieldKind.false;
  if (typeof value === "string") return FieldKind.string;
  if (value instanceof JsonNumber) return FieldKind.number;
  return isJsonArray(value) ? FieldKind.array : FieldKind.object;
}

interface Digits {
  readonly integerDigits: number;
  readonly scale: number;
  readonly isInt64: boolean;
}

function isDigits(value: ColumnType | Digits): value is Digits {
  return "isInt64" in value;
}

function isNumeric({ kind }: ColumnType): boolean {
  return kind === "integer" || kind === "decimal";
}

/** Returns `undefined` for a value that fits every type. */
function classify(
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
  untyped: boolean,
): ColumnType | Digits | undefined {
  switch (kind) {
    case FieldKind.null:
      return undefined;
    case FieldKind.true:
    case FieldKind.false:
      return BOOLEAN;
    case FieldKind.number:
      return plainDigits(bytes, start, end) ?? scientificDigits(bytes.toString("latin1", start, end));
    case FieldKind.string:
      return untyped ? classifyCell(bytes, start + 1, end - 1) : STRING;
    default:
      return JSON_VALUE;
  }
}

function classifyCell(bytes: Buffer, start: number, end: number): ColumnType | Digits | undefined {
  if (start === end) return undefined;
  const digits = plainDigits(bytes, start, end);
  if (digits || end - start > 32) return digits ?? STRING;
  const text = bytes.toString("latin1", start, end);
  if (text === "true" || text === "false") return BOOLEAN;
  if (!DATE_TIME.test(text) || !isCalendarDay(text)) return STRING;
  if (text.length === DATE_LENGTH) return DATE;
  return text.endsWith("Z") || text.includes("+") ? INSTANT : LOCAL_TIME;
}

function isCalendarDay(text: string): boolean {
  const day = 10 * (text.charCodeAt(8) - ZERO) + text.charCodeAt(9) - ZERO;
  return day <= 28 || new Date(text.slice(0, DATE_LENGTH)).getUTCDate() === day;
}

/** Accepts only the form in which a database prints a number: no leading zero, plus sign, exponent or negative zero. */
function plainDigits(bytes: Buffer, start: number, end: number): Digits | undefined {
  const first = bytes[start] === MINUS ? start + 1 : start;
  let point = end;
  let isZero = true;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === POINT && point === end) point = at;
    else if (byte < ZERO || byte > NINE) return undefined;
    else if (byte !== ZERO) isZero = false;
  }
  const integerDigits = point - first;
  if (integerDigits === 0 || point === end - 1 || (isZero && first > start)) return undefined;
  if (integerDigits > 1 && bytes[first] === ZERO) return undefined;
  if (point < end) return { integerDigits, scale: end - point - 1, isInt64: false };
  const isInt64 =
    integerDigits <= SAFE_INTEGER_DIGITS || (integerDigits === 19 && fitsInt64(bytes.toString("latin1", start, end)));
  return { integerDigits, scale: 0, isInt64 };
}

function fitsInt64(text: string): boolean {
  return BigInt.asIntN(64, BigInt(text)) === BigInt(text);
}

function scientificDigits(text: string): Digits {
  const [, whole = "", fraction = "", exponent = "0"] = /^-?(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(text) ?? [];
  const shift = Number(exponent);
  return {
    integerDigits: Math.max(1, whole.length + shift),
    scale: Math.max(0, fraction.length - shift),
    isInt64: false,
  };
}
