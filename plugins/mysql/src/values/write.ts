import { doubleText, shortestFloat } from "@mqb/json";
import { type ValueOptions, writeEscaped, writeRfc3339 } from "@mqb/sql/unstable";
import { isBytes } from "../column-types.ts";

/** How the server's text of a value is converted to JSON. */
export const FORM = {
  text: 0,
  number: 1,
  /** A number in a string. */
  numeric: 2,
  float: 3,
  double: 4,
  hex: 5,
  /** One character per byte. */
  characters: 6,
  /** RFC 3339 without and with a zone. */
  localTime: 7,
  instant: 8,
} as const;
export type ValueForm = (typeof FORM)[keyof typeof FORM];

/** A value's JSON has at most `MAX_EXPANSION` bytes per byte of its text, and `MAX_OVERHEAD` more. */
export const MAX_EXPANSION = 6;
export const MAX_OVERHEAD = 32;

const [QUOTE, MINUS, POINT, ZERO, NINE] = [34, 45, 46, 48, 57];
const HEX = Buffer.from("0123456789abcdef");
/** Above this length, a native conversion is faster than a loop. */
const MAX_LOOP_BYTES = 128;
const DOUBLE_DIGITS = 15;

/**
 * Chooses the JSON form of a type, for every reader. TINYINT and MEDIUMINT are strings, as in mq-bridge.
 * @param base The type's name, such as `decimal`.
 */
export function formOf(base: string, { rfc3339, mqBridge }: ValueOptions): ValueForm {
  switch (base) {
    case "smallint":
    case "int":
    case "bigint":
      return FORM.number;
    case "tinyint":
    case "mediumint":
    case "decimal":
      return FORM.numeric;
    case "float":
      return mqBridge ? FORM.double : FORM.float;
    case "double":
      return FORM.double;
    case "bit":
      return FORM.characters;
    case "datetime":
      return rfc3339 ? FORM.localTime : FORM.text;
    case "timestamp":
      return rfc3339 ? FORM.instant : FORM.text;
    default:
      return isBytes(base) ? FORM.hex : FORM.text;
  }
}

/** Converts a value as the text protocol sends it to JSON, and returns the end offset. */
export function writeValue(form: ValueForm, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (form === FORM.number) return writeDigits(bytes, from, to, out, at);
  if (form === FORM.float || form === FORM.double) return writeRealText(form, bytes, from, to, out, at);
  // A zero date, which RFC 3339 lacks, keeps the server's format.
  const end = form >= FORM.localTime ? writeRfc3339(bytes, from, to, form === FORM.instant, out, at) : undefined;
  if (end !== undefined) return end;
  out[at++] = QUOTE;
  if (form === FORM.numeric) at = writeDigits(bytes, from, to, out, at);
  else if (form === FORM.hex) at = writeHex(bytes, from, to, out, at);
  else if (form === FORM.characters) {
    const text = Buffer.from(bytes.toString("latin1", from, to));
    at = writeEscaped(text, 0, text.length, out, at);
  } else at = writeEscaped(bytes, from, to, out, at);
  out[at++] = QUOTE;
  return at;
}

/** Writes the fewest digits that identify the value, with a decimal point or an exponent. */
export function writeReal(form: ValueForm, value: number, out: Buffer, at: number): number {
  const shortest = form === FORM.float ? shortestFloat(value) : value;
  const text = Number.isFinite(value) ? doubleText(shortest) : `"${value}"`;
  for (let i = 0; i < text.length; i++) out[at++] = text.charCodeAt(i);
  return at;
}

/** Omits the leading zeros of ZEROFILL, which are not part of the value. */
function writeDigits(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  while (bytes[from] === ZERO && from + 1 < to && bytes[from + 1] !== POINT) from++;
  for (let i = from; i < to; i++) out[at++] = bytes[i]!;
  return at;
}

/** Up to 15 digits without leading or trailing zeros are already the shortest representation of their double. */
function writeRealText(form: ValueForm, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  let isShort =
    form === FORM.double && to - from <= DOUBLE_DIGITS && bytes[bytes[from] === MINUS ? from + 1 : from] !== ZERO;
  let hasPoint = false;
  for (let i = from; isShort && i < to; i++) {
    hasPoint ||= bytes[i] === POINT;
    isShort = bytes[i]! <= NINE;
  }
  if (!isShort || (hasPoint && bytes[to - 1] === ZERO))
    return writeReal(form, Number(bytes.toString("latin1", from, to)), out, at);
  at = writeDigits(bytes, from, to, out, at);
  if (hasPoint) return at;
  out[at++] = POINT;
  out[at++] = ZERO;
  return at;
}

function writeHex(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (to - from > MAX_LOOP_BYTES) return at + out.write(bytes.toString("hex", from, to), at, "latin1");
  for (let i = from; i < to; i++) {
    out[at++] = HEX[bytes[i]! >> 4]!;
    out[at++] = HEX[bytes[i]! & 15]!;
  }
  return at;
}
