import { GrowingBuffer } from "@mqb/sdk/unstable";
import { ChunkBuilder, type RecordChunk } from "./chunk.ts";
import { type Codecs, MAX_DECOMPRESSED_BYTES } from "./codecs.ts";
import { BATCH_HEADER, CONTROL, isIntact, TRANSACTIONAL } from "./record-batch.ts";

export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: number;
}

export interface ReadOptions {
  readonly codecs: Codecs;
  /** Verify each batch's checksum. */
  readonly checks: boolean;
  /** Aborted transactions, whose records are skipped. */
  readonly aborted: readonly AbortedTransaction[];
  /** The maximum decompressed size of one batch. Default: 1 GiB. */
  readonly maxDecompressedBytes?: number;
}

/** A batch that cannot be read. */
export class CorruptBatchError extends Error {
  readonly offset: number;

  constructor(offset: number, reason: string, cause?: unknown) {
    super(reason, cause === undefined ? undefined : { cause });
    this.name = "CorruptBatchError";
    this.offset = offset;
  }
}

/** The location of a batch to deliver. */
interface Section {
  readonly codec: number;
  readonly baseOffset: number;
  readonly baseTimestamp: number;
  /** The broker set one timestamp for the whole batch; the deltas in the records do not apply. */
  readonly isAppendTime: boolean;
  readonly count: number;
  readonly start: number;
  readonly end: number;
  /** The offset after its last record. */
  readonly next: number;
}

const CODEC_BITS = 7;
const LOG_APPEND_TIME = 8;
/** The size of an empty record: a length and six one-byte fields. */
const MIN_RECORD_BYTES = 7;
/** Bytes to decompress at a time, unless one batch is larger. */
const DECOMPRESS_CHUNK_BYTES = 512 * 1024;

/**
 * One partition's batches in a fetch response. They are decompressed on demand, so that prefetched data stays
 * compressed.
 */
export class FetchedRecords {
  /** Retained bytes. */
  readonly size: number;
  /** The offset after the last record, including skipped markers and aborted records. */
  readonly next: number;
  private readonly bytes: Buffer;
  private readonly sections: readonly Section[];
  private readonly from: number;
  private readonly codecs: Codecs;
  private readonly maxDecompressedBytes: number;
  private at = 0;

  private constructor(
    bytes: Buffer,
    size: number,
    from: number,
    next: number,
    sections: readonly Section[],
    { codecs, maxDecompressedBytes = MAX_DECOMPRESSED_BYTES }: ReadOptions,
  ) {
    this.bytes = bytes;
    this.size = size;
    this.from = from;
    this.next = next;
    this.sections = sections;
    this.codecs = codecs;
    this.maxDecompressedBytes = maxDecompressedBytes;
  }

  /**
   * Indexes the batches from the requested offset, ignoring a truncated last one, and loads their codecs. Returns
   * undefined if there is no complete batch.
   * @throws {CorruptBatchError}
   */
  static async scan(
    bytes: Buffer,
    start: number,
    end: number,
    from: number,
    options: ReadOptions,
  ): Promise<FetchedRecords | undefined> {
    const { codecs } = options;
    const filter = new AbortedFilter(options.aborted);
    const sections: Section[] = [];
    let next = -1;
    for (let at = start; at + BATCH_HEADER <= end; ) {
      const batchEnd = at + 12 + bytes.readInt32BE(at + 8);
      const baseOffset = readOffset(bytes, at);
      if (bytes[at + 16] !== 2)
        throw new CorruptBatchError(baseOffset, `it has the format ${bytes[at + 16]}, which predates Kafka 0.11`);
      if (batchEnd > end || batchEnd < at + BATCH_HEADER) break;
      if (options.checks && !isIntact(bytes, at)) throw new CorruptBatchError(baseOffset, "its checksum is wrong");
      const attributes = bytes.readInt16BE(at + 21);
      next = baseOffset + bytes.readInt32BE(at + 23) + 1;
      const count = bytes.readInt32BE(at + 57);
      if (count > next - baseOffset)
        throw new CorruptBatchError(baseOffset, `it has ${count} records for ${next - baseOffset} offsets`);
      if (next > from && filter.accepts(bytes, at, baseOffset, attributes) && count > 0) {
        const codec = attributes & CODEC_BITS;
        if (codec !== 0 && !codecs.get(codec)) await load(codecs, codec, baseOffset);
        const isAppendTime = (attributes & LOG_APPEND_TIME) !== 0;
        const baseTimestamp = readOffset(bytes, at + (isAppendTime ? 35 : 27));
        sections.push({
          codec,
          baseOffset,
          baseTimestamp,
          isAppendTime,
          count,
          start: at + BATCH_HEADER,
          end: batchEnd,
          next,
        });
      }
      at = batchEnd;
    }
    return next < 0 ? undefined : new FetchedRecords(bytes, end - start, from, next, sections, options);
  }

  get isEmpty(): boolean {
    return this.at >= this.sections.length;
  }

  /**
   * Decodes the next records.
   * @throws {CorruptBatchError}
   */
  read(): RecordChunk {
    const { sections } = this;
    const isCompressed = sections[this.at]!.codec !== 0;
    const decompressed = isCompressed ? new GrowingBuffer(Math.min(DECOMPRESS_CHUNK_BYTES, 4 * this.size)) : undefined;
    const locations: Section[] = [];
    let count = 0;
    let size = 0;
    for (; this.at < sections.length; this.at++) {
      const section = sections[this.at]!;
      const isFull = decompressed !== undefined && decompressed.length >= DECOMPRESS_CHUNK_BYTES;
      if ((section.codec !== 0) !== isCompressed || isFull) break;
      const location = decompressed ? this.decompress(section, decompressed) : section;
      if (section.count * MIN_RECORD_BYTES > location.end - location.start)
        throw new CorruptBatchError(section.baseOffset, `it is too short for ${section.count} records`);
      locations.push(location);
      count += section.count;
      size += location.end - location.start;
    }
    const bytes = decompressed?.written() ?? this.bytes;
    const builder = new ChunkBuilder(count);
    for (const location of locations) readSection(bytes, location, this.from, builder);
    return builder.build(bytes, this.isEmpty ? this.next : locations.at(-1)!.next, size);
  }

  private decompress(section: Section, into: GrowingBuffer): Section {
    const start = into.length;
    try {
      this.codecs
        .get(section.codec)!
        .decompress(this.bytes, section.start, section.end, into, this.maxDecompressedBytes);
    } catch (cause) {
      throw new CorruptBatchError(section.baseOffset, (cause as Error).message, cause);
    }
    return { ...section, start, end: into.length };
  }
}

async function load(codecs: Codecs, codec: number, offset: number): Promise<void> {
  try {
    await codecs.load(codec);
  } catch (cause) {
    if (cause instanceof RangeError) throw new CorruptBatchError(offset, cause.message, cause);
    throw cause;
  }
}

function readSection(
  bytes: Buffer,
  { baseOffset, baseTimestamp, isAppendTime, count, start, end, next }: Section,
  from: number,
  into: ChunkBuilder,
): void {
  const cursor = new Cursor(bytes, start);
  let previous = baseOffset - 1;
  for (let i = 0; i < count; i++) {
    const size = cursor.varint();
    const recordEnd = cursor.at + size;
    if (size < 0 || recordEnd > end) throw new CorruptBatchError(baseOffset, `record ${i} is cut off`);
    cursor.at += 1;
    const delta = cursor.varlong();
    const timestamp = isAppendTime ? baseTimestamp : baseTimestamp + delta;
    const offset = baseOffset + cursor.varint();
    // Commits are derived from offsets, so one that jumps ahead would skip records.
    if (offset <= previous || offset >= next)
      throw new CorruptBatchError(baseOffset, `record ${i} has the offset ${offset}`);
    previous = offset;
    const keySize = cursor.varint();
    const key = keySize < 0 ? -1 : cursor.at;
    if (keySize > 0) cursor.at += keySize;
    const keyEnd = cursor.at;
    const valueSize = cursor.varint();
    const value = cursor.at;
    if (valueSize > 0) cursor.at += valueSize;
    if (cursor.at > recordEnd)
      throw new CorruptBatchError(baseOffset, `record ${i} has a field that exceeds its length`);
    if (offset >= from) into.add(offset, key, keyEnd, value, valueSize, cursor.at, timestamp);
    cursor.at = recordEnd;
  }
}

/** Reads the varints of records. */
export class Cursor {
  readonly bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.bytes = bytes;
    this.at = at;
  }

  /** A 32-bit zigzag integer. */
  varint(): number {
    const { bytes } = this;
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = bytes[this.at++]!;
      value |= (byte & 127) << shift;
      if (byte < 128) break;
    }
    return (value >>> 1) ^ -(value & 1);
  }

  /** A 64-bit zigzag integer, exact up to 2^52. */
  varlong(): number {
    let value = 0;
    for (let factor = 1; factor <= 2 ** 63; factor *= 128) {
      const byte = this.bytes[this.at++]!;
      value += (byte & 127) * factor;
      if (byte < 128) break;
    }
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }
}

/** Skips transaction markers and aborted records. */
class AbortedFilter {
  private readonly waiting: AbortedTransaction[];
  private readonly open = new Set<bigint>();

  constructor(aborted: readonly AbortedTransaction[]) {
    this.waiting = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
  }

  accepts(bytes: Buffer, at: number, baseOffset: number, attributes: number): boolean {
    const isControl = (attributes & CONTROL) !== 0;
    if ((attributes & TRANSACTIONAL) === 0) return !isControl;
    while (this.waiting.length > 0 && this.waiting[0]!.firstOffset <= baseOffset)
      this.open.add(this.waiting.shift()!.producerId);
    if (this.open.size === 0) return !isControl;
    const producer = bytes.readBigInt64BE(at + 43);
    if (!isControl) return !this.open.has(producer);
    // Both commit and abort markers end the producer's transaction.
    this.open.delete(producer);
    return false;
  }
}

export function readOffset(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 0x1_0000_0000 + bytes.readUInt32BE(at + 4);
}
