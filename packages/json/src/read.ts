import { asBuffer } from "@mqb/core/plugin";

const MINUS = 45;
const POINT = 46;
const MAX_PLAIN_LENGTH = 15;
const POWERS = Float64Array.from({ length: MAX_PLAIN_LENGTH }, (_, exponent) => 10 ** exponent);

/** Decodes a string value. The range includes both quotes. An escaped lone surrogate is preserved. */
export function readString(bytes: Uint8Array, start: number, end: number): string {
  const text = asBuffer(bytes).toString("utf8", start + 1, end - 1);
  return text.includes("\\") ? (JSON.parse(`"${text}"`) as string) : text;
}

/**
 * Parses up to 15 characters of digits with an optional sign and decimal point; returns NaN for anything else. The
 * result is correctly rounded, because the numerator and the power of ten are exact. Zero is unsigned.
 */
export function plainNumber(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start] === MINUS ? start + 1 : start;
  if (end - start > MAX_PLAIN_LENGTH || first >= end) return Number.NaN;
  let digits = 0;
  let point = -1;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte >= 48 && byte <= 57) digits = digits * 10 + byte - 48;
    else if (byte === POINT && point < 0 && at > first && at < end - 1) point = at;
    else return Number.NaN;
  }
  const value = point < 0 ? digits : digits / POWERS[end - 1 - point]!;
  return first > start ? 0 - value : value;
}

/** Returns the source text of a number value. */
export function numberText(bytes: Uint8Array, start: number, end: number): string {
  return asBuffer(bytes).toString("latin1", start, end);
}
