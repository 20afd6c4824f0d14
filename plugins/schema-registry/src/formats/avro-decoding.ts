import { isUtf8 } from "node:buffer";
import { BACKSLASH, MAX_ASCII, QUOTE, SPACE, ValueCounter } from "@mqb/json";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import { AvroReader } from "./avro-binary.ts";

/** Items can be zero bytes long, so the size of a message does not bound their number. */
const MAX_EMPTY_ITEMS = 100_000;
const TOO_MANY_ITEMS = `an array or map has more items than the message can hold; the limit for empty items is ${MAX_EMPTY_ITEMS}`;

/** The JSON of each character up to the backslash. */
const ESCAPES = Array.from({ length: BACKSLASH + 1 }, (_, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

/**
 * The conversion of one message to JSON. An invalid value is reported only by `finish`, because it is often just a symptom of a
 * truncated message or of the wrong schema.
 */
export class Decoding extends AvroReader {
  readonly out: GrowingBuffer;
  private readonly start: number;
  private remainingItems: number;
  private values: ValueCounter | undefined;
  private isAscii = true;
  private invalidValue: string | undefined;

  constructor(body: Buffer, out: GrowingBuffer) {
    super(body);
    this.out = out;
    this.start = out.length;
    this.remainingItems = body.length + MAX_EMPTY_ITEMS;
  }

  /**
   * Returns the number of items in the next block of an array or a map, which is 0 at its end.
   * @throws If there are too many, so that a few corrupt bytes cannot exhaust the memory.
   */
  blockCount(valuesPerItem: number): number {
    const signed = this.integer();
    if (signed === 0) return 0;
    // A negative count is followed by the size of the block in bytes.
    if (signed < 0) this.integer();

    const count = Math.abs(signed);
    this.remainingItems -= count;
    // Negated, so that NaN fails too.
    if (!(this.remainingItems >= 0)) throw new Error(TOO_MANY_ITEMS);
    (this.values ??= new ValueCounter()).add(count * valuesPerItem);
    return count;
  }

  /** Reads a string, and appends it as JSON. Its encoding is validated later, in one call for all strings. */
  copyString(): void {
    const { bytes, out } = this;
    const length = this.integer();
    if (!this.skip(length)) return;

    const end = this.at;
    let target = out.reserve(length + 2);
    let written = out.length;
    let bits = 0;
    target[written++] = QUOTE;
    for (let at = end - length; at < end; at++) {
      const byte = bytes[at]!;
      bits |= byte;
      if (byte >= SPACE && byte !== QUOTE && byte !== BACKSLASH) target[written++] = byte;
      else {
        out.length = written;
        out.ascii(ESCAPES[byte]!);
        target = out.reserve(end - at);
        written = out.length;
      }
    }
    target[written] = QUOTE;
    out.length = written + 1;
    if (bits > MAX_ASCII) this.isAscii = false;
  }

  /** Records that a value is invalid. The first such value of the message is reported. */
  refuse(reason: string): void {
    this.invalidValue ??= this.encodingProblem() ?? reason;
  }

  /** @throws If the message is not exactly one valid value. */
  finish(): void {
    if (this.isTruncated) throw new Error("truncated buffer");
    if (this.at < this.bytes.length) throw new Error("trailing data");

    const problem = this.invalidValue ?? this.encodingProblem();
    if (problem !== undefined) throw new Error(problem);
  }

  private encodingProblem(): string | undefined {
    return this.isAscii || isUtf8(this.out.written(this.start)) ? undefined : "a string is not valid UTF-8";
  }
}
