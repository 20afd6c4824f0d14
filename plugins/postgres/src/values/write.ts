import { DecodeError } from "@mqb/cdc";
import { doubleText } from "@mqb/json";
import { writeEscaped, writeEscapedByte, writeRfc3339 } from "@mqb/sql/unstable";

/** How a value's text is converted to JSON. The kinds after `rfc3339` exist for `value_format: mq_bridge`. */
export const KIND = {
  text: 0,
  int: 1,
  float: 2,
  bool: 3,
  json: 4,
  bytes: 5,
  numeric: 6,
  array: 7,
  rfc3339: 8,
  widened: 9,
  trimmed: 10,
  masked: 11,
  iso8601: 12,
  base64: 13,
} as const;
export type ValueKind = (typeof KIND)[keyof typeof KIND];

export interface ValueForm {
  readonly kind: ValueKind;
  /** The kind of an array's elements. */
  readonly element: ValueKind;
  /** The array delimiter: a comma, or a semicolon for `box`. */
  readonly delimiter: number;
  /** A space follows each comma of an array. */
  readonly isSpaced: boolean;
}

/** A value's JSON has at most `MAX_EXPANSION` bytes per byte of its text, and `MAX_OVERHEAD` more. */
export const MAX_EXPANSION = 6;
export const MAX_OVERHEAD = 8;

const [SPACE, QUOTE, PLUS, COMMA, MINUS, DOT, ZERO, NINE, BACKSLASH] = [32, 34, 43, 44, 45, 46, 48, 57, 92];
const [OPEN_BRACKET, CLOSE_BRACKET, OPEN, CLOSE] = [91, 93, 123, 125];
const TRUE = Buffer.from("true");
const FALSE = Buffer.from("false");
const NULL = Buffer.from("null");
/** The first byte of an unquoted NULL. */
const NULL_FIRST = 78;

/** Converts the server's text of a value to JSON without changing any digit, and returns the end offset. */
export function writeValue(form: ValueForm, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (form.kind === KIND.array) return writeArray(form, bytes, from, to, out, at);
  return writeScalar(form.kind, bytes, from, to, out, at);
}

export function writeWord(word: Buffer, out: Buffer, at: number): number {
  for (let i = 0; i < word.length; i++) out[at++] = word[i]!;
  return at;
}

function writeScalar(kind: ValueKind, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  switch (kind) {
    case KIND.text:
      return writeString(bytes, from, to, out, at);
    case KIND.int:
      return writeInteger(bytes, from, to, out, at);
    case KIND.float:
    case KIND.numeric:
      return writeReal(bytes, from, to, out, at, kind === KIND.float);
    case KIND.bool:
      return writeWord(bytes[from] === TRUE[0] ? TRUE : FALSE, out, at);
    case KIND.json:
      return writeJson(bytes, from, to, out, at);
    case KIND.bytes:
      // Hex digits without the `\x`, like all other sources.
      return writeString(bytes, bytes[from] === BACKSLASH ? from + 2 : from, to, out, at);
    case KIND.rfc3339:
      return writeTimestamp(bytes, from, to, out, at);
    default:
      return at + out.write(castJson(kind, bytes.toString("utf8", from, to)), at);
  }
}

function writeString(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  out[at++] = QUOTE;
  at = writeEscaped(bytes, from, to, out, at);
  out[at++] = QUOTE;
  return at;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= NINE;
}

function writeInteger(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (from === to) throw new DecodeError("an integer without digits");
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (!isDigit(byte) && (byte !== MINUS || i > from)) throw new DecodeError("malformed integer");
    out[at++] = byte;
  }
  return at;
}

/** NaN and the infinities, which do not end in a digit, become strings. A float keeps a decimal point or an exponent. */
function writeReal(bytes: Buffer, from: number, to: number, out: Buffer, at: number, isFloat: boolean): number {
  if (from === to || !isDigit(bytes[to - 1]!)) return writeString(bytes, from, to, out, at);
  let isInteger = isFloat;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (!isDigit(byte)) isInteger &&= byte === MINUS && i === from;
    out[at++] = byte;
  }
  if (!isInteger) return at;
  out[at++] = DOT;
  out[at++] = ZERO;
  return at;
}

/** Line breaks occur only between tokens, and are replaced because they would end the record. */
function writeJson(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  while (from < to && bytes[from]! <= SPACE) from++;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    out[at++] = byte === 10 || byte === 13 ? SPACE : byte;
  }
  return at;
}

/** RFC 3339 has no infinity and no year before 1, so these keep PostgreSQL's format. Sessions are in UTC. */
function writeTimestamp(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  const isUtc = bytes[to - 3] === PLUS && bytes[to - 2] === ZERO && bytes[to - 1] === ZERO;
  return writeRfc3339(bytes, from, isUtc ? to - 3 : to, isUtc, out, at) ?? writeString(bytes, from, to, out, at);
}

/** Reproduces the forms of mq-bridge, most of which come from the server's casts. */
function castJson(kind: ValueKind, text: string): string {
  if (kind === KIND.base64) return `"${Buffer.from(text.slice(2), "hex").toString("base64")}"`;
  if (kind === KIND.widened) return /\d$/.test(text) ? doubleText(Math.fround(Number(text))) : `"${text}"`;
  if (kind === KIND.trimmed) return JSON.stringify(text.replace(/(?<! ) +$/, ""));
  if (kind === KIND.iso8601) return `"${text.replace(" ", "T").replace("+00", "+00:00")}"`;
  return text.includes("/") ? `"${text}"` : `"${text}/${text.includes(":") ? 128 : 32}"`;
}

/**
 * Converts `{1,NULL,"a b"}` to a JSON array. It stays a string if it has explicit bounds, as in `[0:1]={1,2}`, or
 * a JSON element that would be read as SQL NULL or as another dimension.
 */
function writeArray(form: ValueForm, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (bytes[from] === OPEN_BRACKET) return writeString(bytes, from, to, out, at);
  const start = at;
  let depth = 0;
  let i = from;
  do {
    const byte = bytes[i]!;
    if (byte === OPEN) {
      depth++;
      out[at++] = OPEN_BRACKET;
      i++;
    } else if (byte === CLOSE) {
      depth--;
      out[at++] = CLOSE_BRACKET;
      i++;
    } else if (byte === form.delimiter) {
      out[at++] = COMMA;
      if (form.isSpaced) out[at++] = SPACE;
      i++;
    } else {
      const end = byte === QUOTE ? endOfQuoted(bytes, i, to) : endOfPlain(bytes, i, to, form.delimiter);
      const element = at;
      at = writeElement(form.element, bytes, i, end, out, at);
      const isAmbiguous = out[element] === OPEN_BRACKET || (out[element] === NULL[0] && byte !== NULL_FIRST);
      if (isAmbiguous) return writeString(bytes, from, to, out, start);
      i = end;
    }
  } while (depth > 0 && i < to);
  if (depth !== 0 || i !== to) throw malformed();
  return at;
}

function writeElement(kind: ValueKind, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (bytes[from] !== QUOTE) {
    const isNull = to - from === 4 && bytes[from] === NULL_FIRST && bytes.toString("latin1", from, to) === "NULL";
    return isNull ? writeWord(NULL, out, at) : writeScalar(kind, bytes, from, to, out, at);
  }
  if (kind !== KIND.text) {
    const plain = Buffer.allocUnsafe(to - from);
    let size = 0;
    for (let i = from + 1; i < to - 1; i++) plain[size++] = bytes[bytes[i] === BACKSLASH ? ++i : i]!;
    return writeScalar(kind, plain, 0, size, out, at);
  }
  out[at++] = QUOTE;
  for (let i = from + 1; i < to - 1; i++) at = writeEscapedByte(bytes[bytes[i] === BACKSLASH ? ++i : i]!, out, at);
  out[at++] = QUOTE;
  return at;
}

/** Returns the offset after the closing quote. */
function endOfQuoted(bytes: Buffer, from: number, to: number): number {
  for (let i = from + 1; i < to; i++) {
    if (bytes[i] === BACKSLASH) i++;
    else if (bytes[i] === QUOTE) return i + 1;
  }
  throw malformed();
}

function endOfPlain(bytes: Buffer, from: number, to: number, delimiter: number): number {
  for (let i = from; i < to; i++) {
    if (bytes[i] === delimiter || bytes[i] === CLOSE || bytes[i] === OPEN) return i;
  }
  throw malformed();
}

function malformed(): DecodeError {
  return new DecodeError("malformed array");
}
