import { Decimal, doubleText } from "@mqb/json";

/**
 * An exact decimal. A `number` represents the decimal of its shortest string form, for up to 15 digits; longer values
 * are a `Decimal`. So `0.1 + 0.2` is `0.3`, and 64-bit integers keep every digit.
 */
export type Exact = number | Decimal;

const MAX_DOUBLE_DIGITS = 15;
/** Longer numbers are rejected, so that sums stay bounded. */
const MAX_LENGTH = 400;
/** Below this, integer counts of millionths and their sums are exact doubles. */
const MAX_EXACT_MICROS = 1_000_000_000_000_000;
const MICRO = 1_000_000;

/** Parses a JSON number, also in the forms `+5`, `.5` and `5.`. Returns undefined if it is invalid. */
export function readExact(text: string): Exact | undefined {
  if (text.length > MAX_LENGTH) return undefined;
  const decimal = Decimal.parse(text);
  if (!decimal) return undefined;
  const double = Number(text);
  if (!Number.isFinite(double)) return undefined;
  if (text.length <= MAX_DOUBLE_DIGITS && hasFullPrecision(double)) return double;
  // Underflow.
  if (decimal.coefficient === 0n || decimal.scale > 2 * MAX_LENGTH) return 0;
  const { coefficient, scale } = decimal.expand();
  return normalize(coefficient, scale);
}

/** Whether `readExact` can parse the value again after it was stored. */
export function isBounded(value: Exact): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  const digits = digitsOf(value);
  return digits.length <= MAX_LENGTH && Number.isFinite(Number(digits));
}

export function add(a: Exact, b: Exact): Exact {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(sum)) return sum;
    const x = Math.round(a * MICRO);
    const y = Math.round(b * MICRO);
    if (
      x / MICRO === a &&
      y / MICRO === b &&
      Math.abs(x) < MAX_EXACT_MICROS &&
      Math.abs(y) < MAX_EXACT_MICROS &&
      Math.abs(x + y) < MAX_EXACT_MICROS
    )
      return (x + y) / MICRO;
  }
  const [x, y, scale] = toDecimal(a).align(toDecimal(b));
  return normalize(x + y, scale);
}

/** Returns a negative number, zero or a positive number. */
export function compare(a: Exact, b: Exact): number {
  if (typeof a === "number" && typeof b === "number") return a - b;
  return toDecimal(a).compare(toDecimal(b));
}

/** The nearest double. */
export function toDouble(value: Exact): number {
  return typeof value === "number" ? value : Number(digitsOf(value));
}

/** Formats a number as mq-bridge does (`20.0`, `1e+16`) if that is exact, otherwise with all digits. */
export function formatExact(value: Exact): string {
  if (typeof value === "number") return formatDouble(value);
  const digits = digitsOf(value);
  const double = Number(digits);
  return Number.isFinite(double) && compare(double, value) === 0 ? doubleText(double) : digits;
}

/** Formats a double as JSON, or as null if it is not finite. */
export function formatDouble(value: number): string {
  return Number.isFinite(value) ? doubleText(value) : "null";
}

/** Formats all digits, with at least one fractional digit. */
function digitsOf(value: Decimal): string {
  return value.scale === 0 ? `${value}.0` : String(value);
}

/** Removes trailing zeros, and returns a `number` if that is exact. */
function normalize(coefficient: bigint, scale: number): Exact {
  let [value, places] = [coefficient, scale];
  while (places > 0 && value % 10n === 0n) [value, places] = [value / 10n, places - 1];
  const digits = String(value).replace("-", "").replace(/0+$/, "");
  const double = Number(`${value}e${-places}`);
  return digits.length <= MAX_DOUBLE_DIGITS && hasFullPrecision(double) ? double + 0 : new Decimal(value, places);
}

function toDecimal(value: Exact): Decimal {
  if (typeof value !== "number") return value;
  if (Number.isSafeInteger(value)) return new Decimal(BigInt(value), 0);
  return Decimal.parse(String(value))!.expand();
}

/** Whether a double is finite and has full precision. */
function hasFullPrecision(double: number): boolean {
  return Number.isFinite(double) && (double === 0 || Math.abs(double) > 1e-290);
}
