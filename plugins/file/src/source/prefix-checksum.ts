import { createReadStream } from "node:fs";
import { crc32 } from "node:zlib";
import { statIfExists } from "../fs-calls.ts";

/** Bounds the time that a comparison spends on a large log. */
export const MAX_PREFIX_BYTES = 256 * 1024 * 1024;

/**
 * A checksum of the bytes that were read from a file. An export that is written over its predecessor keeps the inode and often
 * the first lines, so only this shows that a stored offset no longer applies.
 */
export interface PrefixChecksum {
  readonly length: number;
  readonly crc32: number;
}

export const EMPTY_PREFIX: PrefixChecksum = { length: 0, crc32: 0 };

export function extended(checksum: PrefixChecksum, bytes: Buffer): PrefixChecksum {
  return { length: checksum.length + bytes.length, crc32: crc32(bytes, checksum.crc32) };
}

/**
 * Extends a checksum to `offset`, or to the end of a shorter file.
 * @returns `undefined` if the path no longer leads to the file with this inode, as after a rotation.
 */
export async function extendChecksum(
  known: PrefixChecksum,
  offset: number,
  path: string,
  inode: string,
): Promise<PrefixChecksum | undefined> {
  const end = Math.min(offset, MAX_PREFIX_BYTES);
  if (end <= known.length) return known;

  let checksum = known;
  try {
    for await (const chunk of createReadStream(path, { start: known.length, end: end - 1 }))
      checksum = extended(checksum, chunk);
    // Compared last, because the file may be rotated at any time before it is opened.
    return String((await statIfExists(path))?.ino) === inode ? checksum : undefined;
  } catch {
    // The source reports a file that it cannot read.
    return undefined;
  }
}
