const QUOTE = 0x22;
const HEX = Buffer.from("0123456789abcdef");

/** By byte: 0 for no escape, 1 for a Unicode escape, otherwise the letter after the backslash. */
const ESCAPES = new Uint8Array(256);
ESCAPES.fill(1, 0, 0x20);
for (const [code, letter] of [
  [0x08, "b"],
  [0x09, "t"],
  [0x0a, "n"],
  [0x0c, "f"],
  [0x0d, "r"],
  [QUOTE, '"'],
  [0x5c, "\\"],
] as const) {
  ESCAPES[code] = letter.charCodeAt(0);
}

/** Writes UTF-8 with JSON escapes, at most six bytes per input byte. Returns the end offset. */
export function writeEscaped(bytes: Buffer, start: number, end: number, out: Buffer, at: number): number {
  for (let i = start; i < end; i++) {
    const byte = bytes[i]!;
    const escaped = ESCAPES[byte]!;
    if (escaped === 0) {
      out[at++] = byte;
      continue;
    }
    out[at++] = 0x5c;
    if (escaped !== 1) out[at++] = escaped;
    else {
      out[at++] = 0x75;
      out[at++] = 0x30;
      out[at++] = 0x30;
      out[at++] = HEX[byte >> 4]!;
      out[at++] = HEX[byte & 15]!;
    }
  }
  return at;
}

/** Writes two hexadecimal digits per byte. */
export function writeHex(bytes: Buffer, start: number, end: number, out: Buffer, at: number): number {
  for (let i = start; i < end; i++) {
    const byte = bytes[i]!;
    out[at++] = HEX[byte >> 4]!;
    out[at++] = HEX[byte & 15]!;
  }
  return at;
}

/** Counts the bytes that need an escape. */
export function countEscapes(bytes: Buffer, start: number, end: number): number {
  let count = 0;
  for (let i = start; i < end; i++) if (ESCAPES[bytes[i]!] !== 0) count++;
  return count;
}
