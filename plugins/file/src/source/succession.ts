import { randomUUID } from "node:crypto";
import { constants, linkSync, readSync, renameSync, rmSync, statSync, writeSync } from "node:fs";
import { readdir, unlink } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Clock, Logger } from "@mqb/core/plugin";
import { reasonOf } from "../errors.ts";
import { close, fstat, open, readAt, statIfThere, sync, syncDirectory, takeOver, writeAll } from "../fs-calls.ts";
import { isAlive, thisProcess } from "../process-mark.ts";

/** Bytes of an open file, `[from .. to)`; to its end where `to` is left out. */
export interface FileRange {
  readonly fd: number;
  readonly from: number;
  readonly to?: number;
}

/** What a new file is made of, and what it replaces. */
export interface Replacement {
  /** The real path. */
  readonly path: string;
  /** The file that has the path now. */
  readonly ino: bigint;
  /** The last one is a range of the present file, to its end. */
  readonly parts: readonly FileRange[];
  /** Descriptors to read the new file with. */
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
 * A file that has taken the place of another one. Whoever opened the old one before may write to it still: it is kept,
 * with a hidden name of its own, until it has been quiet, so that nothing of that is lost, also if this process dies.
 */
export class Succession {
  readonly path: string;
  /** The old file, open for reading. */
  readonly fd: number;
  readonly ino: bigint;
  /** Of the new file. */
  readonly newIno: bigint;
  /** Size of the new file before anybody else has written to it. */
  readonly base: number;
  /** The old file's bytes up to here are in the new one or were acked. Later bytes belong at `base` of the new file. */
  accounted: number;
  /** Descriptors of the new file that nobody has taken yet. */
  readonly fresh: number[];
  private readonly clock: Clock;
  private hiddenName: string | undefined;
  private size: number;
  private changed: number;

  private constructor(of: Replacement, fd: number, made: Made, hiddenName: string | undefined) {
    this.path = of.path;
    this.clock = of.clock;
    this.fd = fd;
    this.ino = of.ino;
    this.newIno = made.ino;
    this.base = made.size;
    this.fresh = made.fresh;
    this.accounted = made.copied;
    this.size = made.copied;
    this.changed = of.clock.monotonic();
    this.hiddenName = hiddenName;
  }

  /** Puts the new file in the place of the old one. Undefined when the path belongs to another file by now. */
  static async begin(of: Replacement): Promise<Succession | undefined> {
    const { path } = of;
    const fd = await open(path, "r");
    let made: Made | undefined;
    let kept: string | undefined;
    try {
      const stats = await fstat(fd);
      if (stats.ino === of.ino) {
        made = await makeFile(of, stats);
        // No awaits from the last copy to the rename, so that writers rarely get in between.
        const tail = copyTailSync(fd, made);
        kept = hide(path, made);
        if (statSync(path, { bigint: true, throwIfNoEntry: false })?.ino === of.ino) {
          renameSync(made.name, path);
          of.onRenamed?.();
          if (tail > 0) await sync(made.out);
          await syncDirectory(dirname(path));
          return new Succession(of, fd, made, kept);
        }
      }
    } catch (error) {
      await discard(fd, made, kept);
      throw error;
    } finally {
      if (made) await close(made.out);
    }
    await discard(fd, made, kept);
    return undefined;
  }

  /** The size of the old file now. */
  async look(): Promise<number> {
    const size = Number((await fstat(this.fd)).size);
    if (size !== this.size) this.changed = this.clock.monotonic();
    this.size = size;
    return size;
  }

  /** Milliseconds since the old file was last seen to grow. */
  get quiet(): number {
    return this.clock.monotonic() - this.changed;
  }

  /** Appends to the path what was written to the old file since. Returns how many bytes. */
  async rescue(): Promise<number> {
    const size = await this.look();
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

  /** Lets go of the old file. */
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
  if ((await statIfThere(target.path))?.ino !== target.ino) return false;
  const fd = await open(target.path, "r");
  const parts = [{ fd, from: 0, to: at }, late, { fd, from: at }];
  let files: Succession | undefined;
  try {
    files = await Succession.begin({ ...target, parts, readers: 0 });
  } finally {
    await close(fd);
  }
  if (!files) return false;
  await delay(QUIET_MS);
  const size = await files.look();
  if (size > files.accounted) {
    const next = { ...target, ino: files.newIno, onRenamed: () => files.account(size) };
    await splice(next, files.base, { fd: files.fd, from: files.accounted, to: size });
  }
  await files.rescue();
  await files.end();
  return true;
}

interface Made {
  readonly name: string;
  readonly ino: bigint;
  /** Open for writing. */
  readonly out: number;
  size: number;
  readonly fresh: number[];
  /** The offset in the present file up to which it was copied. */
  copied: number;
}

async function makeFile(of: Replacement, stats: Awaited<ReturnType<typeof fstat>>): Promise<Made> {
  const name = join(dirname(of.path), `${hiddenPrefix(of.path)}${ownMark()}-${randomUUID()}`);
  const out = await open(name, "wx", 0o600);
  const fresh: number[] = [];
  try {
    await takeOver(out, stats).catch((error: unknown) => {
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
function copyTailSync(fd: number, made: Made): number {
  const buffer = Buffer.allocUnsafe(TAIL);
  const count = readSync(fd, buffer, 0, TAIL, made.copied);
  const written = count > 0 ? writeSync(made.out, buffer, 0, count) : 0;
  made.copied += written;
  made.size += written;
  return written;
}

async function discard(fd: number, made: Made | undefined, kept: string | undefined): Promise<void> {
  await close(fd);
  for (const one of made?.fresh ?? []) await close(one);
  if (made) await unlink(made.name).catch(() => {});
  if (kept !== undefined) await unlink(kept).catch(() => {});
}

/** A second name for the old file; undefined on file systems without hard links, where a kill may lose its last bytes. */
function hide(path: string, { copied, size, ino }: Made): string | undefined {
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
