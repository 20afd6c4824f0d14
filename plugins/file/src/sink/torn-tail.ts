import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { endOfLast, fstat, truncateAppended, withFile } from "../fs-calls.ts";
import { isAbandoned, OWN_STAMP, type ProcessStamp } from "../process-stamp.ts";

/** An append in progress: the process, the inode, the previous size and the length. */
interface Append extends ProcessStamp {
  readonly ino: string;
  readonly size: number;
  readonly length: number;
}

const SETTLE_MS = 20;
const MARK_LENGTH = 128;
/** The name is predictable, so symbolic links are not followed. */
const MARK_FLAGS = fs.constants.O_WRONLY | fs.constants.O_CREAT | fs.constants.O_TRUNC | (fs.constants.O_NOFOLLOW ?? 0);

/**
 * A hidden file that records each write before it happens. After a crash, it identifies a partial record, which would
 * otherwise be merged with the next appended record. It is removed on a clean close.
 */
export class TailMark {
  private readonly path: string;
  private fd: number | undefined;
  private unusable = false;

  constructor(path: string) {
    this.path = markPathOf(path);
  }

  /**
   * Called before every write. Synchronous, because the call is much cheaper than a round trip through the thread pool.
   */
  begin(ino: bigint, size: number, length: number): void {
    if (this.unusable) return;
    try {
      this.fd ??= fs.openSync(this.path, MARK_FLAGS, 0o600);
      const { pid, began } = OWN_STAMP;
      const append: Append = { pid, began, ino: String(ino), size, length };
      fs.writeSync(this.fd, JSON.stringify(append).padEnd(MARK_LENGTH), 0);
    } catch {
      // Appending still works if the directory is read-only.
      this.unusable = true;
    }
  }

  end(): void {
    if (this.fd === undefined) return;
    fs.closeSync(this.fd);
    this.fd = undefined;
    fs.rmSync(this.path, { force: true });
  }
}

/**
 * Truncates an unfinished write to its last complete record, or entirely if `terminator` is undefined (compressed
 * data). Does nothing unless the mark of an exited process matches this write. Returns the number of bytes removed.
 */
export async function truncateTornTail(path: string, fd: number, terminator: Uint8Array | undefined): Promise<number> {
  const before = findTornWrite(readMark(path), await fstat(fd));
  if (!before) return 0;
  // A live writer in another pid namespace would make progress during this wait.
  await wait(SETTLE_MS);
  const stats = await fstat(fd);
  const mark = findTornWrite(readMark(path), stats);
  if (!mark || mark.size !== before.size || Number(stats.size) - before.writtenBytes !== mark.size) return 0;
  const validSize = terminator ? await lastRecordEnd(path, mark.size, Number(stats.size), terminator) : mark.size;
  await truncateAppended(fd, path, validSize);
  fs.rmSync(markPathOf(path), { force: true });
  return Number(stats.size) - validSize;
}

function findTornWrite(
  mark: Append | undefined,
  stats: fs.BigIntStats,
): (Append & { readonly writtenBytes: number }) | undefined {
  if (!mark || mark.ino !== String(stats.ino) || !isAbandoned(mark)) return undefined;
  const writtenBytes = Number(stats.size) - mark.size;
  return writtenBytes > 0 && writtenBytes < mark.length ? { ...mark, writtenBytes } : undefined;
}

/**
 * Returns the end of the last record in `[from, to)`, or `from`. Reopens the file, because appenders are write-only.
 */
async function lastRecordEnd(path: string, from: number, to: number, terminator: Uint8Array): Promise<number> {
  return (await withFile(path, (fd) => endOfLast(fd, terminator, from, to))) ?? from;
}

function readMark(path: string): Append | undefined {
  try {
    const mark = JSON.parse(fs.readFileSync(markPathOf(path), "utf8")) as Partial<Append> | null;
    const { pid, began: startedAt, ino, size, length } = mark ?? {};
    const hasValidNumbers = [pid, startedAt, size, length].every(
      (value) => Number.isSafeInteger(value) && (value as number) >= 0,
    );
    return hasValidNumbers && typeof ino === "string" ? (mark as Append) : undefined;
  } catch {
    return undefined;
  }
}

function markPathOf(path: string): string {
  return join(dirname(path), `.${basename(path)}.mqb-tail`);
}
