const MINUS = 0x2d;
const BACKSLASH = 0x5c;
const FIRST_BYTES = 1024;
/** Up to this length, a loop is faster than `Buffer.write`. */
const SHORT = 12;

/** The output buffer of a `RowWriter`: UTF-8 in `bytes[0 .. length)`. */
export class RowText {
  bytes: Buffer;
  length = 0;

  constructor(capacity = FIRST_BYTES) {
    this.bytes = Buffer.allocUnsafe(capacity);
  }

  /** Appends JSON bytes unchanged. Appends nothing and returns false if they contain an escape or the byte `unsafe`. */
  copy(from: Buffer, start: number, end: number, unsafe = BACKSLASH): boolean {
    const bytes = this.capacity(end - start);
    let { length } = this;
    for (let at = start; at < end; at++) {
      const byte = from[at]!;
      if (byte === BACKSLASH || byte === unsafe || byte < 0x20) return false;
      bytes[length++] = byte;
    }
    this.length = length;
    return true;
  }

  byte(byte: number): void {
    this.capacity(1)[this.length++] = byte;
  }

  write(text: string): void {
    let at = 0;
    if (text.length <= SHORT) while (at < text.length && text.charCodeAt(at) < 0x80) this.byte(text.charCodeAt(at++));
    if (at < text.length) this.length += this.capacity(Buffer.byteLength(text)).write(text.slice(at), this.length);
  }

  private capacity(size: number): Buffer {
    const { bytes, length } = this;
    if (length + size <= bytes.length) return bytes;
    this.bytes = Buffer.allocUnsafe(2 * length + size);
    bytes.copy(this.bytes, 0, 0, length);
    return this.bytes;
  }
}

/** Whether a JSON number has no decimal point and no exponent. */
export function isInteger(bytes: Buffer, start: number, end: number): boolean {
  for (let at = bytes[start] === MINUS ? start + 1 : start; at < end; at++)
    if (bytes[at]! < 0x30 || bytes[at]! > 0x39) return false;
  return true;
}
