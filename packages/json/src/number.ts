/**
 * `digits` × 10^`exponent`, without leading or trailing zeros; zero has no digits. Unlike `Decimal`, its exponent is
 * unbounded.
 */
interface Normalized {
  readonly negative: boolean;
  readonly digits: string;
  /** The exponent of the last digit. */
  readonly exponent: bigint;
}

const PARTS = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** Canonical integers with more digits use an exponent. */
const MAX_PLAIN_DIGITS = 40n;

/**
 * A JSON number that preserves its source text, including `1.0`, `1e400`, `-0` and integers of any length. Comparisons
 * are exact; only `toNumber` rounds.
 */
export class JsonNumber {
  /** The number as it was written, such as `1.50`. */
  readonly text: string;
  #decimal: Normalized | undefined;

  /** @throws A TypeError if `text` is not a JSON number. */
  constructor(text: string) {
    if (!/^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(text)) throw new TypeError("not a JSON number");
    this.text = text;
  }

  /**
   * Converts a double or an integer.
   * @throws A TypeError for NaN and the infinities.
   */
  static of(value: number | bigint): JsonNumber {
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError("JSON has no such number");
    return new JsonNumber(Object.is(value, -0) ? "-0" : String(value).replace("e+", "e"));
  }

  /** Returns the nearest double, or an infinity if the value is out of range. */
  toNumber(): number {
    return Number(this.text);
  }

  /** Whether the value is an integer, in any notation, such as `1.0` or `1e2`. */
  isInteger(): boolean {
    const { digits, exponent } = this.#value();
    return digits === "" || exponent >= 0n;
  }

  /** Returns undefined if the value is not an integer or has more than 10,000 digits. */
  toBigInt(): bigint | undefined {
    if (/^-?\d+$/.test(this.text) && this.text.length <= 10_000) return BigInt(this.text);
    const { negative, digits, exponent } = this.#value();
    if (digits === "") return 0n;
    if (exponent < 0n || exponent + BigInt(digits.length) > 10_000n) return undefined;
    const magnitude = BigInt(digits) * 10n ** exponent;
    return negative ? -magnitude : magnitude;
  }

  /** Whether both have the same value, as `1.0` and `1` do. */
  equals(other: JsonNumber): boolean {
    return this.text === other.text || this.compare(other) === 0;
  }

  /** Less than, equal to or greater than 0. `-0` equals `0`. */
  compare(other: JsonNumber): number {
    const [a, b] = [this.#value(), other.#value()];
    const [signA, signB] = [signOf(a), signOf(b)];
    if (signA !== signB) return signA - signB;
    return signA === 0 ? 0 : signA * compareMagnitudes(a, b);
  }

  /**
   * Returns the canonical form: `-0` is `0`, `1.0` is `1`, `1e2` is `100`. Very large and very small values use
   * scientific notation.
   */
  canonical(): string {
    const { negative, digits, exponent } = this.#value();
    if (digits === "") return "0";
    const sign = negative ? "-" : "";
    const point = exponent + BigInt(digits.length);
    if (exponent >= 0n && point <= MAX_PLAIN_DIGITS) return `${sign}${digits}${"0".repeat(Number(exponent))}`;
    if (exponent < 0n && point > 0n) {
      const at = Number(point);
      return `${sign}${digits.slice(0, at)}.${digits.slice(at)}`;
    }
    if (exponent < 0n && point > -6n) return `${sign}0.${"0".repeat(Number(-point))}${digits}`;
    const fraction = digits.length > 1 ? `.${digits.slice(1)}` : "";
    return `${sign}${digits[0]}${fraction}e${point - 1n}`;
  }

  toString(): string {
    return this.text;
  }

  #value(): Normalized {
    return (this.#decimal ??= decimalOf(this.text));
  }
}

function decimalOf(text: string): Normalized {
  const [, sign, integer = "", fraction = "", exponent = "0"] = PARTS.exec(text)!;
  const all = integer + fraction;
  const last = endOfDigits(all);
  const digits = all.slice(0, last).replace(/^0+/, "");
  const scale = BigInt(exponent) - BigInt(fraction.length) + BigInt(all.length - last);
  return { negative: sign === "-", digits, exponent: digits === "" ? 0n : scale };
}

/** Returns the start of the trailing zeros. A regular expression would take quadratic time. */
function endOfDigits(digits: string): number {
  let end = digits.length;
  while (end > 0 && digits.charCodeAt(end - 1) === 48) end--;
  return end;
}

function signOf({ negative, digits }: Normalized): number {
  if (digits === "") return 0;
  return negative ? -1 : 1;
}

function compareMagnitudes(a: Normalized, b: Normalized): number {
  const [pointA, pointB] = [a.exponent + BigInt(a.digits.length), b.exponent + BigInt(b.digits.length)];
  if (pointA !== pointB) return pointA < pointB ? -1 : 1;
  if (a.digits === b.digits) return 0;
  // The digits are aligned and have no trailing zeros, so string order is numeric order.
  return a.digits < b.digits ? -1 : 1;
}

/**
 * Formats a finite double as mq-bridge does: always with a decimal point or an exponent, the latter from 1e16 and below
 * 1e-5.
 */
export function doubleText(value: number): string {
  const size = Math.abs(value);
  if (size < 1e16 && size >= 1e-5) return Number.isInteger(value) ? `${value}.0` : String(value);
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  // Within that range, JavaScript uses no exponent.
  return value.toExponential();
}

/** Every decimal of 6 digits has a 32-bit float of its own, and 9 digits identify any of them. */
const [MIN_FLOAT_DIGITS, MAX_FLOAT_DIGITS] = [6, 9];
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, i) => Number(`1e${i}`));

/** Returns the shortest decimal that is the same 32-bit float, such as 0.1 for 0.10000000149011612. */
export function shortestFloat(value: number): number {
  if (value === 0) return value;
  const integerDigits = Math.floor(Math.log10(Math.abs(value))) + 1;
  // Dividing by an exact power of ten is faster than formatting.
  const isOrdinary = integerDigits > -10 && integerDigits <= MIN_FLOAT_DIGITS;
  for (let digits = isOrdinary ? MIN_FLOAT_DIGITS : 1; digits <= MAX_FLOAT_DIGITS; digits++) {
    const scale = isOrdinary ? POWERS_OF_TEN[digits - integerDigits]! : 1;
    const candidate = isOrdinary
      ? (Math.sign(value) * Math.round(Math.abs(value) * scale)) / scale
      : Number(value.toPrecision(digits));
    if (Math.fround(candidate) === value) return candidate;
  }
  return value;
}
