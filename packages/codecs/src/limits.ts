import type { GrowingBuffer } from "@mqb/core/unstable";
import type { SyncDecompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";

/** Limits on the decompressed size of one payload. */
export interface DecompressionLimits {
  readonly maxBytes: number;
  /** Maximum expansion ratio. Not applied to output of up to `RATIO_EXEMPT_BYTES` bytes. */
  readonly maxRatio: number;
}

/** Output up to this size is harmless at any ratio. */
export const RATIO_EXEMPT_BYTES = 16 * 1024 * 1024;

/** Maximum output for `size` compressed bytes. */
export function allowedBytes(size: number, { maxBytes, maxRatio }: DecompressionLimits): number {
  return Math.min(maxBytes, Math.max(RATIO_EXEMPT_BYTES, size * maxRatio));
}

/** Creates the error for whichever limit applies. */
export function limitError(codec: string, size: number, limits: DecompressionLimits): Error {
  if (allowedBytes(size, limits) === limits.maxBytes) {
    return codecErrors.OUTPUT_TOO_LARGE({ codec, limit: limits.maxBytes });
  }
  return codecErrors.RATIO_TOO_HIGH({ codec, size, ratio: limits.maxRatio, exemptBytes: RATIO_EXEMPT_BYTES });
}

/** Decompresses a payload, holding at most one chunk beyond the limit. */
export function decompressBounded(
  decompressor: SyncDecompressor,
  codec: string,
  payload: Buffer,
  limits: DecompressionLimits,
  out: GrowingBuffer,
): void {
  const allowed = allowedBytes(payload.length, limits);
  const from = out.length;
  const drain = (): void => {
    for (let chunk = decompressor.next(); chunk; chunk = decompressor.next()) {
      if (out.length - from + chunk.length > allowed) throw limitError(codec, payload.length, limits);
      out.put(chunk);
    }
  };
  decompressor.push(payload);
  drain();
  decompressor.finish();
  drain();
}
