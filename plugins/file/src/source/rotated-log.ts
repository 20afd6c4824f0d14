import { randomUUID } from "node:crypto";
import { type BigIntStats, futimes } from "node:fs";
import { readdir, realpath, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import {
  assertNotReversed,
  compareRotatedNames,
  isStartOf,
  landmarkOf,
  listRotated,
  type RotatedFile,
  readRotated,
} from "@mqb/dataset";
import { describeError, isMqbError, type Logger } from "@mqb/sdk";
import { PRIVATE_MODES } from "@mqb/sdk/unstable";
import { fileErrors } from "../errors.ts";
import { close, fstat, open, readAt, statIfExists, withFile, writeAll } from "../fs-calls.ts";
import {
  compareIdentity,
  type FileIdentity,
  hasHead,
  identityOf,
  isRewritten,
  type Predecessor,
  readSizeOf,
} from "./identity.ts";
import { orderAfterLateWrites } from "./late-order.ts";

const MAX_SIBLINGS = 10_000;
/** A search fails if logrotate renames or compresses a file at that moment. */
const SEARCH_ATTEMPTS = 3;

/** An open file of a log, and the position at which reading continues. */
export interface LogPart {
  readonly fd: number;
  readonly identity: FileIdentity;
  readonly offset: number;
}

export interface ResumedPart extends LogPart {
  /** Whether the file has the known contents, and not later ones. */
  readonly isSame: boolean;
}

interface Location {
  readonly all: readonly RotatedFile[];
  /** The rotated file that has the known contents. */
  readonly own: RotatedFile | undefined;
  /** The files that were rotated after those contents, oldest first. */
  readonly later: readonly RotatedFile[];
  /** Whether late writes have made the modification times misleading. */
  readonly isOrderedByName?: boolean;
}

/**
 * Follows the contents of a log into its rotated files. A renamed file is recognized by its inode, and a copied or compressed
 * one by its first bytes. Each step lists the folder again, because the log may be rotated while a backlog is read.
 */
export class RotatedLog {
  private readonly path: string;
  private readonly log: Logger;
  /** The files that this reader has left behind, which their times alone may not show. */
  private finished: readonly RotatedFile[] = [];

  constructor(path: string, log: Logger) {
    this.path = path;
    this.log = log;
  }

  /** Identifies the file at the path for a reader that needs none of the existing rotated files. */
  identify(fd: number): Promise<FileIdentity> {
    return this.search(async () => {
      const all = await listRotated(this.path);
      const last = all.at(-1);
      return identityOf(fd, last && { rotatedAfter: last.orderMs, landmark: await landmarkOf(last, all) });
    });
  }

  /** Whether a file that still starts with the known bytes was copied and truncated, and has started in the same way again. */
  hasStartedOver(known: FileIdentity, fd: number): Promise<boolean> {
    return this.search(async () => {
      const stats = await fstat(fd);
      const atPath = await statIfExists(this.path);
      if (!atPath || !sameInode(stats, atPath)) return false;

      const read = (position: number, length: number) => readAt(fd, position, length);
      for (const file of await listRotated(this.path, known.landmark)) {
        // A renamed predecessor can still be written, but a copy is never older than its original.
        const isPredecessor = known.birth === String(stats.birthtimeNs) && file.createdNs < stats.birthtimeNs;
        if (isPredecessor || !isRecent(file, known)) continue;
        if ((await startsAs(file, known)) && !(await isStartOf(file, read))) return true;
      }
      return false;
    });
  }

  /**
   * Opens the rotated file that has the known contents. If that is gone, opens the next one at its start.
   * @returns `undefined` if there is neither.
   * @throws A `config` error if it is gone although it is known to have unread records.
   */
  resume(known: FileIdentity, offset: number, hasUnread: boolean): Promise<ResumedPart | undefined> {
    return this.search(async () => {
      const { all, own, later } = await this.locate(known);
      if (!own && hasUnread) throw fileErrors.UNREAD_GONE({ path: this.path, offset });

      const file = own ?? later[0];
      if (!file) return undefined;

      if (!own) this.log.warn(`${this.path} was rotated; ${lossNotice(offset)}`);
      const { fd, identity } = await this.open(file, all);
      return { fd, identity, offset: own ? offset : 0, isSame: own !== undefined };
    });
  }

  /**
   * Returns the file that follows a finished one: a rotated file that was never seen at the path, or else `successor`.
   * @param held The inodes of the other open files that have had the path. Their order is known, whatever their names and times say.
   */
  next(finished: Omit<LogPart, "offset">, successor: number, held: readonly bigint[] = []): Promise<LogPart> {
    return this.search(async () => {
      // Before the listing, so that a later truncation shows as a change of this identity.
      const identity = await identityOf(successor);
      const stats = await fstat(successor);
      const finishedMs = Number((await fstat(finished.fd)).mtimeMs);

      const { all, own, later, isOrderedByName } = await this.locate(finished.identity, finishedMs, held);
      const file = later.find(({ ino }) => ino === stats.ino || !held.includes(ino));
      // A successor that has left the path may be listed too, also in compressed form.
      const isAtPath = (await statIfExists(this.path))?.ino === stats.ino;
      // logrotate gives that form the time from before the rename, so only the contents identify it.
      const isSuccessor = !isAtPath && file?.isCompressed && (await isCopyOf(file, successor, Number(stats.size)));
      const isOlder = file && (isAtPath || isOrderedByName || file.modifiedMs <= stats.mtimeMs);
      const precedes = isOlder && !isSuccessor && file.ino !== stats.ino;
      const landmark = own ? await landmarkOf(own, all) : finished.identity.landmark;
      const part = precedes && (await this.open(file, all));
      if (own) this.finished = [...this.finished.filter(({ modifiedMs }) => modifiedMs === own.modifiedMs), own];
      if (part) return part;

      const successorMs = file && (isSuccessor || file.ino === stats.ino) ? file.orderMs : Number(stats.mtimeMs);
      // After a late write, the successor may keep a time before that of the finished file.
      const isNewest = isAtPath && (stats.size === 0n || stats.mtimeMs >= finishedMs);
      const rotatedAfter = isNewest ? (own?.orderMs ?? finishedMs) : successorMs - 1;
      return { fd: successor, identity: { ...identity, rotatedAfter, landmark }, offset: 0 };
    });
  }

  /**
   * Opens a predecessor of the current file, or its compressed form if that has unread records.
   * @param claimed The inodes of the later predecessors. This adds the one that it finds.
   * @returns Its descriptor, or why nothing more can be read from it.
   */
  openPredecessor(
    position: Predecessor,
    current: FileIdentity,
    claimed: Set<bigint>,
  ): Promise<number | "read" | "gone"> {
    return this.search(async () => {
      const file = await this.findPredecessor(position, current, claimed);
      if (typeof file === "string") return file;

      const fd = file.isCompressed ? await decompress(file) : await open(file.path, "r");
      const { ino, size } = await fstat(fd);
      const isWanted = file.isCompressed
        ? size > readSizeOf(position) || (await isRewritten(position, fd))
        : ino === file.ino;
      if (!isWanted) await close(fd);
      if (!isWanted && !file.isCompressed) throw new Error(`${file.path} is being rotated`);

      claimed.add(file.ino);
      return isWanted ? fd : "read";
    });
  }

  private async findPredecessor(
    position: Predecessor,
    current: FileIdentity,
    claimed: ReadonlySet<bigint>,
  ): Promise<RotatedFile | "read" | "gone"> {
    const { identity, seen } = position;
    const renamed = await this.findRenamed(identity);
    const all = await listRotated(this.path, current.landmark, renamed);
    const earlier = (await this.rotatedBefore(current, all)).filter(({ ino }) => !claimed.has(ino));

    const byInode = all.find(({ path }) => path === renamed);
    if (byInode && String(byInode.ino) !== identity.ino) throw new Error(`${byInode.path} is being rotated`);
    // The creation time also identifies a file that was truncated.
    const byBirth = all.find(
      ({ ino, createdNs }) => String(ino) === identity.ino && String(createdNs) === identity.birth,
    );
    if (byBirth) return byBirth;
    if (byInode && earlier.includes(byInode)) return byInode;
    // Without a creation time, a later file may have its inode, so the first bytes must tell them apart.
    if (byInode && (await isOnlyMatch(byInode, all, identity))) return byInode;

    // An unsupported compression, such as xz, is no error if the file has nothing new.
    const isRead =
      seen.size <= readSizeOf(position) && earlier.some(({ modifiedMs }) => modifiedMs === seen.modifiedMs);
    for (const file of earlier.toReversed()) {
      if (!file.isCompressed || file.modifiedMs < seen.modifiedMs) continue;
      const isMatch = await startsAs(file, identity).catch((error: unknown) => {
        if (!isRead) throw error;
      });
      if (isMatch) return file;
    }
    return isRead ? "read" : "gone";
  }

  private async rotatedBefore(current: FileIdentity, all: readonly RotatedFile[]): Promise<readonly RotatedFile[]> {
    const byName = orderAfterLateWrites(all);
    if (String((await statIfExists(this.path))?.ino) === current.ino) return byName ?? all;

    const own = byName && (await this.locate(current)).own;
    if (own) return byName.filter((file) => compareRotatedNames(file, own) < 0);
    return all.filter((file) => !isRecent(file, current));
  }

  /** @param modifiedMs When the known contents last changed, if their file is still open. */
  private async locate(known: FileIdentity, modifiedMs = 0, held: readonly bigint[] = []): Promise<Location> {
    const renamed = await this.findRenamed(known);
    const all = await listRotated(this.path, known.landmark, renamed);
    const recent = all.filter((file) => isRecent(file, known) && !this.isFinished(file));

    const byInode = all.find(({ path }) => path === renamed);
    if (byInode && String(byInode.ino) !== known.ino) throw new Error(`${byInode.path} is being rotated`);

    // Unless the file is open or has an equal creation time, it may have been deleted and its inode given to a later one.
    const isCertain = byInode && (modifiedMs > 0 || String(byInode.createdNs) === known.birth);
    const candidates = byInode ? all.slice(0, all.indexOf(byInode)) : all;
    const own = isCertain ? byInode : ((await this.findCopy(known, candidates, modifiedMs)) ?? byInode);
    if (!own) return { all, own, later: recent.filter((file) => file.modifiedMs >= modifiedMs) };

    // A writer that kept its file open can make it newer than its successors.
    const byName = orderAfterLateWrites(all);
    if (byName) return { all, own, later: byName.slice(byName.indexOf(own) + 1), isOrderedByName: true };

    const doubtful = recent.find(
      (file) => file.size > 0 && file.modifiedMs < own.modifiedMs && compareRotatedNames(own, file) < 0,
    );
    if (doubtful)
      throw new Error(`${doubtful.path} follows ${own.path} by its name, but has an earlier modification time`);

    const unseen = recent.filter(({ ino }) => !held.includes(ino));
    assertNotReversed(own, unseen, all);

    return { all, own, later: all.slice(all.indexOf(own) + 1).filter((file) => !this.isFinished(file)) };
  }

  private isFinished(file: RotatedFile): boolean {
    return this.finished.some(({ ino, orderMs }) => ino === file.ino && orderMs === file.orderMs);
  }

  private async findRenamed(known: FileIdentity): Promise<string | undefined> {
    const target = await realpath(this.path).catch(() => this.path);
    const folder = dirname(target);
    const siblings = (await readdir(folder).catch(() => [])).slice(0, MAX_SIBLINGS).map((name) => join(folder, name));
    const rotated = (await listRotated(this.path)).map(({ path }) => path);

    for (const path of new Set([...rotated, ...siblings])) {
      const stats = await statIfExists(path).catch(() => undefined);
      if (path === target || !stats?.isFile() || String(stats.ino) !== known.ino) continue;
      if ((await withFile(path, (fd) => compareIdentity(known, fd))) === "same") return path;
    }
    return undefined;
  }

  private async findCopy(
    known: FileIdentity,
    all: readonly RotatedFile[],
    modifiedMs: number,
  ): Promise<RotatedFile | undefined> {
    const recent = all.filter((file) => isRecent(file, known) && !this.isFinished(file));
    const isTimeUnique = recent.filter((file) => file.modifiedMs === modifiedMs).length === 1;
    for (const file of recent) {
      if (file.isCompressed && file.modifiedMs === modifiedMs && isTimeUnique) return file;
      if (!(await startsAs(file, known))) continue;

      // If old files have expired and all start alike, this may be a later one, of which nothing must be skipped.
      const { rotatedAfter } = known;
      const mayBeLater = file === all[0] && rotatedAfter !== undefined && file.modifiedMs > rotatedAfter + 1;
      const startsAlike = async (fd: number) => hasHead(known, await readAt(fd, 0, known.head.length));
      return mayBeLater && (await withFile(this.path, startsAlike)) ? undefined : file;
    }
    return undefined;
  }

  private async open(file: RotatedFile, all: readonly RotatedFile[]): Promise<LogPart> {
    const fd = file.isCompressed ? await decompress(file) : await open(file.path, "r");
    try {
      const identity = await identityOf(fd, { rotatedAfter: file.orderMs - 1, landmark: await landmarkOf(file, all) });
      if (!file.isCompressed && identity.ino !== String(file.ino)) throw new Error(`${file.path} is being rotated`);

      this.log.info(`${this.path} was rotated; continuing in ${file.path}`);
      return { fd, identity, offset: 0 };
    } catch (error) {
      await close(fd);
      throw error;
    }
  }

  private async search<T>(attempt: () => Promise<T>): Promise<T> {
    for (let attempts = 1; ; attempts++) {
      try {
        return await attempt();
      } catch (cause) {
        if (attempts < SEARCH_ATTEMPTS) continue;
        if (isMqbError(cause) && cause.code === fileErrors.UNREAD_GONE.code) throw cause;
        throw fileErrors.ROTATED({ path: this.path, reason: describeError(cause) }, { cause });
      }
    }
  }
}

export function lossNotice(offset: number): string {
  return `no rotated file has its earlier contents, so anything that followed their byte ${offset} is NOT read`;
}

export function sameInode(a: BigIntStats, b: BigIntStats): boolean {
  return a.ino === b.ino && a.dev === b.dev;
}

function isRecent({ orderMs }: RotatedFile, { rotatedAfter = 0 }: FileIdentity): boolean {
  return orderMs > rotatedAfter;
}

async function startsAs(file: RotatedFile, known: FileIdentity): Promise<boolean> {
  let head = Buffer.alloc(0);
  for await (const chunk of readRotated(file)) {
    head = Buffer.concat([head, chunk]);
    if (head.length >= known.head.length) break;
  }
  return hasHead(known, head);
}

async function isOnlyMatch(match: RotatedFile, all: readonly RotatedFile[], known: FileIdentity): Promise<boolean> {
  const others = all.filter((file) => file !== match && !file.isCompressed && file.size > 0);
  for (const file of others) if (await startsAs(file, known)) return false;
  return others.length > 0;
}

async function isCopyOf(copy: RotatedFile, fd: number, size: number): Promise<boolean> {
  let compared = 0;
  const isStart = await isStartOf(copy, (position, length) => {
    compared += length;
    return readAt(fd, position, length);
  });
  return isStart && compared === size;
}

/** Returns a temporary file without a name, in which offsets mean the same as they did before the compression. */
async function decompress(file: RotatedFile): Promise<number> {
  const path = join(tmpdir(), `mqb-${randomUUID()}`);
  const fd = await open(path, "wx+", PRIVATE_MODES.file);
  try {
    await unlink(path);
    for await (const chunk of readRotated(file)) await writeAll(fd, chunk);

    // The middle of the millisecond, because seconds as a double are not exact.
    const seconds = (file.modifiedMs + 0.5) / 1000;
    await promisify(futimes)(fd, seconds, seconds);
    return fd;
  } catch (error) {
    await close(fd);
    throw error;
  }
}
