/// <reference lib="es2024.arraybuffer" />
import { constants } from "node:buffer";
import type { Transform } from "node:stream";
import { promisify } from "node:util";
import { createBrotliDecompress, createGunzip, createInflate, gzip } from "node:zlib";
import { GrowingBuffer } from "@mqb/core/unstable";
import { type CodecName, openPayloadCodec, type PayloadCodec, RATIO_EXEMPT_BYTES } from "./index.ts";

/** Maximum expansion ratio of all codings together, for output beyond 16 MiB. */
const MAX_RATIO = 1000;
/** Concurrent decoders. Brotli fills a window of up to 16 MiB before it returns output that can be accounted for. */
const MAX_DECODERS = 1;
const CHUNK_BYTES = 64 * 1024;
/** Output beyond this size is collected in a resizable buffer. */
const LARGE_BYTES = 1024 * 1024;

export class TooLarge extends Error {
  constructor(limit: number) {
    super(`it decompresses to more than ${limit} bytes; a large body may also expand at most ${MAX_RATIO} times`);
  }
}

/** The caller's `reserve` function stopped the decoding. */
export class Interrupted extends Error {
  constructor() {
    super("there is no memory to decompress it");
  }
}

/** Accounts for `bytes` more of decoded output. Returns `false` to stop decoding. */
export type Reserve = (bytes: number) => boolean;

/** Supported `Content-Encoding` values. */
export const CODINGS: ReadonlySet<string> = new Set(["gzip", "x-gzip", "deflate", "br", "lz4", "zstd"]);

const NATIVE: Readonly<Record<string, (options: { chunkSize: number }) => Transform>> = {
  gzip: createGunzip,
  "x-gzip": createGunzip,
  deflate: createInflate,
  br: createBrotliDecompress,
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
  private readonly waiting: (() => void)[] = [];
  private decoders = 0;

  /**
   * @throws `TooLarge` if the output exceeds `limit` bytes or the ratio limit, `Interrupted` if `reserve` returns `false`,
   *   and other errors for corrupt data.
   */
  async decode(
    bytes: Buffer,
    codings: readonly string[],
    limit: number,
    reserve: Reserve = () => true,
  ): Promise<Buffer> {
    const allowed = Math.min(limit, Math.max(RATIO_EXEMPT_BYTES, bytes.length * MAX_RATIO));
    if (this.decoders < MAX_DECODERS) this.decoders += 1;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      let body = bytes;
      for (const coding of codings) {
        if (!reserve(0)) throw new Interrupted();
        const create = NATIVE[coding];
        body = create
          ? await decodeStream(create({ chunkSize: CHUNK_BYTES }), body, allowed, reserve)
          : await this.decodeBlock(body, coding as CodecName, allowed, reserve);
      }
      return body;
    } finally {
      const next = this.waiting.shift();
      if (next) next();
      else this.decoders -= 1;
    }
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

  /** Decodes synchronously, so only one output at a time is not accounted for. */
  private async decodeBlock(bytes: Buffer, name: CodecName, allowed: number, reserve: Reserve): Promise<Buffer> {
    const codec = await this.codec(name);
    const out = new GrowingBuffer(Math.min(allowed, 4 * bytes.length));
    try {
      codec.decompress(bytes, 0, bytes.length, { maxBytes: allowed, maxRatio: MAX_RATIO }, out);
    } catch (error) {
      const { code } = error as { code?: unknown };
      if (code === "ERR_BUFFER_TOO_LARGE" || /OUTPUT_TOO_LARGE|RATIO_TOO_HIGH/.test(String(code)))
        throw new TooLarge(allowed);
      throw error;
    }
    if (!reserve(out.length)) throw new Interrupted();
    return out.written();
  }

  private codec(name: CodecName): Promise<PayloadCodec> {
    let codec = this.codecs.get(name);
    if (!codec) this.codecs.set(name, (codec = openPayloadCodec(name)));
    return codec;
  }
}

async function decodeStream(decoder: Transform, bytes: Buffer, allowed: number, reserve: Reserve): Promise<Buffer> {
  const chunks: Buffer[] = [];
  // Shrinking frees it at once, whereas the output of many rejected bodies would outpace the garbage collector.
  let large: ArrayBuffer | undefined;
  let size = 0;
  decoder.end(bytes);
  try {
    for await (const chunk of decoder as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > allowed) throw new TooLarge(allowed);
      if (!reserve(chunk.length)) throw new Interrupted();
      if (size <= LARGE_BYTES) {
        chunks.push(chunk);
        continue;
      }
      large ??= new ArrayBuffer(0, { maxByteLength: Math.min(allowed, constants.MAX_LENGTH) });
      const offset = large.byteLength;
      large.resize(offset + chunk.length);
      new Uint8Array(large).set(chunk, offset);
    }
    return Buffer.concat(large ? [...chunks, new Uint8Array(large, 0, large.byteLength)] : chunks, size);
  } finally {
    large?.resize(0);
  }
}
