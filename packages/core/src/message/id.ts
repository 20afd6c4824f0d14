import { randomFillSync } from "node:crypto";

/** A message id: a 128-bit number, written as lower-case hyphenated UUID text. */
export type MessageId = string;

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
const UUID = /^(\{|urn:uuid:|)([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})(\}|)$/i;
const MAX = (1n << 128n) - 1n;

/**
 * Generates UUIDv7 values: 48 bits of Unix milliseconds, a 12-bit counter (RFC 9562, method 1) and 62 random bits. They
 * increase even if the system clock goes backwards.
 */
export class IdGenerator {
  private readonly pool = new Uint8Array(8 * 1024);
  private position = this.pool.length;
  private millis = 0;
  private counter = 0;
  private prefix = "";

  next(): MessageId {
    const now = Date.now();
    if (now > this.millis) this.startMillisecond(now);
    else if (++this.counter > 0xfff) this.startMillisecond(this.millis + 1);
    if (this.position === this.pool.length) {
      randomFillSync(this.pool);
      this.position = 0;
    }
    const { pool: p, position: at, counter: c } = this;
    this.position += 8;
    return `${this.prefix}${HEX[0x70 | (c >> 8)]}${HEX[c & 0xff]}-${HEX[0x80 | (p[at]! & 0x3f)]}${HEX[p[at + 1]!]}-${HEX[p[at + 2]!]}${HEX[p[at + 3]!]}${HEX[p[at + 4]!]}${HEX[p[at + 5]!]}${HEX[p[at + 6]!]}${HEX[p[at + 7]!]}`;
  }

  /** Generates `count` ascending ids of 16 bytes each, in `memory` if provided. */
  many(count: number, memory?: Uint8Array): Uint8Array {
    const bytes = memory?.subarray(0, 16 * count) ?? new Uint8Array(16 * count);
    const words = new DataView(bytes.buffer, bytes.byteOffset);
    randomFillSync(bytes);
    const now = Date.now();
    for (let at = 0; at < bytes.length; at += 16) {
      if (now > this.millis) this.startMillisecond(now);
      else if (++this.counter > 0xfff) this.startMillisecond(this.millis + 1);
      words.setUint32(at, this.millis / 0x10000);
      words.setUint32(at + 4, ((this.millis & 0xffff) << 16) | 0x7000 | this.counter);
      bytes[at + 8] = 0x80 | (bytes[at + 8]! & 0x3f);
    }
    return bytes;
  }

  private startMillisecond(millis: number): void {
    this.millis = millis;
    this.counter = 0;
    const hex = millis.toString(16).padStart(12, "0");
    this.prefix = `${hex.slice(0, 8)}-${hex.slice(8)}-`;
  }
}

// A single generator keeps ids ordered across routes.
const generator = new IdGenerator();

/** Generates a UUIDv7. Ids ascend within the process. */
export function freshId(): MessageId {
  return generator.next();
}

const DIGITS = Buffer.from("0123456789abcdef");
const HYPHEN = 45;
const scratch = Buffer.alloc(36);

/** Writes the 36 characters of the id that starts at `from` as ASCII. */
function writeId(bytes: Uint8Array, from: number, into: Uint8Array, at: number): void {
  for (let i = 0; i < 16; i++) {
    if (i === 4 || i === 6 || i === 8 || i === 10) into[at++] = HYPHEN;
    const byte = bytes[from + i]!;
    into[at++] = DIGITS[byte >> 4]!;
    into[at++] = DIGITS[byte & 15]!;
  }
}

function formatId(bytes: Uint8Array, from: number): MessageId {
  writeId(bytes, from, scratch, 0);
  return scratch.toString("latin1");
}

/** Ids generated in bulk and formatted on demand. */
export class FreshIds {
  readonly bytes: Uint8Array;

  constructor(count: number, memory?: Uint8Array) {
    this.bytes = generator.many(count, memory);
  }

  at(index: number): MessageId {
    return formatId(this.bytes, 16 * index);
  }

  /** Writes the 36 characters of an id as ASCII. */
  write(index: number, into: Uint8Array, at: number): void {
    writeId(this.bytes, 16 * index, into, at);
  }
}

/**
 * Converts 16 big-endian bytes to an id.
 * @throws TypeError for any other length.
 */
export function idFromBytes(bytes: Uint8Array): MessageId {
  if (bytes.length !== 16) throw new TypeError(`a message id has 16 bytes, not ${bytes.length}`);
  return formatId(bytes, 0);
}

/** The 16 big-endian bytes of an id. */
export function idToBytes(id: MessageId): Uint8Array {
  return Buffer.from(id.replaceAll("-", ""), "hex");
}

/**
 * Converts an unsigned 128-bit integer to an id.
 * @throws RangeError if it is out of range.
 */
export function idFromBigInt(value: bigint): MessageId {
  if (value < 0n || value > MAX) throw new RangeError(`a message id is a number of 128 bits, not ${value}`);
  return idFromHex(value.toString(16).padStart(32, "0"));
}

/**
 * Parses an external id: a UUID (hyphenated, braced, `urn:uuid:` or 32 hex digits), or a `0x` hex or decimal integer of
 * at most 128 bits. Any other string is mapped deterministically by `hashId`.
 */
export function idFromText(text: string): MessageId {
  if (text.length === 32 && !/[^0-9a-f]/i.test(text)) return idFromHex(text.toLowerCase());
  const uuid = UUID.exec(text);
  if (uuid && (uuid[1] === "{") === (uuid[3] === "}")) return uuid[2]!.toLowerCase();
  if (/^0x[0-9a-f]{1,32}$/i.test(text)) return idFromHex(text.slice(2).toLowerCase().padStart(32, "0"));
  const decimal = /^0*([0-9]{1,39})$/.exec(text);
  const value = decimal ? BigInt(decimal[1]!) : MAX + 1n;
  return value <= MAX ? idFromBigInt(value) : hashId(text);
}

/** Derives an id from the 128-bit FNV-1a hash of bytes or a UTF-8 string. */
export function hashId(data: string | Uint8Array): MessageId {
  let hash = 0x6c62272e07bb014262b821756295c58dn;
  for (const byte of Buffer.from(data)) hash = ((hash ^ BigInt(byte)) * 0x0000000001000000000000000000013bn) & MAX;
  return idFromBigInt(hash);
}

/** Converts 32 lower-case hex digits to an id, without validating them. */
export function idFromHex(hex: string): MessageId {
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}
