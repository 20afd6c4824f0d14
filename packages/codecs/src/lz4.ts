import type { XXHash, XXHashAPI } from "xxhash-wasm";
import { type Compressor, memberChunks } from "./codec.ts";
import { codecErrors } from "./errors.ts";
import { FrameDecompressor } from "./frame-decompressor.ts";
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

interface Frame {
  readonly independent: boolean;
  readonly blockChecksums: boolean;
  readonly blockMax: number;
  readonly checksum: XXHash<number> | undefined;
}

/** Decodes lz4 frames block by block, so that memory stays below two blocks of at most 4 MiB. */
export class Lz4Decompressor extends FrameDecompressor<Frame> {
  private readonly lz4: Lz4;
  private readonly xxhash: XXHashAPI;
  private history: Buffer = EMPTY;

  constructor(source: string, lz4: Lz4, xxhash: XXHashAPI) {
    super(source, "lz4", LZ4_MAGIC);
    this.lz4 = lz4;
    this.xxhash = xxhash;
  }

  protected header(): boolean {
    const flags = this.input.peek(7);
    if (flags === undefined) return false;
    const flg = flags[4]!;
    const size = 7 + (flg & 8 ? 8 : 0) + (flg & 1 ? 4 : 0);
    const data = this.input.peek(size);
    if (data === undefined) return false;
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
    return true;
  }

  protected step(frame: Frame): boolean {
    const word = this.input.peek(4)?.readUInt32LE(0);
    if (word === undefined) return false;
    if (word === 0) return this.endOfFrame(frame);
    const size = word & 0x7fffffff;
    if (size > frame.blockMax) throw this.corrupt(`a block of ${size} bytes in a frame of ${frame.blockMax}`);
    const data = this.input.peek(4 + size + (frame.blockChecksums ? 4 : 0));
    if (data === undefined) return false;
    const block = data.subarray(4, 4 + size);
    if (frame.blockChecksums && this.xxhash.h32Raw(block) !== data.readUInt32LE(4 + size))
      throw this.corrupt("a block's checksum does not match");
    const chunk = word === size ? this.decode(block, frame) : Buffer.from(block);
    frame.checksum?.update(chunk);
    if (!frame.independent) this.updateHistory(chunk);
    this.input.drop(data.length);
    this.emit(chunk);
    return true;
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

  private endOfFrame(frame: Frame): boolean {
    const size = frame.checksum ? 8 : 4;
    const data = this.input.peek(size);
    if (data === undefined) return false;
    if (frame.checksum && frame.checksum.digest() !== data.readUInt32LE(4))
      throw this.corrupt("the content's checksum does not match");
    this.input.drop(size);
    this.frame = undefined;
    return true;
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
