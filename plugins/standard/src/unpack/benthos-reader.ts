import { errors } from "../errors.ts";
import type { FrameReader } from "./frame-reader.ts";

const WORD = 4;

/** Frames of the layout `benthos_binary`. */
export class BenthosReader implements FrameReader {
  count = 0;
  readonly flags = 0;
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
    this.count = this.readUint32("the count");
    const maxCount = Math.floor((end - this.at) / WORD);
    if (this.count > maxCount)
      throw this.malformed(`it declares ${this.count} messages, but its size allows at most ${maxCount}`);
  }

  next(): void {
    this.recordStart = this.at;
    const length = this.readUint32("the length of a payload");
    this.payloadStart = this.at;
    if (length > this.end - this.at)
      throw this.malformed(`a payload of ${length} bytes, of which ${this.end - this.at} are present`);
    this.at += length;
    this.payloadEnd = this.at;
  }

  private readUint32(field: string): number {
    if (this.at + WORD > this.end) throw this.malformed(`it ends within ${field}`);
    const value = this.bytes.readUInt32BE(this.at);
    this.at += WORD;
    return value;
  }

  private malformed(reason: string): Error {
    return errors.UNPACK_MALFORMED({ format: "benthos_binary", reason, offset: this.at - this.start });
  }
}
