import type { Arena } from "./arena.ts";
import { Carry } from "./carry.ts";
import { arenaOf, type Engine } from "./engine.ts";
import { CFG, DELIMITER, FLAG, MAX_SLOTS, RES, SLOT_STRIDE, STATUS } from "./layout.ts";
import { type SplitResult, splitBytes } from "./loops/split.ts";
import { RecordError, type RecordReader } from "./records.ts";
import { ChunkSlab, type SplitSlab } from "./split-slab.ts";

export interface RecordSplitterOptions {
  /** The record delimiter, 1 to 16 bytes; default LF. */
  readonly delimiter?: Uint8Array;
  /** Drop one CR before the delimiter; default false. */
  readonly dropCr?: boolean;
  /** Skip empty records (after `dropCr`); default false. */
  readonly skipEmpty?: boolean;
  /** Maximum record size in bytes without its delimiter; default 64 MiB. Memory use stays below about twice that. */
  readonly maxRecordBytes?: number;
  /**
   * How to handle a longer record. `throw` (default): `take` throws a `RecordError`. `report`: the record is discarded
   * and reported by an empty slab with `oversize` set.
   */
  readonly onOversize?: "throw" | "report";
  /** Absolute offset of the first byte that will be fed; default 0. */
  readonly offset?: number;
  readonly engine?: Engine;
}

const CR = 13;
const HEAD_BYTES = 1024;
/** From this mean record length, `indexOf` in place is faster than copying to the kernel. */
const LONG_RECORD_BYTES = 300;
/** Input is copied into the arena in windows of this size, which fit the CPU cache. */
const WINDOW = 128 * 1024;
const LF = Buffer.from("\n");
const NONE = new Uint32Array(0);
const EMPTY = Buffer.alloc(0);

/**
 * Splits bytes at a delimiter, which is optional after the last record. Slabs are views of the input chunks; only
 * records that span chunks are copied. See `RecordReader` for usage.
 */
export class RecordSplitter implements RecordReader<SplitSlab> {
  readonly #delimiter: Buffer;
  readonly #flags: number;
  readonly #maxRecord: number;
  readonly #reportOversize: boolean;
  readonly #arena: Arena;
  /** The start of an incomplete record or, while skipping, a possible partial delimiter. */
  readonly #carry = new Carry();
  #chunk: Buffer | undefined;
  /** The part of the chunk that is not indexed yet. */
  #at = 0;
  #end = 0;
  /** Absolute offset of the chunk's byte 0. */
  #base = 0;
  /** Absolute offset of the end of all input so far. */
  #fed: number;
  /** The indexed records of the chunk. Those before `#next` have been returned. */
  #starts = NONE;
  #ends = NONE;
  #next = 0;
  #uneven = false;
  /** The mean length of the most recently indexed records. */
  #meanLength = 0;
  /** The delimiter position of an oversize record at `#at`; otherwise -1. */
  #oversizeEnd = -1;
  /** The oversize record that is being discarded. */
  #skipped: { readonly offset: number; readonly head: Buffer } | undefined;
  #ended = false;
  #offset: number;
  #failure: RecordError | undefined;

  /** Tests pass a small `arena`. */
  constructor(options: RecordSplitterOptions = {}, arena: Arena = arenaOf(options.engine)) {
    const { delimiter = LF, maxRecordBytes = 64 * 1024 * 1024, offset = 0 } = options;
    if (delimiter.length < 1 || delimiter.length > 16) throw new RangeError("delimiter must have 1 to 16 bytes");
    if (!Number.isSafeInteger(maxRecordBytes) || maxRecordBytes < 1) {
      throw new RangeError(`maxRecordBytes must be a positive number of bytes, not ${maxRecordBytes}`);
    }
    this.#delimiter = Buffer.from(delimiter);
    this.#flags = (options.dropCr ? FLAG.dropCr : 0) | (options.skipEmpty ? FLAG.skipEmpty : 0);
    this.#maxRecord = maxRecordBytes;
    this.#reportOversize = options.onOversize === "report";
    this.#offset = offset;
    this.#fed = offset;
    this.#arena = arena;
  }

  get offset(): number {
    return this.#offset;
  }

  get pending(): number {
    // A record that is being discarded counts too. Otherwise the caller would not end the input, which reports it.
    if (this.#skipped !== undefined) return this.#fed - this.#skipped.offset;
    return this.#carry.length + (this.#end - this.#at);
  }

  feed(bytes: Buffer, start = 0, end = bytes.length): void {
    if (this.#chunk !== undefined) throw new TypeError("feed: the previous chunk is not used up; call take first");
    if (this.#ended) throw new TypeError("feed: the input has ended");
    this.#chunk = bytes;
    this.#at = start;
    this.#end = end;
    this.#base = this.#fed - start;
    this.#fed += end - start;
    const carried = this.#carry.length;
    if (carried > 0 && carried <= start) {
      this.#at -= carried;
      this.#carry.bytes.copy(bytes, this.#at);
      this.#carry.clear();
    }
  }

  end(): void {
    this.#ended = true;
  }

  take(max: number): SplitSlab | undefined {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#next < this.#starts.length) return this.#slice(Math.max(1, max));
      const chunk = this.#chunk;
      if (chunk === undefined) return this.#ended ? this.#last() : undefined;
      if (this.#oversizeEnd >= 0) {
        const end = this.#oversizeEnd;
        this.#oversizeEnd = -1;
        const start = this.#at;
        this.#at = end + this.#delimiter.length;
        return this.#oversize(this.#base + start, this.#base + end, chunk.subarray(start, end));
      }
      if (this.#skipped !== undefined || this.#carry.length > 0) {
        const slab = this.#finishCarried(chunk);
        if (slab !== undefined) return slab;
        continue;
      }
      this.#index(chunk);
      if (this.#starts.length === 0 && this.#oversizeEnd < 0) this.#carryRest(chunk);
    }
  }

  #slice(max: number): SplitSlab {
    const to = Math.min(this.#next + max, this.#starts.length);
    const starts = this.#starts.subarray(this.#next, to);
    const ends = this.#ends.subarray(this.#next, to);
    this.#next = to;
    return this.#emit(new ChunkSlab(this.#chunk!, starts, ends, this.#delimiter, this.#base, this.#uneven));
  }

  /** Indexes complete records from `#at`, up to the slot capacity. */
  #index(chunk: Buffer): void {
    const { layout, words, simd } = this.#arena;
    const kernel = simd && this.#meanLength < LONG_RECORD_BYTES;
    const start = this.#at;
    this.#uneven = false;
    let count = 0;
    while (this.#at < this.#end && count < MAX_SLOTS && this.#oversizeEnd < 0) {
      const from = this.#at;
      const size = kernel ? Math.min(this.#end - from, WINDOW, layout.inputSize) : this.#end - from;
      count += kernel ? this.#runLoop(chunk, size, count) : this.#scan(chunk, count, MAX_SLOTS);
      if (this.#at > from || this.#oversizeEnd >= 0) continue;
      if (from + size >= this.#end) break;
      // Scan a record that is longer than the window in place.
      count += this.#scan(chunk, count, count + 1);
      if (this.#at === from) break;
    }
    if (count > 0) this.#meanLength = (this.#at - start) / count;
    const slots = layout.slots / 4;
    this.#next = 0;
    this.#starts = words.slice(slots, slots + count);
    this.#ends = words.slice(slots + SLOT_STRIDE / 4, slots + SLOT_STRIDE / 4 + count);
  }

  /** Runs the kernel loop on the next `size` bytes of the chunk. */
  #runLoop(chunk: Buffer, size: number, count: number): number {
    const { memory, words, layout, loops } = this.#arena;
    const { slots } = layout;
    const isInArena = chunk.buffer === memory.buffer;
    const input = isInArena ? chunk.byteOffset + this.#at : layout.input;
    this.#arena.owner = undefined;
    this.#delimiter.copy(memory, DELIMITER);
    words[CFG.delimiterLength] = this.#delimiter.length;
    words[CFG.flags] = this.#flags;
    words[CFG.maxRecord] = Math.min(this.#maxRecord, 0xffff_ffff);
    words[CFG.inBase] = input - this.#at;
    if (!isInArena) chunk.copy(memory, input, this.#at, this.#at + size);
    const found = loops.split(input, input + size, slots + count * 4, MAX_SLOTS - count);
    if (words[RES.status] === STATUS.recordTooLong) this.#oversizeEnd = this.#at + words[RES.errorAt]!;
    this.#at += words[RES.consumed]!;
    if (words[RES.short] !== 0) this.#uneven = true;
    return found;
  }

  /** Runs the JavaScript loop on the chunk in place, filling the slots from `count` to `limit`. */
  #scan(chunk: Buffer, count: number, limit: number): number {
    const { words, layout } = this.#arena;
    this.#arena.owner = undefined;
    const slots = layout.slots / 4;
    const result: SplitResult = {
      starts: words.subarray(slots + count, slots + limit),
      ends: words.subarray(slots + SLOT_STRIDE / 4 + count, slots + SLOT_STRIDE / 4 + limit),
      count: 0,
      consumed: 0,
      uneven: false,
      oversize: -1,
    };
    splitBytes(chunk, this.#at, this.#end, this.#delimiter, this.#flags, this.#maxRecord, limit - count, result);
    this.#at = result.consumed;
    this.#oversizeEnd = result.oversize;
    if (result.uneven) this.#uneven = true;
    return result.count;
  }

  /** Completes the carried-over record. Returns `undefined` if it is still incomplete or was skipped as empty. */
  #finishCarried(chunk: Buffer): SplitSlab | undefined {
    const size = this.#delimiter.length;
    const carried = this.#carry.length;
    const found = this.#findDelimiter(chunk);
    if (found === undefined) {
      this.#carryRest(chunk);
      return undefined;
    }
    const from = this.#at;
    const start = this.#base + from - carried;
    const end = this.#base + found;
    this.#at = found + size;
    if (this.#skipped !== undefined) {
      this.#carry.clear();
      return this.#reportSkipped(end);
    }
    if (end - start > this.#maxRecord) {
      const head = Buffer.concat([
        this.#carry.bytes.subarray(0, HEAD_BYTES),
        chunk.subarray(from, Math.min(from + HEAD_BYTES, found)),
      ]);
      this.#carry.clear();
      return this.#oversize(start, end, head);
    }
    this.#carry.append(chunk, from, this.#at);
    return this.#single(this.#carry.release(), size, start);
  }

  /** The chunk offset of the next delimiter. It may start in the carried bytes, before `#at`. */
  #findDelimiter(chunk: Buffer): number | undefined {
    const size = this.#delimiter.length;
    const tail = this.#carry.bytes.subarray(Math.max(0, this.#carry.length - size + 1));
    if (tail.length > 0) {
      const across = Buffer.concat([tail, chunk.subarray(this.#at, Math.min(this.#at + size - 1, this.#end))]);
      const found = across.indexOf(this.#delimiter);
      if (found >= 0) return this.#at - tail.length + found;
    }
    const found = chunk.subarray(this.#at, this.#end).indexOf(this.#delimiter);
    return found < 0 ? undefined : this.#at + found;
  }

  /** Carries over the rest of the chunk, or discards it if its record exceeds the limit. */
  #carryRest(chunk: Buffer): void {
    if (this.#skipped === undefined) {
      this.#carry.append(chunk, this.#at, this.#end, this.#maxRecord);
      // A possible partial delimiter does not count toward the limit.
      if (this.#carry.length - (this.#delimiter.length - 1) > this.#maxRecord) this.#beginSkip();
    } else {
      this.#carry.append(chunk, Math.max(this.#at, this.#end - this.#delimiter.length + 1), this.#end);
    }
    if (this.#skipped !== undefined) this.#carry.drop(Math.max(0, this.#carry.length - this.#delimiter.length + 1));
    this.#chunk = undefined;
    this.#at = 0;
    this.#end = 0;
  }

  #beginSkip(): void {
    const offset = this.#fed - this.#carry.length;
    if (this.#reportOversize) this.#skipped = { offset, head: Buffer.from(this.#carry.bytes.subarray(0, HEAD_BYTES)) };
    else this.#failure = new RecordError("record_too_long", { offset, limit: this.#maxRecord });
  }

  /** After the end of the input: the record without a delimiter, if there is one. */
  #last(): SplitSlab | undefined {
    if (this.#skipped !== undefined) return this.#reportSkipped(this.#fed);
    const size = this.#carry.length;
    if (size === 0) return undefined;
    const start = this.#fed - size;
    if (size > this.#maxRecord) return this.#oversize(start, this.#fed, this.#carry.release());
    return this.#single(this.#carry.release(), 0, start);
  }

  /**
   * A slab of one record that ends `delimiter` bytes before the end of `bytes`; `undefined` if it is skipped as empty.
   */
  #single(bytes: Buffer, delimiter: number, offset: number): SplitSlab | undefined {
    let end = bytes.length - delimiter;
    if ((this.#flags & FLAG.dropCr) !== 0 && end > 0 && bytes[end - 1] === CR) end--;
    if (end === 0 && (this.#flags & FLAG.skipEmpty) !== 0) return undefined;
    const after = offset + bytes.length;
    return this.#emit(
      new ChunkSlab(bytes, Uint32Array.of(0), Uint32Array.of(end), this.#delimiter, offset, true, after),
    );
  }

  #reportSkipped(end: number): SplitSlab {
    const { offset, head } = this.#skipped!;
    this.#skipped = undefined;
    this.#carry.clear();
    return this.#oversize(offset, end, head);
  }

  #oversize(offset: number, end: number, bytes: Buffer): SplitSlab {
    if (!this.#reportOversize) {
      this.#failure = new RecordError("record_too_long", { offset, limit: this.#maxRecord });
      throw this.#failure;
    }
    const after = Math.min(end + this.#delimiter.length, this.#fed);
    return this.#emit(
      new ChunkSlab(EMPTY, NONE, NONE, this.#delimiter, offset, true, after, {
        offset,
        size: end - offset,
        // The retained bytes may end with a partial delimiter.
        head: Buffer.from(bytes.subarray(0, Math.min(HEAD_BYTES, end - offset))),
      }),
    );
  }

  #emit(slab: SplitSlab): SplitSlab {
    this.#offset = slab.offset;
    return slab;
  }
}
