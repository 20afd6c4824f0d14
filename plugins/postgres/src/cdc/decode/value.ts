import { DecodeError } from "@mqb/cdc";
import { writeEscapedByte } from "@mqb/sql";
import { type Column, KIND, writeNull, writeScalar, writeString } from "./column.ts";

/**
 * Converts a value's text to JSON without changing any digit, and returns the end offset. `out` must have capacity for
 * six times the text.
 */
export function writeValue(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (column.kind === KIND.array) return writeArray(column, bytes, from, to, out, at);
  return writeScalar(column.kind, bytes, from, to, out, at);
}

const [OPEN, CLOSE, QUOTE, BACKSLASH] = [123, 125, 34, 92];
const [OPEN_BRACKET, CLOSE_BRACKET] = [91, 93];
const COMMA = 44;
/** The first byte of an unquoted NULL. */
const NULL_FIRST = 78;

/**
 * Converts `{1,NULL,"a b"}` to a JSON array. It stays a string if it has explicit bounds, as in `[0:1]={1,2}`, or
 * a JSON element that would be read as SQL NULL or as another dimension.
 */
function writeArray(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (bytes[from] === OPEN_BRACKET) return writeString(bytes, from, to, out, at);
  let i = from;
  let depth = 0;
  const start = at;
  for (; i < to; ) {
    const byte = bytes[i]!;
    const element = at;
    if (byte === OPEN) {
      depth++;
      out[at++] = OPEN_BRACKET;
      i++;
    } else if (byte === CLOSE) {
      depth--;
      out[at++] = CLOSE_BRACKET;
      i++;
      if (depth === 0) break;
    } else if (byte === column.delimiter) {
      out[at++] = COMMA;
      i++;
    } else if (byte === QUOTE) {
      const end = endOfQuoted(bytes, i + 1, to);
      at = writeQuoted(column, bytes, i + 1, end, out, at);
      i = end + 1;
    } else {
      const end = endOfPlain(bytes, i, to, column.delimiter);
      at = isNull(bytes, i, end) ? writeNull(out, at) : writeScalar(elementKind(column), bytes, i, end, out, at);
      i = end;
    }
    const isJsonElement = column.element === KIND.json && byte !== OPEN && byte !== CLOSE && byte !== NULL_FIRST;
    if (isJsonElement && /^\s*[n[]/.test(out.toString("latin1", element, at)))
      return writeString(bytes, from, to, out, start);
  }
  if (depth !== 0 || i !== to) throw malformed();
  return at;
}

/** `bytea` elements keep their `\x` prefix, because a reader cannot otherwise recognize them. */
function elementKind({ element }: Column): Column["element"] {
  return element === KIND.bytes ? KIND.text : element;
}

function isNull(bytes: Buffer, from: number, to: number): boolean {
  return to - from === 4 && bytes[from] === NULL_FIRST && bytes.toString("latin1", from, to) === "NULL";
}

function endOfQuoted(bytes: Buffer, from: number, to: number): number {
  for (let i = from; i < to; i++) {
    if (bytes[i] === BACKSLASH) i++;
    else if (bytes[i] === QUOTE) return i;
  }
  throw malformed();
}

function endOfPlain(bytes: Buffer, from: number, to: number, delimiter: number): number {
  for (let i = from; i < to; i++) {
    if (bytes[i] === delimiter || bytes[i] === CLOSE || bytes[i] === OPEN) return i;
  }
  throw malformed();
}

function writeQuoted(column: Column, bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (column.element === KIND.json) {
    const plain = Buffer.allocUnsafe(to - from);
    let size = 0;
    for (let i = from; i < to; i++) plain[size++] = bytes[bytes[i] === BACKSLASH ? ++i : i]!;
    return writeScalar(KIND.json, plain, 0, size, out, at);
  }
  out[at++] = QUOTE;
  for (let i = from; i < to; i++) at = writeEscapedByte(bytes[bytes[i] === BACKSLASH ? ++i : i]!, out, at);
  out[at++] = QUOTE;
  return at;
}

function malformed(): DecodeError {
  return new DecodeError("malformed array");
}
