/**
 * An exact decimal. A `number` represents the decimal of its shortest string form, for up to 15 digits; longer values
 * are a `Decimal`. So `0.1 + 0.2` is `0.3`, and 64-bit integers keep every digit.
 */
export type Exact = number | Decimal;

export class Decimal {
  readonly coefficient: bigint;
  /** The number of fractional digits. */
  readonly scale: number;

  constructor(coefficient: bigint, scale: number) {
    this.coefficient = coefficient;
    this.scale = scale;
  }
}

const SHORT = 15;
/** Longer numbers are rejected, so that sums stay bounded. */
const LONG = 400;
const PARTS = /^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$/;
/** Below this, integer counts of millionths and their sums are exact doubles. */
const SMALL = 1_000_000_000_000_000;
const MICRO = 1_000_000;

/** Parses a JSON number, also in the forms `+5`, `.5` and `5.`. Returns undefined if it is invalid. */
export function readExact(text: string): Exact | undefined {
  if (text.length > LONG) return undefined;
  const parts = PARTS.exec(text);
  if (!parts || (parts[2] === "" && !parts[3])) return undefined;
  const double = Number(text);
  if (!Number.isFinite(double)) return undefined;
  if (text.length <= SHORT && hasFullPrecision(double)) return double;
  const [, sign, whole = "", fraction = "", exponent = "0"] = parts;
  const coefficient = BigInt(`${whole}${fraction}`);
  const scale = fraction.length - Number(exponent);
  // Underflow.
  if (coefficient === 0n || scale > 2 * LONG) return 0;
  const signed = sign === "-" ? -coefficient : coefficient;
  return scale < 0 ? normalize(signed * 10n ** BigInt(-scale), 0) : normalize(signed, scale);
}

/** Whether `readExact` can parse the value again after it was stored. */
export function isBounded(value: Exact): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  const digits = digitsOf(value);
  return digits.length <= LONG && Number.isFinite(Number(digits));
}

export function add(a: Exact, b: Exact): Exact {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(sum)) return sum;
    const x = Math.round(a * MICRO);
    const y = Math.round(b * MICRO);
    if (x / MICRO === a && y / MICRO === b && Math.abs(x) < SMALL && Math.abs(y) < SMALL && Math.abs(x + y) < SMALL)
      return (x + y) / MICRO;
  }
  const [x, y] = [partsOf(a), partsOf(b)];
  const scale = Math.max(x.scale, y.scale);
  return normalize(raised(x, scale) + raised(y, scale), scale);
}

/** Returns a negative number, zero or a positive number. */
export function compare(a: Exact, b: Exact): number {
  if (typeof a === "number" && typeof b === "number") return a - b;
  const [x, y] = [partsOf(a), partsOf(b)];
  const scale = Math.max(x.scale, y.scale);
  const [left, right] = [raised(x, scale), raised(y, scale)];
  return left < right ? -1 : left > right ? 1 : 0;
}

/** The nearest double. */
export function toDouble(value: Exact): number {
  return typeof value === "number" ? value : Number(digitsOf(value));
}

/** Formats all digits, with at least one fractional digit. */
export function digitsOf({ coefficient, scale }: Decimal): string {
  const negative = coefficient < 0n;
  const digits = String(negative ? -coefficient : coefficient).padStart(scale + 1, "0");
  const point = digits.length - scale;
  return `${negative ? "-" : ""}${digits.slice(0, point)}.${digits.slice(point) || "0"}`;
}

/** Removes trailing zeros, and returns a `number` if that is exact. */
function normalize(coefficient: bigint, scale: number): Exact {
  let [value, places] = [coefficient, scale];
  while (places > 0 && value % 10n === 0n) [value, places] = [value / 10n, places - 1];
  const digits = String(value).replace("-", "").replace(/0+$/, "");
  const double = Number(`${value}e${-places}`);
  return digits.length <= SHORT && hasFullPrecision(double) ? double + 0 : new Decimal(value, places);
}

function partsOf(value: Exact): Decimal {
  if (typeof value !== "number") return value;
  if (Number.isSafeInteger(value)) return new Decimal(BigInt(value), 0);
  const [, sign, whole = "", fraction = "", exponent = "0"] = PARTS.exec(String(value))!;
  const digits = BigInt(whole + fraction);
  const scale = fraction.length - Number(exponent);
  const signed = sign === "-" ? -digits : digits;
  return scale < 0 ? new Decimal(signed * 10n ** BigInt(-scale), 0) : new Decimal(signed, scale);
}

function raised({ coefficient, scale }: Decimal, to: number): bigint {
  return scale === to ? coefficient : coefficient * 10n ** BigInt(to - scale);
}

/** Whether a double is finite and has full precision. */
function hasFullPrecision(double: number): boolean {
  return Number.isFinite(double) && (double === 0 || Math.abs(double) > 1e-290);
}
