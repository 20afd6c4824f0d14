import { availableParallelism } from "node:os";
import type { TransformOptions } from "node:stream";
import {
  crc32,
  createGunzip,
  type Gunzip,
  gunzipSync,
  gzip,
  gzipSync,
  inflateRawSync,
  type ZlibOptions,
} from "node:zlib";
import type { GrowingBuffer } from "@mqb/core/unstable";
import type { Compressor, Decompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";
import { allowedBytes, type DecompressionLimits, limitError } from "./limits.ts";
import { compressEach, PAYLOAD, type PayloadCodec, type Payloads } from "./payload-codec.ts";

const MEMBER_MIN = 64 * 1024;
const CHUNK_BYTES = 256 * 1024;

/** gzip in libuv's thread pool. A large batch becomes several members, which are compressed in parallel. */
export class GzipCompressor implements Compressor {
  private readonly parallel = Math.min(4, availableParallelism());

  async compress(bytes: Uint8Array): Promise<readonly Uint8Array[]> {
    const count = Math.max(1, Math.min(this.parallel, Math.floor(bytes.length / MEMBER_MIN)));
    const size = Math.ceil(bytes.length / count);
    const members: Promise<Buffer>[] = [];
    for (let i = 0; i < count; i++)
      members.push(gzipMember(bytes.subarray(i * size, Math.min(bytes.length, (i + 1) * size))));
    return Promise.all(members);
  }
}

function gzipMember(bytes: Uint8Array): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    gzip(bytes, { chunkSize: MEMBER_MIN }, (error, member) => (error ? reject(error) : resolve(member)));
  });
}

/**
 * Reads members through a zlib stream, whose buffer bounds memory use. zlib stops at zero padding after a member, so a
 * new stream reads the rest.
 */
export class GzipDecompressor implements Decompressor {
  private readonly source: string;
  private stream!: Gunzip;
  /** Input offset of the current stream. */
  private base = 0;
  private pushed = 0;
  private isGzip = false;
  private writing = false;
  private failure: unknown;
  private wake: (() => void) | undefined;
  /** The current stream reached padding or the end of input. */
  private ended = false;
  /** The last chunk written to the current stream. */
  private last: Buffer = EMPTY;
  /** Valid output that zlib discarded because of later corruption. */
  private salvaged: Buffer[] = [];

  constructor(source: string) {
    this.source = source;
    this.begin();
  }

  push(bytes: Buffer): void {
    if (this.pushed === 0) this.isGzip = bytes[0] === 0x1f && (bytes.length === 1 || bytes[1] === 0x8b);
    this.pushed += bytes.length;
    if (this.ended) this.continueAfterEnd(bytes);
    else this.write(bytes);
  }

  async pull(): Promise<Buffer | undefined> {
    for (;;) {
      const chunk = (this.stream.read() as Buffer | null) ?? this.salvaged.shift();
      if (chunk) return chunk;
      if (this.failure) throw this.failure;
      if (this.ended && this.last.length > 0) {
        const rest = this.last.subarray(this.last.length - (this.pushed - this.base - this.stream.bytesWritten));
        this.last = EMPTY;
        this.continueAfterEnd(rest);
      } else if (!this.writing) return undefined;
      else
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
    }
  }

  finish(): void {
    if (this.ended || this.pushed === this.base) return;
    this.writing = true;
    this.stream.end();
  }

  close(): void {
    this.stream.destroy();
  }

  private begin(): void {
    // The zlib types omit stream options.
    const options: ZlibOptions & TransformOptions = { chunkSize: CHUNK_BYTES, highWaterMark: CHUNK_BYTES };
    const stream = createGunzip(options);
    this.stream = stream;
    this.ended = false;
    const signal = (): void => this.signal();
    stream.on("readable", signal);
    stream.on("end", () => {
      // Ignore events of a replaced stream.
      if (stream !== this.stream) return;
      this.ended = true;
      this.writing = false;
      signal();
    });
    stream.on("error", (error) => {
      if (stream !== this.stream) return;
      this.handleError(error);
      signal();
    });
  }

  private write(bytes: Buffer): void {
    this.last = bytes;
    this.writing = true;
    const { stream } = this;
    stream.write(bytes, () => {
      if (stream !== this.stream) return;
      this.writing = false;
      // `end` fires only after the output is read, too late to redirect the next chunk.
      if (stream.bytesWritten < this.pushed - this.base) this.ended = true;
      this.signal();
    });
  }

  /** Handles input after the end of a stream: padding, another member, or invalid data. */
  private continueAfterEnd(bytes: Buffer): void {
    const at = bytes.findIndex((byte) => byte !== 0);
    if (at < 0) return;
    const offset = this.pushed - bytes.length + at;
    if (bytes[at] !== 0x1f) {
      this.failure = this.trailingData(offset);
      return;
    }
    this.stream.destroy();
    this.base = offset;
    this.begin();
    this.write(bytes.subarray(at));
  }

  private handleError(error: NodeJS.ErrnoException): void {
    this.writing = false;
    if (error.code === "Z_BUF_ERROR") {
      this.failure = codecErrors.TRUNCATED({
        source: this.source,
        offset: this.pushed,
        codec: "gzip",
        missing: "a member",
      });
    } else if (!this.isGzip)
      this.failure = codecErrors.WRONG_CODEC({ source: this.source, codec: "gzip" }, { cause: error });
    else {
      const streamInput = this.pushed - this.base;
      // If the stream started with this chunk, its complete members can be recovered.
      const recovered = streamInput === this.last.length ? decodeCompleteMembers(this.last) : undefined;
      if (recovered) this.salvaged = recovered.decoded;
      const offset = this.pushed - this.last.length + (recovered?.end ?? 0);
      const isTrailingData = recovered && recovered.end > 0 && this.last[recovered.end] !== 0x1f;
      this.failure = isTrailingData
        ? this.trailingData(offset)
        : codecErrors.CORRUPT({ source: this.source, offset, codec: "gzip", reason: error.message }, { cause: error });
    }
  }

  private trailingData(offset: number): Error {
    const reason = "unexpected data follows the last member";
    return codecErrors.CORRUPT({ source: this.source, offset, codec: "gzip", reason });
  }

  private signal(): void {
    const wake = this.wake;
    this.wake = undefined;
    wake?.();
  }
}

const EMPTY = Buffer.alloc(0);
const SALVAGE_MAX = 64 * 1024 * 1024;

/** Decodes the leading valid members and returns their end offset. */
function decodeCompleteMembers(bytes: Buffer): { readonly decoded: Buffer[]; readonly end: number } {
  const decoded: Buffer[] = [];
  let end = 0;
  for (let remaining = SALVAGE_MAX; remaining > 0; ) {
    try {
      const options = { info: true, maxOutputLength: remaining } as const;
      const start = end + headerLength(bytes.subarray(end));
      const { buffer, engine } = inflateRawSync(bytes.subarray(start), options) as unknown as Inflated;
      const tail = start + engine.bytesWritten;
      if (crc32(buffer) !== bytes.readUInt32LE(tail) || buffer.length !== bytes.readUInt32LE(tail + 4)) break;
      decoded.push(buffer);
      remaining -= buffer.length;
      end = tail + 8;
    } catch {
      break;
    }
  }
  return { decoded, end };
}

interface Inflated {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/** Throws a RangeError if the header is incomplete. */
function headerLength(bytes: Buffer): number {
  if (bytes.readUInt16LE(0) !== 0x8b1f) throw new RangeError("no member begins here");
  const flags = bytes.readUInt8(3);
  let at = 10;
  if (flags & 4) at += 2 + bytes.readUInt16LE(at);
  for (const text of [8, 16]) {
    if (!(flags & text)) continue;
    const zero = bytes.indexOf(0, at);
    if (zero < 0) throw new RangeError("the header does not end");
    at = zero + 1;
  }
  return flags & 2 ? at + 2 : at;
}

const MIN_CHUNK = 256;
const MAX_CHUNK = 256 * 1024;
/** Header and trailer of a member. */
const MEMBER_OVERHEAD = 18;

/** Synchronous gzip: for typical payloads, the thread pool costs more than the compression. */
export class GzipPayloads implements PayloadCodec {
  async compress(payloads: Payloads): Promise<Payloads> {
    return compressEach(payloads, (payload) => gzipSync(payload, zlibOptions(payload.length)));
  }

  decompress(bytes: Buffer, start: number, end: number, limits: DecompressionLimits, out: GrowingBuffer): void {
    const payload = bytes.subarray(start, end);
    const allowed = allowedBytes(payload.length, limits);
    let decompressed: Inflated;
    try {
      decompressed = gunzipSync(payload, {
        info: true,
        chunkSize: chunkSizeFor(payload, allowed),
        maxOutputLength: Math.max(1, allowed),
      }) as unknown as Inflated;
    } catch (cause) {
      throw toCodecError(payload, limits, cause);
    }
    if (decompressed.buffer.length > allowed) throw limitError("gzip", payload.length, limits);
    // zlib stops at zero padding after a member and ignores the rest.
    const rest = payload.subarray(decompressed.engine.bytesWritten);
    if (payload.length === 0 || rest.some((byte) => byte !== 0)) throw toCodecError(payload, limits);
    out.put(decompressed.buffer);
  }
}

/** Allocation dominates for short payloads, so size the zlib state for one block. */
function zlibOptions(length: number): { windowBits?: number; memLevel?: number; chunkSize?: number } {
  if (length > 16 * 1024) return {};
  const bits = Math.max(9, 32 - Math.clz32(length));
  return { windowBits: bits, memLevel: bits - 6, chunkSize: Math.max(MIN_CHUNK, length + MEMBER_OVERHEAD) };
}

/** The last four bytes declare the decompressed size. A false value costs at most a few chunks. */
function chunkSizeFor(payload: Buffer, allowed: number): number {
  const declared = payload.length < MEMBER_OVERHEAD ? 0 : payload.readUInt32LE(payload.length - 4);
  return Math.max(MIN_CHUNK, Math.min(declared + 1, allowed + 1, MAX_CHUNK));
}

function toCodecError(payload: Buffer, limits: DecompressionLimits, cause?: unknown): Error {
  const { code, message } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (code === "ERR_BUFFER_TOO_LARGE") return limitError("gzip", payload.length, limits);
  if (payload.length > 0 && (payload[0] !== 0x1f || (payload.length > 1 && payload[1] !== 0x8b)))
    return codecErrors.WRONG_CODEC({ source: PAYLOAD, codec: "gzip" }, { cause });
  if (payload.length === 0 || code === "Z_BUF_ERROR")
    return codecErrors.TRUNCATED({ source: PAYLOAD, codec: "gzip", missing: "a member" });
  const reason = message ?? "unexpected data follows the last member";
  return codecErrors.CORRUPT({ source: PAYLOAD, codec: "gzip", reason }, { cause });
}
