import { JSON_ESCAPES, writeJsonEscape } from "@mqb/kernel";

/** Above this length, a native copy is faster than a loop. */
const MIN_NATIVE_COPY_BYTES = 192;
const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const DELETE = 0x7f;

/** Writes UTF-8 with JSON escapes, at most six bytes per input byte. Returns the end offset. */
export function writeEscaped(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (to - from <= MIN_NATIVE_COPY_BYTES) {
    for (let i = from; i < to; i++) {
      const byte = bytes[i]!;
      // Comparisons are faster than the table, which is an imported binding.
      if (byte > QUOTE ? byte !== BACKSLASH && byte !== DELETE : byte === SPACE) out[at++] = byte;
      else at = writeEscapedByte(byte, out, at);
    }
    return at;
  }
  let start = from;
  for (let i = from; i < to; i++) {
    if (JSON_ESCAPES[bytes[i]!] === 0) continue;
    at = writeEscapedByte(bytes[i]!, out, copy(bytes, start, i, out, at));
    start = i + 1;
  }
  return copy(bytes, start, to, out, at);
}

/** Writes one byte of a JSON string, and returns the end offset. */
export function writeEscapedByte(byte: number, out: Buffer, at: number): number {
  const letter = JSON_ESCAPES[byte]!;
  if (letter !== 0) return writeJsonEscape(out, at, byte, letter);
  out[at] = byte;
  return at + 1;
}

/** Counts the bytes that need an escape. */
export function countEscapes(bytes: Buffer, from: number, to: number): number {
  let count = 0;
  for (let i = from; i < to; i++) if (JSON_ESCAPES[bytes[i]!] !== 0) count++;
  return count;
}

function copy(bytes: Buffer, from: number, to: number, out: Buffer, at: number): number {
  if (to - from > MIN_NATIVE_COPY_BYTES) return at + bytes.copy(out, at, from, to);
  for (let i = from; i < to; i++) out[at++] = bytes[i]!;
  return at;
}
