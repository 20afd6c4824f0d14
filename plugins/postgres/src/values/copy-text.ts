import { DecodeError, NULL_VALUE, PRESENT } from "@mqb/cdc";

const TAB = 9;
const NEWLINE = 10;
const BACKSLASH = 92;
const NULL_MARKER = 78;
const EMPTY = Buffer.alloc(0);
/** The backslash escapes of COPY. */
const ESCAPES: Readonly<Record<number, number>> = { 98: 8, 102: 12, 110: 10, 114: 13, 116: 9, 118: 11 };

/**
 * Parses the text format of COPY, and removes its escapes in place. After `next`, `tuple` locates the row's values in
 * `bytes`. Call `next` until it returns `false` before pushing another chunk.
 */
export class CopyText {
  /** The kind, start and end of each value. */
  readonly tuple: number[];
  bytes: Buffer = EMPTY;
  /** The offset after the last value. */
  end = 0;
  /** The offset of the next row. */
  private at = 0;
  /** The offset after the last complete row of `bytes`. */
  private limit = 0;
  /** The chunks of a row that is not complete yet. */
  private partial: Buffer[] = [];

  constructor(columns: number) {
    this.tuple = new Array<number>(3 * columns).fill(0);
  }

  push(chunk: Buffer): void {
    const complete = chunk.lastIndexOf(NEWLINE) + 1;
    if (complete > 0) {
      this.bytes = this.partial.length > 0 ? Buffer.concat([...this.partial, chunk]) : chunk;
      this.partial = [];
      this.at = 0;
      this.limit = this.bytes.length - chunk.length + complete;
    }
    if (complete < chunk.length) this.partial.push(chunk.subarray(complete));
  }

  next(): boolean {
    const { bytes, tuple } = this;
    let { at } = this;
    if (at >= this.limit) return false;
    let byte = TAB;
    for (let k = 0; k < tuple.length; k += 3) {
      if (byte !== TAB) throw new DecodeError("wrong number of columns");
      tuple[k] = PRESENT;
      tuple[k + 1] = at;
      byte = bytes[at]!;
      while (byte > NEWLINE ? byte !== BACKSLASH : byte < TAB) byte = bytes[++at]!;
      tuple[k + 2] = at;
      if (byte === BACKSLASH) at = this.unescape(k, at);
      byte = bytes[at++]!;
    }
    if (tuple.length === 0) byte = bytes[at++]!;
    if (byte !== NEWLINE) throw new DecodeError("wrong number of columns");
    this.end = at - 1;
    this.at = at;
    return true;
  }

  /** Continues the value at `tuple[k]` from its first backslash, and returns the offset of its delimiter. */
  private unescape(k: number, from: number): number {
    const { bytes, tuple } = this;
    if (bytes[from + 1] === NULL_MARKER) {
      tuple[k] = NULL_VALUE;
      return from + 2;
    }
    let end = from;
    let at = from;
    for (; at < this.limit && bytes[at] !== TAB && bytes[at] !== NEWLINE; at++) {
      const byte = bytes[at]!;
      bytes[end++] = byte === BACKSLASH ? (ESCAPES[bytes[++at]!] ?? bytes[at]!) : byte;
    }
    tuple[k + 2] = end;
    return at;
  }
}
