/** Encodes commands in the Redis protocol. */
import type { GrowingBuffer } from "@mqb/sdk/unstable";

/** The bytes from `start` up to `end`. It is cheaper to create than a `Buffer`. */
export interface ByteRange {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** An argument of a command. A string is sent as UTF-8. */
export type Argument = string | Buffer | ByteRange;

const ARRAY = 0x2a;
const BULK_STRING = 0x24;
const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;
const ZERO = 0x30;
const MAX_ASCII = 0x7f;
/** A longer string is copied faster by a native call. */
const MAX_LOOP_CHARACTERS = 32;

/** Appends one command, whose name is the first of `head`. */
export function writeCommand(out: GrowingBuffer, head: readonly Argument[], rest: readonly Argument[]): void {
  writeHeader(out, ARRAY, head.length + rest.length);
  for (const argument of head) writeArgument(out, argument);
  for (const argument of rest) writeArgument(out, argument);
}

export function byteLengthOf(argument: Argument): number {
  if (typeof argument === "string") return Buffer.byteLength(argument);
  return isRange(argument) ? argument.end - argument.start : argument.length;
}

/** Returns the bytes that the server receives for an argument. */
export function bytesOf(argument: Argument): Buffer {
  if (typeof argument === "string") return Buffer.from(argument);
  return isRange(argument) ? argument.bytes.subarray(argument.start, argument.end) : argument;
}

function isRange(argument: Buffer | ByteRange): argument is ByteRange {
  return !ArrayBuffer.isView(argument);
}

function writeArgument(out: GrowingBuffer, argument: Argument): void {
  if (typeof argument === "string") writeText(out, argument);
  else if (isRange(argument)) {
    writeHeader(out, BULK_STRING, argument.end - argument.start);
    out.copy(argument.bytes, argument.start, argument.end);
  } else {
    writeHeader(out, BULK_STRING, argument.length);
    out.put(argument);
  }
  endLine(out);
}

/** Copies a short string as if it were ASCII, which spares measuring it, and starts again if it was not. */
function writeText(out: GrowingBuffer, text: string): void {
  const { length } = text;
  if (length <= MAX_LOOP_CHARACTERS) {
    const start = out.length;
    writeHeader(out, BULK_STRING, length);
    const bytes = out.reserve(length);
    const at = out.length;
    let bits = 0;
    for (let i = 0; i < length; i++) bits |= bytes[at + i] = text.charCodeAt(i);
    out.length = bits > MAX_ASCII ? start : at + length;
    if (bits <= MAX_ASCII) return;
  }
  writeHeader(out, BULK_STRING, Buffer.byteLength(text));
  out.text(text);
}

function writeHeader(out: GrowingBuffer, type: number, size: number): void {
  let digits = 1;
  for (let limit = 10; limit <= size; limit *= 10) digits++;

  const bytes = out.reserve(digits + 3);
  const start = out.length;
  bytes[start] = type;
  for (let at = digits, rest = size; at > 0; at--, rest = (rest / 10) | 0) bytes[start + at] = ZERO + (rest % 10);
  bytes[start + digits + 1] = CARRIAGE_RETURN;
  bytes[start + digits + 2] = LINE_FEED;
  out.length = start + digits + 3;
}

function endLine(out: GrowingBuffer): void {
  const bytes = out.reserve(2);
  bytes[out.length++] = CARRIAGE_RETURN;
  bytes[out.length++] = LINE_FEED;
}
