import { readdir, realpath } from "node:fs/promises";
import { basename, dirname, join, posix, resolve } from "node:path";
import { sniffCodec } from "@mqb/codecs";
import { describeError, isMqbError, type OpenContext, sessionKey } from "@mqb/sdk";
import { compareKeys, type ObjectInfo } from "../bucket.ts";
import { datasetErrors } from "../errors.ts";
import { localKey, pathOf } from "../local-bucket.ts";
import { type Bookmark, bookmarkId, type FileIdentity, inodeOf, type TrackedFile, UNREAD } from "./bookmark.ts";
import type { FileDecoder } from "./file-decoder.ts";
import { QUIET_MS } from "./growing-file.ts";
import type { DataFile, Dataset } from "./listing.ts";
import {
  findReusedInodes,
  findRewritten,
  isOfCompressed,
  landmarkAt,
  latestLandmark,
  latestRotation,
  mayHaveGap,
  traceLog,
} from "./log-history.ts";
import { trackedAt, unreadObjects } from "./pass.ts";
import {
  assertNotReversed,
  compareRotatedNames,
  firstChunkOf,
  isRotationOf,
  isSameListing,
  type Landmark,
  listRotated,
  plainName,
  type RotatedFile,
  readRotated,
  rotatedLogsIn,
} from "./rotated-file.ts";

/** Bounds the search in a folder and its subfolders, which may be a large archive. */
const MAX_NEIGHBORS = 10_000;
/** A writer may keep a renamed file open, so the file is followed until it has been idle this long. */
const IDLE_MS = 60 * 60 * 1000;
/** The longest period in which changes get the same time, with and without fractions of a second. */
const TICK_MS = { fine: 20, coarse: 2000 };

/** The files of the last pass by id. The position has a new file only after the next ack. */
const LAST_FILES = sessionKey<ReadonlyMap<string, DataFile>>("followed files");

type Neighbors = (folder: string) => Promise<readonly ObjectInfo[]>;

/** The state of one listing. */
interface Scan {
  /** The listed files by key, without those that turned out to be rotations. */
  readonly files: Map<string, DataFile>;
  readonly logs: ReadonlyMap<string, readonly TrackedFile[]>;
  readonly neighbors: Neighbors;
  /** The latest change that the position has seen, or 0 in a first run. */
  readonly newest: number;
}

/** A rotated file with its entry. */
type Part = ObjectInfo & TrackedFile;

/**
 * Finds the files of a followed local folder or pattern after they were renamed, copied or compressed. Such a file has a new
 * `key`, but keeps its `name`, which determines its format and partition fields, and its bookmark.
 */
export class Rotations {
  private readonly dataset: Dataset;
  private readonly context: OpenContext;
  private readonly decoder: FileDecoder;
  /** By log, the rotated files that the last listing saw. */
  private readonly seen = new Map<string, readonly RotatedFile[]>();
  /** By folder, the logs that may have rotated files, and the system time at which that was checked. */
  private readonly rotatedLogs = new Map<string, { checkedMs: number; names: ReadonlySet<string> }>();

  constructor(dataset: Dataset, context: OpenContext, decoder: FileDecoder) {
    this.dataset = dataset;
    this.context = context;
    this.decoder = decoder;
  }

  /**
   * Adds the rotated files to a listing, each before its successor, and reports those that are gone.
   * @throws A `connection` error if a rotated file is unreadable, or is rotated again at this moment.
   */
  async complete(listing: readonly DataFile[], position: string | undefined): Promise<DataFile[]> {
    const { files: stored, newest } = trackedAt(position);
    const files = new Map(listing.map((file) => [file.key, file]));
    const logs = this.entriesByLog(stored, position);
    const scan = { files, logs, newest, neighbors: this.cachedNeighbors() };
    const names = new Set([...logs.keys(), ...listing.map(({ name }) => posix.normalize(name))]);
    this.seen.clear();
    this.rotatedLogs.clear();

    // In this order, a log claims its rotations, also those in a subfolder, before they are taken for logs themselves.
    const sorted = [...names].sort(compareKeys);
    const filesByLog = new Map<string, DataFile[]>();
    for (const name of sorted.toSorted((a, b) => depthOf(a) - depthOf(b)))
      filesByLog.set(name, await this.follow(name, scan).catch(failRotation(name)));

    return sorted.flatMap((name) => filesByLog.get(name) ?? []);
  }

  /** Notes the files that a pass is about to read. */
  remember(files: readonly DataFile[]): void {
    this.context.session.set(LAST_FILES, new Map(files.map((file) => [bookmarkId(file.identity), file])));
  }

  /**
   * Returns the current state of a file that may have been rotated or replaced since it was listed, or `undefined` if only
   * a new listing can tell where its contents are.
   */
  async refresh(file: DataFile): Promise<DataFile | undefined> {
    const { identity, name } = file;
    const current = await this.dataset.bucket.stat(file.key);
    if (!identity || current?.version === file.version) return { ...file, ...current };

    // After another rotation, a later file may have the same inode.
    const hasRotated = await this.hasRotatedAgain(this.nameOf(identity)).catch(failRotation(name));
    if (hasRotated && (file.isRotated || identity.createdMs === 0)) return undefined;
    if (file.isRotated) return current && isSameFile(identity, current) ? { ...file, ...current } : undefined;

    const isInPlace = current && inodeOf(current) === identity.inode;
    const renamed = !isInPlace && (await this.find(identity, this.cachedNeighbors()));
    if (renamed) return { ...file, ...renamed, isRotated: true };
    if (hasRotated) return undefined;

    // Without a file, reading fails, and the next listing reports it.
    return current ? { ...file, ...current, identity: this.identityOf(name, current, identity) } : file;
  }

  /**
   * Whether a file that looks unchanged may have other contents. With coarse timestamps, a later file of its log can have
   * the same inode, time and size.
   */
  async mayBeReplaced({ identity, key, isRotated }: DataFile): Promise<boolean> {
    if (!identity) return false;

    const name = this.nameOf(identity);
    if (!this.seen.has(name)) {
      if (isRotated) return false;

      // A check after the tick of the file's last change has seen any copy, so old files cost no further listing.
      const changedMs = (await this.dataset.bucket.stat(key))?.modifiedMs ?? 0;
      const settledMs = changedMs + (changedMs % 1000 === 0 ? TICK_MS.coarse : TICK_MS.fine);
      if (!(await this.mayHaveRotations(name, settledMs).catch(failRotation(name)))) return false;
    }
    return await this.hasRotatedAgain(name).catch(failRotation(name));
  }

  private get lastFiles(): ReadonlyMap<string, DataFile> {
    return this.context.session.get(LAST_FILES) ?? new Map();
  }

  /** The files of the position, and those of the last pass that no ack has put there yet. */
  private entriesByLog(
    stored: ReadonlyMap<string, TrackedFile>,
    position: string | undefined,
  ): Map<string, TrackedFile[]> {
    const logs = new Map<string, TrackedFile[]>();
    for (const entry of stored.values()) {
      const name = this.nameOf(entry.identity);
      logs.set(name, [...(logs.get(name) ?? []), entry]);
    }

    const storedLogs = new Set(logs.keys());
    for (const file of unreadObjects([...this.lastFiles.values()], position)) {
      if (!file.identity) continue;

      const name = this.nameOf(file.identity);
      const known = stored.get(bookmarkId(file.identity));
      // The later files of a log are found again from the position, which also tells how much of them was read.
      if (!known && storedLogs.has(name)) continue;

      const identity = known?.identity ?? file.identity;
      const bookmark = known?.bookmark ?? UNREAD;
      const hasUnread = bookmark.hasUnread || file.size > bookmark.size;
      const others = (logs.get(name) ?? []).filter((entry) => entry !== known);
      logs.set(name, [...others, { identity, bookmark: { ...bookmark, hasUnread } }]);
    }
    return logs;
  }

  /** Returns the files that have or had a name, oldest first. */
  private async follow(name: string, scan: Scan): Promise<DataFile[]> {
    const { baseDir } = this.context;
    const entries = scan.logs.get(name) ?? [];
    const current = scan.files.get(localKey(baseDir, name));
    if (!current && entries.length === 0) return [];

    const landmark = latestLandmark(entries);
    const rotated = await this.rotatedFiles(name, landmark);
    const reused = await findReusedInodes(entries, current, rotated);
    const remaining = entries.filter((entry) => !reused.includes(entry));
    const tracked = current && remaining.find(({ identity }) => isSameFile(identity, current));
    const { parts, gone } = await this.findRenamed(
      name,
      remaining.filter((entry) => entry !== tracked),
      scan,
    );
    for (const part of parts) rotated.push(...(await rotatedElsewhere(name, part, rotated, landmark)));

    const rotatedAfter = entries.length > 0 ? latestRotation(entries) : this.startOf(current, rotated, scan);
    const inodes = new Set([...parts, ...(current ? [current] : [])].map(inodeOf));
    const untracked = rotated.filter(({ ino }) => !inodes.has(String(ino)));

    const known = { current, tracked, gone: [...gone, ...reused], rotatedAfter };
    const history = await traceLog(known, untracked);
    assertOrdered(parts, history.parts, rotated);

    const rewritten = await findRewritten(history, untracked);
    for (const { path } of rewritten.shredded)
      this.context.log.warn(`${path} was overwritten with binary data, which is ignored`);

    // Their bookmarks no longer match, so they are read from the start.
    const { parts: truncated } = await this.findRenamed(name, rewritten.truncated, scan);
    parts.push(...truncated);
    const lost = history.lost.filter((entry) => !truncated.some(({ identity }) => identity === entry.identity));

    const changed = this.changedArchives(name, untracked, scan).map((file) => [file, unreadBookmarkOf(file)] as const);
    for (const [file, bookmark] of new Map([...changed, ...history.parts])) {
      // logrotate can give a compressed file an earlier time than its original had, so that time is no safe bound.
      const previousMs = rotated[rotated.indexOf(file) - 1]?.orderMs ?? rotatedAfter;
      const object = await this.objectOf(name, file);
      const identity = this.identityOf(name, object, {
        rotatedAfter: Math.min(previousMs, file.orderMs - 1),
        landmark,
      });
      parts.push({ ...object, identity, bookmark });
    }

    const hasMoved = history.parts.size > 0 || history.lost.length > 0 || (!tracked && parts.length > 0);
    if (hasMoved && rotated.length > 0) await this.assertSettled(name, current);

    // Some file systems change the creation time. If nothing else has the contents, the checksum decides when the file is read.
    const unmatched = history.lost.filter((entry) => !reused.includes(entry));
    const inPlace = tracked ?? unmatched.find(({ identity }) => current && identity.inode === inodeOf(current));
    const continued = history.isTruncated ? undefined : inPlace;
    for (const entry of lost) if (entry !== continued) this.reportGone(entry, current !== undefined);
    if (await mayHaveGap(known, history, rotated)) {
      this.context.log.warn(
        `${name} was rotated, and all files that were read have expired; if later ones have too, they are NOT read; keep more rotated files`,
      );
    }

    const files = this.claim(name, parts, scan);
    if (!current) return files;

    // A bookmark beyond the end of the copy would not match it.
    const unfinished = history.backups.filter((copy) => this.isFresh(copy));
    for (const { path } of unfinished) scan.files.delete(localKey(baseDir, path));

    const claimed = rotated.filter(({ ino }) => parts.some((part) => inodeOf(part) === String(ino)));
    const latest = Math.max(rotatedAfter, ...claimed.map(({ orderMs }) => orderMs));
    const identity = this.identityOf(name, current, {
      rotatedAfter: latest,
      landmark: await landmarkAt(latest, rotated, landmark),
    });
    const bookmark = continued?.bookmark ?? (entries.length > 0 ? UNREAD : undefined);
    return [...files, { ...current, identity, bookmark, isBeingCopied: unfinished.length > 0 }];
  }

  /**
   * Selects the rotations of a compressed or encrypted log, such as `app.jsonl.gz.1`, that have no entry. Only their time
   * shows that they have records that no listing has seen.
   */
  private changedArchives(name: string, untracked: readonly RotatedFile[], scan: Scan): RotatedFile[] {
    const changed = untracked.filter(({ modifiedMs, size }) => size > 0 && modifiedMs > scan.newest);
    if (scan.newest === 0 || changed.length === 0) return [];

    return this.decoder.isPacked({ name, folder: posix.dirname(name) }) ? changed : [];
  }

  /** Takes the parts of a log out of the listing, and returns those that must stay in the position, oldest first. */
  private claim(name: string, parts: readonly Part[], scan: Scan): DataFile[] {
    const files: DataFile[] = [];
    for (const part of parts.toSorted(compareParts)) {
      const isListed = scan.files.delete(part.key);
      if (isListed || !this.isFinished(part)) files.push(this.fileOf(name, part));

      // While both exist, the compressed file is incomplete.
      for (const extension of [".gz", ".zst", ".lz4"]) scan.files.delete(part.key + extension);
    }
    return files;
  }

  /**
   * Returns `rotatedAfter` for a log without an entry. Its rotations are read if the folder or pattern includes them, or if
   * the log has appeared since an earlier listing.
   */
  private startOf(log: DataFile | undefined, rotated: readonly RotatedFile[], scan: Scan): number {
    if (!log || rotated.length === 0) return 0;

    const latest = Math.max(0, ...rotated.map(({ orderMs }) => orderMs));
    if (log.size > 0 && !this.decoder.lineSettings(log) && !this.decoder.isPacked(log)) return latest;

    const listed = rotated.map(({ path }) => scan.files.get(localKey(this.context.baseDir, path)));
    if (!listed.some(Boolean)) return scan.newest > 0 ? Math.min(scan.newest, latest) : latest;

    // A rotation that an earlier listing saw without its log has been read as a file of its own.
    const isNew = (file: DataFile | undefined) =>
      file !== undefined && file.modifiedMs > scan.newest && !scan.logs.has(posix.normalize(file.name));
    return rotated.findLast((_, index) => !isNew(listed[index]))?.orderMs ?? 0;
  }

  /** @param sinceMs An earlier check of the folder is repeated. */
  private async mayHaveRotations(name: string, sinceMs = 0): Promise<boolean> {
    const path = resolve(this.context.baseDir, name);
    const folder = dirname(path);
    let logs = this.rotatedLogs.get(folder);
    if (!logs || logs.checkedMs < sinceMs) {
      logs = { checkedMs: Date.now(), names: await rotatedLogsIn(folder) };
      this.rotatedLogs.set(folder, logs);
    }
    return logs.names.has(basename(path));
  }

  private async rotatedFiles(name: string, landmark: Landmark | undefined): Promise<RotatedFile[]> {
    if (!(await this.mayHaveRotations(name))) return [];

    const files = await listRotated(resolve(this.context.baseDir, name), landmark);
    this.seen.set(name, files);
    return [...files];
  }

  private async hasRotatedAgain(name: string): Promise<boolean> {
    return !isSameListing(await listRotated(resolve(this.context.baseDir, name)), this.seen.get(name) ?? []);
  }

  /** Conclusions about a log only hold if its files have kept their names meanwhile. */
  private async assertSettled(name: string, listed: DataFile | undefined): Promise<void> {
    const current = listed && (await this.dataset.bucket.stat(listed.key));
    const isReplaced = listed && (!current || inodeOf(current) !== inodeOf(listed));
    if (isReplaced || (await this.hasRotatedAgain(name))) throw new Error("it is being rotated");
  }

  private async findRenamed(name: string, entries: readonly TrackedFile[], scan: Scan) {
    const parts: Part[] = [];
    const gone: TrackedFile[] = [];
    for (const entry of entries) {
      const found = await this.find(entry.identity, scan.neighbors);
      const listed = found && scan.files.get(found.key);
      if (!found) gone.push(entry);
      // Any other new name may stand for another format or partition.
      else if (!listed || isRotationOf(name, found.key)) parts.push({ ...found, ...entry });
      else if (entry.bookmark.done > 0)
        this.context.log.warn(`${name} was renamed to ${listed.name}, which is read from its start`);
    }
    return { parts, gone };
  }

  private async objectOf(name: string, file: RotatedFile): Promise<ObjectInfo> {
    const { baseDir } = this.context;
    // The key must equal that of a listing, which does not resolve symbolic links.
    const folders = [dirname(name), join(dirname(name), basename(dirname(file.path))), dirname(file.path)];
    for (const folder of folders) {
      const path = join(folder, basename(file.path));
      const object = await this.dataset.bucket.stat(localKey(baseDir, path));
      if (object && inodeOf(object) === String(file.ino)) return object;
    }
    throw new Error(`${file.path} is being rotated`);
  }

  private fileOf(name: string, part: Part): DataFile {
    const path = pathOf(part.key);
    if (!this.lastFiles.get(bookmarkId(part.identity))?.isRotated)
      this.context.log.info(`${name} was rotated; continuing in ${path}`);

    const file = { ...part, name, folder: part.identity.path === "" ? "" : posix.dirname(name), isRotated: true };
    const wasCompressed = plainName(path) !== path && (plainName(name) === name || isRotationOf(name, path));
    if (!wasCompressed) return file;

    const { decoder } = this;
    const archive = { path, ino: BigInt(part.identity.inode), isCompressed: true };
    async function* stream(): AsyncGenerator<Buffer> {
      try {
        // The rotation of a compressed log has either a second layer, or only an extension that names the first.
        const head = decoder.startsCompressed(file) ? await firstChunkOf(archive) : undefined;
        const isOnlyRenamed = head !== undefined && head.length > 0 && !sniffCodec(head);
        yield* readRotated({ ...archive, isCompressed: !isOnlyRenamed });
      } catch (error) {
        failRotation(name)(error);
      }
    }
    return { ...file, stream };
  }

  private isFinished({ bookmark, size, modifiedMs }: Part): boolean {
    return !bookmark.hasUnread && size === bookmark.size && this.context.clock.now() - modifiedMs >= IDLE_MS;
  }

  private isFresh({ modifiedMs }: RotatedFile): boolean {
    return !this.context.drain && Math.abs(this.context.clock.now() - modifiedMs) < QUIET_MS;
  }

  private async find(identity: FileIdentity, neighbors: Neighbors): Promise<ObjectInfo | undefined> {
    const name = this.nameOf(identity);
    // An unrelated file can get the inode of a deleted one. Without creation times, only the name rules that out.
    const isSame = (file: ObjectInfo): boolean =>
      isSameFile(identity, file) && (identity.createdMs > 0 || isRotationOf(name, file.key));

    const last = this.lastFiles.get(bookmarkId(identity));
    const unmoved = last && (await this.dataset.bucket.stat(last.key));
    if (unmoved && isSame(unmoved)) return unmoved;

    // The target of a symbolic link is rotated within its own folder.
    const path = resolve(this.context.baseDir, name);
    const target = await realpath(path).catch(() => path);
    return (await neighbors(dirname(path))).find(isSame) ?? (await neighbors(dirname(target))).find(isSame);
  }

  private cachedNeighbors(): Neighbors {
    return cached((folder) => this.listNeighbors(folder));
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

  private reportGone({ identity, bookmark }: TrackedFile, isReplaced: boolean): void {
    const { log } = this.context;
    const event = `${this.nameOf(identity)} was deleted, replaced or moved away`;
    const remedy = "keep a rotated file in its folder until it is read";

    if (bookmark.hasUnread) {
      log.error(`${event} after ${bookmark.done} record(s), and the rest of it is NOT read; ${remedy}`);
    } else if (!isOfCompressed(bookmark) && !this.lastFiles.get(bookmarkId(identity))?.isRotated) {
      // Removing a finished export is routine. These are the signs of a log.
      const level = bookmark.hasGrown || bookmark.size === 0 || isReplaced ? "warn" : "info";
      log[level](`${event}; if anything was appended after byte ${bookmark.size}, it is not read`);
    }
  }

  private identityOf(
    name: string,
    file: ObjectInfo,
    { rotatedAfter, landmark }: Pick<FileIdentity, "rotatedAfter" | "landmark">,
  ): FileIdentity {
    const path = posix.relative(this.dataset.path, name);
    return { path, inode: inodeOf(file), createdMs: file.createdMs ?? 0, rotatedAfter, landmark };
  }
}

/** A rotation often gives the inode of an expired file to a new one. */
function isSameFile({ inode, createdMs }: FileIdentity, file: ObjectInfo): boolean {
  return inodeOf(file) === inode && (file.createdMs ?? 0) === createdMs;
}

/** A compressed rotation is recognized by its size. */
function unreadBookmarkOf({ isCompressed, size }: RotatedFile): Bookmark {
  return isCompressed ? { ...UNREAD, size, hasUnread: true } : UNREAD;
}

function depthOf(name: string): number {
  return name.split("/").length;
}

function compareParts(a: Part, b: Part): number {
  return a.identity.rotatedAfter - b.identity.rotatedAfter || compareRotatedNames({ path: a.key }, { path: b.key });
}

/** A file that was rotated unseen cannot be older than one of which records were read. */
function assertOrdered(
  renamed: readonly Part[],
  found: ReadonlyMap<RotatedFile, Bookmark>,
  all: readonly RotatedFile[],
): void {
  const isStarted = (file: RotatedFile): boolean =>
    ((found.get(file) ?? renamed.find((part) => inodeOf(part) === String(file.ino))?.bookmark)?.done ?? 0) > 0;

  const first = all.find(isStarted);
  const unread = all.filter((file) => found.get(file)?.hasUnread);
  if (first) assertNotReversed(first, unread, all);
}

/** If a log was renamed into another folder, its later rotations are there too. */
async function rotatedElsewhere(
  name: string,
  part: Part,
  known: readonly RotatedFile[],
  landmark: Landmark | undefined,
): Promise<RotatedFile[]> {
  const isPart = ({ ino }: RotatedFile): boolean => String(ino) === inodeOf(part);
  if (known.some(isPart)) return [];

  const path = pathOf(part.key);
  const files = await listRotated(join(dirname(path), basename(name)), landmark);
  const index = files.findIndex(isPart);
  return index < 0 ? [] : files.slice(index).filter((file) => !known.some(({ ino }) => ino === file.ino));
}

function failRotation(path: string): (cause: unknown) => never {
  return (cause) => {
    if (isMqbError(cause) && cause.kind === "config") throw cause;
    throw datasetErrors.ROTATED({ path, reason: describeError(cause) }, { cause });
  };
}

function cached<T>(load: (folder: string) => Promise<T>): (folder: string) => Promise<T> {
  const cache = new Map<string, Promise<T>>();
  return (folder) => {
    const value = cache.get(folder) ?? load(folder);
    cache.set(folder, value);
    return value;
  };
}
