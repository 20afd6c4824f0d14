import { Decimal, doubleText } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { compare, digitsOf, type Exact } from "./exact.ts";

/** Formats a number as mq-bridge does (`20.0`, `1e+16`) if that is exact, otherwise with all digits. */
export function formatExact(value: Exact): string {
  if (!(value instanceof Decimal)) return doubleText(value);
  const digits = digitsOf(value);
  const double = Number(digits);
  return Number.isFinite(double) && compare(double, value) === 0 ? doubleText(double) : digits;
}

/** Writes `formatExact`. */
export function writeExact(value: Exact, out: GrowingBuffer): void {
  if (typeof value === "number") writeDouble(value, out);
  else out.text(formatExact(value));
}

const MAX_INT32 = 2 ** 31 - 1;
const MINUS = 45;
const POINT = 46;
const ZERO = 48;

/** Writes a double as JSON, or null if it is not finite. Short numbers are written without creating a string. */
export function writeDouble(value: number, out: GrowingBuffer): void {
  const hundredths = Math.round(value * 100);
  const size = Math.abs(hundredths);
  if (hundredths / 100 !== value || size > MAX_INT32 || (size === 0 && Object.is(value, -0))) {
    out.text(Number.isFinite(value) ? doubleText(value) : "null");
    return;
  }
  if (hundredths < 0) out.byte(MINUS);
  const whole = (size / 100) | 0;
  const fraction = size - whole * 100;
  writeInteger(whole, out);
  out.byte(POINT);
  out.byte(ZERO + ((fraction / 10) | 0));
  if (fraction % 10 !== 0) out.byte(ZERO + (fraction % 10));
}

/** Writes an integer from 0 to 2^31 - 1 without creating a string. */
export function writeInteger(value: number, out: GrowingBuffer): void {
  let digits = 1;
  for (let limit = 10; limit <= value; limit *= 10) digits++;
  const bytes = out.reserve(digits);
  let rest = value;
  for (let at = out.length + digits - 1; at >= out.length; at--) {
    const next = (rest / 10) | 0;
    bytes[at] = ZERO + rest - next * 10;
    rest = next;
  }
  out.length += digits;
}
