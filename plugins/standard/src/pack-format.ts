import { errors, type MessageBatch, type Metadata, SOURCE_PREFIX } from "@mqb/sdk";
import { savedKey, type Slab } from "@mqb/sdk/unstable";

export const FRAME_FORMATS = ["mqb", "benthos_binary"] as const;

/**
 * An `mqb` frame consists of the magic, version and flags (16-bit little-endian each), a count, and the records. A
 * record has an id (16 bytes, little-endian, with `HAS_IDS`), a length-prefixed payload, and with `HAS_METADATA` a pair
 * count and length-prefixed keys and values. Counts and lengths are LEB128.
 */
export const MAGIC = Buffer.from("MQB1");
export const VERSION = 1;
export const HEADER_BYTES = 8;
export const ID_BYTES = 16;
/** Some record of the frame has metadata. */
export const HAS_METADATA = 1;
export const HAS_IDS = 2;

/** Metadata key for the number of messages in a packed message. */
export const COUNT = "mqb.pack.count";

/** A range of messages in the batch. Rejected messages are skipped. */
export interface Frame {
  readonly from: number;
  /** Exclusive. */
  to: number;
  count: number;
  /** Size of the records without metadata. */
  bytes: number;
  /** Total size of the metadata. */
  metadataBytes: number;
  /** Messages that have metadata. */
  withMetadata: number;
}

/** Writes the messages of one batch into frames of one layout. */
export interface FrameWriter {
  /** A `permanent` error for each message that cannot be encoded, by index. */
  readonly rejections: ReadonlyMap<number, unknown> | undefined;
  /** Size of a record without its metadata. */
  recordBytes(index: number): number;
  /** Size of a record's metadata; 0 if it has none or the format omits it. */
  metadataBytes(index: number): number;
  sizeOf(frame: Frame): number;
  /** Returns the end offset. */
  write(frame: Frame, into: Buffer, at: number): number;
}

const ID_TEXT_LENGTH = 36;
const HYPHEN = 45;

/** Writes message ids as little-endian integers, avoiding string conversion for binary ids. */
class IdWriter {
  private readonly batch: MessageBatch;
  private readonly idBytes: Uint8Array | undefined;
  private readonly text = Buffer.alloc(ID_TEXT_LENGTH);

  constructor(batch: MessageBatch) {
    this.batch = batch;
    this.idBytes = batch.idBytes?.();
  }

  /** Returns the end offset. */
  write(index: number, into: Uint8Array, at: number): number {
    const { batch, idBytes, text } = this;
    let to = at + ID_BYTES;
    if (idBytes) {
      for (let from = ID_BYTES * index; to > at; ) into[--to] = idBytes[from++]!;
      return at + ID_BYTES;
    }
    if (batch.writeId) batch.writeId(index, text, 0);
    else text.write(batch.id(index), "latin1");
    for (let from = 0; to > at; from += 2) {
      if (text[from] === HYPHEN) from++;
      into[--to] = (digit(text[from]!) << 4) | digit(text[from + 1]!);
    }
    return at + ID_BYTES;
  }
}

/** The value of a hexadecimal digit. */
function digit(character: number): number {
  return (character & 15) + 9 * (character >> 6);
}

/** Returns the LEB128 size of a number below 2^32. */
function lebBytes(value: number): number {
  let count = 1;
  for (let rest = value >>> 7; rest > 0; rest >>>= 7) count++;
  return count;
}

/** Writes a number below 2^32 and returns the end offset. */
function writeLeb(value: number, into: Uint8Array, start: number): number {
  let at = start;
  let rest = value;
  while (rest > 127) {
    into[at++] = (rest & 127) | 128;
    rest >>>= 7;
  }
  into[at++] = rest;
  return at;
}

/** Writes the `mqb` format. Frames without any metadata omit the metadata fields. */
export class MqbWriter implements FrameWriter {
  readonly rejections: Map<number, unknown> | undefined;
  private readonly payloads: PayloadReader;
  private readonly ids: IdWriter | undefined;
  /** The encoded metadata of each message; undefined if it has none. */
  private readonly metadata: readonly (Buffer | undefined)[] | undefined;

  constructor(batch: MessageBatch, withIds: boolean) {
    this.payloads = new PayloadReader(batch);
    this.ids = withIds ? new IdWriter(batch) : undefined;
    const { blocks, rejections } = metadataBlocks(batch);
    this.metadata = blocks;
    this.rejections = rejections;
  }

  recordBytes(index: number): number {
    const length = this.payloads.length(index);
    return (this.ids ? ID_BYTES : 0) + lebBytes(length) + length;
  }

  metadataBytes(index: number): number {
    return this.metadata?.[index]?.length ?? 0;
  }

  sizeOf({ count, bytes, metadataBytes, withMetadata }: Frame): number {
    // In a frame with metadata, a message without any needs one byte for its zero count.
    const metadata = withMetadata > 0 ? metadataBytes + (count - withMetadata) : 0;
    return HEADER_BYTES + lebBytes(count) + bytes + metadata;
  }

  write(frame: Frame, into: Buffer, start: number): number {
    const withMetadata = frame.withMetadata > 0;
    let at = start + MAGIC.copy(into, start);
    at = into.writeUInt16LE(VERSION, at);
    at = into.writeUInt16LE((withMetadata ? HAS_METADATA : 0) | (this.ids ? HAS_IDS : 0), at);
    at = writeLeb(frame.count, into, at);
    for (let index = frame.from; index < frame.to; index++) {
      if (this.rejections?.has(index)) continue;
      if (this.ids) at = this.ids.write(index, into, at);
      at = writeLeb(this.payloads.length(index), into, at);
      at = this.payloads.copy(index, into, at);
      if (!withMetadata) continue;
      const block = this.metadata![index];
      if (block) at += block.copy(into, at);
      else into[at++] = 0;
    }
    return at;
  }
}

/** Messages of a batch often share one metadata object, which is encoded only once. */
function metadataBlocks(batch: MessageBatch) {
  let blocks: (Buffer | undefined)[] | undefined;
  let rejections: Map<number, unknown> | undefined;
  let last: Metadata | undefined;
  let lastBlock: Buffer | undefined;
  for (let index = 0; index < batch.length; index++) {
    const metadata = batch.metadata(index);
    if (metadata !== last) {
      const invalidKey = illFormedKey(metadata);
      if (invalidKey !== undefined) {
        rejections ??= new Map();
        const reason = `its metadata ${JSON.stringify(invalidKey)} contains a lone surrogate, which cannot be encoded as UTF-8`;
        rejections.set(index, errors.REJECTED({ target: "the pack step", reason }));
        continue;
      }
      last = metadata;
      lastBlock = encodePairs(metadata);
    }
    if (lastBlock) (blocks ??= new Array<Buffer | undefined>(batch.length))[index] = lastBlock;
  }
  return { blocks, rejections };
}

const LONE_SURROGATE = /\p{Surrogate}/u;

function illFormedKey(metadata: Metadata): string | undefined {
  for (const [key, value] of metadata) if (LONE_SURROGATE.test(key) || LONE_SURROGATE.test(value)) return key;
  return undefined;
}

function encodePairs(metadata: Metadata): Buffer | undefined {
  const strings: Buffer[] = [];
  let size = 0;
  for (const [key, value] of metadata) {
    // Source positions are local to the route, so sinks do not write them.
    if (key.startsWith(SOURCE_PREFIX)) continue;
    for (const text of [Buffer.from(savedKey(metadata, key)), Buffer.from(value)]) {
      strings.push(text);
      size += lebBytes(text.length) + text.length;
    }
  }
  if (strings.length === 0) return undefined;
  const pairs = strings.length / 2;
  const block = Buffer.allocUnsafe(lebBytes(pairs) + size);
  let at = writeLeb(pairs, block, 0);
  for (const text of strings) {
    at = writeLeb(text.length, block, at);
    at += text.copy(block, at);
  }
  return block;
}

const WORD_BYTES = 4;

/** Writes `benthos_binary`: a count, then length-prefixed payloads. All numbers are 32-bit big-endian. */
export class BenthosWriter implements FrameWriter {
  readonly rejections = undefined;
  private readonly payloads: PayloadReader;

  constructor(batch: MessageBatch) {
    this.payloads = new PayloadReader(batch);
  }

  recordBytes(index: number): number {
    return WORD_BYTES + this.payloads.length(index);
  }

  metadataBytes(): number {
    return 0;
  }

  sizeOf(frame: Frame): number {
    return WORD_BYTES + frame.bytes;
  }

  write(frame: Frame, into: Buffer, start: number): number {
    let at = into.writeUInt32BE(frame.count, start);
    for (let index = frame.from; index < frame.to; index++) {
      at = into.writeUInt32BE(this.payloads.length(index), at);
      at = this.payloads.copy(index, into, at);
    }
    return at;
  }
}

const MAX_INLINE_COPY_BYTES = 48;

/** Reads payloads in place, without creating views of a slab. */
class PayloadReader {
  private readonly batch: MessageBatch;
  private readonly slab: Slab | undefined;

  constructor(batch: MessageBatch) {
    this.batch = batch;
    this.slab = batch.unsafeSlab;
  }

  length(index: number): number {
    const { slab } = this;
    return slab ? slab.ends[index]! - slab.starts[index]! : this.batch.payload(index).length;
  }

  /** Returns the end offset. */
  copy(index: number, into: Buffer, at: number): number {
    const { slab } = this;
    if (!slab) {
      const payload = this.batch.payload(index);
      into.set(payload, at);
      return at + payload.length;
    }
    const start = slab.starts[index]!;
    const end = slab.ends[index]!;
    if (end - start > MAX_INLINE_COPY_BYTES) return at + slab.bytes.copy(into, at, start, end);
    for (let from = start; from < end; ) into[at++] = slab.bytes[from++]!;
    return at;
  }
}
