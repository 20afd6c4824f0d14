import { type CodecName, codecErrors, openDecompressor } from "@mqb/codecs";
import type { Packing } from "@mqb/formats";
import { codeOf } from "@mqb/sdk";
import { readAt } from "../fs-calls.ts";

/** How much of the end of the file is searched for the last member. */
const TAIL_BYTES = 4 * 1024 * 1024;
/** Decompression limit for the check. */
const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024;
/** Maximum number of candidate members, tried from the end. */
const MAX_CANDIDATES = 16;
const MAX_FRAMES = 20_000;
const LENGTH_BYTES = 8;
const MAGIC_BYTES: Readonly<Record<CodecName, Buffer>> = {
  gzip: Buffer.from([0x1f, 0x8b, 8]),
  zstd: Buffer.from([0x28, 0xb5, 0x2f, 0xfd]),
  lz4: Buffer.from([0x04, 0x22, 0x4d, 0x18]),
};

/**
 * Whether compressed or encrypted data ends within a member or frame, which would make appended data unreadable.
 * Returns false if the last member is larger than the searched range.
 */
export async function endsTruncated(fd: number, size: number, { compression, cipher }: Packing): Promise<boolean> {
  if (cipher) return endsWithinFrame(fd, size);
  return compression !== undefined && endsWithinMember(fd, size, compression);
}

async function endsWithinFrame(fd: number, size: number): Promise<boolean> {
  let at = 0;
  for (let frames = 0; frames < MAX_FRAMES; frames++) {
    if (at === size) return false;
    const length = await readAt(fd, at, LENGTH_BYTES);
    if (length.length < LENGTH_BYTES) return true;
    at += LENGTH_BYTES + Number(length.readBigUInt64BE());
    if (at > size) return true;
  }
  return false;
}

/**
 * Magic bytes can also occur inside a member, so each candidate is verified by decompressing to the end of the file.
 */
async function endsWithinMember(fd: number, size: number, codec: CodecName): Promise<boolean> {
  const from = Math.max(0, size - TAIL_BYTES);
  const tail = await readAt(fd, from, size - from);
  let isTruncated = false;
  let attempts = 0;
  for (let at = tail.lastIndexOf(MAGIC_BYTES[codec]); at >= 0 && attempts < MAX_CANDIDATES; attempts++) {
    const end = await tryDecompress(codec, tail.subarray(at));
    if (end === "complete") return false;
    if (end === "truncated") isTruncated = true;
    at = at === 0 ? -1 : tail.lastIndexOf(MAGIC_BYTES[codec], at - 1);
  }
  return isTruncated;
}

async function tryDecompress(codec: CodecName, bytes: Buffer): Promise<"complete" | "truncated" | "invalid"> {
  const decompressor = await openDecompressor(codec, "");
  let decompressed = 0;
  const drain = async (): Promise<boolean> => {
    for (let piece = await decompressor.pull(); piece; piece = await decompressor.pull()) {
      decompressed += piece.length;
      if (decompressed > MAX_DECOMPRESSED_BYTES) return false;
    }
    return true;
  };
  try {
    decompressor.push(bytes);
    if (!(await drain())) return "invalid";
    decompressor.finish();
    return (await drain()) ? "complete" : "invalid";
  } catch (error) {
    return codeOf(error) === codecErrors.TRUNCATED.code ? "truncated" : "invalid";
  } finally {
    decompressor.close();
  }
}
