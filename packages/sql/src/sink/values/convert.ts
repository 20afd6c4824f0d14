import { FieldKind, JsonNumber, readString } from "@mqb/json";
import {
  type ColumnType,
  conventionHint,
  fitsInferred,
  type StringRule,
  toInferredValue,
  unixTimeHint,
} from "@mqb/sdk/tables";
import type { Coercion, ColumnInfo } from "../../contract/table.ts";
import { errors } from "../../errors.ts";
import { BOOLEANS, type Converter, castByKind, castFor, hexCast, type SourceType, storageOf } from "./cast.ts";
import { isInteger } from "../rows/row-text.ts";
import { type Field, stringField, textOf, trailingSpaces } from "./values.ts";

/** What is known about the types of the input's fields. */
export interface FieldTypes {
  /** The types that the input describes. */
  readonly described: ReadonlyMap<string, SourceType>;
  /** The types of the columns that the sink created from a sample. */
  readonly inferred: ReadonlyMap<string, ColumnType>;
  /** Every value is a string, as in CSV. */
  readonly untyped: boolean;
  readonly stringRule: StringRule;
  /** See `ValueContext.isLenient`. It overrides the following two. */
  readonly isLenient?: boolean;
  /** Reject a time with more fractional digits than its column has, instead of warning about it. */
  readonly rejectsRounding: boolean;
  /** Also reject a floating-point number or an interval that its column would round. `isStrict` does for described fields. */
  readonly rejectsAllRounding?: boolean;
  /** Reject a string that the database would reinterpret, and a field without a column. */
  readonly isStrict: boolean;
  /** A field that is neither described nor has a column counts as absent if it is null. */
  readonly skipsNulls?: boolean;
  /** Set if the sink adds columns. Returns the error for a record with fields that still have none. */
  readonly rejectFields?: ((fields: readonly string[]) => unknown) | undefined;
}

const NULL: Field = { kind: FieldKind.null, bytes: Buffer.from("null") };
/** A leading zero or plus sign marks a code or a phone number. */
const PADDED_NUMBER = /^\s*(?:\+|-?0\d)/;
/** The order of day and month depends on server settings, and PostgreSQL reads some words as the current time. */
const AMBIGUOUS_DATE = /^\s*(?:\d\d?[-/.]\d\d?[-/.]\d|now|today|tomorrow|yesterday)/i;
const ZERO = 0x30;
const SPACE = 0x20;
const MINUS = 0x2d;
const POINT = 0x2e;

/** Returns the conversion from a field's type to its column's type, if the driver's encoder alone would get it wrong. */
export function converterFor(field: string, column: ColumnInfo, types: FieldTypes): Converter | undefined {
  const { untyped } = types;
  const inferred = inferredType(field, column, types);
  const described = types.described.get(field);
  if (inferred && !described) return inferredConverter(inferred, types.stringRule, column);

  const target = column.neutral;
  const takesStrings = (type: ColumnType | undefined): boolean =>
    !type || type.kind === "string" || type.kind === "binary";
  const isEmptyNull = untyped && !takesStrings(target);
  const cast = described ? castFor(described, column) : undescribedCast(field, column, types);
  const readsBoolean = untyped && (target?.kind === "boolean" || (target?.kind === "integer" && target.bits === 8));
  const checkString =
    types.isStrict && (!described || (described.type.kind === "string" && !cast)) ? stringCheck(column) : undefined;
  const checkCell = untyped && types.isStrict && !described ? cellCheck(field, column) : undefined;
  const checksDigits =
    types.isStrict && !types.isLenient && described?.type.kind === "decimal" && column.coercion?.type === "float64";
  // A column that converts nothing, as in SQLite, can hold a Unix time.
  const rejectsNumbers = types.isStrict && target?.kind === "timestamp" && column.coercion?.type === "time";
  if (!isEmptyNull && !cast && !readsBoolean && !checkString && !checksDigits && !rejectsNumbers) return undefined;
  return (kind, bytes, start, end) => {
    if (rejectsNumbers && kind === FieldKind.number) checkNumericTime(field, column, textOf(kind, bytes, start, end));
    if (checksDigits) checkDouble(column.name, textOf(kind, bytes, start, end));
    if (kind === FieldKind.string) {
      checkCell?.(bytes, start, end);
      checkString?.(bytes, start, end);
      if (isEmptyNull && end - start === 2) return NULL;
      if (readsBoolean) return BOOLEANS.get(readString(bytes, start, end).toLowerCase());
    }
    return cast ? cast(kind, bytes, start, end) : undefined;
  };
}

function undescribedCast(field: string, column: ColumnInfo, { isStrict }: FieldTypes): Converter | undefined {
  const ofString = hexCast(field, column);
  const ofOther = isStrict ? castByKind(column) : undefined;
  if (!ofString || !ofOther) return ofString ?? ofOther;

  return (kind, bytes, start, end) => (kind === FieldKind.string ? ofString : ofOther)(kind, bytes, start, end);
}

/** A field also fills a column whose name differs from it in case. */
function inferredType(field: string, column: ColumnInfo, { inferred }: FieldTypes): ColumnType | undefined {
  return inferred.get(field) ?? inferred.get(column.name);
}

/** Rejects a value that does not fit an inferred column, which makes the sink widen it. */
function inferredConverter(type: ColumnType, rule: StringRule, column: ColumnInfo): Converter | undefined {
  if (type.kind === "json") return castFor({ type }, column);
  if (type.kind === "string") return booleanAsText;

  return (kind, bytes, start, end) => {
    const fit = fitsInferred(type, rule, kind, bytes, start, end);
    if (!fit)
      throw errors.INEXACT(
        { column: column.name, reason: `its type, ${type.kind}, was inferred from earlier rows` },
        { hint: "create the table first, with a text column for this field" },
      );

    if (kind === FieldKind.string && end - start === 2) return NULL;
    if (type.kind === "boolean") return BOOLEANS.get(textOf(kind, bytes, start, end).toLowerCase());
    if (fit === "as written") return undefined;

    // A time is left to the driver, as in an existing table, so that a later run writes the same keys.
    const value = toInferredValue(type, textOf(kind, bytes, start, end));
    return value instanceof JsonNumber ? { kind: FieldKind.number, bytes: Buffer.from(value.text) } : undefined;
  };
}

/** Some drivers would write 1 or 0. */
const booleanAsText: Converter = (kind) =>
  kind === FieldKind.true || kind === FieldKind.false ? stringField(String(kind === FieldKind.true)) : undefined;

/** Any number of up to 17 digits may be the spelling of a double, but a decimal means exactly its digits. */
function checkDouble(column: string, text: string): void {
  const double = Number(text);
  if (!/^-?\d+\.\d+$/.test(text) || (Number.isFinite(double) && JsonNumber.of(double).equals(new JsonNumber(text))))
    return;
  throw tooManyDigits(column);
}

/** Only a date or time without separators, such as 20310405, is a number that a timestamp column can read. */
function checkNumericTime(field: string, { name }: ColumnInfo, text: string): void {
  if (/^\d{8}(?:\d{6}(?:\.\d+)?)?$/.test(text)) return;
  const reason = "it is a number, and the column's type is a timestamp";
  throw errors.INEXACT({ column: name, reason }, { hint: unixTimeHint(field, text) });
}

export function tooManyDigits(column: string): Error {
  const hint = "widen the column, or set columns=auto to round such values";
  return errors.INEXACT({ column, reason: "it has too many digits" }, { hint });
}

function reinterpreted(column: string, reason: string): Error {
  const hint = "change the column to text, or set columns=auto to let the database convert such values";
  return errors.INEXACT({ column, reason }, { hint });
}

function ambiguousDate(column: string): Error {
  const reason = "the date is ambiguous, because it is not written as YYYY-MM-DD";
  const hint =
    "reorder the date as `mqb describe transform` shows, or change the column to text; " +
    "columns=auto lets the database choose the order, which can swap day and month: by default, PostgreSQL reads 03.04.2024 as March 4";
  return errors.INEXACT({ column, reason }, { hint });
}

/** Rejects a CSV cell in a local convention, with the option that converts it. */
function cellCheck(field: string, info: ColumnInfo): ((bytes: Buffer, start: number, end: number) => void) | undefined {
  const storage = storageOf(info);
  const isNumber = storage === "number";
  // The `money` type reads separators itself.
  if (isNumber ? info.type === "money" : storage !== "date" && storage !== "timestamp") return undefined;
  return (bytes, start, end) => {
    if (isNumber ? isPlain(bytes, start + 1, end - 1) : bytes[start + 5] === MINUS && bytes[start + 8] === MINUS)
      return;
    const hint = conventionHint(field, readString(bytes, start, end), isNumber ? "number" : "time");
    if (hint === undefined) return;
    const reason = isNumber ? "it is not a plain number" : "it is not written as YYYY-MM-DD";
    throw errors.INEXACT({ column: info.name, reason }, { hint });
  };
}

/** Whether the text has only digits and at most one point. */
function isPlain(bytes: Buffer, start: number, end: number): boolean {
  let points = 0;
  for (let at = start; at < end; at++) {
    if (bytes[at] === POINT) points++;
    else if (bytes[at]! < ZERO || bytes[at]! > ZERO + 9) return false;
  }
  return points < 2;
}

/** Rejects strings that the database would accept for this column, but as another value. */
function stringCheck(info: ColumnInfo): ((bytes: Buffer, start: number, end: number) => void) | undefined {
  const column = info.name;
  switch (storageOf(info)) {
    case "bitField":
      // MySQL inputs emit one character per byte, so "5" is also their form of 53.
      return info.neutral?.kind === "boolean"
        ? undefined
        : (bytes, start, end) => {
            if (/^(?:\d|[\w.+-]{2,})$/.test(readString(bytes, start, end)))
              throw reinterpreted(column, "a BIT column stores the character codes of a string");
          };
    case "text": {
      const { coercion } = info;
      if (coercion?.type !== "string" || !coercion.padded) return undefined;
      return (bytes, start, end) => {
        // Spaces up to the column's length are the padding of a CHAR value.
        if (bytes[end - 2] === SPACE && [...readString(bytes, start, end)].length < coercion.length)
          throw trailingSpaces(column);
      };
    }
    case "bitString":
      return (bytes, start, end) => {
        if (/[^01]/.test(readString(bytes, start, end))) throw reinterpreted(column, "it is not a string of bits");
      };
    case "number":
      return (bytes, start, end) => {
        // Most numbers start with another digit, and need no decoding.
        if (bytes[start + 1]! <= ZERO && PADDED_NUMBER.test(readString(bytes, start, end)))
          throw reinterpreted(column, "a number cannot keep its leading zero or plus sign");
      };
    case "date":
    case "timestamp":
      return (bytes, start, end) => {
        // Most dates start with their year, and need no decoding.
        const hasYear = end - start > 5 && isInteger(bytes, start + 1, start + 5) && bytes[start + 1] !== MINUS;
        if (!hasYear && AMBIGUOUS_DATE.test(readString(bytes, start, end))) throw ambiguousDate(column);
      };
    default:
      return undefined;
  }
}

/** Whether a string from this field is JSON text or a JSON string, if its type settles that. */
export function jsonStringsOf(field: string, types: FieldTypes): "parse" | "keep" | undefined {
  const type = types.described.get(field)?.type ?? types.inferred.get(field);
  if (type?.kind === "json") return type.serialized ? "parse" : "keep";
  return type?.kind === "array" ? "keep" : undefined;
}

/** Whether the field's type guarantees that its values fit the column, so that they need no further check. */
export function isFullyChecked(field: string, { coercion }: ColumnInfo, types: FieldTypes): boolean {
  if (holdsFloats(coercion, types.described.get(field)?.type)) return true;
  const type = types.inferred.get(field);
  if (holdsFloats(coercion, type)) return true;
  if (type?.kind !== "timestamp" || coercion?.type !== "time") return false;
  return coercion.scale >= type.precision && !coercion.dropsDate && !(type.utc && coercion.dropsZone);
}

/** The digits alone can mislead: the shortest spelling of a float is not always the nearest one. */
function holdsFloats(coercion: Coercion | undefined, type: ColumnType | undefined): boolean {
  if (coercion?.type === "array") return type?.kind === "array" && holdsFloats(coercion.element, type.element);
  if (type?.kind !== "float") return false;
  const isWideEnough = coercion?.type === "float64" || (coercion?.type === "float32" && type.bits === 32);
  return isWideEnough && coercion.scale === undefined;
}
