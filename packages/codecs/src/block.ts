import { gzipSync } from "node:zlib";
import type { CodecName } from "./codec.ts";
import { loadLz4, loadZstd } from "./libraries.ts";
import { ZSTD_LEVEL } from "./zstd.ts";

/** Compresses one block synchronously. */
export type BlockCompressor = (bytes: Uint8Array) => Uint8Array;

/** Loads a compressor for containers that record block sizes themselves. `lz4` yields a raw block without a frame. */
export async function openBlockCompressor(codec: CodecName): Promise<BlockCompressor> {
  if (codec === "gzip") return (bytes) => gzipSync(bytes);
  if (codec === "lz4") {
    const lz4 = await loadLz4();
    // lz4-napi prepends the uncompressed size.
    return (bytes) => lz4.compressSync(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)).subarray(4);
  }
  const zstd = await loadZstd();
  return (bytes) => zstd.compress(bytes, ZSTD_LEVEL);
}
