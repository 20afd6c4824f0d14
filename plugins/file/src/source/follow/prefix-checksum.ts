import { crc32 } from "node:zlib";

/** Bounds the time that a comparison spends on a large log. */
export const MAX_PREFIX_BYTES = 256 * 1024 * 1024;
/** The bytes by which a file is told from most others without reading all of it. */
export const HEAD_BYTES = 4096;

/**
 * A checksum of the first `length` bytes of a file, after decompression. An export that is written over its predecessor keeps
 * the inode and often the first lines, so only this shows that a stored offset no longer applies.
 */
export interface PrefixChecksum {
  readonly length: number;
  readonly crc32: number;
  /** The CRC-32 of up to `HEAD_BYTES` of those bytes. A migrated checksum of more bytes than that lacks it. */
  readonly head?: number | undefined;
}

export const EMPTY_PREFIX: PrefixChecksum = { length: 0, crc32: 0, head: 0 };

/**
 * Extends a checksum with the part of `bytes` that it does not cover yet.
 * @param offset The offset of `bytes` in the file.
 * @param limit The largest length of the result.
 */
export function extended(checksum: PrefixChecksum, bytes: Buffer, offset: number, limit: number): PrefixChecksum {
  const { length } = checksum;
  if (offset > length || length >= limit) return checksum;

  const added = bytes.subarray(length - offset, limit - offset);
  if (added.length === 0) return checksum;

  return {
    length: length + added.length,
    crc32: crc32(added, checksum.crc32),
    head: length < HEAD_BYTES ? crc32(added.subarray(0, HEAD_BYTES - length), checksum.head) : checksum.head,
  };
}

/** Whether a file whose first `HEAD_BYTES` are `head` may have the bytes of the checksum. */
export function hasHead(checksum: PrefixChecksum, head: Buffer): boolean {
  if (checksum.head === undefined) return true;
  return crc32(head.subarray(0, Math.min(checksum.length, HEAD_BYTES))) === checksum.head;
}
