import { codecErrors } from "./errors.ts";
import { loadLz4, loadXxhash } from "./libraries.ts";
import { decompressBounded } from "./limits.ts";
import { Lz4Decompressor } from "./lz4.ts";
import { compressEach, PAYLOAD, type PayloadCodec } from "./payload-codec.ts";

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
