import { isUtf8 } from "node:buffer";
import { asBuffer } from "@mqb/sdk";
import { GrowingBuffer } from "@mqb/sdk/unstable";

const SPACE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const MAX_ASCII = 0x7f;

/**
 * The strings of one row group as JSON, each under a number. They never become JavaScript strings, and an entry of a
 * dictionary is validated and escaped once for all of its rows.
 */
export class TextPool {
  private readonly text = new GrowingBuffer();
  /** Entry `id` is `text[bounds[id] .. bounds[id + 1])`. */
  private bounds = [0];

  get byteLength(): number {
    return this.text.length;
  }

  clear(): void {
    this.text.length = 0;
    this.bounds = [0];
  }

  /** Adds bytes as they are, and returns their id. */
  add(json: Uint8Array): number {
    this.text.put(json);
    return this.endEntry();
  }

  /**
   * Adds a string with its quotes, and returns its id.
   * @throws A `TypeError` if it is not valid UTF-8.
   */
  addString(utf8: Uint8Array): number {
    const { text } = this;
    const bytes = text.reserve(2 * utf8.length + 2);
    let at = text.length;
    let allBits = 0;
    let hasControl = false;

    bytes[at++] = QUOTE;
    for (let index = 0; index < utf8.length; index++) {
      const byte = utf8[index]!;
      allBits |= byte;
      if (byte < SPACE) hasControl = true;
      else if (byte === QUOTE || byte === BACKSLASH) bytes[at++] = BACKSLASH;
      bytes[at++] = byte;
    }
    bytes[at++] = QUOTE;

    if (allBits > MAX_ASCII && !isUtf8(utf8)) throw new TypeError("a string is not valid UTF-8");
    if (hasControl) text.text(JSON.stringify(asBuffer(utf8).toString()));
    else text.length = at;
    return this.endEntry();
  }

  write(id: number, out: GrowingBuffer): void {
    out.copy(this.text.bytes, this.bounds[id]!, this.bounds[id + 1]!);
  }

  private endEntry(): number {
    return this.bounds.push(this.text.length) - 2;
  }
}
