import { randomUUID } from "node:crypto";
import { constants, linkSync, readSync, renameSync, rmSync, statSync, writeSync } from "node:fs";
import { readdir, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Clock, Logger } from "@mqb/core/plugin";
import { reasonOf } from "../errors.ts";
import { close, copyOwnership, fstat, open, readAt, statIfExists, sync, syncDirectory, writeAll } from "../fs-calls.ts";
import { isAlive, thisProcess } from "../process-mark.ts";

/** The bytes `[from, to)` of an open file; to its end if `to` is omitted. */
export interface FileRange {
  readonly fd: number;
  readonly from: number;
  readonly to?: number;
}

/** The contents of a new file and the file that it replaces. */
export interface Replacement {
  /** The real path. */
  readonly path: string;
  /** The inode of the current file. */
  readonly ino: bigint;
  /** The last range extends to the end of the current file. */
  readonly parts: readonly FileRange[];
  /** Number of read descriptors to open for the new file. */
  readonly readers: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called synchronously after the rename. */
  readonly onRenamed?: () => void;
}

const COPY = 1024 * 1024;
const TAIL = 256 * 1024;
/** How long a writer may take between opening the file and writing to it before its bytes count as late. */
export const QUIET_MS = 50;

/**
 * The replacement of one file by another. Other processes may still write to the old file, so it is retained under a
 * hidden name until it is idle. Those writes can therefore be recovered, even after a crash.
 */
export class FileSwap {
  readonly path: string;
  /** The old file, open for reading. */
  readonly fd: number;
  readonly ino: bigint;
  readonly newIno: bigint;
  /** Initial size of the new file. */
  readonly base: number;
  /** The old file's bytes up to here are in the new one or were acked. Later bytes belong at `base` of the new file. */
  accounted: number;
  /** Unclaimed descriptors of the new file. */
  readonly fresh: number[];
  private readonly clock: Clock;
  private hiddenName: string | undefined;
  private size: number;
  private changed: number;

  private constructor(of: Replacement, fd: number, staged: StagedFile, hiddenName: string | undefined) {
    this.path = of.path;
    this.clock = of.clock;
    this.fd = fd;
    this.ino = of.ino;
    this.newIno = staged.ino;
    this.base = staged.size;
    this.fresh = staged.fresh;
    this.accounted = staged.copied;
    this.size = staged.copied;
    this.changed = of.clock.monotonic();
    this.hiddenName = hiddenName;
  }

  /** Replaces the old file. Returns undefined if the path names a different file by now. */
  static async begin(of: Replacement): Promise<FileSwap | undefined> {
    const { path } = of;
    const fd = await open(path, "r");
    let staged: StagedFile | undefined;
    let kept: string | undefined;
    try {
      const stats = await fstat(fd);
      if (stats.ino === of.ino) {
        staged = await makeFile(of, stats);
        // No awaits from the last copy to the rename, so that writers rarely get in between.
        const tail = copyTailSync(fd, staged);
        kept = hide(path, staged);
        if (statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === of.ino) {
          renameSync(staged.name, path);
          of.onRenamed?.();
          if (tail > 0) await sync(staged.out);
          await syncDirectory(dirname(path));
          return new FileSwap(of, fd, staged, kept);
        }
      }
    } catch (error) {
      await discard(fd, staged, kept);
      throw error;
    } finally {
      if (staged) await close(staged.out);
    }
    await discard(fd, staged, kept);
    return undefined;
  }

  /** Returns the current size of the old file. */
  async poll(): Promise<number> {
    const size = Number((await fstat(this.fd)).size);
    if (size !== this.size) this.changed = this.clock.monotonic();
    this.size = size;
    return size;
  }

  /** Milliseconds since the old file was last seen to grow. */
  get quiet(): number {
    return this.clock.monotonic() - this.changed;
  }

  /** Appends the old file's late writes to the path and returns their size. */
  async rescue(): Promise<number> {
    const size = await this.poll();
    if (size <= this.accounted) return 0;
    const count = await appendTo(this.path, { fd: this.fd, from: this.accounted });
    this.account(this.accounted + count);
    return count;
  }

  /** Records, also for a recovery after a crash, that the old file's bytes up to `size` need no rescue. */
  account(size: number): void {
    this.accounted = size;
    if (this.hiddenName === undefined) return;
    const name = this.hiddenName.replace(/-\d+(-\d+-\d+)$/, `-${size}$1`);
    try {
      renameSync(this.hiddenName, name);
      this.hiddenName = name;
    } catch {
      // A recovery would repeat these bytes, which at-least-once delivery allows.
    }
  }

  /** Closes and removes the old file. */
  async end(): Promise<void> {
    for (const fd of this.fresh.splice(0)) await close(fd);
    await close(this.fd);
    if (this.hiddenName !== undefined) await unlink(this.hiddenName).catch(() => {});
  }
}

/**
 * Cleans up after killed processes: removes unfinished new files, and restores bytes that were written to an old file
 * during a cut. It may replace the file, so call it before opening the file for reading.
 */
export async function recover(path: string, clock: Clock, log: Logger): Promise<void> {
  const directory = dirname(path);
  const prefix = hiddenPrefix(path);
  for (const name of await readdir(directory).catch(() => [])) {
    const [, pid, began, accounted, base, newIno] =
      (name.startsWith(prefix) && HIDDEN.exec(name.slice(prefix.length))) || [];
    if (pid === undefined || isAlive({ pid: Number(pid), began: Number(began) })) continue;
    const left = join(directory, name);
    if (accounted !== undefined) {
      const fd = await open(left, "r");
      try {
        const late = { fd, from: Number(accounted) };
        const count = Number((await fstat(fd)).size) - late.from;
        if (count > 0) {
          const target = { path, ino: BigInt(newIno!), clock, log, onRenamed: () => rmSync(left, { force: true }) };
          if (!(await splice(target, Number(base), late))) await appendTo(path, late);
          log.warn(`${path}: recovered ${count} bytes after an unclean shutdown`);
        }
      } finally {
        await close(fd);
      }
    }
    await unlink(left).catch(() => {});
  }
}

/** Inserts `late` at offset `at`. Returns false if the path names a different file by now. */
async function splice(target: Omit<Replacement, "parts" | "readers">, at: number, late: FileRange): Promise<boolean> {
  if ((await statIfExists(target.path))?.ino !== target.ino) return false;
  const fd = await open(target.path, "r");
  const parts = [{ fd, from: 0, to: at }, late, { fd, from: at }];
  let files: FileSwap | undefined;
  try {
    files = await FileSwap.begin({ ...target, parts, readers: 0 });
  } finally {
    await close(fd);
  }
  if (!files) return false;
  await delay(QUIET_MS);
  const size = await files.poll();
  if (size > files.accounted) {
    const next = { ...target, ino: files.newIno, onRenamed: () => files.account(size) };
    await splice(next, files.base, { fd: files.fd, from: files.accounted, to: size });
  }
  await files.rescue();
  await files.end();
  return true;
}

interface StagedFile {
  readonly name: string;
  readonly ino: bigint;
  /** Open for writing. */
  readonly out: number;
  size: number;
  readonly fresh: number[];
  /** The offset in the present file up to which it was copied. */
  copied: number;
}

async function makeFile(of: Replacement, stats: Awaited<ReturnType<typeof fstat>>): Promise<StagedFile> {
  const name = join(dirname(of.path), `${hiddenPrefix(of.path)}${ownMark()}-${randomUUID()}`);
  const out = await open(name, "wx", 0o600);
  const fresh: number[] = [];
  try {
    await copyOwnership(out, stats).catch((error: unknown) => {
      of.log.warn(`${of.path}: mode and owner cannot be kept: ${reasonOf(error)}; other users may be locked out`);
    });
    let copied = 0;
    for (const part of of.parts) copied = part.from + (await copyRange(part, out));
    const { size, ino } = await fstat(out);
    if (size > 0n) await sync(out);
    for (let i = 0; i < of.readers; i++) fresh.push(await open(name, "r"));
    return { name, ino, out, size: Number(size), fresh, copied };
  } catch (error) {
    await close(out);
    for (const fd of fresh) await close(fd);
    await unlink(name).catch(() => {});
    throw error;
  }
}

/** Copies what was appended while the new file was being synced, up to one buffer. Returns the number of bytes. */
function copyTailSync(fd: number, staged: StagedFile): number {
  const buffer = Buffer.allocUnsafe(TAIL);
  const count = readSync(fd, buffer, 0, TAIL, staged.copied);
  const written = count > 0 ? writeSync(staged.out, buffer, 0, count) : 0;
  staged.copied += written;
  staged.size += written;
  return written;
}

async function discard(fd: number, staged: StagedFile | undefined, kept: string | undefined): Promise<void> {
  await close(fd);
  for (const one of staged?.fresh ?? []) await close(one);
  if (staged) await unlink(staged.name).catch(() => {});
  if (kept !== undefined) await unlink(kept).catch(() => {});
}

/**
 * Hard-links the old file to a hidden name. Returns undefined without hard link support; a crash may then lose late
 * writes.
 */
function hide(path: string, { copied, size, ino }: StagedFile): string | undefined {
  const name = join(dirname(path), `${hiddenPrefix(path)}${ownMark()}-${randomUUID()}-${copied}-${size}-${ino}`);
  try {
    linkSync(path, name);
    return name;
  } catch {
    return undefined;
  }
}

/** Process id, start time and a UUID; for an old file also `accounted`, `base` and `newIno`. */
const HIDDEN = /^(\d+)-(\d+)-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?:-(\d+)-(\d+)-(\d+))?$/;

function hiddenPrefix(path: string): string {
  return `.${basename(path)}.mqb-cut-`;
}

function ownMark(): string {
  const { pid, began } = thisProcess();
  return `${pid}-${began}`;
}

async function appendTo(path: string, range: FileRange): Promise<number> {
  const out = await open(path, constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT);
  try {
    return await copyRange(range, out);
  } finally {
    await close(out);
  }
}

/** Returns how many bytes were copied. */
async function copyRange({ fd, from, to = Number.MAX_SAFE_INTEGER }: FileRange, out: number): Promise<number> {
  let at = from;
  while (at < to) {
    const bytes = await readAt(fd, at, Math.min(COPY, to - at));
    if (bytes.length === 0) break;
    await writeAll(out, bytes);
    at += bytes.length;
  }
  return at - from;
}
