import { readdir, realpath } from "node:fs/promises";
import { dirname, join, posix, resolve } from "node:path";
import { crc32 } from "node:zlib";
import { type OpenContext, sessionKey } from "@mqb/sdk";
import { compareKeys, type ObjectInfo } from "../bucket.ts";
import { datasetErrors } from "../errors.ts";
import { localKey } from "../local-bucket.ts";
import {
  type Bookmark,
  bookmarkId,
  type FileIdentity,
  inodeOf,
  parseEntry,
  type TrackedFile,
  UNREAD,
} from "./bookmark.ts";
import { MAX_CHECKED_BYTES } from "./growing-file.ts";
import type { DataFile, Dataset } from "./listing.ts";
import { bookmarksAt, unreadObjects } from "./pass.ts";
import { listRotated, ROTATION_SUFFIX, type RotatedFile, readRotated } from "./rotated-file.ts";

/** Bounds the search in a folder and its subfolders, which may be a large archive. */
const MAX_NEIGHBORS = 10_000;
/** A writer may keep a renamed file open, so the file is followed until it has been idle this long. */
const IDLE_MS = 60 * 60 * 1000;

/** The files of the last pass by id. Until a first ack, no position has them. */
const LAST_FILES = sessionKey<ReadonlyMap<string, DataFile>>("followed files");

type Neighbors = (folder: string) => Promise<readonly ObjectInfo[]>;

/**
 * Finds the files of a followed local folder or pattern after they were renamed. Such a file has a new `key`, but keeps its
 * `name`, which determines its format and partition fields, and its bookmark.
 */
export class Rotations {
  private readonly dataset: Dataset;
  private readonly context: OpenContext;

  constructor(dataset: Dataset, context: OpenContext) {
    this.dataset = dataset;
    this.context = context;
  }

  /** Adds the rotated files to a listing, each before its successor, and reports those that are gone. */
  async complete(listing: readonly DataFile[], position: string | undefined): Promise<DataFile[]> {
    const { dataset, context } = this;
    const files = new Map<string, DataFile>();
    for (const file of listing) files.set(file.key, { ...file, identity: identityOf(file, dataset) });

    const neighbors = this.cachedNeighbors();
    const rotated: DataFile[] = [];
    const gone: TrackedFile[] = [];
    for (const tracked of this.missing([...files.values()], position)) {
      const { identity, bookmark } = tracked;
      const name = this.nameOf(identity);
      const found = await this.find(identity, neighbors);
      if (!found) {
        gone.push(tracked);
        continue;
      }

      // Any other new name may stand for another format or partition.
      const listed = files.get(found.key);
      if (listed && !isRotationOf(name, found)) {
        if (bookmark.done > 0) context.log.warn(`${name} was renamed to ${listed.name}, which is read from its start`);
        continue;
      }

      const isRead = !bookmark.hasUnread && found.size === bookmark.size;
      if (!listed && isRead && context.clock.now() - found.modifiedMs >= IDLE_MS) continue;

      files.delete(found.key);
      const folder = identity.path === "" ? "" : posix.dirname(name);
      rotated.push({ ...found, name, folder, identity, isRotated: true });
    }

    for (const tracked of gone) {
      const bookmarks = gone
        .filter(({ identity }) => identity.path === tracked.identity.path)
        .map(({ bookmark }) => bookmark);
      await this.checkCopies(this.nameOf(tracked.identity), bookmarks, [...rotated, ...files.values()]);
      this.reportGone(tracked);
    }
    if (rotated.length === 0) return [...files.values()];

    rotated.sort((a, b) => (a.createdMs ?? 0) - (b.createdMs ?? 0));
    const all = [...rotated, ...files.values()].sort((a, b) => compareKeys(a.name, b.name));
    for (const file of rotated) await this.reportRotated(file, all, neighbors);
    return all;
  }

  /**
   * A bookmark follows a renamed file, but not a copied or compressed one. Call this before discarding those of a name.
   * @param listed The files that are read anyway.
   * @throws A `config` error if such a copy, or a file that was rotated after it, has unread records.
   */
  async checkCopies(
    name: string,
    bookmarks: readonly Bookmark[],
    listed = [...this.lastFiles.values()],
  ): Promise<void> {
    let unmatched = bookmarks.filter(({ size }) => size > 0);
    if (unmatched.length === 0) return;

    // From the newest file back. One without a bookmark is unread only if an older one has a bookmark.
    const unread: string[] = [];
    const later: string[] = [];
    for (const file of (await listRotated(resolve(this.context.baseDir, name))).reverse()) {
      if (listed.some((other) => inodeOf(other) === String(file.ino))) continue;

      // The caller reports a possible loss if the copy is not found, so an unreadable file need not stop the route.
      const { bookmark, size } = await findBookmark(file, unmatched).catch(() => ({ bookmark: undefined, size: 1 }));
      if (!bookmark) {
        if (size > 0) later.push(file.path);
        continue;
      }

      unread.push(...later.splice(0));
      if (size > bookmark.size || bookmark.hasUnread) unread.push(`${file.path} (after record ${bookmark.done})`);

      unmatched = unmatched.filter((other) => other !== bookmark);
      if (unmatched.length === 0) break;
    }
    if (unread.length > 0) throw datasetErrors.ROTATED({ path: name, unread: unread.reverse().join(", ") });
  }

  /** Notes the files that a pass is about to read. */
  remember(files: readonly DataFile[]): void {
    this.context.session.set(LAST_FILES, new Map(files.map((file) => [bookmarkId(file.identity), file])));
  }

  /** Returns the current state of a file that may have been rotated or replaced since it was listed. */
  async refresh(file: DataFile): Promise<DataFile> {
    const current = await this.dataset.bucket.stat(file.key);
    if (!file.identity || (current && inodeOf(current) === file.identity.inode)) return { ...file, ...current };

    const found = await this.find(file.identity, this.cachedNeighbors());
    if (found) return { ...file, ...found, isRotated: true };

    // Reading it fails, and the next listing reports it.
    if (!current || file.isRotated) return file;

    const replacement = { ...file, ...current };
    return { ...replacement, identity: identityOf(replacement, this.dataset) };
  }

  private get lastFiles(): ReadonlyMap<string, DataFile> {
    return this.context.session.get(LAST_FILES) ?? new Map();
  }

  /** The files of the position and of the last pass that are no longer listed under their names. */
  private missing(files: readonly DataFile[], position: string | undefined): TrackedFile[] {
    const listed = new Set(files.map(({ identity }) => bookmarkId(identity)));
    const missing = new Map<string, TrackedFile>();
    for (const [id, entry] of bookmarksAt(position)) if (!listed.has(id)) missing.set(id, parseEntry(entry));

    const unlisted = [...this.lastFiles].filter(([id]) => !listed.has(id)).map(([, file]) => file);
    if (unlisted.length === 0) return [...missing.values()];

    for (const { identity, size } of unreadObjects(unlisted, position)) {
      const id = bookmarkId(identity);
      const bookmark = missing.get(id)?.bookmark ?? UNREAD;
      const hasUnread = bookmark.hasUnread || size > bookmark.size;
      if (identity) missing.set(id, { identity, bookmark: { ...bookmark, hasUnread } });
    }
    return [...missing.values()];
  }

  private async find(identity: FileIdentity, neighbors: Neighbors): Promise<ObjectInfo | undefined> {
    const name = this.nameOf(identity);
    // An unrelated file can get the inode of a deleted one. Without creation times, only the name rules that out.
    const isSame = (file: ObjectInfo): boolean =>
      inodeOf(file) === identity.inode &&
      ((identity.createdMs > 0 && file.createdMs === identity.createdMs) || isRotationOf(name, file));

    const last = this.lastFiles.get(bookmarkId(identity));
    const unmoved = last && (await this.dataset.bucket.stat(last.key));
    if (unmoved && isSame(unmoved)) return unmoved;

    // The target of a symbolic link is rotated within its own folder.
    const path = resolve(this.context.baseDir, name);
    const target = await realpath(path).catch(() => path);
    return (await neighbors(dirname(path))).find(isSame) ?? (await neighbors(dirname(target))).find(isSame);
  }

  private cachedNeighbors(): Neighbors {
    const cache = new Map<string, readonly ObjectInfo[]>();
    return async (folder) => {
      const files = cache.get(folder) ?? (await this.listNeighbors(folder));
      cache.set(folder, files);
      return files;
    };
  }

  /** Lists a folder and its direct subfolders. They are not the source, so whatever is unreadable in them is skipped. */
  private async listNeighbors(root: string): Promise<ObjectInfo[]> {
    const files: ObjectInfo[] = [];
    const folders = [root];
    for (const folder of folders) {
      for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
        if (folder === root && entry.isDirectory()) folders.push(join(root, entry.name));
        if (!entry.isFile()) continue;

        const file = await this.dataset.bucket.stat(localKey(folder, entry.name)).catch(() => undefined);
        if (file) files.push(file);
        if (files.length === MAX_NEIGHBORS) return files;
      }
    }
    return files;
  }

  private nameOf({ path }: FileIdentity): string {
    return posix.join(this.dataset.path, path);
  }

  private reportGone({ identity, bookmark }: TrackedFile): void {
    const { log } = this.context;
    const event = `${this.nameOf(identity)} was deleted, replaced or moved away`;
    const remedy = "keep a rotated file uncompressed in its folder until it is read";

    if (bookmark.hasUnread) {
      log.error(`${event} after ${bookmark.done} record(s), and the rest of it is NOT read; ${remedy}`);
    } else if (!this.lastFiles.get(bookmarkId(identity))?.isRotated) {
      const level = bookmark.hasGrown ? "warn" : "info";
      log[level](`${event}; if anything was appended after byte ${bookmark.size}, it is not read`);
    }
  }

  /** Reports a rotation once, with the later files that passed through the same name without being listed. */
  private async reportRotated(file: DataFile, all: readonly DataFile[], neighbors: Neighbors): Promise<void> {
    if (this.lastFiles.get(bookmarkId(file.identity))?.isRotated) return;

    const { log, baseDir } = this.context;
    const { name, createdMs } = file;
    const nameOf = ({ key }: ObjectInfo): string => posix.join(name, posix.relative(localKey(baseDir, name), key));
    log.info(`${name} was renamed to ${nameOf(file)}; reading it to its end`);
    if (!createdMs) return;

    for (const other of await neighbors(dirname(resolve(baseDir, name)))) {
      const isLater = isRotationOf(name, other) && other.size > 0 && (other.createdMs ?? 0) >= createdMs;
      if (isLater && !all.some(({ key }) => key === other.key))
        log.warn(`${name} was rotated more than once between checks: ${nameOf(other)} is NOT read; copy it separately`);
    }
  }
}

/** Finds the bookmark whose bytes a file starts with. `size` is only counted until it exceeds that of the bookmark. */
async function findBookmark(
  file: RotatedFile,
  bookmarks: readonly Bookmark[],
): Promise<{ bookmark?: Bookmark; size: number }> {
  let size = 0;
  for (const bookmark of bookmarks) {
    const checked = Math.min(bookmark.size, MAX_CHECKED_BYTES);
    let checksum = 0;
    size = 0;
    for await (const chunk of readRotated(file)) {
      if (size < checked) checksum = crc32(chunk.subarray(0, checked - size), checksum);
      size += chunk.length;
      if (size > bookmark.size) break;
    }
    if (checksum === bookmark.checksum) return { bookmark, size };
  }
  return { size };
}

function identityOf(file: DataFile, dataset: Dataset): FileIdentity {
  return { path: posix.relative(dataset.path, file.name), inode: inodeOf(file), createdMs: file.createdMs ?? 0 };
}

function isRotationOf(name: string, { key }: ObjectInfo): boolean {
  const original = posix.basename(name);
  const renamed = posix.basename(key);
  return renamed.startsWith(original) && ROTATION_SUFFIX.test(renamed.slice(original.length));
}
