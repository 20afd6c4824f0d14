import { createHash } from "node:crypto";
import { open } from "node:fs/promises";
import { crc32 } from "node:zlib";
import { pathOf } from "../local-bucket.ts";
import { type Bookmark, inodeOf, shortDigest, type TrackedFile, UNREAD } from "./bookmark.ts";
import { MAX_CHECKED_BYTES } from "./growing-file.ts";
import type { DataFile } from "./listing.ts";
import {
  compareRotatedNames,
  firstChunkOf,
  isShredded,
  isStartOf,
  type Landmark,
  landmarkOf,
  type RotatedFile,
  readRotated,
} from "./rotated-file.ts";

/** What is known about one name of a followed folder or pattern. */
interface KnownLog {
  /** The file that has the name now. */
  readonly current: DataFile | undefined;
  /** Its entry in the position, unless it is new. */
  readonly tracked: TrackedFile | undefined;
  /** The entries whose files no longer exist. */
  readonly gone: readonly TrackedFile[];
  /** Rotated files that were modified up to this time are either read or have an entry. */
  readonly rotatedAfter: number;
}

interface LogHistory {
  /** The rotated files to add to the position, and where each continues. */
  readonly parts: ReadonlyMap<RotatedFile, Bookmark>;
  /** The entries whose contents are in none of the files. */
  readonly lost: readonly TrackedFile[];
  /** Whether the bookmark of the current file belongs to contents that it no longer has. */
  readonly isTruncated: boolean;
  readonly backups: readonly RotatedFile[];
}

/**
 * Moves bookmarks to the copied or compressed files that have their contents, and finds the files that were rotated unseen.
 * @param untracked The log's rotated files that have no entry, oldest first.
 */
export async function traceLog(log: KnownLog, untracked: readonly RotatedFile[]): Promise<LogHistory> {
  const { current, tracked, rotatedAfter } = log;
  const isRecent = (file: RotatedFile): boolean => file.orderMs > rotatedAfter;

  // A renamed predecessor can still be written, but a copy is never older than its original.
  const createdNs = BigInt(tracked?.identity.createdMs ?? 0) * 1_000_000n;
  const recent = untracked.filter((file) => isRecent(file) && file.createdNs >= createdNs);

  const mayBeCopied = current && tracked && recent.length > 0;
  const isIntact = !mayBeCopied || (await hasContents(current, tracked.bookmark));
  // A rotation that has only a header equals the start of the log too. Once it is compressed, it is no copy in progress.
  const mayBeBackups = isIntact ? recent : recent.slice(recent.findLastIndex((file) => file.isCompressed) + 1);
  const backups = mayBeCopied ? await backupsOf(pathOf(current.key), mayBeBackups) : [];
  const copies = recent.filter((file) => !backups.includes(file));

  // A short bookmark, such as that of a header, matches many files, so the longer ones choose first.
  const entries = [...log.gone, ...(mayBeCopied ? [tracked] : [])].sort(
    (a, b) => b.bookmark.size - a.bookmark.size || b.identity.rotatedAfter - a.identity.rotatedAfter,
  );

  const parts = new Map<RotatedFile, Bookmark>();
  const lost: TrackedFile[] = [];
  let isTruncated = !isIntact;
  for (const entry of entries) {
    const candidates = (entry === tracked ? copies : untracked).filter((file) => !parts.has(file));
    const copy = await findCopy(entry, candidates);
    if (copy) parts.set(copy.file, copy.bookmark);
    else if (entry !== tracked || !isIntact) lost.push(entry);

    if (copy && entry === tracked) isTruncated = true;
  }

  if (isTruncated || !tracked) {
    for (const file of copies) if (!parts.has(file)) parts.set(file, (await transferBookmark(UNREAD, file)) ?? UNREAD);
  }
  return { parts, lost, isTruncated, backups: backups.filter((file) => !parts.has(file)) };
}

/**
 * Whether files may have expired unseen. The bookmark of an empty log, or of its header, fits any later file too, so only a
 * remaining predecessor proves that it has moved to the right one.
 */
export async function mayHaveGap(
  log: KnownLog,
  history: LogHistory,
  rotated: readonly RotatedFile[],
): Promise<boolean> {
  const { current, tracked, gone, rotatedAfter } = log;
  if (rotatedAfter === 0 || rotated.some(({ orderMs }) => orderMs <= rotatedAfter)) return false;

  const moved = history.isTruncated ? tracked : gone.find(({ identity }) => identity.rotatedAfter === rotatedAfter);
  if (!moved || history.lost.includes(moved)) return false;
  return current ? await hasContents(current, moved.bookmark) : moved.bookmark.size === 0;
}

export function latestRotation(entries: readonly TrackedFile[]): number {
  return Math.max(0, ...entries.map(({ identity }) => identity.rotatedAfter));
}

export function latestLandmark(entries: readonly TrackedFile[]): Landmark | undefined {
  return entries.flatMap(({ identity }) => identity.landmark ?? []).sort((a, b) => b.orderMs - a.orderMs)[0];
}

/** Returns the landmark of the file that has this `orderMs`, or else the known one. */
export async function landmarkAt(
  orderMs: number,
  rotated: readonly RotatedFile[],
  known: Landmark | undefined,
): Promise<Landmark | undefined> {
  const file = rotated.find((candidate) => candidate.orderMs === orderMs);
  return file && known?.orderMs !== orderMs ? await landmarkOf(file, rotated) : known;
}

/**
 * Selects the entries whose inode now belongs to a later file of the log. Compressing or expiring a file frees its inode.
 * The creation time usually tells the two files apart, but NFS, for example, may report none.
 * @param rotated All rotated files of the log, oldest first.
 */
export async function findReusedInodes(
  entries: readonly TrackedFile[],
  current: DataFile | undefined,
  rotated: readonly RotatedFile[],
): Promise<TrackedFile[]> {
  const latest = latestRotation(entries);

  async function isReused(entry: TrackedFile): Promise<boolean> {
    const { identity, bookmark } = entry;
    const isUndated = identity.createdMs === 0;
    const hasSuccessor = identity.rotatedAfter < latest;

    // `traceLog` checks the newest entry of the current file, because a truncation has the same effect.
    if (current && inodeOf(current) === identity.inode)
      return hasSuccessor && (isUndated || !(await hasContents(current, bookmark)));

    const file = rotated.find(({ ino }) => String(ino) === identity.inode);
    if (!file) return false;

    // A compressed file never changes.
    const hasChanged = file.orderMs > latest;
    if (file.isCompressed)
      return !isOfCompressed(bookmark) || bookmark.size !== file.size || (isUndated && hasSuccessor && hasChanged);

    const older = rotated.filter(
      (other) => other.isCompressed && other.orderMs > identity.rotatedAfter && compareRotatedNames(other, file) < 0,
    );
    // Without a current file, `latest` does not advance, so every listing would compute the checksum.
    if (!hasChanged || (!current && older.length === 0)) return false;
    if (!(await transferBookmark(bookmark, file))) return true;

    // A short bookmark, such as that of a header, also matches the later file.
    return isUndated && (await findCopy(entry, older)) !== undefined;
  }

  const reused: TrackedFile[] = [];
  for (const entry of entries) if (await isReused(entry)) reused.push(entry);
  return reused;
}

/** Selects the lost entries whose renamed file has other contents now, and was not recognized as a later file of the log. */
export async function findRewritten(
  history: LogHistory,
  untracked: readonly RotatedFile[],
): Promise<{ truncated: TrackedFile[]; shredded: RotatedFile[] }> {
  const shredded: RotatedFile[] = [];
  const truncated: TrackedFile[] = [];
  for (const entry of history.lost) {
    const file = untracked.find(({ ino }) => String(ino) === entry.identity.inode);
    if (!file || file.isCompressed || history.parts.has(file)) continue;
    if (file.size > 0 && history.backups.includes(file)) continue;

    if (isShredded(await firstChunkOf(file), file.size, entry.bookmark.size)) shredded.push(file);
    else truncated.push(entry);
  }
  return { truncated, shredded };
}

async function findCopy({ identity, bookmark: known }: TrackedFile, candidates: readonly RotatedFile[]) {
  for (const file of candidates) {
    const bookmark = file.orderMs > identity.rotatedAfter && (await transferBookmark(known, file));
    if (bookmark) return { file, bookmark };
  }
  return undefined;
}

async function hasContents(log: DataFile, bookmark: Bookmark): Promise<boolean> {
  const file = { path: pathOf(log.key), ino: BigInt(inodeOf(log)), size: log.size, isCompressed: false };
  return (await transferBookmark(bookmark, file)) !== undefined;
}

/** Returns the bookmark at which a file continues, or `undefined` if it does not start with the bytes of `bookmark`. */
async function transferBookmark(
  bookmark: Bookmark,
  file: Pick<RotatedFile, "path" | "ino" | "isCompressed" | "size">,
): Promise<Bookmark | undefined> {
  const hash = bookmark.digest ? createHash("sha256") : undefined;
  const checked = hash ? bookmark.size : Math.min(bookmark.size, MAX_CHECKED_BYTES);
  let checksum = 0;
  let size = 0;
  for await (const chunk of readRotated(file)) {
    if (hash) hash.update(chunk.subarray(0, checked - size));
    else if (size < checked) checksum = crc32(chunk.subarray(0, checked - size), checksum);
    size += chunk.length;
    if (size > bookmark.size) break;
  }

  const isEqual = hash ? shortDigest(hash) === bookmark.digest : checksum === bookmark.checksum;
  if (size < bookmark.size || !isEqual) return undefined;

  const hasGrown = size > bookmark.size;
  const hasUnread = bookmark.hasUnread || hasGrown;
  if (!file.isCompressed) return { ...bookmark, hasUnread };

  // A compressed file is decoded from its start, so only the number of records still applies.
  const done = bookmark.isUnterminated && hasGrown ? bookmark.first : bookmark.done;
  return { ...UNREAD, size: file.size, done, hasUnread };
}

/** Whether a bookmark is that of a compressed rotation, which has a size but no checksum or digest. */
export function isOfCompressed({ size, checksum, digest }: Bookmark): boolean {
  return size > 0 && checksum === 0 && !digest;
}

/** Selects the copies whose contents the log still has: backups, and those of a rotation that is about to truncate it. */
async function backupsOf(log: string, copies: readonly RotatedFile[]): Promise<RotatedFile[]> {
  const handle = await open(log);
  const read = async (position: number, length: number): Promise<Buffer> => {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, position);
    return buffer.subarray(0, bytesRead);
  };

  try {
    const backups: RotatedFile[] = [];
    for (const copy of copies.toReversed()) {
      if (!(await isStartOf(copy, read))) break;
      backups.push(copy);
    }
    return backups;
  } finally {
    await handle.close();
  }
}
