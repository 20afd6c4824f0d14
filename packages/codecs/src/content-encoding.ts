import { promisify } from "node:util";
import { brotliDecompress, gunzip, gzip, inflate } from "node:zlib";
import { type CodecName, GrowingBuffer, openPayloadCodec, type PayloadCodec, RATIO_EXEMPT_BYTES } from "./index.ts";

/** Maximum expansion ratio for output beyond 16 MiB. */
const MAX_RATIO = 1000;

export class TooLarge extends Error {
  constructor(limit: number) {
    super(`it decompresses to more than ${limit} bytes`);
  }
}

/** Supported `Content-Encoding` values. */
export const CODINGS: ReadonlySet<string> = new Set(["gzip", "x-gzip", "deflate", "br", "lz4", "zstd"]);

type Decompress = (bytes: Buffer, options: { maxOutputLength: number }) => Promise<Buffer>;

const NATIVE: Readonly<Record<string, Decompress>> = {
  gzip: promisify(gunzip) as Decompress,
  "x-gzip": promisify(gunzip) as Decompress,
  deflate: promisify(inflate) as Decompress,
  br: promisify(brotliDecompress) as Decompress,
};

const gzipAsync = promisify(gzip) as (bytes: Uint8Array) => Promise<Buffer>;

/** Parses `Content-Encoding` into decoding order, omitting `identity`. */
export function codingsOf(header: string): string[] {
  const names = header.split(",").map((name) => name.trim().toLowerCase());
  return names.filter((name) => name !== "" && name !== "identity").reverse();
}

/** Encodes and decodes HTTP bodies, loading each codec on first use. */
export class Codings {
  private readonly codecs = new Map<CodecName, Promise<PayloadCodec>>();

  /** Throws `TooLarge` if the output exceeds `limit` bytes, and other errors for corrupt data. */
  async decode(bytes: Buffer, codings: readonly string[], limit: number): Promise<Buffer> {
    let body = bytes;
    for (const coding of codings) body = await this.decodeOne(body, coding, limit);
    return body;
  }

  async encode(bytes: Uint8Array, codec: CodecName): Promise<Buffer> {
    if (codec === "gzip") return gzipAsync(bytes);
    const payloads = {
      bytes: Buffer.from(bytes),
      starts: Uint32Array.of(0),
      ends: Uint32Array.of(bytes.length),
      count: 1,
    };
    const out = await (await this.codec(codec)).compress(payloads);
    return Buffer.from(out.bytes.subarray(out.starts[0]!, out.ends[0]!));
  }

  private async decodeOne(bytes: Buffer, coding: string, limit: number): Promise<Buffer> {
    const allowed = Math.min(limit, Math.max(RATIO_EXEMPT_BYTES, bytes.length * MAX_RATIO));
    const native = NATIVE[coding];
    try {
      if (native) return await native(bytes, { maxOutputLength: allowed });
      const out = new GrowingBuffer(Math.min(allowed, 4 * bytes.length));
      const limits = { maxBytes: limit, maxRatio: MAX_RATIO };
      (await this.codec(coding as CodecName)).decompress(bytes, 0, bytes.length, limits, out);
      return out.written();
    } catch (error) {
      const { code } = error as { code?: unknown };
      if (code === "ERR_BUFFER_TOO_LARGE" || /OUTPUT_TOO_LARGE|RATIO_TOO_HIGH/.test(String(code)))
        throw new TooLarge(allowed);
      throw error;
    }
  }

  private codec(name: CodecName): Promise<PayloadCodec> {
    let codec = this.codecs.get(name);
    if (!codec) this.codecs.set(name, (codec = openPayloadCodec(name)));
    return codec;
  }
}
