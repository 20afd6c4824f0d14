import { codecErrors } from "./errors.ts";
import { allowedBytes, decompressBounded, limitError } from "./limits.ts";
import { compressEach, PAYLOAD, type PayloadCodec } from "./payload-codec.ts";
import { loadZstdDecoders, ZSTD_LEVEL, ZSTD_WINDOW_MAX, ZstdDecompressor } from "./zstd.ts";
import { readZstdHeader, ZSTD_MAGIC } from "./zstd-frame.ts";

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
