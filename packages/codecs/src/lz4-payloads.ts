import { codecErrors } from "./errors.ts";
import { GrowingBuffer } from "./growing-buffer.ts";
import { type DecompressionLimits, decompressBounded } from "./limits.ts";
import { Lz4Decompressor, loadLz4 } from "./lz4.ts";
import type { Payloads } from "./payload-codec.ts";
import { PAYLOAD, type PayloadCodec } from "./payload-codec.ts";

/** Each payload as one lz4 frame. */
export async function loadLz4Payloads(): Promise<PayloadCodec> {
  const native = await loadLz4();
  return {
    async compress({ bytes, starts, ends, count }: Payloads): Promise<Payloads> {
      const out = new GrowingBuffer(count * 128);
      const frameStarts = new Uint32Array(count);
      const frameEnds = new Uint32Array(count);
      for (let i = 0; i < count; i++) {
        frameStarts[i] = out.length;
        out.append(native.compressFrameSync(bytes.subarray(starts[i]!, ends[i]!)));
        frameEnds[i] = out.length;
      }
      return { bytes: out.written(), starts: frameStarts, ends: frameEnds, count };
    },
    decompress(bytes: Buffer, start: number, end: number, limits: DecompressionLimits, out: GrowingBuffer): void {
      if (start === end) throw codecErrors.TRUNCATED({ source: PAYLOAD, codec: "lz4", missing: "a frame" });
      decompressBounded(new Lz4Decompressor(PAYLOAD), "lz4", bytes.subarray(start, end), limits, out);
    },
  };
}
