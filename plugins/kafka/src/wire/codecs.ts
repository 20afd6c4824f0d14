import { openPayloadCodec, type PayloadCodec } from "@mqb/codecs";
import { loadSnappy } from "@mqb/codecs/snappy";
import { errors, isMqbError } from "@mqb/sdk";
import type { GrowingBuffer } from "@mqb/sdk/unstable";

/** Codec ids in record batch attributes. */
export const CODECS = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
export type CompressionName = keyof typeof CODECS;

/** The maximum decompressed size of a record batch, far above the broker's default limits. */
export const MAX_DECOMPRESSED_BYTES: number = 1024 * 1024 * 1024;
const MAX_RATIO = 10_000;

/** Compresses and decompresses the records of a batch. */
export interface RecordCodec {
  compress(records: Buffer): Promise<Buffer>;
  /** Appends the decompressed `bytes[start..end)` to `out`, within a size limit. Throws for corrupt data. */
  decompress(bytes: Buffer, start: number, end: number, out: GrowingBuffer, maxBytes: number): void;
}

/** Codecs by id, loaded on first use. */
export class Codecs {
  private readonly loaded = new Map<number, RecordCodec>();

  get(codec: number): RecordCodec | undefined {
    return this.loaded.get(codec);
  }

  /** Rejects with a `config` error when the package of a codec cannot be loaded. */
  async load(codec: number): Promise<RecordCodec> {
    const cached = this.loaded.get(codec);
    if (cached) return cached;
    const created = await loadCodec(codec);
    this.loaded.set(codec, created);
    return created;
  }
}

/**
 * Loads the package of an output's codec, so that a missing one fails the route at startup.
 * @throws A `config` error. It names the option, because the default codec needs a package too.
 */
export async function requireCompression(name: CompressionName): Promise<void> {
  if (name === "none") return;
  try {
    await loadCodec(CODECS[name]);
  } catch (error) {
    if (!isMqbError(error)) throw error;
    const hint = `${error.hint}: set compression.type to gzip or none in producer_options (the long form's default is lz4)`;
    throw errors.INVALID_CONFIG({ target: "kafka", reason: error.message }, { cause: error.cause, hint });
  }
}

async function loadCodec(codec: number): Promise<RecordCodec> {
  switch (codec) {
    case CODECS.gzip:
      return new FramedCodec(await openPayloadCodec("gzip"));
    case CODECS.lz4:
      return new FramedCodec(await openPayloadCodec("lz4"));
    case CODECS.zstd:
      return new FramedCodec(await openPayloadCodec("zstd"));
    case CODECS.snappy:
      return loadSnappy();
    default:
      throw new RangeError(`compression ${codec} is not known`);
  }
}

class FramedCodec implements RecordCodec {
  private readonly inner: PayloadCodec;

  constructor(inner: PayloadCodec) {
    this.inner = inner;
  }

  async compress(records: Buffer): Promise<Buffer> {
    const whole = { bytes: records, starts: new Uint32Array([0]), ends: new Uint32Array([records.length]), count: 1 };
    const { bytes, starts, ends } = await this.inner.compress(whole);
    return bytes.subarray(starts[0], ends[0]);
  }

  decompress(bytes: Buffer, start: number, end: number, out: GrowingBuffer, maxBytes: number): void {
    this.inner.decompress(bytes, start, end, { maxBytes, maxRatio: MAX_RATIO }, out);
  }
}
