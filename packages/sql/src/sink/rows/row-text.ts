import type { GrowingBuffer } from "@mqb/sdk/unstable";

const SPACE = 0x20;
const MINUS = 0x2d;
const BACKSLASH = 0x5c;

/** Appends JSON bytes unchanged. Appends nothing and returns false if they contain an escape or the byte `unsafe`. */
export function copyVerbatim(
  out: GrowingBuffer,
  from: Buffer,
  start: number,
  end: number,
  unsafe = BACKSLASH,
): boolean {
  const bytes = out.reserve(end - start);
  let { length } = out;
  for (let at = start; at < end; at++) {
    const byte = from[at]!;
    if (byte === BACKSLASH || byte === unsafe || byte < SPACE) return false;
    bytes[length++] = byte;
  }
  out.length = length;
  return true;
}

/** Whether a JSON number has no decimal point and no exponent. */
export function isInteger(bytes: Buffer, start: number, end: number): boolean {
  for (let at = bytes[start] === MINUS ? start + 1 : start; at < end; at++)
    if (bytes[at]! < 0x30 || bytes[at]! > 0x39) return false;
  return true;
}
