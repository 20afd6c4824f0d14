/** Values of a `compression` option. */
export const CODEC_NAMES = ["none", "gzip", "lz4", "zstd"] as const;
export type CodecName = Exclude<(typeof CODEC_NAMES)[number], "none">;

/** Compresses the bytes of one write. */
export interface Compressor {
  /** Returns complete members to append in order. Large input is split so that it can be compressed in parallel. */
  compress(bytes: Uint8Array): Promise<readonly Uint8Array[]>;
}

/**
 * Decompresses concatenated members in chunks of bounded size. Call `push`, then `pull` until it returns undefined,
 * then `push` again or `finish`. Invalid data throws a `permanent` error with the offset in the compressed stream.
 */
export interface Decompressor {
  push(bytes: Buffer): void;
  /** Returns the next chunk, owned by the caller, or undefined if more input is needed. */
  pull(): Promise<Buffer | undefined>;
  /** Ends the input; drain with `pull` afterwards. Either call throws if a member is incomplete. */
  finish(): void;
  /** Releases resources. Idempotent. */
  close(): void;
}

/** A decompressor that can be driven synchronously. */
export interface SyncDecompressor extends Decompressor {
  /** Synchronous `pull`. */
  next(): Buffer | undefined;
}

export const CODEC_SUFFIX: Readonly<Record<CodecName, string>> = { gzip: ".gz", lz4: ".lz4", zstd: ".zst" };

/** Detects the codec from the first 4 bytes of a stream. */
export function sniffCodec(head: Uint8Array): CodecName | undefined {
  if (head[0] === 0x1f && head[1] === 0x8b && head[2] === 8) return "gzip";
  if (head[0] === 0x28 && head[1] === 0xb5 && head[2] === 0x2f && head[3] === 0xfd) return "zstd";
  if (head[0] === 0x04 && head[1] === 0x22 && head[2] === 0x4d && head[3] === 0x18) return "lz4";
  return undefined;
}

/** Maximum input bytes per member. Bounds the memory of readers and of WebAssembly instances, which never shrink. */
export const MEMBER_MAX = 1024 * 1024;

/** Splits the input into one chunk per member. Empty input yields one empty chunk. */
export function memberChunks(bytes: Uint8Array): Buffer[] {
  const chunks: Buffer[] = [];
  for (let at = 0; at === 0 || at < bytes.length; at += MEMBER_MAX) {
    const length = Math.min(MEMBER_MAX, bytes.length - at);
    chunks.push(Buffer.from(bytes.buffer, bytes.byteOffset + at, length));
  }
  return chunks;
}
