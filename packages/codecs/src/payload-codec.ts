import { GrowingBuffer } from "@mqb/core/unstable";
import type { DecompressionLimits } from "./limits.ts";

/** Compresses and decompresses individual payloads. Reuses scratch memory, so calls must not overlap. */
export interface PayloadCodec {
  /** Compresses each payload into a self-contained member or frame, preserving order. */
  compress(payloads: Payloads): Promise<Payloads>;
  /**
   * Appends the decompressed content of `bytes[start..end)`, which may hold several members, to `out`.
   *
   * @throws A `permanent` error for invalid data or an exceeded limit. The caller must discard the partial output.
   */
  decompress(bytes: Buffer, start: number, end: number, limits: DecompressionLimits, out: GrowingBuffer): void;
}

/** Name of the data in error messages. */
export const PAYLOAD = "the payload";

/** Payloads as ranges of one buffer: payload `i` is `bytes[starts[i]..ends[i])`. */
export interface Payloads {
  readonly bytes: Buffer;
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
  /** Bytes that follow every payload in the buffer. */
  readonly terminator?: Uint8Array;
}

/** Applies `compress` to each payload and collects the results in one buffer. */
export function compressEach(
  { bytes, starts, ends, count }: Payloads,
  compress: (payload: Buffer) => Uint8Array,
): Payloads {
  const out = new GrowingBuffer(count * 128);
  const result = { starts: new Uint32Array(count), ends: new Uint32Array(count), count };
  for (let i = 0; i < count; i++) {
    result.starts[i] = out.length;
    out.put(compress(bytes.subarray(starts[i]!, ends[i]!)));
    result.ends[i] = out.length;
  }
  return { ...result, bytes: out.written() };
}
