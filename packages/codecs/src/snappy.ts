import type { GrowingBuffer } from "@mqb/core/unstable";
import { codecErrors } from "./errors.ts";
import { importOptional } from "./libraries.ts";

/** Upper bound: a 3-byte snappy element expands to at most 64 bytes. */
const SNAPPY_RATIO = 64;
const XERIAL = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]);
const XERIAL_HEADER = 16;

/** Writes raw blocks like librdkafka; reads raw blocks and the xerial framing of Java clients. */
export interface SnappyCodec {
  compress(bytes: Buffer): Promise<Buffer>;
  /** Appends the decompressed `bytes[start..end)` to `out`. Throws if it is corrupt or exceeds `maxBytes`. */
  decompress(bytes: Buffer, start: number, end: number, out: GrowingBuffer, maxBytes: number): void;
}

/** Rejects with a `config` error if the `snappy` package cannot be loaded. */
export async function loadSnappy(): Promise<SnappyCodec> {
  const { compressSync, uncompressSync } = await importOptional<typeof import("snappy")>("snappy").catch(
    (cause: unknown) => {
      throw codecErrors.NO_CODEC({ codec: "snappy", package: "snappy" }, { cause });
    },
  );
  // The library allocates the declared size before validating the block.
  const append = (bytes: Buffer, out: GrowingBuffer, maxBytes: number): void => {
    const size = uncompressedSize(bytes);
    if (size > maxBytes) throw new RangeError("the snappy data exceeds the size limit");
    if (size > bytes.length * SNAPPY_RATIO) throw new RangeError("a snappy block claims more than it can hold");
    out.put(uncompressSync(bytes, { asBuffer: true }) as Buffer);
  };
  return {
    compress: async (bytes) => compressSync(bytes),
    decompress(bytes, start, end, out, maxBytes) {
      const limit = out.length + maxBytes;
      const framed = end - start >= XERIAL_HEADER && bytes.subarray(start, start + XERIAL.length).equals(XERIAL);
      if (!framed) return append(bytes.subarray(start, end), out, maxBytes);
      for (let at = start + XERIAL_HEADER; at < end; ) {
        const size = bytes.readInt32BE(at);
        if (size < 0 || at + 4 + size > end) throw new RangeError("a snappy block is truncated");
        append(bytes.subarray(at + 4, at + 4 + size), out, limit - out.length);
        at += 4 + size;
      }
    },
  };
}

/** Reads the varint length at the start of a block. */
function uncompressedSize(block: Buffer): number {
  let size = 0;
  for (let at = 0, shift = 1; at < 5 && at < block.length; at++, shift *= 128) {
    size += (block[at]! & 127) * shift;
    if (block[at]! < 128) return size;
  }
  return Number.POSITIVE_INFINITY;
}
