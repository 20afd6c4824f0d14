const MINUS = 45;
const POINT = 46;
const ZERO = 48;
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
