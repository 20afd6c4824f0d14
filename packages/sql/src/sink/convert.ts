import { FieldKind, readString } from "@mqb/json";
import type { ColumnType } from "@mqb/sdk";
import type { Coercion, ColumnInfo, Kind } from "../contract.ts";
import { errors } from "../errors.ts";
import { fitsInferred } from "./schema/infer.ts";
import { type Field, readText, stringField } from "./values.ts";

/** What is known about the types of the input's fields. */
export interface FieldTypes {
  /** The types that the input describes. */
  readonly described: ReadonlyMap<string, ColumnType>;
  /** The types of the columns that the sink created from a sample. */
  readonly inferred: ReadonlyMap<string, ColumnType>;
  /** Every value is a string, as in CSV. */
  readonly untyped: boolean;
  /** Reject a time with more fractional digits than its column has, instead of warning about it. */
  readonly rejectsRounding: boolean;
  /** Also reject a floating-point number or an interval that its column would round. */
  readonly rejectsAllRounding?: boolean;
  /** Reject a string that the database would reinterpret, and a field without a column. */
  readonly isStrict: boolean;
  /** Set if the sink adds columns. Returns the error for a record with fields that still have none. */
  readonly rejectFields?: ((fields: readonly string[]) => unknown) | undefined;
}

/** Returns a replacement for a value that is not null, or `undefined` to keep it. Throws if the value does not fit. */
export type Converter = (kind: Kind, bytes: Buffer, start: number, end: number) => Field | undefined;

const NULL: Field = { kind: FieldKind.null, bytes: Buffer.from("null") };
const TRUE: Field = { kind: FieldKind.true, bytes: Buffer.from("true") };
const FALSE: Field = { kind: FieldKind.false, bytes: Buffer.from("false") };
const BOOLEANS: ReadonlyMap<string, Field> = new Map([
  ...["true", "t", "1", "\u0001"].map((text) => [text, TRUE] as const),
  ...["false", "f", "0", "\u0000"].map((text) => [text, FALSE] as const),
]);
/** A leading zero or plus sign marks a code or a phone number. */
const PADDED_NUMBER = /^\s*(?:\+|-?0\d)/;
/** The order of day and month depends on server settings, and PostgreSQL reads some words as the current time. */
const AMBIGUOUS_DATE = /^\s*(?:\d\d?[-/.]\d\d?[-/.]\d|now|today|tomorrow|yesterday)/i;
const ZERO = 0x30;

/** Returns the conversion from a field's type to its column's type, if the driver's encoder alone would get it wrong. */
export function converterFor(field: string, column: ColumnInfo, types: FieldTypes): Converter | undefined {
  const { untyped } = types;
  const inferred = types.inferred.get(field);
  const source = types.described.get(field) ?? inferred;
  const target = column.neutral;
  const takesStrings = (type: ColumnType | undefined): boolean =>
    !type || type.kind === "string" || type.kind === "binary";
  const isEmptyNull = untyped && !takesStrings(inferred ?? target);
  const checked = takesStrings(inferred) || inferred?.kind === "json" ? undefined : inferred;
  const convertString = stringConverter(source, target, untyped);
  const checkString = types.isStrict && (!source || source.kind === "string") ? stringCheck(column) : undefined;
  if (!isEmptyNull && !checked && !convertString && !checkString) return undefined;
  return (kind, bytes, start, end) => {
    if (checked && !fitsInferred(checked, untyped, kind, bytes, start, end))
      throw errors.INEXACT(
        { column: column.name, reason: `its type, ${checked.kind}, was inferred from earlier rows` },
        { hint: "create the table first, with a text column for this field" },
      );
    if (kind !== FieldKind.string) return undefined;
    checkString?.(bytes, start, end);
    return isEmptyNull && end - start === 2 ? NULL : convertString?.(kind, bytes, start, end);
  };
}

function reinterpreted(column: string, reason: string): Error {
  const hint = "change the column to text, or set columns=auto to let the database convert such values";
  return errors.INEXACT({ column, reason }, { hint });
}

/** Rejects strings that the database would accept for this column, but as another value. */
function stringCheck({
  name: column,
  neutral,
}: ColumnInfo): ((bytes: Buffer, start: number, end: number) => void) | undefined {
  switch (neutral?.kind) {
    case "integer":
    case "decimal":
    case "float":
      return (bytes, start, end) => {
        // Most numbers start with another digit, and need no decoding.
        if (bytes[start + 1]! <= ZERO && PADDED_NUMBER.test(readString(bytes, start, end)))
          throw reinterpreted(column, "a number cannot keep its leading zero or plus sign");
      };
    case "date":
    case "timestamp":
      return (bytes, start, end) => {
        if (AMBIGUOUS_DATE.test(readString(bytes, start, end)))
          throw reinterpreted(column, "the date is ambiguous, because it is not written as YYYY-MM-DD");
      };
    default:
      return undefined;
  }
}

function stringConverter(
  source: ColumnType | undefined,
  target: ColumnType | undefined,
  untyped: boolean,
): Converter | undefined {
  if (target?.kind === "binary" && !target.latin1) {
    if (source?.kind === "string") return (_kind, bytes, start, end) => hexField(readText(bytes, start, end), "utf8");
    if (source?.kind === "binary" && !source.latin1) return withoutHexPrefix;
  }
  // MySQL's BIT columns take one character per byte.
  if (source?.kind === "binary" && source.latin1 && !(target?.kind === "binary" && target.latin1))
    return (_kind, bytes, start, end) => hexField(readString(bytes, start, end), "latin1");
  const isBoolean = target?.kind === "boolean" || (target?.kind === "integer" && target.bits === 8);
  if (source?.kind === "boolean" ? target?.kind !== "string" : untyped && isBoolean)
    return (_kind, bytes, start, end) => BOOLEANS.get(readString(bytes, start, end));
  return undefined;
}

function withoutHexPrefix(_kind: Kind, bytes: Buffer, start: number, end: number): Field | undefined {
  if (bytes[start + 1] !== 0x5c) return undefined;
  return stringField(readString(bytes, start, end).replace(/^\\x/, ""));
}

function hexField(text: string, encoding: "utf8" | "latin1"): Field {
  return stringField(Buffer.from(text, encoding).toString("hex"));
}

/** Whether a string from this field is JSON text or a JSON string, if its type settles that. */
export function jsonStringsOf(field: string, types: FieldTypes): "parse" | "keep" | undefined {
  const type = types.described.get(field) ?? types.inferred.get(field);
  if (type?.kind === "json") return type.serialized ? "parse" : "keep";
  return type?.kind === "array" ? "keep" : undefined;
}

/** Whether the field's type guarantees that its values fit the column, so that they need no further check. */
export function isFullyChecked(field: string, { coercion }: ColumnInfo, types: FieldTypes): boolean {
  if (holdsFloats(coercion, types.described.get(field))) return true;
  const type = types.inferred.get(field);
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
