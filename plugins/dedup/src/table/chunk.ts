export const CHUNK_BITS = 16;
export const CHUNK_SIZE: number = 1 << CHUNK_BITS;
export const CHUNK_MASK: number = CHUNK_SIZE - 1;
/** Bytes per entry: a 16-byte hash and the expiry, as in the log. */
export const ENTRY_SIZE = 24;
export const ENTRY_WORDS: number = ENTRY_SIZE / 4;
export const ENTRY_DOUBLES: number = ENTRY_SIZE / 8;
/** The index of the expiry among an entry's doubles. */
export const EXPIRY = 2;

/** Consecutive entries. Untouched pages use no physical memory. */
export class Chunk {
  /** An entry's hash starts at its index times `ENTRY_WORDS`. */
  readonly words: Uint32Array;
  /** The expiry: Unix milliseconds if accepted, -(reservation + 1) if in flight, or 0 if unused. */
  readonly doubles: Float64Array;

  constructor() {
    const buffer = new ArrayBuffer(ENTRY_SIZE * CHUNK_SIZE);
    this.words = new Uint32Array(buffer);
    this.doubles = new Float64Array(buffer);
  }
}
