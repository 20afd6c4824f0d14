import { DecodeError } from "@mqb/cdc";

/** Reads the fields of an event, with bounds checks. */
export class Reader {
  at: number;
  readonly end: number;
  readonly bytes: Buffer;

  constructor(bytes: Buffer, at: number, end: number) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  get left(): number {
    return this.end - this.at;
  }

  byte(): number {
    return this.bytes[this.take(1)]!;
  }

  /** A little-endian integer of at most six bytes. */
  int(size: number): number {
    return this.bytes.readUIntLE(this.take(size), size);
  }

  long(): bigint {
    return this.bytes.readBigUInt64LE(this.take(8));
  }

  /** A length-encoded integer. */
  length(): number {
    const first = this.byte();
    if (first < 251) return first;
    if (first === 252) return this.int(2);
    if (first === 253) return this.int(3);
    if (first === 254) return Number(this.long());
    throw new DecodeError("invalid length");
  }

  slice(size: number): Buffer {
    const at = this.take(size);
    return this.bytes.subarray(at, at + size);
  }

  take(size: number): number {
    const { at } = this;
    if (size > this.end - at) throw new DecodeError("truncated event");
    this.at = at + size;
    return at;
  }
}
