import { randomUUID } from "node:crypto";
import { constants, linkSync, readSync, renameSync, rmSync, statSync, writeSync } from "node:fs";
import { readdir, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Clock, Logger } from "@mqb/sdk";
import { reasonOf } from "../errors.ts";
import {
  close,
  copyOwnership,
  fstat,
  open,
  readAt,
  statIfExists,
  sync,
  syncDirectory,
  withFile,
  writeAll,
} from "../fs-calls.ts";
import { isAbandoned, OWN_STAMP } from "../process-stamp.ts";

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

const COPY_BYTES = 1024 * 1024;
const TAIL_BYTES = 256 * 1024;
/** How long a writer may take between opening the file and writing to it before its bytes count as late. */
export const IDLE_MS = 50;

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
  recoveredTo: number;
  /** Unclaimed descriptors of the new file. */
  readonly newDescriptors: number[];
  private readonly clock: Clock;
  private hiddenName: string | undefined;
  private size: number;
  private changedAt: number;

  private constructor(replacement: Replacement, fd: number, staged: StagedFile, hiddenName: string | undefined) {
    this.path = replacement.path;
    this.clock = replacement.clock;
    this.fd = fd;
    this.ino = replacement.ino;
    this.newIno = staged.ino;
    this.base = staged.size;
    this.newDescriptors = staged.newDescriptors;
    this.recoveredTo = staged.copied;
    this.size = staged.copied;
    this.changedAt = replacement.clock.monotonic();
    this.hiddenName = hiddenName;
  }

  /** Replaces the old file. Returns undefined if the path names a different file by now. */
  static async begin(replacement: Replacement): Promise<FileSwap | undefined> {
    const { path } = replacement;
    const fd = await open(path, "r");
    let staged: StagedFile | undefined;
    let hiddenName: string | undefined;
    try {
      const stats = await fstat(fd);
      if (stats.ino === replacement.ino) {
        staged = await stageFile(replacement, stats);
        // No awaits from the last copy to the rename, so that writers rarely get in between.
        const tail = copyTailSync(fd, staged);
        hiddenName = linkHidden(path, staged);
        if (statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === replacement.ino) {
          renameSync(staged.name, path);
          replacement.onRenamed?.();
          if (tail > 0) await sync(staged.out);
          await syncDirectory(dirname(path));
          return new FileSwap(replacement, fd, staged, hiddenName);
        }
      }
    } catch (error) {
      await discard(fd, staged, hiddenName);
      throw error;
    } finally {
      if (staged) await close(staged.out);
    }
    await discard(fd, staged, hiddenName);
    return undefined;
  }

  /** Returns the current size of the old file. */
  async poll(): Promise<number> {
    const size = Number((await fstat(this.fd)).size);
    if (size !== this.size) this.changedAt = this.clock.monotonic();
    this.size = size;
    return size;
  }

  /** Milliseconds since the old file was last seen to grow. */
  get idleMs(): number {
    return this.clock.monotonic() - this.changedAt;
  }

  /** Appends the old file's late writes to the path and returns their size. */
  async recoverLateWrites(): Promise<number> {
    const size = await this.poll();
    if (size <= this.recoveredTo) return 0;
    const count = await appendTo(this.path, { fd: this.fd, from: this.recoveredTo });
    this.markRecovered(this.recoveredTo + count);
    return count;
  }

  /** Records, also for a recovery after a crash, that the old file's bytes up to `size` need no recovery. */
  markRecovered(size: number): void {
    this.recoveredTo = size;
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
    for (const fd of this.newDescriptors.splice(0)) await close(fd);
    await close(this.fd);
    if (this.hiddenName !== undefined) await unlink(this.hiddenName).catch(() => {});
  }
}

/**
 * Cleans up after killed processes: removes unfinished new files, and restores bytes that were written to an old file
 * during a compaction. It may replace the file, so call it before opening the file for reading.
 */
export async function recover(path: string, clock: Clock, log: Logger): Promise<void> {
  const directory = dirname(path);
  const prefix = hiddenPrefix(path);
  for (const name of await readdir(directory).catch(() => [])) {
    const [, pid, startedAt, recoveredTo, base, newIno] =
      (name.startsWith(prefix) && HIDDEN_NAME.exec(name.slice(prefix.length))) || [];
    if (pid === undefined || !isAbandoned({ pid: Number(pid), began: Number(startedAt) })) continue;
    const leftover = join(directory, name);
    if (recoveredTo !== undefined) {
      const fd = await open(leftover, "r");
      try {
        const late = { fd, from: Number(recoveredTo) };
        const count = Number((await fstat(fd)).size) - late.from;
        if (count > 0) {
          const target = { path, ino: BigInt(newIno!), clock, log, onRenamed: () => rmSync(leftover, { force: true }) };
          if (!(await splice(target, Number(base), late))) await appendTo(path, late);
          log.warn(`${path}: recovered ${count} bytes after an unclean shutdown`);
        }
      } finally {
        await close(fd);
      }
    }
    await unlink(leftover).catch(() => {});
  }
}

/** Inserts `late` at offset `at`. Returns false if the path names a different file by now. */
async function splice(target: Omit<Replacement, "parts" | "readers">, at: number, late: FileRange): Promise<boolean> {
  if ((await statIfExists(target.path))?.ino !== target.ino) return false;
  const files = await withFile(target.path, (fd) => {
    const parts = [{ fd, from: 0, to: at }, late, { fd, from: at }];
    return FileSwap.begin({ ...target, parts, readers: 0 });
  });
  if (!files) return false;
  await delay(IDLE_MS);
  const size = await files.poll();
  if (size > files.recoveredTo) {
    const next = { ...target, ino: files.newIno, onRenamed: () => files.markRecovered(size) };
    await splice(next, files.base, { fd: files.fd, from: files.recoveredTo, to: size });
  }
  await files.recoverLateWrites();
  await files.end();
  return true;
}

interface StagedFile {
  readonly name: string;
  readonly ino: bigint;
  /** Open for writing. */
  readonly out: number;
  size: number;
  readonly newDescriptors: number[];
  /** The offset in the present file up to which it was copied. */
  copied: number;
}

async function stageFile(replacement: Replacement, stats: Awaited<ReturnType<typeof fstat>>): Promise<StagedFile> {
  const name = join(dirname(replacement.path), `${hiddenPrefix(replacement.path)}${processTag()}-${randomUUID()}`);
  const out = await open(name, "wx", 0o600);
  const newDescriptors: number[] = [];
  try {
    await copyOwnership(out, stats).catch((error: unknown) => {
      replacement.log.warn(
        `${replacement.path}: mode and owner cannot be kept: ${reasonOf(error)}; other users may be locked out`,
      );
    });
    let copied = 0;
    for (const part of replacement.parts) copied = part.from + (await copyRange(part, out));
    const { size, ino } = await fstat(out);
    if (size > 0n) await sync(out);
    for (let i = 0; i < replacement.readers; i++) newDescriptors.push(await open(name, "r"));
    return { name, ino, out, size: Number(size), newDescriptors, copied };
  } catch (error) {
    await close(out);
    for (const fd of newDescriptors) await close(fd);
    await unlink(name).catch(() => {});
    throw error;
  }
}

/** Copies what was appended while the new file was being synced, up to one buffer. Returns the number of bytes. */
function copyTailSync(fd: number, staged: StagedFile): number {
  const buffer = Buffer.allocUnsafe(TAIL_BYTES);
  const count = readSync(fd, buffer, 0, TAIL_BYTES, staged.copied);
  const written = count > 0 ? writeSync(staged.out, buffer, 0, count) : 0;
  staged.copied += written;
  staged.size += written;
  return written;
}

async function discard(fd: number, staged: StagedFile | undefined, hiddenName: string | undefined): Promise<void> {
  await close(fd);
  for (const descriptor of staged?.newDescriptors ?? []) await close(descriptor);
  if (staged) await unlink(staged.name).catch(() => {});
  if (hiddenName !== undefined) await unlink(hiddenName).catch(() => {});
}

/**
 * Hard-links the old file to a hidden name. Returns undefined without hard link support; a crash may then lose late
 * writes.
 */
function linkHidden(path: string, { copied, size, ino }: StagedFile): string | undefined {
  const name = join(dirname(path), `${hiddenPrefix(path)}${processTag()}-${randomUUID()}-${copied}-${size}-${ino}`);
  try {
    linkSync(path, name);
    return name;
  } catch {
    return undefined;
  }
}

/** Process id, start time and a UUID; for an old file also `recoveredTo`, `base` and `newIno`. */
const HIDDEN_NAME = /^(\d+)-(\d+)-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}(?:-(\d+)-(\d+)-(\d+))?$/;

function hiddenPrefix(path: string): string {
  return `.${basename(path)}.mqb-cut-`;
}

function processTag(): string {
  const { pid, began: startedAt } = OWN_STAMP;
  return `${pid}-${startedAt}`;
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
    const bytes = await readAt(fd, at, Math.min(COPY_BYTES, to - at));
    if (bytes.length === 0) break;
    await writeAll(out, bytes);
    at += bytes.length;
  }
  return at - from;
}
