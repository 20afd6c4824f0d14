import type { Decompress } from "fzstd";
import type { XXHash, XXHashAPI } from "xxhash-wasm";
import { type Compressor, memberChunks, type SyncDecompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";
import { InputQueue } from "./input-queue.ts";
import { loadXxhash, loadZstd, type Zstd } from "./libraries.ts";
import { allowedBytes, decompressBounded, limitError } from "./limits.ts";
import { compressEach, PAYLOAD, type PayloadCodec } from "./payload-codec.ts";
import { readZstdBlock, readZstdHeader, ZSTD_HEADER_MAX, ZSTD_MAGIC, type ZstdHeader } from "./zstd-frame.ts";

export const ZSTD_LEVEL = 3;
/** Frames larger than this are decoded as a stream. */
const MAX_BUFFERED_FRAME = 2 * 1024 * 1024;
/** The default limit of the zstd tool. */
const ZSTD_WINDOW_MAX = 128 * 1024 * 1024;
const CHUNK_BYTES = 256 * 1024;

export async function loadZstdCompressor(): Promise<Compressor> {
  const zstd = await loadZstd();
  return { compress: async (bytes) => memberChunks(bytes).map((chunk) => zstd.compress(chunk, ZSTD_LEVEL)) };
}

/** The libraries that a `ZstdDecompressor` needs. */
export interface ZstdDecoders {
  /** Decodes a whole frame of known size. */
  readonly zstd: Zstd;
  /** Decodes a frame as a stream. */
  readonly Stream: typeof Decompress;
  readonly xxhash: XXHashAPI;
}

export async function loadZstdDecoders(): Promise<ZstdDecoders> {
  const [zstd, { Decompress: Stream }, xxhash] = await Promise.all([loadZstd(), import("fzstd"), loadXxhash()]);
  return { zstd, Stream, xxhash };
}

interface Frame {
  readonly header: ZstdHeader;
  /** Bytes scanned from the start of the frame. */
  scanned: number;
  /** Maximum output of the scanned blocks. */
  maxOutput: number;
  /** The last block has been scanned. */
  complete: boolean;
  stream: Decompress | undefined;
  /** Streaming only; the WebAssembly module verifies whole frames itself. */
  checksum: XXHash<bigint> | undefined;
}

/**
 * Splits the input into frames, because decoders silently drop a second frame. A frame of ordinary size is decoded whole by the WebAssembly module; one that is
 * larger is decoded as a stream, so that memory stays bounded by the window.
 */
export class ZstdDecompressor implements SyncDecompressor {
  private readonly source: string;
  private readonly decoders: ZstdDecoders;
  private readonly windowMax: number;
  private readonly input = new InputQueue();
  private frame: Frame | undefined;
  private skip = 0;
  private chunks: Buffer[] = [];
  private length = 0;
  /** Thrown after the preceding output has been returned. */
  private failure: unknown;

  constructor(source: string, decoders: ZstdDecoders, windowMax = ZSTD_WINDOW_MAX) {
    this.source = source;
    this.decoders = decoders;
    this.windowMax = windowMax;
  }

  push(bytes: Buffer): void {
    this.input.push(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    return this.next();
  }

  next(): Buffer | undefined {
    this.chunks = [];
    this.length = 0;
    try {
      while (!this.failure && this.length < CHUNK_BYTES && (this.frame ? this.step(this.frame) : this.header()));
    } catch (error) {
      this.failure = error;
    }
    if (this.length === 0) {
      if (this.failure) throw this.failure;
      return undefined;
    }
    return this.chunks.length === 1 ? this.chunks[0] : Buffer.concat(this.chunks, this.length);
  }

  finish(): void {
    if (!this.frame && this.skip === 0 && this.input.length === 0) return;
    const offset = this.input.offset + this.input.length;
    throw codecErrors.TRUNCATED({ source: this.source, offset, codec: "zstd", missing: "a frame" });
  }

  close(): void {
    this.chunks = [];
  }

  /** Reads a frame header. False when more input is needed. */
  private header(): boolean {
    if (this.skip > 0) {
      this.skip -= this.input.drop(this.skip);
      return this.skip === 0;
    }
    this.input.dropZeros();
    const magic = this.input.peek(4)?.readUInt32LE(0);
    if (magic === undefined) return false;
    if ((magic & 0xfffffff0) >>> 0 === 0x184d2a50) {
      const size = this.input.peek(8)?.readUInt32LE(4);
      if (size === undefined) return false;
      this.input.drop(8);
      this.skip = size;
      return true;
    }
    if (magic !== ZSTD_MAGIC) {
      if (this.input.offset === 0) throw codecErrors.WRONG_CODEC({ source: this.source, codec: "zstd" });
      throw this.corrupt("unexpected data follows the last frame");
    }
    const header = readZstdHeader(this.input.peek(Math.min(this.input.length, ZSTD_HEADER_MAX))!);
    if (header === undefined) return false;
    if (header.dictionary) throw this.corrupt("it needs a dictionary");
    if (header.windowSize > this.windowMax && (header.contentSize ?? Number.MAX_VALUE) > MAX_BUFFERED_FRAME) {
      throw codecErrors.WINDOW_TOO_LARGE({
        source: this.source,
        offset: this.input.offset,
        bytes: header.windowSize,
        limit: this.windowMax,
      });
    }
    this.frame = {
      header,
      scanned: header.size,
      maxOutput: 0,
      complete: false,
      stream: undefined,
      checksum: undefined,
    };
    return true;
  }

  /** Advances by one block or the frame trailer. False if more input is needed. */
  private step(frame: Frame): boolean {
    if (frame.complete) return this.endOfFrame(frame);
    const head = this.input.copyAt(frame.stream ? 0 : frame.scanned, 3);
    if (head === undefined) return false;
    const block = readZstdBlock(head);
    if (!block.valid) throw this.corrupt("a block has an impossible header");
    if (frame.stream) {
      const data = this.input.peek(block.size);
      if (data === undefined) return false;
      this.feed(frame.stream, data, block.last && !frame.header.hasChecksum);
      this.input.drop(block.size);
    } else {
      if (this.input.length < frame.scanned + block.size) return false;
      frame.scanned += block.size;
      frame.maxOutput += block.maxOutput;
      if (frame.scanned > MAX_BUFFERED_FRAME || frame.maxOutput > MAX_BUFFERED_FRAME) {
        const contentBytes = frame.header.contentSize;
        if (frame.scanned > MAX_BUFFERED_FRAME || contentBytes === undefined || contentBytes > MAX_BUFFERED_FRAME)
          this.beginStream(frame, block.last);
      }
    }
    frame.complete = block.last;
    return true;
  }

  private endOfFrame(frame: Frame): boolean {
    const { header, stream } = frame;
    const tail = header.hasChecksum ? 4 : 0;
    if (stream) {
      if (this.input.length < tail) return false;
      if (tail > 0) {
        const stored = this.input.peek(tail)!;
        this.feed(stream, stored, true);
        if (Number(frame.checksum!.digest() & 0xffffffffn) !== stored.readUInt32LE(0))
          throw this.corrupt("the content's checksum does not match");
      }
      this.input.drop(tail);
    } else {
      const data = this.input.peek(frame.scanned + tail);
      if (data === undefined) return false;
      this.emit(this.decodeFrame(data, header.contentSize ?? frame.maxOutput));
      this.input.drop(data.length);
    }
    this.frame = undefined;
    return true;
  }

  private decodeFrame(frame: Buffer, size: number): Buffer {
    if (size === 0) return Buffer.alloc(0);
    try {
      return this.decoders.zstd.decompress(frame, size);
    } catch (cause) {
      throw this.corrupt("a frame cannot be decoded, or its checksum does not match", cause);
    }
  }

  /** Switches to streaming, starting with the blocks scanned so far. */
  private beginStream(frame: Frame, last: boolean): void {
    if (frame.header.hasChecksum) frame.checksum = this.decoders.xxhash.create64();
    frame.stream = new this.decoders.Stream((chunk) => {
      const bytes = asBuffer(chunk);
      frame.checksum?.update(bytes);
      this.emit(bytes);
    });
    const data = this.input.peek(frame.scanned)!;
    this.feed(frame.stream, data, last && !frame.header.hasChecksum);
    this.input.drop(frame.scanned);
  }

  private feed(stream: Decompress, bytes: Buffer, final: boolean): void {
    try {
      stream.push(bytes, final);
    } catch (cause) {
      throw this.corrupt("a block cannot be decoded", cause);
    }
  }

  private emit(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.chunks.push(chunk);
    this.length += chunk.length;
  }

  private corrupt(reason: string, cause?: unknown): Error {
    return codecErrors.CORRUPT({ source: this.source, offset: this.input.offset, codec: "zstd", reason }, { cause });
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** RFC 8878 recommends that decoders support windows of at least this size. */
const WINDOW_MIN = 8 * 1024 * 1024;

/** Loads a codec that stores each payload as one zstd frame. */
export async function loadZstdPayloads(): Promise<PayloadCodec> {
  const decoders = await loadZstdDecoders();
  return {
    compress: async (payloads) => compressEach(payloads, (payload) => decoders.zstd.compress(payload, ZSTD_LEVEL)),
    decompress(bytes, start, end, limits, out) {
      const payload = bytes.subarray(start, end);
      if (payload.length === 0) throw codecErrors.TRUNCATED({ source: PAYLOAD, codec: "zstd", missing: "a frame" });
      const allowed = allowedBytes(payload.length, limits);
      const isFrame = payload.length >= 5 && payload.readUInt32LE(0) === ZSTD_MAGIC;
      const declared = isFrame ? readZstdHeader(payload)?.contentSize : undefined;
      if (declared !== undefined && declared > allowed) throw limitError("zstd", payload.length, limits);
      const windowMax = Math.min(ZSTD_WINDOW_MAX, Math.max(WINDOW_MIN, allowed));
      decompressBounded(new ZstdDecompressor(PAYLOAD, decoders, windowMax), "zstd", payload, limits, out);
    },
  };
}
