/** The integers and lengths of Avro's binary encoding. An integer is a zigzag varint. */
import type { GrowingBuffer } from "@mqb/sdk/unstable";

/** In each byte of a varint but the last. */
const CONTINUES = 0x80;
const PAYLOAD_BITS = 0x7f;
const MAX_VARINT_BYTES = 10;
/** A varint of this length has 49 bits, which a double holds exactly. */
const MAX_EXACT_BYTES = 7;

/** Reads zeros after the end of its bytes, so that a caller needs to check `isTruncated` only once. */
export class AvroReader {
  readonly bytes: Buffer;
  at = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get isTruncated(): boolean {
    return this.at > this.bytes.length;
  }

  byte(): number {
    const at = this.at++;
    return at < this.bytes.length ? this.bytes[at]! : 0;
  }

  /** Reads an int, a length or an index. It is not limited to 32 bits, and is rounded beyond 53. */
  integer(): number {
    let byte = this.byte();
    if (byte < CONTINUES) return (byte >> 1) ^ -(byte & 1);

    let zigzag = byte & PAYLOAD_BITS;
    for (let weight = CONTINUES; byte >= CONTINUES; weight *= CONTINUES) {
      byte = this.byte();
      zigzag += (byte & PAYLOAD_BITS) * weight;
    }
    return zigzag % 2 === 1 ? -(zigzag + 1) / 2 : zigzag / 2;
  }

  /** Reads a long exactly. Bits beyond the 64th are ignored. */
  long(): number | bigint {
    const start = this.at;
    const value = this.integer();
    if (this.at - start <= MAX_EXACT_BYTES) return value;

    let zigzag = 0n;
    for (let at = Math.min(this.at, start + MAX_VARINT_BYTES) - 1; at >= start; at--)
      zigzag = (zigzag << 7n) | BigInt((this.bytes[at] ?? 0) & PAYLOAD_BITS);
    return BigInt.asIntN(64, (zigzag >> 1n) ^ -(zigzag & 1n));
  }

  /** Moves past `length` bytes. Returns whether they exist. */
  skip(length: number): boolean {
    const exist = length >= 0 && this.at + length <= this.bytes.length;
    this.at = exist ? this.at + length : this.bytes.length + 1;
    return exist;
  }
}

/** @param value A number must be an integer of at most 52 bits. */
export function writeInteger(value: number | bigint, out: GrowingBuffer): void {
  const bytes = out.reserve(MAX_VARINT_BYTES);
  let at = out.length;
  let rest: number;

  if (typeof value === "number") rest = value < 0 ? -2 * value - 1 : 2 * value;
  else {
    let zigzag = (value << 1n) ^ (value >> 63n);
    for (; zigzag > Number.MAX_SAFE_INTEGER; zigzag >>= 7n) bytes[at++] = Number(zigzag & 0x7fn) | CONTINUES;
    rest = Number(zigzag);
  }

  for (; rest >= CONTINUES; rest = Math.floor(rest / CONTINUES)) bytes[at++] = (rest & PAYLOAD_BITS) | CONTINUES;
  bytes[at] = rest;
  out.length = at + 1;
}
