import { gunzipSync, gzipSync } from "node:zlib";
import { codecErrors } from "./errors.ts";
import type { GrowingBuffer } from "./growing-buffer.ts";
import { allowedBytes, type DecompressionLimits, limitError } from "./limits.ts";
import { compressEach, PAYLOAD, type PayloadCodec, type Payloads } from "./payload-codec.ts";

const MIN_CHUNK = 256;
const MAX_CHUNK = 256 * 1024;
/** Header and trailer of a member. */
const MEMBER_OVERHEAD = 18;

/** Synchronous gzip: for typical payloads, the thread pool costs more than the compression. */
export class GzipPayloads implements PayloadCodec {
  async compress(payloads: Payloads): Promise<Payloads> {
    return compressEach(payloads, (payload) => gzipSync(payload, sizes(payload.length)));
  }

  decompress(bytes: Buffer, start: number, end: number, limits: DecompressionLimits, out: GrowingBuffer): void {
    const payload = bytes.subarray(start, end);
    const allowed = allowedBytes(payload.length, limits);
    let decompressed: Inflated;
    try {
      decompressed = gunzipSync(payload, {
        info: true,
        chunkSize: chunkFor(payload, allowed),
        maxOutputLength: Math.max(1, allowed),
      }) as unknown as Inflated;
    } catch (cause) {
      throw failureOf(payload, limits, cause);
    }
    if (decompressed.buffer.length > allowed) throw limitError("gzip", payload.length, limits);
    // zlib stops at zero padding after a member and ignores the rest.
    const rest = payload.subarray(decompressed.engine.bytesWritten);
    if (payload.length === 0 || rest.some((byte) => byte !== 0)) throw failureOf(payload, limits);
    out.append(decompressed.buffer);
  }
}

interface Inflated {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/** Allocation dominates for short payloads, so size the zlib state for one block. */
function sizes(length: number): { windowBits?: number; memLevel?: number; chunkSize?: number } {
  if (length > 16 * 1024) return {};
  const bits = Math.max(9, 32 - Math.clz32(length));
  return { windowBits: bits, memLevel: bits - 6, chunkSize: Math.max(MIN_CHUNK, length + MEMBER_OVERHEAD) };
}

/** The last four bytes declare the decompressed size. A false value costs at most a few chunks. */
function chunkFor(payload: Buffer, allowed: number): number {
  const declared = payload.length < MEMBER_OVERHEAD ? 0 : payload.readUInt32LE(payload.length - 4);
  return Math.max(MIN_CHUNK, Math.min(declared + 1, allowed + 1, MAX_CHUNK));
}

function failureOf(payload: Buffer, limits: DecompressionLimits, cause?: unknown): Error {
  const { code, message } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (code === "ERR_BUFFER_TOO_LARGE") return limitError("gzip", payload.length, limits);
  if (payload.length > 0 && (payload[0] !== 0x1f || (payload.length > 1 && payload[1] !== 0x8b)))
    return codecErrors.WRONG_CODEC({ source: PAYLOAD, codec: "gzip" }, { cause });
  if (payload.length === 0 || code === "Z_BUF_ERROR")
    return codecErrors.TRUNCATED({ source: PAYLOAD, codec: "gzip", missing: "a member" });
  const reason = message ?? "unexpected data follows the last member";
  return codecErrors.CORRUPT({ source: PAYLOAD, codec: "gzip", reason }, { cause });
}
