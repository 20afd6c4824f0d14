/** Recognizes numbers in JSON and in CSV cells, and chooses a type that keeps all of their digits. */
import type { ColumnType } from "@mqb/core/plugin";
import { JsonNumber } from "@mqb/json";

export const INTEGER: ColumnType = { kind: "integer", bits: 64 };
export const DOUBLE: ColumnType = { kind: "float", bits: 64 };

/** Every decimal of this many digits survives a conversion to a double and back. */
const DOUBLE_DIGITS = 15;
/** What most engines hold, and what MySQL holds. */
const WIDE_PRECISIONS = [38, 65];
const MAX_SCALE = 30;
const SAFE_INTEGER_DIGITS = 18;
/** No type holds a longer number, and the limit bounds the work for a hostile value. */
const MAX_LENGTH = 400;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const NINE = 0x39;
/** A leading zero or plus sign marks a code or a phone number, so neither matches. */
const NUMBER = /^(-?)(?=\.?\d)(0|[1-9]\d*)?(?:\.(\d*))?(?:e([+-]?\d{1,4}))?$/i;
/** Also the form of hexadecimal ids and part numbers, such as `12E3`. */
const BARE_EXPONENT = /^\d+e\d+$/i;
const VERSION = /^(\d{1,3})(?:\.(0|[1-9]\d?))?$/;

/** What one number needs from its column. */
export interface Digits {
  readonly kind: "number";
  readonly integerDigits: number;
  readonly scale: number;
  /** `code` is a cell like `12E3`, which counts as a number only next to a `fraction`. */
  readonly form: "int64" | "long integer" | "fraction" | "code";
  readonly fitsDouble: boolean;
  /** It has only digits, with an optional sign and an inner point. */
  readonly isPlain: boolean;
}

/** Returns `undefined` if the text is not a number. */
export function readDigits(bytes: Buffer, start: number, end: number, isCell: boolean): Digits | undefined {
  const first = bytes[start] === MINUS ? start + 1 : start;
  if (first === end || end - start > MAX_LENGTH) return undefined;

  // Most numbers are short and plain, and most other cells fail at their first letter. Neither needs a string.
  let point = end;
  for (let at = first; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte === POINT && point === end) point = at;
    else if (isExponentMark(byte) && at > first) return parseDigits(bytes.toString("latin1", start, end), isCell);
    else if (byte < ZERO || byte > NINE) return undefined;
  }

  const integerDigits = point - first;
  const scale = Math.max(0, end - point - 1);
  const isUnusualZero = bytes[first] === ZERO && (integerDigits > 1 || (first > start && point === end));
  if (integerDigits === 0 || point === end - 1 || isUnusualZero || integerDigits + scale > DOUBLE_DIGITS)
    return parseDigits(bytes.toString("latin1", start, end), isCell);

  const form = scale > 0 ? "fraction" : "int64";
  return { kind: "number", integerDigits, scale, form, fitsDouble: true, isPlain: true };
}

function isExponentMark(byte: number): boolean {
  return byte === 0x45 || byte === 0x65;
}

function parseDigits(text: string, isCell: boolean): Digits | undefined {
  const parts = NUMBER.exec(text);
  if (!parts) return undefined;

  const [, , whole = "", fraction, exponent] = parts;
  const shift = Number(exponent ?? 0);
  const integerDigits = Math.max(1, whole.length + shift);
  const scale = Math.max(0, (fraction?.length ?? 0) - shift);
  const double = Number(text);

  // An integer type would lose the sign of `-0`.
  if (fraction === undefined && exponent === undefined && text !== "-0") {
    const isInt64 = whole.length <= SAFE_INTEGER_DIGITS || BigInt.asIntN(64, BigInt(text)) === BigInt(text);
    const form = isInt64 ? "int64" : "long integer";
    return { kind: "number", integerDigits, scale, form, fitsDouble: Number.isSafeInteger(double), isPlain: true };
  }

  const fitsDouble =
    String(double) === text || (Number.isFinite(double) && JsonNumber.of(double).equals(toJsonNumber(text, DOUBLE)));
  const form = isCell && BARE_EXPONENT.test(text) ? "code" : "fraction";
  const isPlain = whole !== "" && fraction !== "" && exponent === undefined;
  return { kind: "number", integerDigits, scale, form, fitsDouble, isPlain };
}

/** Spells a number that fits `type` as JSON does. Not every database reads a decimal with an exponent exactly, so it gets none. */
export function toJsonNumber(text: string, type: ColumnType): JsonNumber {
  const [, sign = "", whole = "0", fraction = "", exponent] = NUMBER.exec(text) ?? [];
  const mantissa = fraction === "" ? whole : `${whole}.${fraction}`;
  if (exponent === undefined) return new JsonNumber(sign + mantissa);
  if (type.kind === "float") return new JsonNumber(`${sign}${mantissa}e${exponent}`);

  const scale = fraction.length - Number(exponent);
  const digits = BigInt(whole + fraction + "0".repeat(Math.max(0, -scale))).toString();
  if (scale <= 0) return new JsonNumber(sign + digits);

  const padded = digits.padStart(scale + 1, "0");
  return new JsonNumber(`${sign}${padded.slice(0, -scale)}.${padded.slice(-scale)}`);
}

/** Whether a column of this type stores the number exactly. */
export function fitsNumber(type: ColumnType, digits: Digits): boolean {
  if (type.kind === "integer") return digits.form === "int64";
  if (type.kind === "float") return digits.fitsDouble;
  if (type.kind !== "decimal") return false;

  const { precision, scale = 0 } = type;
  if (precision === undefined) return true;
  if (digits.form === "code" && scale === 0) return false;
  return digits.scale <= scale && digits.integerDigits <= precision - scale;
}

/** Summarizes the numbers of one field. The result does not depend on their order. */
export class NumberRange {
  integerDigits = 1;
  fitsDouble = true;
  private scale = 0;
  private hasLongInteger = false;
  private hasFraction = false;
  private hasCode = false;

  /** Continues for a column with stored numbers. Only their magnitude remains to be added. */
  static of(type: ColumnType): NumberRange {
    const range = new NumberRange();
    if (type.kind === "float") {
      range.hasFraction = true;
      // The digits of the stored doubles are unknown, so no decimal is certain to hold them.
      range.scale = Infinity;
    } else if (type.kind === "decimal") {
      range.scale = type.scale ?? 0;
      range.fitsDouble = (type.precision ?? Infinity) <= DOUBLE_DIGITS;
      range.hasFraction = range.scale > 0;
      range.hasLongInteger = true;
    }
    return range;
  }

  /** `undefined` if only a string keeps all values. */
  get type(): ColumnType | undefined {
    if (this.hasCode && (!this.hasFraction || this.scale === 0)) return undefined;
    if (!this.hasFraction && !this.hasLongInteger) return INTEGER;

    const { scale } = this;
    const digits = this.integerDigits + scale;
    if (this.fitsDouble) return digits <= DOUBLE_DIGITS ? { kind: "decimal", precision: DOUBLE_DIGITS, scale } : DOUBLE;

    const precision = WIDE_PRECISIONS.find((limit) => limit >= digits);
    return precision === undefined || scale > MAX_SCALE ? undefined : { kind: "decimal", precision, scale };
  }

  add({ integerDigits, scale, form, fitsDouble }: Digits): void {
    this.integerDigits = Math.max(this.integerDigits, integerDigits);
    this.scale = Math.max(this.scale, scale);
    this.fitsDouble &&= fitsDouble;
    this.hasLongInteger ||= form === "long integer";
    this.hasFraction ||= form === "fraction";
    this.hasCode ||= form === "code";
  }
}

/** Recognizes a column of versions: every cell is `MAJOR` or `MAJOR.MINOR`, and `1.10` occurs next to `1.1` or `1.9`. */
export class Versions {
  /** The major versions with the minor version 1 or 9, and those with the minor version 10. */
  private readonly short = new Set<string>();
  private readonly tenth = new Set<string>();

  get isCertain(): boolean {
    return [...this.tenth].some((major) => this.short.has(major));
  }

  /** Returns `false` if the cell is not a version. */
  add(cell: string): boolean {
    const [, major, minor = ""] = VERSION.exec(cell) ?? [];
    if (major === undefined) return false;

    if (minor === "1" || minor === "9") this.short.add(major);
    if (minor === "10") this.tenth.add(major);
    return true;
  }
}
