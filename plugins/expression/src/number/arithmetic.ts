import { Decimal, powerOfTen } from "@mqb/json";
import { evaluationError } from "../errors.ts";
import { createNumber, divideRounded, magnitude, toDecimal, type ZenNumber } from "./decimal.ts";

/** Below MAX_MICROS, integer counts of millionths and their sums are exact doubles. */
const MICRO = 1_000_000;
const MAX_MICROS = 1_000_000_000_000_000;

export function add(a: ZenNumber, b: ZenNumber): ZenNumber {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(sum)) return sum;
    const [x, y] = [micros(a), micros(b)];
    if (x !== undefined && y !== undefined && Math.abs(x + y) < MAX_MICROS) return (x + y) / MICRO + 0;
  }
  const [x, y, scale] = requireDecimal(a, "Add").align(requireDecimal(b, "Add"));
  return toResult(x + y, scale, "Add", a, b);
}

export function subtract(a: ZenNumber, b: ZenNumber): ZenNumber {
  return add(a, negate(b));
}

export function multiply(a: ZenNumber, b: ZenNumber): ZenNumber {
  if (typeof a === "number" && typeof b === "number") {
    const product = a * b;
    if (Number.isSafeInteger(a) && Number.isSafeInteger(b) && Number.isSafeInteger(product)) return product + 0;
    const [x, y] = [micros(a), micros(b)];
    if (x !== undefined && y !== undefined) {
      if (Math.abs(x * y) < MAX_MICROS) return (x * y) / (MICRO * MICRO) + 0;
      if (Math.abs(x * b) < MAX_MICROS && Number.isSafeInteger(b)) return (x * b) / MICRO + 0;
      if (Math.abs(a * y) < MAX_MICROS && Number.isSafeInteger(a)) return (a * y) / MICRO + 0;
    }
  }
  const [x, y] = [requireDecimal(a, "Multiply"), requireDecimal(b, "Multiply")];
  return toResult(x.coefficient * y.coefficient, x.scale + y.scale, "Multiply", a, b);
}

/** Null for a division by zero. */
export function divide(a: ZenNumber, b: ZenNumber): ZenNumber | null {
  if (b === 0) return null;
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a) && Number.isSafeInteger(b)) {
    if (a % b === 0) return a / b + 0;
  }
  const [x, y] = [requireDecimal(a, "Divide"), requireDecimal(b, "Divide")];
  // Compute the maximum precision plus guard digits for rounding.
  const shift = Math.max(0, 40 - digitsOf(x.coefficient) + digitsOf(y.coefficient));
  const quotient = divideRounded(x.coefficient * powerOfTen(shift), y.coefficient);
  const scale = x.scale + shift - y.scale;
  return scale < 0
    ? toResult(quotient * powerOfTen(-scale), 0, "Divide", a, b)
    : toResult(quotient, scale, "Divide", a, b);
}

/** The remainder has the sign of the dividend. Returns null for a division by zero. */
export function modulo(a: ZenNumber, b: ZenNumber): ZenNumber | null {
  if (b === 0) return null;
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a) && Number.isSafeInteger(b)) {
    return (a % b) + 0;
  }
  const [x, y, scale] = requireDecimal(a, "Modulo").align(requireDecimal(b, "Modulo"));
  return toResult(x % y, scale, "Modulo", a, b);
}

export function power(a: ZenNumber, b: ZenNumber): ZenNumber {
  const failed = (): Error => evaluationError("the power cannot be computed");
  const exponent = typeof b === "number" ? b : Number.NaN;
  if (Number.isInteger(exponent) && Math.abs(exponent) <= 1000) {
    const { coefficient, scale } = requireDecimal(a, "Exponent");
    const times = Math.abs(exponent);
    // Any base other than 0 and ±1 overflows well before this limit.
    if (magnitude(coefficient) > 1n && digitsOf(coefficient) * times > 400) throw failed();
    const raised = createNumber(coefficient ** BigInt(times), scale * times, isApproximate(a));
    if (raised === undefined) throw failed();
    return exponent < 0 ? (divide(1, raised) ?? raise(failed())) : raised;
  }
  const result = toDouble(a) ** toDouble(b);
  if (!Number.isFinite(result)) throw failed();
  return Number(result.toPrecision(15)) + 0;
}

export function negate(a: ZenNumber): ZenNumber {
  return typeof a === "number" ? 0 - a : new Decimal(-a.coefficient, a.scale, undefined, a.approximate);
}

export function compare(a: ZenNumber, b: ZenNumber): number {
  if (typeof a === "number" && typeof b === "number") return compareDoubles(a, b);
  const [x, y] = [toDecimal(a), toDecimal(b)];
  if (!x || !y) return compareDoubles(toDouble(a), toDouble(b));
  return x.compare(y);
}

function compareDoubles(a: number, b: number): number {
  if (a < b) return -1;
  return a > b ? 1 : 0;
}

/** Rounds to `places` fractional digits. `half` rounds ties away from zero. */
export function roundTo(a: ZenNumber, places: number, mode: "floor" | "ceil" | "trunc" | "half"): ZenNumber {
  if (typeof a === "number" && Number.isInteger(a)) return a;
  const { coefficient, scale } = requireDecimal(a, mode);
  if (scale <= places) return a;
  const unit = powerOfTen(scale - places);
  const rest = coefficient % unit;
  let rounded = (coefficient - rest) / unit;
  const roundsUp =
    (mode === "half" && magnitude(rest) * 2n >= unit) ||
    (mode === "floor" && rest < 0n) ||
    (mode === "ceil" && rest > 0n);
  if (roundsUp) rounded += coefficient < 0n ? -1n : 1n;
  return toResult(rounded, places, mode);
}

export function toDouble(a: ZenNumber): number {
  return typeof a === "number" ? a : Number(a.coefficient) / 10 ** a.scale;
}

/** Returns the number in millionths if that is an integer. */
function micros(a: number): number | undefined {
  const scaled = Math.round(a * MICRO);
  return Math.abs(scaled) < MAX_MICROS && scaled / MICRO === a ? scaled : undefined;
}

function requireDecimal(a: ZenNumber, operation: string): Decimal {
  const parts = toDecimal(a);
  return parts ?? raise(evaluationError(`${operation}: the operand is too large`));
}

function toResult(
  coefficient: bigint,
  scale: number,
  operation: string,
  a: ZenNumber = 0,
  b: ZenNumber = 0,
): ZenNumber {
  return (
    createNumber(coefficient, scale, isApproximate(a) || isApproximate(b)) ??
    raise(evaluationError(`${operation}: the result is too large`))
  );
}

function isApproximate(a: ZenNumber): boolean {
  return typeof a !== "number" && a.approximate;
}

function digitsOf(value: bigint): number {
  return String(magnitude(value)).length;
}

function raise(error: Error): never {
  throw error;
}
