import type { XXHash, XXHashAPI } from "xxhash-wasm";
import { type Compressor, memberChunks, type SyncDecompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";
import { InputQueue } from "./input-queue.ts";
import { type Lz4, loadLz4, loadXxhash } from "./libraries.ts";
import { decompressBounded } from "./limits.ts";
import { compressEach, PAYLOAD, type PayloadCodec } from "./payload-codec.ts";

export async function loadLz4Compressor(): Promise<Compressor> {
  const native = await loadLz4();
  const compress = async (chunk: Buffer): Promise<Buffer> =>
    chunk.length < MIN_ASYNC_BYTES ? native.compressFrameSync(chunk) : native.compressFrame(chunk);
  return { compress: (bytes) => Promise.all(memberChunks(bytes).map(compress)) };
}

const LZ4_MAGIC = 0x184d2204;
/** For smaller input, the thread pool costs more than the compression. */
const MIN_ASYNC_BYTES = 16 * 1024;
const HISTORY_BYTES = 64 * 1024;
const CHUNK_BYTES = 256 * 1024;

interface Frame {
  readonly independent: boolean;
  readonly blockChecksums: boolean;
  readonly blockMax: number;
  readonly checksum: XXHash<number> | undefined;
}

/** Decodes lz4 frames block by block, so that memory stays below two blocks of at most 4 MiB. */
export class Lz4Decompressor implements SyncDecompressor {
  private readonly source: string;
  private readonly lz4: Lz4;
  private readonly xxhash: XXHashAPI;
  private readonly input = new InputQueue();
  private frame: Frame | undefined;
  /** Remaining bytes of a skippable frame. */
  private skip = 0;
  private history: Buffer = Buffer.alloc(0);
  /** Thrown after the preceding output has been returned. */
  private failure: unknown;

  constructor(source: string, lz4: Lz4, xxhash: XXHashAPI) {
    this.lz4 = lz4;
    this.xxhash = xxhash;
    this.source = source;
  }

  push(bytes: Buffer): void {
    this.input.push(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    return this.next();
  }

  next(): Buffer | undefined {
    const chunks: Buffer[] = [];
    let length = 0;
    while (!this.failure && length < CHUNK_BYTES) {
      const chunk = this.step();
      if (chunk === undefined) break;
      if (chunk.length === 0) continue;
      chunks.push(chunk);
      length += chunk.length;
    }
    if (length === 0) {
      if (this.failure) throw this.failure;
      return undefined;
    }
    return chunks.length === 1 ? chunks[0] : Buffer.concat(chunks, length);
  }

  finish(): void {
    const missing = this.frame || this.skip > 0 || this.input.length > 0;
    if (missing) throw codecErrors.TRUNCATED({ ...this.end(), codec: "lz4", missing: "a frame" });
  }

  close(): void {}

  /** Returns the next chunk, or undefined if input is incomplete or corrupt. */
  private step(): Buffer | undefined {
    try {
      return this.frame ? this.block(this.frame) : this.header();
    } catch (error) {
      this.failure = error;
      return undefined;
    }
  }

  /** Reads a frame header. Returns an empty chunk on success, or undefined if more input is needed. */
  private header(): Buffer | undefined {
    if (this.skip > 0) {
      this.skip -= this.input.drop(this.skip);
      return this.skip > 0 ? undefined : EMPTY;
    }
    this.input.dropZeros();
    const head = this.input.peek(4);
    if (head === undefined) return undefined;
    const magic = head.readUInt32LE(0);
    if ((magic & 0xfffffff0) >>> 0 === 0x184d2a50) {
      const size = this.input.peek(8);
      if (size === undefined) return undefined;
      this.skip = size.readUInt32LE(4);
      this.input.drop(8);
      return EMPTY;
    }
    if (magic !== LZ4_MAGIC) {
      if (this.input.offset === 0) throw codecErrors.WRONG_CODEC({ source: this.source, codec: "lz4" });
      throw this.corrupt("unexpected data follows the last frame");
    }
    const flags = this.input.peek(7);
    if (flags === undefined) return undefined;
    const flg = flags[4]!;
    const size = 7 + (flg & 8 ? 8 : 0) + (flg & 1 ? 4 : 0);
    const data = this.input.peek(size);
    if (data === undefined) return undefined;
    const blockSize = (data[5]! >> 4) & 7;
    if (flg >> 6 !== 1 || blockSize < 4) throw this.corrupt("its header is of an unknown version");
    if (((this.xxhash.h32Raw(data.subarray(4, size - 1)) >> 8) & 0xff) !== data[size - 1])
      throw this.corrupt("its header's checksum does not match");
    if (flg & 1) throw this.corrupt("it needs a dictionary");
    this.frame = {
      independent: (flg & 0x20) !== 0,
      blockChecksums: (flg & 0x10) !== 0,
      blockMax: 1 << (8 + 2 * blockSize),
      checksum: flg & 4 ? this.xxhash.create32() : undefined,
    };
    this.history = EMPTY;
    this.input.drop(size);
    return EMPTY;
  }

  private block(frame: Frame): Buffer | undefined {
    const word = this.input.peek(4)?.readUInt32LE(0);
    if (word === undefined) return undefined;
    if (word === 0) return this.endOfFrame(frame);
    const size = word & 0x7fffffff;
    if (size > frame.blockMax) throw this.corrupt(`a block of ${size} bytes in a frame of ${frame.blockMax}`);
    const data = this.input.peek(4 + size + (frame.blockChecksums ? 4 : 0));
    if (data === undefined) return undefined;
    const block = data.subarray(4, 4 + size);
    if (frame.blockChecksums && this.xxhash.h32Raw(block) !== data.readUInt32LE(4 + size))
      throw this.corrupt("a block's checksum does not match");
    const chunk = word === size ? this.decode(block, frame) : Buffer.from(block);
    frame.checksum?.update(chunk);
    if (!frame.independent) this.updateHistory(chunk);
    this.input.drop(data.length);
    return chunk;
  }

  private decode(block: Buffer, frame: Frame): Buffer {
    // One input byte expands to at most 255 bytes.
    const bound = Math.min(frame.blockMax, block.length * 255 + 16);
    // lz4-napi expects the output capacity in front of the block.
    const sized = Buffer.allocUnsafe(4 + block.length);
    sized.writeUInt32LE(bound);
    block.copy(sized, 4);
    try {
      return this.lz4.uncompressSync(sized, this.history.length > 0 ? this.history : undefined);
    } catch {
      throw this.corrupt("a block cannot be decoded");
    }
  }

  private updateHistory(chunk: Buffer): void {
    if (chunk.length >= HISTORY_BYTES) this.history = chunk.subarray(chunk.length - HISTORY_BYTES);
    else {
      const keep = Math.min(this.history.length, HISTORY_BYTES - chunk.length);
      this.history = Buffer.concat([this.history.subarray(this.history.length - keep), chunk]);
    }
  }

  private endOfFrame(frame: Frame): Buffer | undefined {
    const size = frame.checksum ? 8 : 4;
    const data = this.input.peek(size);
    if (data === undefined) return undefined;
    if (frame.checksum && frame.checksum.digest() !== data.readUInt32LE(4))
      throw this.corrupt("the content's checksum does not match");
    this.input.drop(size);
    this.frame = undefined;
    return EMPTY;
  }

  private corrupt(reason: string): Error {
    return codecErrors.CORRUPT({ source: this.source, offset: this.input.offset, codec: "lz4", reason });
  }

  private end(): { source: string; offset: number } {
    return { source: this.source, offset: this.input.offset + this.input.length };
  }
}

const EMPTY = Buffer.alloc(0);

/** Loads a codec that stores each payload as one lz4 frame. */
export async function loadLz4Payloads(): Promise<PayloadCodec> {
  const [lz4, xxhash] = await Promise.all([loadLz4(), loadXxhash()]);
  return {
    compress: async (payloads) => compressEach(payloads, (payload) => lz4.compressFrameSync(payload)),
    decompress(bytes, start, end, limits, out) {
      if (start === end) throw codecErrors.TRUNCATED({ source: PAYLOAD, codec: "lz4", missing: "a frame" });
      decompressBounded(new Lz4Decompressor(PAYLOAD, lz4, xxhash), "lz4", bytes.subarray(start, end), limits, out);
    },
  };
}
