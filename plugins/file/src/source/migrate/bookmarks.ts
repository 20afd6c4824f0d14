// Migrates the position that release 0.1.0 stored for a folder, a pattern, a document or a compressed file. It has a digest
// of each file version that was read, and a bookmark for each file that could grow or be rotated.

import { createHash, hash } from "node:crypto";
import { dirname, posix, resolve, sep } from "node:path";
import { localKey } from "@mqb/dataset";
import { close } from "../../fs-calls.ts";
import type { TableOptions } from "../follow/file-table.ts";
import { openFile, versionOf } from "../follow/followed-file.ts";
import { type FoundFile, filesIn, InodeIndex, type Match } from "../follow/listing.ts";
import { type FilePosition, NOT_STARTED, type Position, type Progress } from "../follow/position.ts";
import { EMPTY_PREFIX, extended, HEAD_BYTES, MAX_PREFIX_BYTES } from "../follow/prefix-checksum.ts";
import { readContents, type StoredBytes } from "../follow/read-bytes.ts";

/** `since:older:cutoff:after:partial:records:digests:bookmarks:newest`. The first four concern only object stores. */
const DETAIL = /^\d+:\d+:\d*:[\da-f]*:([\da-f]*):(\d+):([\da-f]*)(?::((?:p[\da-fx]+,)*):(\d+))?$/;
const DIGEST_LENGTH = 16;
const AS_STORED: StoredBytes["packing"] = { compression: undefined, cipher: undefined };

interface Bookmark {
  /** Relative to the path of the source. A rotation has the path of its log. */
  readonly path: string;
  readonly inode: string;
  /**
   * - `empty`: nothing was read, or the file is a document.
   * - `lines`: plain lines, which have an offset and `crc32`.
   * - `packed`: it is written compressed or encrypted, and has `digest`.
   * - `archive`: a compressed rotation of a plain log, which has neither.
   */
  readonly kind: "empty" | "lines" | "packed" | "archive";
  /** The stored size when the file was last read. */
  readonly size: number;
  /** The CRC-32 of those bytes. */
  readonly crc32: number;
  /** The start of their SHA-256. */
  readonly digest: string;
  /** The record with the index `first` starts at `offset`, and `done` records were delivered. */
  readonly offset: number;
  readonly first: number;
  readonly done: number;
  /** The last delivered record starts at `offset`, and had no delimiter. */
  readonly isUnterminated: boolean;
  readonly hasGrown: boolean;
  readonly hasUnread: boolean;
  /** Orders the files of one log. */
  readonly rotatedAfter: number;
}

export interface Bookmarks {
  readonly bookmarks: readonly Bookmark[];
  /** The digests of the versions that were read to their end. */
  readonly finished: readonly string[];
  /** The digest of a document of which only the first `records` were delivered. */
  readonly partial: string;
  readonly records: number;
  /** The latest change of any listed file, in Unix milliseconds. */
  readonly newest: number;
}

type Entry = Progress & Pick<FilePosition, "version">;

/** Returns `undefined` if the text is not such a position. */
export function parseBookmarks(detail: string): Bookmarks | undefined {
  const [, partial = "", records, digests, entries = "", newest = 0] = DETAIL.exec(detail) ?? [];
  if (digests === undefined) return undefined;

  return {
    bookmarks: entries.split(",").slice(0, -1).map(parseBookmark),
    finished: digests.match(new RegExp(`.{${DIGEST_LENGTH}}`, "g")) ?? [],
    partial,
    records: Number(records),
    newest: Number(newest),
  };
}

/** An entry is `pPATHxINODExNUMBERx…`, with the path in hex, and then `xxDIGEST` if it has one. */
function parseBookmark(entry: string): Bookmark {
  const [text = "", digest = ""] = entry.slice(1).split("xx");
  const [path = "", inode = "0", _createdMs, ...fields] = text.split("x");
  const [size = 0, crc32 = 0, offset = 0, first = 0, done = 0, ...rest] = fields.map(Number);
  const [isUnterminated, hasGrown, hasUnread, rotatedAfter = 0] = rest;
  return {
    path: Buffer.from(path, "hex").toString(),
    inode,
    kind: kindOf(size, crc32, digest),
    size,
    crc32,
    digest,
    offset,
    first,
    done,
    isUnterminated: isUnterminated === 1,
    hasGrown: hasGrown === 1,
    hasUnread: hasUnread === 1,
    rotatedAfter,
  };
}

function kindOf(size: number, crc32: number, digest: string): Bookmark["kind"] {
  if (size === 0) return "empty";
  if (digest !== "") return "packed";
  return crc32 === 0 ? "archive" : "lines";
}

/** Files that have not changed since they were read are not opened, so the time does not depend on their size. */
export async function migrateBookmarks(stored: Bookmarks, baseDir: string, options: TableOptions): Promise<Position> {
  const { selection, formats } = options;
  const { matches } = await selection.list();
  const paths = new Map(matches.map(({ name, path }) => [name, path]));
  const locate = inodeFinder(matches);

  // Documents have no bookmark, so start with the digests. A bookmark of the same file replaces its entry.
  const files = filesByDigest(stored, matches, baseDir);

  /** Returns `undefined` if the bookmark adds nothing. */
  async function convert(bookmark: Bookmark, name: string, path: string): Promise<Entry | undefined> {
    const { inode, kind, hasUnread } = bookmark;
    const byDigest = files.get(inode);
    const version = hasUnread ? undefined : byDigest?.version;
    // Keep a file that was seen but not started, so that it is found after a rotation or reported as gone.
    const unstarted = hasUnread && !byDigest ? NOT_STARTED : undefined;

    if (kind === "empty") return unstarted;
    if (kind === "lines") return { ...ofLines(bookmark), version };

    const found = await locate(inode, dirname(path));
    if (!found) return unstarted;
    if (version !== undefined) return unchangedSince(found);
    return await ofPacked(bookmark, found, formats.of(name, found.path).settings.packing);
  }

  for (const bookmark of stored.bookmarks.toSorted((a, b) => a.rotatedAfter - b.rotatedAfter)) {
    const { inode, hasGrown } = bookmark;
    const name = posix.join(selection.path.replaceAll(sep, "/"), bookmark.path);
    const path = paths.get(name) ?? resolve(baseDir, name);
    const entry = await convert(bookmark, name, path);
    if (!entry) continue;

    // Delete first, so that the files of a log are in the order of their rotation.
    files.delete(inode);
    files.set(inode, { name, path, inode, ...entry, ...(hasGrown && { hasGrown }) });
  }
  return { since: stored.newest, files: [...files.values()] };
}

/** The entries of the matches that still have the version in which they were read, by inode. */
function filesByDigest(stored: Bookmarks, matches: readonly Match[], baseDir: string): Map<string, FilePosition> {
  const finished = new Set(stored.finished);
  const files = new Map<string, FilePosition>();
  for (const match of matches.filter(({ stats }) => stats.size > 0n)) {
    const { name, path, stats } = match;
    const version = `${stats.ino}-${stats.mtimeNs}-${stats.size}`;
    const digest = hash("sha256", `${localKey(baseDir, name)}\0${version}`).slice(0, DIGEST_LENGTH);

    const file = { name, path, inode: String(stats.ino) };
    if (finished.has(digest)) files.set(file.inode, { ...file, ...unchangedSince(match) });
    else if (digest === stored.partial) files.set(file.inode, { ...file, ...NOT_STARTED, records: stored.records });
  }
  return files;
}

/** The entry of a finished file whose length in records is unknown. As in 0.1.0, any change makes the file new. */
function unchangedSince({ stats }: FoundFile): Entry {
  return { ...NOT_STARTED, version: versionOf(stats) };
}

function ofLines({ size, crc32, offset, first, done, isUnterminated }: Bookmark): Progress {
  const head = size <= HEAD_BYTES ? crc32 : undefined;
  const checksum = { length: Math.min(size, MAX_PREFIX_BYTES), crc32, head };
  if (isUnterminated) return { offset: size, records: done, checksum, lastRecordAt: offset };
  return { offset, records: done, checksum, skip: done > first ? done - first : undefined };
}

/** Converts the bookmark of a compressed or encrypted file, which has no offset. */
async function ofPacked(bookmark: Bookmark, found: FoundFile, packing: StoredBytes["packing"]): Promise<Entry> {
  const { kind, size, digest, done, hasUnread } = bookmark;
  const started = { ...NOT_STARTED, records: done, skip: done };
  const hasSameSize = Number(found.stats.size) === size;

  // A compressed rotation never changes, so its size identifies it.
  if (kind === "archive") {
    if (!hasSameSize) return NOT_STARTED;
    return hasUnread ? started : unchangedSince(found);
  }

  const opened = await openFile(found.path);
  if (!opened) return NOT_STARTED;

  try {
    const { fd } = opened;
    const actual = createHash("sha256");
    for await (const chunk of readContents({ fd, packing: AS_STORED }, size)) actual.update(chunk);

    if (!actual.digest("hex").startsWith(digest)) return NOT_STARTED;
    if (hasUnread) return started;
    return hasSameSize ? unchangedSince(found) : await endOf({ fd, packing, storedLength: size });
  } finally {
    await close(opened.fd);
  }
}

async function endOf(file: StoredBytes): Promise<Progress> {
  let offset = 0;
  let checksum = EMPTY_PREFIX;
  for await (const chunk of readContents(file, Infinity)) {
    checksum = extended(checksum, chunk, offset, MAX_PREFIX_BYTES);
    offset += chunk.length;
  }
  return { offset, checksum };
}

/** Returns a function that finds an inode among the matches, or else in a folder. */
function inodeFinder(matches: readonly Match[]): (inode: string, folder: string) => Promise<FoundFile | undefined> {
  const files = new InodeIndex<FoundFile>(matches);
  const listed = new Set<string>();

  return async (inode, folder) => {
    if (files.get(BigInt(inode)).length === 0 && !listed.has(folder)) {
      listed.add(folder);
      for (const found of await filesIn(folder)) files.add(found);
    }
    return files.get(BigInt(inode))[0];
  };
}
