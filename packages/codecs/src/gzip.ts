import { availableParallelism } from "node:os";
import type { TransformOptions } from "node:stream";
import { crc32, createGunzip, type Gunzip, gzip, inflateRawSync, type ZlibOptions } from "node:zlib";
import type { Compressor, Decompressor } from "./codec.ts";
import { codecErrors } from "./errors.ts";

const MEMBER_MIN = 64 * 1024;
const CHUNK_BYTES = 256 * 1024;

/** gzip in libuv's thread pool. A large batch becomes several members, so that every core takes part. */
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
  private last: Buffer = NOTHING;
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
        this.last = NOTHING;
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
      this.failed(error);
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

  private failed(error: NodeJS.ErrnoException): void {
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
      const given = this.pushed - this.base;
      // If the stream started with this chunk, its complete members can be recovered.
      const whole = given === this.last.length ? wholeMembers(this.last) : undefined;
      if (whole) this.salvaged = whole.decoded;
      const offset = this.pushed - this.last.length + (whole?.end ?? 0);
      const isOther = whole && whole.end > 0 && this.last[whole.end] !== 0x1f;
      this.failure = isOther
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

const NOTHING = Buffer.alloc(0);
const SALVAGE_MAX = 64 * 1024 * 1024;

/** Decodes the leading valid members and returns their end offset. */
function wholeMembers(bytes: Buffer): { readonly decoded: Buffer[]; readonly end: number } {
  const decoded: Buffer[] = [];
  let end = 0;
  for (let room = SALVAGE_MAX; room > 0; ) {
    try {
      const options = { info: true, maxOutputLength: room } as const;
      const start = end + headerLength(bytes.subarray(end));
      const { buffer, engine } = inflateRawSync(bytes.subarray(start), options) as unknown as Inflated;
      const tail = start + engine.bytesWritten;
      if (crc32(buffer) !== bytes.readUInt32LE(tail) || buffer.length !== bytes.readUInt32LE(tail + 4)) break;
      decoded.push(buffer);
      room -= buffer.length;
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

/** Throws a RangeError where the header does not end within the bytes. */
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
