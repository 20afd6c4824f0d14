import { isUtf8 } from "node:buffer";
import { asBuffer } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";
import { type ByteArrays, viewOf } from "./page-values.ts";

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const MAX_ASCII = 0x7f;
const QUOTES = 2;

/**
 * The strings of one page as JSON. They never become JavaScript strings, and an entry of a dictionary is validated and
 * escaped once for all of its rows.
 */
export class TextPool {
  private readonly bytes: Uint8Array;
  private readonly view: DataView;
  /** String `index` is `bytes[bounds[index] .. bounds[index + 1])`. */
  private readonly bounds: Uint32Array;

  /**
   * @param reserve Is told by how much escapes make the strings longer.
   * @throws A `TypeError` if a string is not valid UTF-8.
   */
  constructor(strings: ByteArrays, reserve: (bytes: number) => void) {
    const text = new GrowingBuffer(capacityFor(strings));
    const bounds = new Uint32Array(strings.length + 1);

    for (let index = 0; index < strings.length; index++) {
      const start = strings.start(index);
      const end = strings.end(index);
      const unescapedEnd = text.length + end - start + QUOTES;
      writeString(strings.bytes, start, end, text);
      if (text.length > unescapedEnd) reserve(text.length - unescapedEnd);
      bounds[index + 1] = text.length;
    }

    this.bytes = text.bytes;
    this.view = viewOf(text.bytes);
    this.bounds = bounds;
  }

  write(index: number, out: GrowingBuffer): void {
    out.copy(this.bytes, this.bounds[index]!, this.bounds[index + 1]!, this.view);
  }
}

/** Returns a size that suffices if nothing is escaped, with the room that `writeString` asks for. */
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

function writeString(utf8: Uint8Array, start: number, end: number, text: GrowingBuffer): void {
  const bytes = text.reserve(2 * (end - start) + QUOTES);
  let at = text.length;
  let allBits = 0;
  let hasControl = false;

  bytes[at++] = QUOTE;
  for (let index = start; index < end; index++) {
    const byte = utf8[index]!;
    allBits |= byte;
    if (byte < SPACE) hasControl = true;
    else if (byte === QUOTE || byte === BACKSLASH) bytes[at++] = BACKSLASH;
    bytes[at++] = byte;
  }
  bytes[at++] = QUOTE;

  if (allBits > MAX_ASCII && !isUtf8(utf8.subarray(start, end))) throw new TypeError("a string is not valid UTF-8");
  if (hasControl) text.text(JSON.stringify(asBuffer(utf8).toString("utf8", start, end)));
  else text.length = at;
}
