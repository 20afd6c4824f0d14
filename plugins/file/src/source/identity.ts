import { createHash } from "node:crypto";
import type { BigIntStats } from "node:fs";
import type { Landmark } from "@mqb/dataset";
import { fstat, readAt } from "../fs-calls.ts";
import type { PrefixChecksum } from "./prefix-checksum.ts";

/** Identifies a file when its path is reopened. */
export interface FileIdentity {
  readonly ino: string;
  /** Creation time. A file system that keeps none may report the change time. */
  readonly birth?: string;
  /** The first bytes. */
  readonly head: { readonly length: number; readonly sha256: string };
  /** Rotated files that were last modified up to this time, in milliseconds, have older contents. Absent if there were none. */
  readonly rotatedAfter?: number | undefined;
  readonly landmark?: Landmark | undefined;
  /** Records were seen up to this offset. Stored when a source closes before they are acked. */
  readonly seenUntil?: number;
  /** Only in a `checkpoint_store`. */
  readonly prefix?: PrefixChecksum;
  /** Only in a stored position, oldest first. */
  readonly predecessors?: readonly Predecessor[] | undefined;
}

/** The position in a renamed file of a log that the source has left, but to which its writer may still append. */
export interface Predecessor {
  identity: FileIdentity;
  /** The end of the acked records. */
  offset: number;
  seen: SeenEnd;
  /** The size when the source left the file, if `offset` counts unpacked bytes. */
  packedSize?: number | undefined;
}

/** The end of a file when it was last checked. */
export interface SeenEnd {
  /** In bytes. */
  readonly size: number;
  readonly modifiedMs: number;
  /** The SHA-256 of up to `HEAD_BYTES` before `size`. */
  readonly tail: string;
}

/** The file has no unread records unless it is larger. */
export function readSizeOf({ packedSize, offset }: Predecessor): number {
  return packedSize ?? offset;
}

export const HEAD_BYTES = 1024;

export async function identityOf(
  fd: number,
  { rotatedAfter, landmark }: Pick<FileIdentity, "rotatedAfter" | "landmark"> = {},
): Promise<FileIdentity> {
  const stats = await fstat(fd);
  const head = await readAt(fd, 0, Math.min(HEAD_BYTES, Number(stats.size)));
  return {
    ino: String(stats.ino),
    ...(stats.birthtimeNs > 0n ? { birth: String(stats.birthtimeNs) } : {}),
    head: { length: head.length, sha256: digest(head) },
    rotatedAfter,
    landmark,
  };
}

/**
 * Compares an open file with a stored identity: `same` (possibly grown), `replaced` by another file, or `truncated`
 * (the same inode with different contents).
 */
export async function compareIdentity(known: FileIdentity, fd: number): Promise<"same" | "replaced" | "truncated"> {
  const stats = await fstat(fd);
  if (String(stats.ino) !== known.ino) return "replaced";
  // Inode numbers are reused, but the birth time differs.
  if (known.birth !== undefined && hasBirthTime(stats) && String(stats.birthtimeNs) !== known.birth) return "replaced";
  if (stats.size < BigInt(known.head.length)) return "truncated";
  return hasHead(known, await readAt(fd, 0, known.head.length)) ? "same" : "truncated";
}

export async function seenEndOf(fd: number, size: number, modifiedMs: number): Promise<SeenEnd> {
  return { size, modifiedMs, tail: await tailOf(fd, size) };
}

/** Whether the first or last bytes that were seen have changed, so that the offset no longer applies. */
export async function isRewritten({ identity, seen }: Predecessor, fd: number): Promise<boolean> {
  if (!hasHead(identity, await readAt(fd, 0, identity.head.length))) return true;
  return (await tailOf(fd, seen.size)) !== seen.tail;
}

export function hasHead({ head }: FileIdentity, bytes: Buffer): boolean {
  return digest(bytes.subarray(0, head.length)) === head.sha256;
}

/** File systems without a birth time report the change time instead. */
export function hasBirthTime(stats: BigIntStats): boolean {
  return stats.birthtimeNs > 0n && stats.birthtimeNs < stats.ctimeNs;
}

async function tailOf(fd: number, size: number): Promise<string> {
  const length = Math.min(HEAD_BYTES, size);
  return digest(await readAt(fd, size - length, length));
}

export function digest(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
