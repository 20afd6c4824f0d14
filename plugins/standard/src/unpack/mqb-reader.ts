import { isUtf8 } from "node:buffer";
import { errors } from "../errors.ts";
import { HAS_IDS, HAS_METADATA, HEADER_BYTES, ID_BYTES, MAGIC, VERSION } from "../pack-format.ts";
import type { FrameReader } from "./frame-reader.ts";

/** Maximum LEB128 size of a 64-bit number. */
const LEB_MAX = 10;

/** Frames of the layout `mqb`. */
export class MqbReader implements FrameReader {
  count = 0;
  flags = 0;
  at = 0;
  recordStart = 0;
  payloadStart = 0;
  payloadEnd = 0;
  private bytes: Buffer = Buffer.alloc(0);
  private start = 0;
  private end = 0;

  open(bytes: Buffer, start: number, end: number): void {
    this.bytes = bytes;
    this.start = start;
    this.at = start;
    this.end = end;
    for (let i = 0; i < MAGIC.length; i++)
      if (start + i >= end || bytes[start + i] !== MAGIC[i]) throw this.malformed("it does not begin with MQB1");
    if (end - start < HEADER_BYTES) throw this.malformed("it ends within the header");
    const version = bytes.readUInt16LE(start + MAGIC.length);
    if (version !== VERSION) throw errors.UNPACK_VERSION({ version });
    this.flags = bytes.readUInt16LE(start + MAGIC.length + 2);
    if ((this.flags & ~(HAS_METADATA | HAS_IDS)) !== 0) throw errors.UNPACK_VERSION({ version, flags: this.flags });
    this.at += HEADER_BYTES;
    this.count = this.readVarint("the count");
    const minRecordBytes = 1 + (this.flags & HAS_IDS ? ID_BYTES : 0) + (this.flags & HAS_METADATA ? 1 : 0);
    const maxCount = Math.floor((end - this.at) / minRecordBytes);
    if (this.count > maxCount)
      throw this.malformed(`it declares ${this.count} messages, but its size allows at most ${maxCount}`);
  }

  next(): void {
    this.recordStart = this.at;
    if (this.flags & HAS_IDS) this.skip(ID_BYTES, "an id");
    const length = this.readVarint("the length of a payload");
    this.payloadStart = this.at;
    this.skip(length, "a payload");
    this.payloadEnd = this.at;
    if (this.flags & HAS_METADATA) this.skipMetadata();
  }

  private skipMetadata(): void {
    const pairs = this.readVarint("the number of metadata pairs");
    if (pairs * 2 > this.end - this.at) throw this.malformed(`${pairs} metadata pairs exceed the frame`);
    for (let i = 0; i < 2 * pairs; i++) {
      const length = this.readVarint("the length of a metadata string");
      const from = this.at;
      this.skip(length, "a metadata string");
      if (!this.isValidUtf8(from)) throw this.malformed("metadata that is not UTF-8");
    }
  }

  /** Whether the bytes from `from` to the current offset are valid UTF-8, with a fast path for ASCII. */
  private isValidUtf8(from: number): boolean {
    const { bytes, at } = this;
    for (let i = from; i < at; i++) if (bytes[i]! > 127) return isUtf8(bytes.subarray(from, at));
    return true;
  }

  private skip(length: number, field: string): void {
    const remaining = this.end - this.at;
    if (length > remaining) throw this.malformed(`${field} of ${length} bytes, of which ${remaining} are present`);
    this.at += length;
  }

  private readVarint(field: string): number {
    let value = 0;
    let unit = 1;
    for (let i = 0; i < LEB_MAX; i++) {
      if (this.at >= this.end) throw this.malformed(`it ends within ${field}`);
      const byte = this.bytes[this.at++]!;
      value += (byte & 127) * unit;
      if (byte < 128) return value;
      unit *= 128;
    }
    throw this.malformed(`${field} is not a valid number`);
  }

  private malformed(reason: string): Error {
    return errors.UNPACK_MALFORMED({ format: "mqb", reason, offset: this.at - this.start });
  }
}
