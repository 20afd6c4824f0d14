import { CHUNK_BITS, CHUNK_MASK, CHUNK_SIZE, Chunk, ENTRY_DOUBLES, ENTRY_WORDS, EXPIRY, Index } from "./hash-index.ts";

/** The result of `reserve`. */
export const ReserveResult = { reserved: 0, accepted: 1, inFlight: 2 } as const;

/** Entry numbers run from 1 to below this value, then wrap around. */
const MAX_ENTRY = 2 ** 32 - 1;

/**
 * The 128-bit hashes of accepted and in-flight keys, in about 40 bytes per key and without per-key objects. Entries are
 * numbered consecutively and evicted in that order.
 */
export class Table<Reply = unknown> {
  /** Beyond this, the oldest entries are evicted. */
  maxKeys: number;
  /** The number of keys, including expired ones that were not removed yet. */
  size = 0;
  /** The entry that the last `reserve` found, and its reservation if it is in flight. */
  foundEntry = 0;
  foundReservation = 0;
  /** Replies by entry number, removed with their entry. */
  readonly replies = new Map<number, Reply>();
  /** Called when an entry is evicted before it expires. */
  onEvicted: (() => void) | undefined;
  private readonly chunks = new Array<Chunk | undefined>(2 ** 32 / CHUNK_SIZE);
  private readonly index = new Index((number) => this.chunks[number >>> CHUNK_BITS]);
  private readonly key = new Uint32Array(4);
  private head = 1;
  private next = 1;

  constructor(maxKeys: number = Number.POSITIVE_INFINITY) {
    this.maxKeys = maxKeys;
  }

  /** Returns the next entry number, and guarantees that the next `count` are consecutive. */
  begin(count: number): number {
    if (this.next + count >= MAX_ENTRY) this.next = 1;
    return this.next;
  }

  /**
   * Reserves the key at word offset `from` for a reservation unless it is known. Returns a `ReserveResult` value; `reserved` means
   * that an entry was created.
   */
  reserve(words: Uint32Array, now: number, reservation: number, from = 0): number {
    const number = this.index.find(words, from);
    if (number > 0) {
      const chunk = this.chunks[number >>> CHUNK_BITS]!;
      const expiry = chunk.doubles[expiryAt(number)]!;
      if (expiry < 0) {
        this.foundEntry = number;
        this.foundReservation = -expiry - 1;
        return ReserveResult.inFlight;
      }
      if (expiry > now) {
        this.foundEntry = number;
        return ReserveResult.accepted;
      }
      if (expiry > 0) this.remove(chunk, number);
    }
    this.index.set(words, from, this.add(words, from, -(reservation + 1)));
    return ReserveResult.reserved;
  }

  /** Marks an entry as accepted until `expiresAt`, in Unix milliseconds. */
  accept(number: number, expiresAt: number): void {
    this.chunks[number >>> CHUNK_BITS]!.doubles[expiryAt(number)] = expiresAt;
  }

  /** Releases an entry whose message failed. */
  release(number: number): void {
    const { index, key } = this;
    this.copyKey(number, key, 0);
    if (index.find(key, 0) === number) index.remove();
    this.remove(this.chunks[number >>> CHUNK_BITS]!, number);
    // Reclaim released entries, so that they do not accumulate after a long-lived key.
    while (this.next !== this.head && this.next > 1 && this.expiryOf(this.next - 1) === 0) this.next--;
  }

  /** Adds an accepted key, or extends its expiry. Returns its entry number. */
  load(words: Uint32Array, expiresAt: number): number {
    const known = this.index.find(words, 0);
    if (known > 0) {
      const { doubles } = this.chunks[known >>> CHUNK_BITS]!;
      const at = expiryAt(known);
      if (doubles[at]! > 0) {
        if (doubles[at]! < expiresAt) doubles[at] = expiresAt;
        return known;
      }
    }
    this.begin(1);
    const number = this.add(words, 0, expiresAt);
    this.index.set(words, 0, number);
    return number;
  }

  /** Copies an entry's four key words to `into` at `at`. */
  copyKey(number: number, into: Uint32Array, at: number): void {
    const { words } = this.chunks[number >>> CHUNK_BITS]!;
    const from = ENTRY_WORDS * (number & CHUNK_MASK);
    for (let i = 0; i < 4; i++) into[at + i] = words[from + i]!;
  }

  /** Copies `count` consecutive entries in log format to `into` at word offset `at`. */
  copyEntries(number: number, count: number, into: Uint32Array, at: number): void {
    for (let done = 0; done < count; ) {
      const location = (number + done) & CHUNK_MASK;
      const length = Math.min(count - done, CHUNK_SIZE - location);
      const { words } = this.chunks[(number + done) >>> CHUNK_BITS]!;
      into.set(words.subarray(ENTRY_WORDS * location, ENTRY_WORDS * (location + length)), at + ENTRY_WORDS * done);
      done += length;
    }
  }

  /** Removes expired and excess entries. Called once per batch. */
  evict(now: number): void {
    while (this.head !== this.next) {
      const number = this.head;
      const chunk = this.chunks[number >>> CHUNK_BITS];
      const expiry = chunk ? chunk.doubles[expiryAt(number)]! : 0;
      if (expiry < 0 || (expiry > now && this.size <= this.maxKeys)) return;
      if (chunk && expiry > 0) {
        if (expiry > now) this.onEvicted?.();
        this.remove(chunk, number);
      }
      if ((number & CHUNK_MASK) === CHUNK_MASK) this.chunks[number >>> CHUNK_BITS] = undefined;
      this.head = chunk ? number + 1 : (number | CHUNK_MASK) + 1;
      if (this.head >= MAX_ENTRY) this.head = 1;
    }
  }

  private add(words: Uint32Array, from: number, expiry: number): number {
    const number = this.next;
    const chunk = (this.chunks[number >>> CHUNK_BITS] ??= new Chunk());
    const at = ENTRY_WORDS * (number & CHUNK_MASK);
    for (let i = 0; i < 4; i++) chunk.words[at + i] = words[from + i]!;
    chunk.doubles[expiryAt(number)] = expiry;
    this.next = number + 1;
    this.size++;
    return number;
  }

  private remove(chunk: Chunk, number: number): void {
    chunk.doubles[expiryAt(number)] = 0;
    this.size--;
    if (this.replies.size > 0) this.replies.delete(number);
  }

  private expiryOf(number: number): number {
    return this.chunks[number >>> CHUNK_BITS]?.doubles[expiryAt(number)] ?? 1;
  }
}

function expiryAt(number: number): number {
  return ENTRY_DOUBLES * (number & CHUNK_MASK) + EXPIRY;
}
