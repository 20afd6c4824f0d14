import type { MessageBatch, Metadata } from "@mqb/sdk";
import { errors } from "../errors.ts";
import type { Frame, FrameWriter } from "./frame-writer.ts";
import { HAS_IDS, HAS_METADATA, HEADER_BYTES, ID_BYTES, MAGIC, VERSION } from "./layout.ts";
import { PayloadReader } from "./payload-reader.ts";

const TEXT_LENGTH = 36;
const HYPHEN = 45;

/** Writes message ids as little-endian integers, avoiding string conversion for binary ids. */
class IdWriter {
  private readonly batch: MessageBatch;
  private readonly idBytes: Uint8Array | undefined;
  private readonly text = Buffer.alloc(TEXT_LENGTH);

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

/** Writes the `mqb` format of `layout.ts`. Frames without any metadata omit the metadata fields. */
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
        rejections.set(index, errors.PACK_METADATA({ key: invalidKey }));
        continue;
      }
      last = metadata;
      lastBlock = encodePairs(metadata);
    }
    if (lastBlock) (blocks ??= new Array<Buffer | undefined>(batch.length))[index] = lastBlock;
  }
  return { blocks, rejections };
}

/** Source positions are local to the route, so sinks do not write them. */
const SOURCE_PREFIX = "mqb.src.";
const LONE_SURROGATE = /\p{Surrogate}/u;

function illFormedKey(metadata: Metadata): string | undefined {
  for (const [key, value] of metadata) if (LONE_SURROGATE.test(key) || LONE_SURROGATE.test(value)) return key;
  return undefined;
}

function encodePairs(metadata: Metadata): Buffer | undefined {
  const strings: Buffer[] = [];
  let size = 0;
  for (const [key, value] of metadata) {
    if (key.startsWith(SOURCE_PREFIX)) continue;
    for (const text of [Buffer.from(key), Buffer.from(value)]) {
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
