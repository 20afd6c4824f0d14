/** Infers column types from values. Every typed sink uses it for the fields that its input does not describe. */
import type { ColumnType } from "@mqb/core/plugin";
import { FieldKind, isJsonArray, JsonNumber, type JsonValue, readString } from "@mqb/json";
import {
  type Digits,
  DOUBLE,
  fitsNumber,
  INTEGER,
  NumberRange,
  readDigits,
  toJsonNumber,
  Versions,
} from "./numbers.ts";
import { readTimeValue, TIME_TYPES, toPlainTimestamp } from "./times.ts";

type Kind = (typeof FieldKind)[keyof typeof FieldKind];

/**
 * What a string of the input may stand for. `stringRuleOf` chooses it.
 * - `cells`: any type, and an empty string for null, as in CSV.
 * - `times`: an ISO 8601 date or time, because JSON has no type for them.
 * - `text`: only a string, because the source has types of its own.
 */
export type StringRule = "cells" | "times" | "text";

const STRING: ColumnType = { kind: "string" };
const JSON_VALUE: ColumnType = { kind: "json" };
const BOOLEAN: ColumnType = { kind: "boolean" };

/** The types that are inferred, other than decimals. */
export const INFERRED_TYPES = { STRING, JSON_VALUE, BOOLEAN, INTEGER, DOUBLE, ...TIME_TYPES } as const;

/** A value other than a number. It is plain if every database reads it as it is written. */
interface Scalar {
  readonly kind: "scalar";
  readonly type: ColumnType;
  readonly isPlain: boolean;
}

const A_STRING: Scalar = { kind: "scalar", type: STRING, isPlain: true };
const A_JSON_VALUE: Scalar = { kind: "scalar", type: JSON_VALUE, isPlain: true };
const A_BOOLEAN: Scalar = { kind: "scalar", type: BOOLEAN, isPlain: true };
const A_CAPITALIZED_BOOLEAN: Scalar = { kind: "scalar", type: BOOLEAN, isPlain: false };
const BACKSLASH = 0x5c;
/** The length of a timestamp in which every character is escaped. */
const MAX_ESCAPED_LENGTH = 256;

/**
 * Infers the narrowest type that keeps every value of one field, in whatever order they are added.
 *
 * Numbers widen from a 64-bit integer to a decimal of 15 digits, a double, and a decimal of 38 or 65 digits. A decimal of
 * 15 digits always fits a double, so a sink may store it as one. Values of different types make a string, or JSON if one
 * of them is an object or an array.
 *
 * @example
 * const inferred = new InferredType("cells");
 * for (const cell of ["12", ".5", ""]) inferred.addValue(cell);
 * inferred.type; // { kind: "decimal", precision: 15, scale: 1 }
 */
export class InferredType {
  /** `undefined` while every value was null. */
  private current: ColumnType | NumberRange | undefined;
  /** Set until the column exists or a cell is not a version. */
  private versions: Versions | undefined;
  private readonly rule: StringRule;

  constructor(rule: StringRule) {
    this.rule = rule;
    if (rule === "cells") this.versions = new Versions();
  }

  /** Continues the inference for an existing column. Add its least and greatest number again, so that a wider type holds them. */
  static of(type: ColumnType, rule: StringRule): InferredType {
    const inferred = new InferredType(rule);
    inferred.current = isNumeric(type) ? NumberRange.of(type) : type;
    inferred.versions = undefined;
    return inferred;
  }

  /** A string if no value was added. */
  get type(): ColumnType {
    if (!(this.current instanceof NumberRange)) return this.current ?? STRING;
    return this.versions?.isCertain ? STRING : (this.current.type ?? STRING);
  }

  /** The most digits that a number had before its decimal point, or 0 if the values are not numbers. */
  get integerDigits(): number {
    return this.current instanceof NumberRange ? this.current.integerDigits : 0;
  }

  /** Whether a value other than null was added, or the column exists. */
  get hasValues(): boolean {
    return this.current !== undefined;
  }

  /** Whether the values are numbers that a double keeps, which is not true of every 64-bit integer. */
  get fitsDouble(): boolean {
    return this.current instanceof NumberRange && this.current.fitsDouble;
  }

  /** Widens the type as far as the value requires. The range is its JSON text, including the quotes of a string. */
  add(kind: Kind, bytes: Buffer, start: number, end: number): void {
    const { current } = this;
    if (current === STRING && kind === FieldKind.string) return;
    const value = classify(kind, bytes, start, end, this.rule);
    if (value === undefined) return;

    if (value.kind === "scalar" && (current === undefined || value === A_JSON_VALUE)) {
      this.current = value.type;
    } else if (current !== undefined && !(current instanceof NumberRange)) {
      if (!fits(current, value)) this.current = STRING;
    } else if (value.kind === "number") {
      this.current = current ?? new NumberRange();
      this.current.add(value);
      if (this.versions && !(kind === FieldKind.string && this.versions.add(readString(bytes, start, end))))
        this.versions = undefined;
    } else {
      this.current = STRING;
    }
  }

  /** Like `add`, for a parsed value. */
  addValue(value: JsonValue): void {
    if (this.current === STRING && typeof value === "string") return;
    const bytes = scalarText(value);
    this.add(kindOf(value), bytes, 0, bytes.length);
  }
}

/**
 * Tells how a column of an inferred type takes a value. A server would, for example, read `007` as 7.
 * @returns `false` if the column must be widened, and `respelled` if the value must be written as `toInferredValue` returns it.
 */
export function fitsInferred(
  type: ColumnType,
  rule: StringRule,
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
): false | "as written" | "respelled" {
  const value = classify(kind, bytes, start, end, rule);
  if (value === undefined) return "as written";
  return fits(type, value) && (value.isPlain ? "as written" : "respelled");
}

/** Whether a column of an inferred type keeps a parsed value. */
export function valueFitsInferred(type: ColumnType, rule: StringRule, value: JsonValue): boolean {
  const bytes = scalarText(value);
  return fitsInferred(type, rule, kindOf(value), bytes, 0, bytes.length) !== false;
}

/**
 * Converts a value that fits an inferred type to the JSON form of that type.
 * @example
 * toInferredValue(INFERRED_TYPES.BOOLEAN, "TRUE"); // true
 * toInferredValue(INFERRED_TYPES.INSTANT, "2031-04-05T08:00+02:00"); // "2031-04-05T06:00:00Z"
 */
export function toInferredValue(type: ColumnType, value: JsonValue): JsonValue {
  if (type.kind === "string" || type.kind === "json") return value;
  if (value instanceof JsonNumber) return toJsonNumber(value.text, type);
  if (typeof value !== "string") return value;
  if (value === "") return null;

  if (type.kind === "boolean") return value.toLowerCase() === "true";
  if (type.kind === "timestamp") return toPlainTimestamp(value, type.utc);
  return isNumeric(type) ? toJsonNumber(value, type) : value;
}

function fits(type: ColumnType, value: Scalar | Digits): boolean {
  if (type.kind === "json") return true;
  if (type.kind === "string") return value !== A_JSON_VALUE;
  if (value.kind === "number") return fitsNumber(type, value);
  if (type.kind === "timestamp" && value.type.kind === "timestamp") return type.utc === value.type.utc;
  return type.kind === value.type.kind;
}

function isNumeric({ kind }: ColumnType): boolean {
  return kind === "integer" || kind === "decimal" || kind === "float";
}

function kindOf(value: JsonValue): Kind {
  if (value === null) return FieldKind.null;
  if (typeof value === "boolean") return value ? FieldKind.true : FieldKind.false;
  if (typeof value === "string") return FieldKind.string;
  if (value instanceof JsonNumber) return FieldKind.number;
  return isJsonArray(value) ? FieldKind.array : FieldKind.object;
}

/** Only strings and numbers are classified by their text. */
function scalarText(value: JsonValue): Buffer {
  if (value instanceof JsonNumber) return Buffer.from(value.text);
  return Buffer.from(typeof value === "string" ? JSON.stringify(value) : "");
}

/** Returns `undefined` for a value that fits every type. */
function classify(
  kind: Kind,
  bytes: Buffer,
  start: number,
  end: number,
  rule: StringRule,
): Scalar | Digits | undefined {
  switch (kind) {
    case FieldKind.null:
      return undefined;
    case FieldKind.true:
    case FieldKind.false:
      return A_BOOLEAN;
    case FieldKind.number:
      return readDigits(bytes, start, end, false) ?? A_STRING;
    case FieldKind.string:
      if (rule === "text") return A_STRING;
      if (rule === "cells" && end - start === 2) return undefined;
      return classifyText(bytes, start + 1, end - 1, rule) ?? classifyEscaped(bytes, start, end, rule) ?? A_STRING;
    default:
      return A_JSON_VALUE;
  }
}

function classifyText(bytes: Buffer, start: number, end: number, rule: StringRule): Scalar | Digits | undefined {
  if (rule !== "cells") return readTimeValue(bytes, start, end);
  return readDigits(bytes, start, end, true) ?? readBooleanCell(bytes, start, end) ?? readTimeValue(bytes, start, end);
}

/** Some JSON writers, such as that of .NET, escape the plus sign of an offset. */
function classifyEscaped(bytes: Buffer, start: number, end: number, rule: StringRule): Scalar | Digits | undefined {
  if (end - start > MAX_ESCAPED_LENGTH || !bytes.subarray(start, end).includes(BACKSLASH)) return undefined;

  const text = Buffer.from(readString(bytes, start, end));
  const value = classifyText(text, 0, text.length, rule);
  return value && { ...value, isPlain: false };
}

function readBooleanCell(bytes: Buffer, start: number, end: number): Scalar | undefined {
  if (end - start !== "true".length && end - start !== "false".length) return undefined;

  const text = bytes.toString("latin1", start, end);
  if (text === "true" || text === "false") return A_BOOLEAN;
  return /^(?:true|false)$/i.test(text) ? A_CAPITALIZED_BOOLEAN : undefined;
}
