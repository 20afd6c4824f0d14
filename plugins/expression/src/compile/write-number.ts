import type { ByteSink } from "@mqb/sdk";

const MICRO = 1_000_000;
const MAX_MICROS = 1_000_000_000_000_000;
const SCRATCH_BYTES = 24;
const MINUS = 45;
const POINT = 46;
const ZERO = 48;

/** Creates a reusable scratch buffer for the digits of a number. */
export function numberScratch(): Uint8Array {
  return new Uint8Array(SCRATCH_BYTES);
}

/** Appends a number in JavaScript's format, with a fast path for common values. */
export function writeNumber(value: number, into: ByteSink, digits: Uint8Array): void {
  const magnitude = Math.abs(value);
  const millionths = Math.round(magnitude * MICRO);
  // Decimals of up to 15 digits map to distinct doubles, so a match is the shortest form.
  if (!(millionths < MAX_MICROS) || millionths / MICRO !== magnitude) {
    into.ascii(String(value));
    return;
  }
  let at = SCRATCH_BYTES;
  const whole = Math.floor(millionths / MICRO);
  // Small-integer arithmetic is several times faster.
  let rest = (millionths - whole * MICRO) | 0;
  if (rest > 0) {
    let places = 6;
    while (rest % 10 === 0) {
      rest = (rest / 10) | 0;
      places--;
    }
    for (; places > 0; places--) {
      digits[--at] = ZERO + (rest % 10);
      rest = (rest / 10) | 0;
    }
    digits[--at] = POINT;
  }
  // Below 10^9, because of the MAX_MICROS check.
  let remaining = whole | 0;
  do {
    digits[--at] = ZERO + (remaining % 10);
    remaining = (remaining / 10) | 0;
  } while (remaining > 0);
  if (value < 0) digits[--at] = MINUS;
  into.copy(digits, at, SCRATCH_BYTES);
}

const MAX_EXACT_LENGTH = 15;

/** Whether a JSON number is already in output form: at most 15 characters and no redundant zeros. */
export function isCanonicalNumber(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > MAX_EXACT_LENGTH) return false;
  const first = bytes[start] === MINUS ? start + 1 : start;
  let point = -1;
  for (let at = first; at < end; at++) {
    const byte = bytes[at]!;
    if (byte === POINT) point = at;
    else if (byte < ZERO || byte > 57) return false;
  }
  // Negative zero loses its sign, and very small values may need an exponent.
  if (point < 0) return first === start || bytes[first] !== ZERO;
  return bytes[end - 1] !== ZERO && (bytes[first] !== ZERO || bytes[point + 1] !== ZERO);
}
