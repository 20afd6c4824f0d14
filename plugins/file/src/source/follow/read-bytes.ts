import { unpack } from "@mqb/dataset";
import type { Packing } from "@mqb/formats";
import { isMqbError } from "@mqb/sdk";
import { readAt } from "../../fs-calls.ts";
import { CHUNK_BYTES } from "../input.ts";
import { EMPTY_PREFIX, extended, type PrefixChecksum } from "./prefix-checksum.ts";

/** Up to this size, a comparison costs no more than the read that it precedes. */
const SMALL_BYTES = 64 * 1024;
/** Limits the comparisons of a busy log to about 2 MiB a second on average. */
const BYTES_PER_MS = 2048;
const MIN_READ_BYTES = 4096;

/** An open file, and how its contents are stored. */
export interface StoredBytes {
  readonly fd: number;
  readonly packing: Packing;
  /** Only so many stored bytes are read. Default: all. */
  readonly storedLength?: number;
}

/** The milliseconds that must pass between two comparisons of a followed file with its checksum. */
export function comparisonIntervalMs({ length }: PrefixChecksum): number {
  return length <= SMALL_BYTES ? 0 : length / BYTES_PER_MS;
}

/** Returns the first `length` bytes of the contents, or all that can be decompressed if those are fewer. */
export async function readHead(file: StoredBytes, length: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of readContents(file, length)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Returns the checksum of the first `length` bytes of the contents, or of all if those are fewer. */
export async function checksumOf(file: StoredBytes, length: number): Promise<PrefixChecksum> {
  let checksum = EMPTY_PREFIX;
  for await (const chunk of readContents(file, length)) checksum = extended(checksum, chunk, checksum.length, length);
  return checksum;
}

/**
 * Returns how many of the `checksums` the file has before it ends, or 0 if it contradicts one.
 * @param checksums Those of one file, by ascending length.
 */
export async function countMatches(file: StoredBytes, checksums: readonly PrefixChecksum[]): Promise<number> {
  let count = 0;
  let actual = EMPTY_PREFIX;
  let offset = 0;
  for await (const chunk of readContents(file, checksums.at(-1)?.length ?? 0)) {
    for (const expected of checksums.slice(count)) {
      actual = extended(actual, chunk, offset, expected.length);
      if (actual.length < expected.length) break;
      if (actual.crc32 !== expected.crc32) return 0;
      count += 1;
    }
    offset += chunk.length;
  }
  return count;
}

/** Yields the first `length` bytes after decompression. Damaged or incomplete data ends the contents early. */
export async function* readContents(file: StoredBytes, length: number): AsyncGenerator<Buffer> {
  const { fd, packing, storedLength = Infinity } = file;
  async function* readStored(): AsyncGenerator<Buffer> {
    const size = Math.min(CHUNK_BYTES, Math.max(length, MIN_READ_BYTES));
    for (let position = 0; ; position += size) {
      const bytes = await readAt(fd, position, Math.min(size, storedLength - position));
      if (bytes.length > 0) yield bytes;
      if (bytes.length < size) return;
    }
  }

  let remaining = length;
  if (remaining === 0) return;
  try {
    for await (const chunk of unpack(readStored(), packing, "the file")) {
      yield chunk.subarray(0, remaining);
      remaining -= chunk.length;
      if (remaining <= 0) return;
    }
  } catch (error) {
    if (!isMqbError(error) || error.kind !== "permanent") throw error;
  }
}
