export const CHUNK_BITS = 16;
export const CHUNK_SIZE: number = 1 << CHUNK_BITS;
export const CHUNK_MASK: number = CHUNK_SIZE - 1;
/** Bytes per entry: a 16-byte hash and the expiry, as in the log. */
const ENTRY_SIZE = 24;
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

const SHARD_BITS = 6;
const SHARDS = 1 << SHARD_BITS;
const MIN_SLOTS = 64;
/** Markers for an unused slot and a deleted key. No entry has these numbers. */
const EMPTY = 0;
const TOMBSTONE = 2 ** 32 - 1;

/**
 * Sharded hash tables from keys to entry numbers; sharding keeps each resize short. A slot also holds the key's second
 * word, so most probes need not read the entry.
 */
export class Index {
  private readonly chunkOf: (number: number) => Chunk | undefined;
  private readonly shards: Shard[] = [];
  /** The slot of the last `find`. */
  private shard: Shard;
  private slot = 0;

  constructor(chunkOf: (number: number) => Chunk | undefined) {
    this.chunkOf = chunkOf;
    for (let i = 0; i < SHARDS; i++) this.shards.push({ slots: new Uint32Array(2 * MIN_SLOTS), used: 0 });
    this.shard = this.shards[0]!;
  }

  /** Returns the entry number of the key at word offset `from`, or 0. */
  find(words: Uint32Array, from: number): number {
    const shard = this.shards[words[from]! >>> (32 - SHARD_BITS)]!;
    const { slots } = shard;
    const mask = slots.length - 1;
    const tag = words[from + 1]!;
    this.shard = shard;
    let free = -1;
    for (let slot = (2 * tag) & mask; ; slot = (slot + 2) & mask) {
      const number = slots[slot]!;
      if (number === EMPTY) {
        this.slot = free >= 0 ? free : slot;
        return 0;
      }
      const chunk = number === TOMBSTONE ? undefined : this.chunkOf(number);
      if (chunk === undefined) {
        if (free < 0) free = slot;
      } else if (slots[slot + 1] === tag && keyEquals(chunk, number, words, from)) {
        this.slot = slot;
        return number;
      }
    }
  }

  /** Maps the key of the last `find` to an entry. */
  set(words: Uint32Array, from: number, number: number): void {
    const { shard, slot } = this;
    const { slots } = shard;
    if (slots[slot] === EMPTY) shard.used++;
    slots[slot] = number;
    slots[slot + 1] = words[from + 1]!;
    if (shard.used * 20 > slots.length * 7) this.rebuild(shard);
  }

  /** Removes the key of the last `find`. */
  remove(): void {
    this.shard.slots[this.slot] = TOMBSTONE;
  }

  /** Rehashes a shard without its deleted keys, to a load factor below one half. */
  private rebuild(shard: Shard): void {
    const old = shard.slots;
    let count = 0;
    for (let at = 0; at < old.length; at += 2) {
      const number = old[at]!;
      if (number === EMPTY || number === TOMBSTONE || !this.chunkOf(number)) old[at] = EMPTY;
      else count++;
    }
    let size = MIN_SLOTS;
    while (size * 4 < count * 10) size *= 2;
    const slots = new Uint32Array(2 * size);
    const mask = slots.length - 1;
    for (let at = 0; at < old.length; at += 2) {
      if (old[at] === EMPTY) continue;
      let slot = (2 * old[at + 1]!) & mask;
      while (slots[slot] !== EMPTY) slot = (slot + 2) & mask;
      slots[slot] = old[at]!;
      slots[slot + 1] = old[at + 1]!;
    }
    shard.slots = slots;
    shard.used = count;
  }
}

interface Shard {
  /** Pairs of an entry number and the second word of its key. */
  slots: Uint32Array;
  /** The number of occupied pairs. */
  used: number;
}

function keyEquals(chunk: Chunk, number: number, key: Uint32Array, from: number): boolean {
  const { words } = chunk;
  const at = ENTRY_WORDS * (number & CHUNK_MASK);
  return (
    words[at] === key[from] &&
    words[at + 1] === key[from + 1] &&
    words[at + 2] === key[from + 2] &&
    words[at + 3] === key[from + 3]
  );
}
