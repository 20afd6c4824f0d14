import { isUtf8 } from "node:buffer";
import type { GrowingBuffer } from "@mqb/sdk/unstable";
import type { PageMemory } from "./page-budget.ts";
import { type ByteArrays, viewOf } from "./page-values.ts";

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const QUOTES = 2;
const WORD = 4;
/** Multiplies a byte into all four of a word. */
const EACH_BYTE = 0x01010101;
const HIGH_BITS = 0x80808080 | 0;

/**
 * The strings of one page as JSON. They never become JavaScript strings, and an entry of a dictionary is validated and
 * escaped once for all of its rows.
 */
export class TextPool {
  private bytes: Uint8Array;
  private view: DataView;
  /** String `index` is `bytes[bounds[index] .. bounds[index + 1])`. */
  private readonly bounds: Uint32Array;

  /** @throws A `TypeError` if a string is not valid UTF-8. */
  constructor(strings: ByteArrays, memory: PageMemory) {
    const text = memory.allocate(capacityFor(strings));
    const source = viewOf(strings.bytes);
    const bounds = new Uint32Array(strings.length + 1);
    this.bytes = text.bytes;
    this.view = viewOf(text.bytes);
    this.bounds = bounds;

    for (let index = 0; index < strings.length; index++) {
      const start = strings.start(index);
      const end = strings.end(index);
      const unescapedEnd = text.length + end - start + QUOTES;
      this.add(source, start, end, text);
      if (text.length > unescapedEnd) memory.reserve(text.length - unescapedEnd);
      bounds[index + 1] = text.length;
    }
    this.follow(text);
  }

  write(index: number, out: GrowingBuffer): void {
    out.copy(this.bytes, this.bounds[index]!, this.bounds[index + 1]!, this.view);
  }

  private add(source: DataView, start: number, end: number, text: GrowingBuffer): void {
    const bytes = text.reserve(2 * (end - start) + QUOTES);
    const target = this.follow(text);
    let at = text.length;
    let allBits = 0;
    let hasControl = false;

    bytes[at++] = QUOTE;
    for (let index = start; index < end; ) {
      for (; index + WORD <= end; index += WORD, at += WORD) {
        const word = source.getInt32(index, true);
        if (needsEscape(word)) break;
        allBits |= word;
        target.setInt32(at, word, true);
      }

      for (const stop = Math.min(index + WORD, end); index < stop; index++) {
        const byte = source.getUint8(index);
        allBits |= byte;
        if (byte < SPACE) hasControl = true;
        else if (byte === QUOTE || byte === BACKSLASH) bytes[at++] = BACKSLASH;
        bytes[at++] = byte;
      }
    }
    bytes[at++] = QUOTE;

    if ((allBits & HIGH_BITS) !== 0 || hasControl) {
      const utf8 = Buffer.from(source.buffer, source.byteOffset + start, end - start);
      if (!isUtf8(utf8)) throw new TypeError("a string is not valid UTF-8");
      if (hasControl) text.text(JSON.stringify(utf8.toString()));
    }
    if (!hasControl) text.length = at;
  }

  /** Returns the view of `text`, whose bytes are replaced when it grows. */
  private follow(text: GrowingBuffer): DataView {
    if (text.bytes !== this.bytes) {
      this.bytes = text.bytes;
      this.view = viewOf(text.bytes);
    }
    return this.view;
  }
}

/** Returns a size that suffices if nothing is escaped, with the room that `add` asks for. */
function capacityFor(strings: ByteArrays): number {
  let total = 0;
  let longest = 0;
  for (let index = 0; index < strings.length; index++) {
    const size = strings.end(index) - strings.start(index);
    total += size + QUOTES;
    longest = Math.max(longest, size);
  }
  return total + longest;
}

/** Whether one of four bytes is a control character, a quote or a backslash. Only those borrow in a subtraction. */
function needsEscape(word: number): boolean {
  const controls = word - SPACE * EACH_BYTE;
  const quotes = (word ^ (QUOTE * EACH_BYTE)) - EACH_BYTE;
  const backslashes = (word ^ (BACKSLASH * EACH_BYTE)) - EACH_BYTE;
  return ((controls | quotes | backslashes) & ~word & HIGH_BITS) !== 0;
}
