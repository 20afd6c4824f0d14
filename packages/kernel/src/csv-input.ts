import type { Arena } from "./arena.ts";
import { Carry } from "./carry.ts";

/** Input is copied into the arena in windows of this size, which fit the CPU cache. */
const WINDOW = 256 * 1024;

/**
 * A reader's unconsumed input: carried-over bytes, then the current chunk. A prefix may be loaded at `[from, to)` of an
 * arena, and is valid while the reader is the arena's `owner`.
 */
export class CsvInput {
  readonly #carry = new Carry();
  #chunk: Buffer | undefined;
  #at = 0;
  #end = 0;
  ended = false;
  /** Absolute offset of the first unconsumed byte. */
  offset: number;
  /** Its line number, from 1, when known. */
  line: number | undefined;
  from = 0;
  to = 0;

  constructor(offset: number, line: number | undefined) {
    this.offset = offset;
    this.line = line;
  }

  get pending(): number {
    return this.#carry.length + (this.#end - this.#at);
  }

  feed(bytes: Buffer, start: number, end: number): void {
    if (this.#chunk !== undefined) throw new TypeError("feed: the previous chunk is not used up; call take first");
    if (this.ended) throw new TypeError("feed: the input has ended");
    this.#chunk = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** Returns all unconsumed input as one buffer and finishes the current chunk. Valid until the next call. */
  gather(limit?: number): Buffer {
    if (this.#chunk !== undefined) {
      this.#carry.append(this.#chunk, this.#at, this.#end, limit);
      this.#chunk = undefined;
      this.#at = 0;
      this.#end = 0;
    }
    return this.#carry.bytes;
  }

  consume(count: number, lines: number): void {
    this.offset += count;
    if (this.line !== undefined) this.line += lines;
    const carried = Math.min(count, this.#carry.length);
    if (carried > 0) this.#carry.drop(carried);
    this.#at += count - carried;
  }

  /** Whether all input is loaded in the arena. */
  loadedAll(): boolean {
    return this.to - this.from === this.pending;
  }

  /** Marks the input as not loaded. */
  unload(arena: Arena): void {
    this.from = arena.layout.input;
    this.to = this.from;
  }

  /** Appends the next window to the arena. Returns false if the input area is full. */
  load(arena: Arena): boolean {
    const { memory, layout } = arena;
    const loaded = this.to - this.from;
    const size = Math.min(WINDOW, this.pending - loaded, layout.inputSize - loaded);
    if (this.to + size > layout.input + layout.inputSize) {
      memory.copyWithin(layout.input, this.from, this.to);
      this.from = layout.input;
      this.to = layout.input + loaded;
    }
    let position = loaded;
    let remaining = size;
    if (position < this.#carry.length) {
      const part = Math.min(remaining, this.#carry.length - position);
      this.#carry.bytes.copy(memory, this.to, position, position + part);
      this.to += part;
      position += part;
      remaining -= part;
    }
    if (remaining > 0) {
      const at = this.#at + position - this.#carry.length;
      this.#chunk!.copy(memory, this.to, at, at + remaining);
      this.to += remaining;
    }
    return size > 0;
  }
}
