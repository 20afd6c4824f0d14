import { FieldKind, type JsonIndex, JsonNumber, type JsonValue, plainNumber } from "@mqb/json";
import { InferredType, InvalidValue, readDateTime, type StringRule, valueFitsInferred } from "@mqb/sdk/tables";
import { DOUBLE_DIGITS, type FieldType, isNumeric, MAX_PRECISION, type ScalarType } from "./field-type.ts";
import { type Leaf, leafOf } from "./leaf.ts";
import { hasLoneSurrogate, isContainer, isEmptyString, readPlain } from "./nodes.ts";

/** The least scale of a decimal that has to take later values. It leaves 20 digits for any 64-bit integer. */
const OPEN_SCALE = 18;

/** What the input says about a value. */
export interface Origin {
  /** The type that the input describes for it. */
  readonly type: FieldType | undefined;
  readonly rule: StringRule;
}

/** Shared, so that walking an undescribed row allocates nothing. */
const UNDESCRIBED_CELL: Origin = { type: undefined, rule: "cells" };
const UNDESCRIBED_TIME: Origin = { type: undefined, rule: "times" };
const UNDESCRIBED_TEXT: Origin = { type: undefined, rule: "text" };

function originOf(type: FieldType | undefined, rule: StringRule): Origin {
  if (type && type.kind !== "null") return { type, rule };
  if (rule === "cells") return UNDESCRIBED_CELL;
  return rule === "times" ? UNDESCRIBED_TIME : UNDESCRIBED_TEXT;
}

/** Returns the origin of a struct's field. */
export function memberOrigin({ type, rule }: Origin, name: string): Origin {
  return originOf(type?.kind === "struct" ? type.fields.get(name) : undefined, rule);
}

/** Returns the origin of a list's items. */
export function itemOrigin(origin: Origin): Origin {
  const { type, rule } = withinValue(origin);
  return originOf(type?.kind === "array" ? type.element : undefined, rule);
}

/** Only top-level strings are CSV cells. Within an object or array, they are JSON strings. */
export function withinValue(origin: Origin): Origin {
  return origin.rule === "cells" ? originOf(origin.type, "times") : origin;
}

/** An empty CSV cell is null in every type but a string. */
export function isEmptyCell(row: JsonIndex, node: number, rule: StringRule): boolean {
  return rule === "cells" && isEmptyString(row, node);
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
  misfit(row: JsonIndex, node: number, origin: Origin): string | undefined {
    if (this.fitsPlainly(row, node, origin) || isEmptyCell(row, node, origin.rule)) return undefined;

    const value = row.value(node);
    try {
      this.leaf.convert(value);
    } catch (error) {
      if (error instanceof InvalidValue) return error.message;
      throw error;
    }
    return this.isDeclared || this.keepsMeaning(value, origin) ? undefined : "it has another type";
  }

  /** Whether the value fits and has its most common spelling, which is known without decoding it. */
  fitsPlainly(row: JsonIndex, node: number, { type: described, rule }: Origin): boolean {
    const { kind } = this.type;
    if (kind === "json") return true;
    if (isContainer(row, node)) return false;
    if (kind === "string") return !hasLoneSurrogate(row, node);

    const isExpected = described
      ? described.kind === kind
      : !this.isLiteral || row.kind(node) !== FieldKind.string || rule === "cells";
    return (isExpected || this.isDeclared) && readPlain(row, node, this.leaf.read) !== undefined;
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
export function exceedsDouble(row: JsonIndex, node: number): boolean {
  if (!Number.isNaN(readPlain(row, node, plainNumber))) return false;

  const value = row.value(node);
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
