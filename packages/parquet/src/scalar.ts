import { JsonNumber, type JsonValue } from "@mqb/json";
import { InferredType, InvalidValue, readDateTime, type StringRule, valueFitsInferred } from "@mqb/sdk/tables";
import type { Cell } from "./cell.ts";
import { DOUBLE_DIGITS, type FieldType, isNumeric, MAX_PRECISION, type ScalarType } from "./field-type.ts";
import { type Leaf, leafOf } from "./leaf.ts";

/** The least scale of a decimal that has to take later values. It leaves 20 digits for any 64-bit integer. */
const OPEN_SCALE = 18;

/** What the input says about a value. */
export interface Origin {
  /** The type that the input describes for it. */
  readonly type: FieldType | undefined;
  readonly rule: StringRule;
}

/** Returns the origin of a struct's field. */
export function memberOrigin({ type, rule }: Origin, name: string): Origin {
  const member = type?.kind === "struct" ? type.fields.get(name) : undefined;
  return { type: member?.kind === "null" ? undefined : member, rule };
}

/** Returns the origin of a list's items. */
export function itemOrigin(origin: Origin): Origin {
  const { type, rule } = withinValue(origin);
  return { type: type?.kind === "array" && type.element.kind !== "null" ? type.element : undefined, rule };
}

/** Only top-level strings are CSV cells. Within an object or array, they are JSON strings. */
export function withinValue(origin: Origin): Origin {
  return origin.rule === "cells" ? { type: origin.type, rule: "times" } : origin;
}

/** An empty CSV cell is null in every type but a string. */
export function isEmptyCell(value: JsonValue, rule: StringRule): boolean {
  return value === "" && rule === "cells";
}

/** Decides which values a scalar type takes. */
export class Scalar {
  readonly type: ScalarType;
  private readonly leaf: Leaf;
  private readonly isDeclared: boolean;
  /** Whether JSON writes the values without quotes. */
  private readonly isLiteral: boolean;

  constructor(type: ScalarType, isDeclared = false) {
    this.type = type;
    this.leaf = leafOf(type);
    this.isDeclared = isDeclared;
    this.isLiteral = isNumeric(type) || type.kind === "boolean";
  }

  /** Returns why the type cannot store the value, or `undefined` if it can. */
  misfit(value: JsonValue, origin: Origin): string | undefined {
    if (isEmptyCell(value, origin.rule)) return undefined;
    try {
      this.leaf.convert(value);
    } catch (error) {
      if (error instanceof InvalidValue) return error.message;
      throw error;
    }
    return this.isDeclared || this.keepsMeaning(value, origin) ? undefined : "it has another type";
  }

  /** A quick test for a scalar with valid Unicode. If it fails, ask `misfit`. */
  fitsPlainly(cell: Cell, { type: described, rule }: Origin): boolean {
    const { kind } = this.type;
    if (kind === "string" || kind === "json") return true;

    const isExpected = described ? described.kind === kind : !this.isLiteral || !cell.isString || rule === "cells";
    return (isExpected || this.isDeclared) && cell.read(this.leaf.read) !== undefined;
  }

  /** A leaf accepts "007" as a number and "cafe" as bytes. That is right only if the user or the input says so. */
  private keepsMeaning(value: JsonValue, { type: described, rule }: Origin): boolean {
    const { type } = this;
    if (type.kind === "binary") return !described || described.kind === "binary";
    if (type.kind === "timestamp") {
      if (described?.kind === "timestamp") return type.utc === described.utc;
      // A date would gain a time of day.
      const time = readDateTime(value as string);
      return time?.hasTime === true && type.utc === (time.offset !== undefined);
    }
    if (!this.isLiteral || described?.kind === type.kind) return true;
    if (type.kind === "float" && isRoundedInteger(value)) return false;
    if (value instanceof JsonNumber) return isNumeric(type);
    if (!described && type.kind !== "null" && valueFitsInferred(type, rule, value)) return true;

    const actual = described && typeof value === "string" ? described : typeOfValue(value, rule);
    return isNumeric(type) ? isNumeric(actual) : actual.kind === "boolean";
  }
}

/** Whether the value is a number beyond 2^53, where a double cannot represent every integer. */
export function exceedsDouble(value: JsonValue): boolean {
  const text = value instanceof JsonNumber ? value.text : value;
  return typeof text === "string" && Math.abs(Number(text)) > Number.MAX_SAFE_INTEGER;
}

/** Whether it is written as an integer that no double equals, even if a double prints as it, like 1152921504606847000. */
function isRoundedInteger(value: JsonValue): boolean {
  const text = value instanceof JsonNumber ? value.text : value;
  return typeof text === "string" && /^-?\d{16,}$/.test(text) && BigInt(Number(text)) !== BigInt(text);
}

/** Returns the type of a column that starts with this scalar. */
export function typeOfValue(value: JsonValue, rule: StringRule): ScalarType {
  const inferred = new InferredType(rule);
  inferred.addValue(value);
  return storedType(inferred, false);
}

/**
 * Returns the type in which Parquet stores an inferred one.
 * @param isFinal No values follow, so a decimal needs no spare digits.
 */
export function storedType({ type, integerDigits }: InferredType, isFinal: boolean): ScalarType {
  if (type.kind !== "decimal") return type as ScalarType;

  const { precision = Infinity, scale = 0 } = type;
  if (precision <= DOUBLE_DIGITS) return { kind: "float", bits: 64 };
  if (precision > MAX_PRECISION) return { kind: "string" };
  return isFinal || scale === 0 ? type : openDecimal(integerDigits, scale);
}

/** Returns a decimal with spare fractional digits, because readers round if files of 38 digits differ in their scale. */
export function openDecimal(integerDigits: number, scale: number): ScalarType {
  const unused = MAX_PRECISION - integerDigits;
  // Long integers share the unused digits between both sides of the point.
  const spare = unused > OPEN_SCALE ? OPEN_SCALE : Math.floor(unused / 2);
  return { kind: "decimal", precision: MAX_PRECISION, scale: Math.max(scale, spare) };
}
