import { doubleText, JsonNumber } from "@mqb/json";

const MINUS = 45;
const POINT = 46;
const ZERO = 48;
/** Digit counts that always fit a 64-bit integer, and that round-trip through a double. */
const INTEGER_DIGITS = 18;
const DECIMAL_DIGITS = 15;
const MIN_INTEGER = -(2n ** 63n);
const MAX_INTEGER = 2n ** 64n - 1n;

/** Whether mq-bridge treats a JSON number as an integer: 64 bits, no point or exponent, and not `-0`. */
export function isInteger(bytes: Uint8Array, start: number, end: number): boolean {
  const first = bytes[start] === MINUS ? start + 1 : start;
  for (let at = first; at < end; at++) if (!isDigit(bytes[at]!)) return false;
  if (first > start && bytes[first] === ZERO) return false;
  return end - first <= INTEGER_DIGITS || fitsIn64Bits(Buffer.from(bytes.subarray(start, end)).toString("latin1"));
}

/** Whether a string's contents are an integer in JSON syntax. */
export function isPlainInteger(bytes: Uint8Array, start: number, end: number): boolean {
  const first = bytes[start] === MINUS ? start + 1 : start;
  const digits = end - first;
  if (digits < 1 || digits > INTEGER_DIGITS) return false;
  if (bytes[first] === ZERO && (digits > 1 || first > start)) return false;
  for (let at = first; at < end; at++) if (!isDigit(bytes[at]!)) return false;
  return true;
}

/**
 * Returns the end of a plain number in a string, excluding trailing zeros (`12.50` is `12.5`), or -1 for other forms.
 */
export function plainNumberEnd(bytes: Uint8Array, start: number, end: number): number {
  if (isPlainInteger(bytes, start, end)) return end;
  const first = bytes[start] === MINUS ? start + 1 : start;
  if (end - first > DECIMAL_DIGITS + 1) return -1;
  let point = first;
  while (point < end && isDigit(bytes[point]!)) point++;
  if (point === first || point + 1 >= end || bytes[point] !== POINT) return -1;
  if (bytes[first] === ZERO && point - first > 1) return -1;
  for (let at = point + 1; at < end; at++) if (!isDigit(bytes[at]!)) return -1;
  let last = end;
  while (last > point + 2 && bytes[last - 1] === ZERO) last--;
  // Below 0.00001 an exponent is written.
  if (bytes[first] === ZERO && last - point > 2 && bytes[point + 1] === ZERO) return -1;
  return last;
}

/** Converts a string to a JSON integer; undefined unless it is a 64-bit integer. */
export function coerceToInteger(text: string): string | undefined {
  const trimmed = trimWhitespace(text);
  const signed = trimmed.startsWith("-") || trimmed.startsWith("+");
  const unsigned = signed ? trimmed.slice(1) : trimmed;
  if (!/^\d+$/.test(unsigned)) return undefined;
  const digits = stripLeadingZeros(unsigned);
  const integer = trimmed.startsWith("-") && digits !== "0" ? `-${digits}` : digits;
  return fitsIn64Bits(integer) ? integer : undefined;
}

/**
 * Converts a string to a JSON number. Integers are unchanged; other values use the format of mq-bridge if that is
 * lossless, and otherwise their own digits. Returns undefined if it is invalid or out of the double range.
 */
export function coerceToNumber(text: string): string | undefined {
  const parts = /^([+-]?)(\d*)(?:(\.)(\d*))?(?:[eE]([+-]?\d+))?$/.exec(trimWhitespace(text));
  if (!parts) return undefined;
  const [, sign, whole = "", point, fraction = "", exponent] = parts;
  if (whole === "" && fraction === "") return undefined;
  const minus = sign === "-" ? "-" : "";
  const digits = stripLeadingZeros(whole);
  if (point === undefined && exponent === undefined) return digits === "0" && minus !== "" ? "-0.0" : minus + digits;
  const exact = `${minus}${digits}${fraction === "" ? "" : `.${fraction}`}${exponent === undefined ? "" : `e${exponent}`}`;
  const double = Number(exact);
  return Number.isFinite(double) ? losslessForm(double, exact) : undefined;
}

/** Converts a JSON number to a string, in the format of mq-bridge if that is lossless. */
export function coerceToString(number: string): string {
  if (number === "-0") return "-0.0";
  if (/^-?\d+$/.test(number)) return number;
  const double = Number(number);
  return Number.isFinite(double) ? losslessForm(double, number) : number;
}

function losslessForm(double: number, exact: string): string {
  const text = doubleText(double);
  return new JsonNumber(text).equals(new JsonNumber(exact)) ? text : exact;
}

/** Removes leading zeros. A regular expression would take quadratic time. */
function stripLeadingZeros(digits: string): string {
  let first = 0;
  while (first < digits.length - 1 && digits.charCodeAt(first) === ZERO) first++;
  return digits.slice(first) || "0";
}

function fitsIn64Bits(integer: string): boolean {
  if (integer.length > 20) return false;
  const value = BigInt(integer);
  return value >= MIN_INTEGER && value <= MAX_INTEGER;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= 57;
}

/** Trims Unicode White_Space. A regular expression would take quadratic time. */
export function trimWhitespace(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && isWhitespace(text.charCodeAt(start))) start++;
  while (end > start && isWhitespace(text.charCodeAt(end - 1))) end--;
  return text.slice(start, end);
}

function isWhitespace(code: number): boolean {
  if (code <= 0x20) return code === 0x20 || (code >= 9 && code <= 13);
  if (code < 0x85) return false;
  if (code === 0x85 || code === 0xa0 || code === 0x1680) return true;
  return (code >= 0x2000 && code <= 0x200a) || [0x2028, 0x2029, 0x202f, 0x205f, 0x3000].includes(code);
}
