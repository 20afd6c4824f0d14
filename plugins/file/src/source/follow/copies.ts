import { dirname } from "node:path";
import { codecOfPath } from "@mqb/formats";
import { close, readAt } from "../../fs-calls.ts";
import { type FollowedFile, openFile } from "./followed-file.ts";
import type { FileFormat, FileFormats } from "./formats.ts";
import { type FoundFile, filesIn, type Match } from "./listing.ts";
import type { Progress } from "./position.ts";
import { HEAD_BYTES, hasHead, MAX_PREFIX_BYTES } from "./prefix-checksum.ts";
import { checksumOf, countMatches, readHead } from "./read-bytes.ts";
import { isNamedAfter, isRotationOf, trustedOwners, unfinishedArchives } from "./rotations.ts";

/** An entry that can continue in another file. */
export interface Copy {
  readonly file: FollowedFile;
  readonly format: FileFormat;
  /** How much of the entry's delivered part the other file has. */
  readonly progress: Progress;
}

/** Returns the matches, and the other files in the folders of the entries, newest first. */
export async function copyCandidates(files: readonly FollowedFile[], matches: readonly Match[]): Promise<FoundFile[]> {
  const candidates = new Map<string, FoundFile>(matches.toReversed().map((match) => [match.path, match]));
  const unfinished: FoundFile[] = [];

  for (const folder of new Set(files.map(({ path }) => dirname(path)))) {
    // The folder is read again, because the copy may be younger than the listing.
    const neighbors = await filesIn(folder);
    const isUnfinished = unfinishedArchives(neighbors.map(({ path }) => path));
    const isTrusted = await trustedOwners(folder, [...files, ...matches]);

    for (const found of neighbors) {
      const name = candidates.get(found.path)?.name;
      if (name === undefined && !isTrusted(found)) continue;

      candidates.delete(found.path);
      if (isUnfinished(found.path)) unfinished.push({ ...found, name });
      else candidates.set(found.path, { ...found, name });
    }
  }

  // Archives whose originals still exist come last. One is chosen only if its original has been deleted since, and is then complete.
  const newestFirst = [...candidates.values()].sort((a, b) => Number(b.stats.mtimeNs - a.stats.mtimeNs));
  return [...newestFirst, ...unfinished];
}

/**
 * Returns the first of the entries whose delivered bytes `found` starts with, after decompression.
 * @param isRecent Whether `found` was modified since the first start.
 */
export async function findCopy(
  found: FoundFile,
  entries: readonly FollowedFile[],
  formats: FileFormats,
  isRecent: boolean,
): Promise<Copy | undefined> {
  const movable = entries.filter((file) => mayMoveTo(file, found));
  if (movable.length === 0) return undefined;

  const opened = await openFile(found.path).catch(() => undefined);
  if (!opened) return undefined;

  try {
    if (opened.stats.ino !== found.stats.ino) return undefined;

    const heads = new Map<FileFormat, Buffer>();
    for (const file of movable) {
      const format = formats.of(file.name, found.path);
      const bytes = { fd: opened.fd, packing: format.settings.packing };
      const head = heads.get(format) ?? (await readHead(bytes, HEAD_BYTES));
      heads.set(format, head);

      const fits = ({ offset }: Progress): boolean => format.settings.isPacked || offset <= opened.stats.size;
      const possible =
        isRecent && mayBeShorter(file, found) ? file.marks.map(({ progress }) => progress) : [file.delivered];
      const marks = possible.filter((mark) => mark.checksum.length > 0 && fits(mark));
      const checksums = marks.map(({ checksum }) => checksum);
      if (!checksums[0] || !hasHead(checksums[0], head)) continue;

      const progress = marks[(await countMatches(bytes, checksums)) - 1];
      if (progress) return { file, format, progress };
    }
    return undefined;
  } finally {
    await close(opened.fd);
  }
}

/** Whether one of `others` has all the bytes of a file. All must be open. */
export async function isContainedIn(file: FollowedFile, others: readonly FollowedFile[]): Promise<boolean> {
  const head = await readHead(file.bytes, HEAD_BYTES);
  for (const other of others) {
    if (!head.equals(await readHead(other.bytes, head.length))) continue;
    if ((await countMatches(other.bytes, [await checksumOf(file.bytes, MAX_PREFIX_BYTES)])) === 1) return true;
  }
  return false;
}

/** Whether a file starts like one of `originals` and is not longer, as a copy that is still being written. All must be open. */
export async function mayBeUnfinishedCopy(file: FollowedFile, originals: readonly FollowedFile[]): Promise<boolean> {
  if (originals.length === 0 || file.size === 0) return false;

  const head = await readHead(file.bytes, HEAD_BYTES);
  for (const original of originals) {
    if (!head.equals(await readHead(original.bytes, head.length))) continue;
    if (file.format.settings.isPacked || original.format.settings.isPacked) return true;

    // Two busy logs can share a long header, but not their ends.
    const endOf = ({ input }: FollowedFile) => readAt(input.fd!, file.size - head.length, head.length);
    if ((await endOf(file)).equals(await endOf(original))) return true;
  }
  return false;
}

function mayMoveTo(file: FollowedFile, found: FoundFile): boolean {
  if (file.wasRewritten && file.isSameFile(found.stats)) return false;
  if (found.name === file.name) return true;

  // A pattern can include logrotate's `olddir`.
  const isElsewhere = dirname(found.path) !== dirname(file.path);
  if (isElsewhere) return isRotationOf(found.path, file.name);

  // An unrelated plain file with the same bytes is another log with the same banner, or the output of a route.
  return found.name !== undefined || codecOfPath(found.path) !== undefined || isNamedAfter(found.path, file);
}

/**
 * Whether a copy may lack the last delivered lines. logrotate copies or compresses a log before it truncates or deletes it, and
 * the follower delivers what is written in between. The entry then continues after the last batch that the copy has.
 */
function mayBeShorter(file: FollowedFile, { path }: FoundFile): boolean {
  const isRotation = file.wasRewritten || codecOfPath(path) !== undefined;
  return isRotation && path !== file.path && isNamedAfter(path, file);
}
