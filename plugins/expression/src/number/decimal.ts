import { Decimal, powerOfTen } from "@mqb/json";

/**
 * Safe integers and values of up to 15 digits are a `number`, which represents the decimal of its shortest string
 * form. Other values are a `Decimal`, whose scale is 0 to 28 if it was computed.
 */
export type ZenNumber = number | Decimal;

/** The limits of mq-bridge: a 96-bit coefficient and 28 fractional digits. */
export const MAX_COEFFICIENT = (1n << 96n) - 1n;
export const MAX_SCALE = 28;

/** Normalizes a value, rounding excess fractional digits half to even. Returns undefined on overflow. */
export function createNumber(coefficient: bigint, scale: number, approximate = false): ZenNumber | undefined {
  let [value, digits] = [coefficient, scale];
  const excessDigits = Math.max(digits - MAX_SCALE, 0);
  if (excessDigits > 0) [value, digits] = [divideRounded(value, powerOfTen(excessDigits)), MAX_SCALE];
  while (magnitude(value) > MAX_COEFFICIENT) {
    if (digits === 0) return undefined;
    const drop = Math.min(digits, Math.max(1, String(magnitude(value)).length - 29));
    [value, digits] = [divideRounded(value, powerOfTen(drop)), digits - drop];
  }
  while (digits > 0 && value % 10n === 0n) [value, digits] = [value / 10n, digits - 1];
  if (digits === 0 && magnitude(value) <= Number.MAX_SAFE_INTEGER) return Number(value);
  if (magnitude(value) < 1_000_000_000_000_000n) return Number(`${value}e-${digits}`);
  return new Decimal(value, digits, undefined, approximate || value * powerOfTen(scale - digits) !== coefficient);
}

export function divideRounded(value: bigint, divisor: bigint): bigint {
  const quotient = value / divisor;
  const twice = magnitude(value % divisor) * 2n;
  const up = twice > magnitude(divisor) || (twice === magnitude(divisor) && quotient % 2n !== 0n);
  return up ? quotient + (value < 0n === divisor < 0n ? 1n : -1n) : quotient;
}

export function magnitude(value: bigint): bigint {
  return value < 0n ? -value : value;
}

/** Returns the exact value, or undefined if it is out of range. */
export function toDecimal(value: ZenNumber): Decimal | undefined {
  if (typeof value !== "number") return value;
  if (Number.isSafeInteger(value)) return new Decimal(BigInt(value), 0);
  return decimalOf(String(value));
}

/** Parses a number without rounding. Returns undefined if it is invalid or its scale is outside -60 to 400. */
export function decimalOf(text: string): Decimal | undefined {
  const decimal = /^-?\d/.test(text) ? Decimal.parse(text) : undefined;
  return decimal && decimal.scale >= -60 && decimal.scale <= 400 ? decimal.expand() : undefined;
}
