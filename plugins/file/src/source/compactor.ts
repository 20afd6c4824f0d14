import { setTimeout as wait } from "node:timers/promises";
import { Backoff, type Clock, type Logger } from "@mqb/sdk";
import { reasonOf } from "../errors.ts";
import { fstat, statIfExists } from "../fs-calls.ts";
import type { PathLock } from "../paths.ts";
import { type FileRange, FileSwap, IDLE_MS } from "./file-swap.ts";
import type { FollowedFile } from "./follow/followed-file.ts";
import type { Scanner } from "./follow/scanner.ts";

/** A consumer that removes its acked records from the front of a file. */
export interface CompactingReader {
  readonly scanner: Scanner;
  /** The entry of the file that is at the path, or was there last. */
  file: FollowedFile;
  /** The length of the prefix of that file that this reader must not remove. */
  retained: number;
  /** Returns the size of the CSV header, which is retained. If it is unknown, nothing can be removed. */
  headerLength(): number | undefined;
}

const MAX_RECHECK_MS = 1000;
/** How long a replaced file is watched for writes by a process that opened it earlier. */
const LATE_WRITE_MS = 2000;
/** The same interval when a route stops, in real time. */
const CLOSING_MS = 25;
const CLOSING_CHECKS = 40;

/**
 * Removes the records that all consumers of a path in this process have acked. This copies the remainder, so it waits
 * until at least as much can be removed. Truncating in place could lose concurrent appends, so the file is replaced
 * instead; readers finish the old file and continue in the new one.
 */
export class FileCompactor {
  /** Why the last removal failed, if it did. It makes the readers unhealthy. */
  problem: string | undefined;
  private readonly path: string;
  private readonly lock: PathLock;
  private readonly clock: Clock;
  private readonly log: Logger;
  private readonly readers = new Set<CompactingReader>();
  private running: Promise<void> = Promise.resolve();
  private warned = false;
  /** The replacement whose old file readers are still reading. */
  private swap: { readonly files: FileSwap; readonly from: number; readonly to: number } | undefined;
  /** Replaced files that are still watched for late writes. */
  private retired: FileSwap[] = [];
  private cancelCheck: (() => void) | undefined;
  private readonly recheck = new Backoff({ initialMs: IDLE_MS, maxMs: MAX_RECHECK_MS });

  /** `path` must be the real path, so that the rename does not replace a symbolic link. */
  constructor(path: string, lock: PathLock, clock: Clock, log: Logger) {
    this.path = path;
    this.lock = lock;
    this.clock = clock;
    this.log = log;
  }

  join(reader: CompactingReader): void {
    this.readers.add(reader);
  }

  /** Removes all removable records and unregisters the reader. */
  async leave(reader: CompactingReader): Promise<void> {
    if (!this.readers.has(reader)) return;
    const last = this.readers.size === 1;
    await this.run(async () => {
      await this.compactLocked(true);
      if (last) await this.finishAll();
    });
    reader.file.finishCompaction = undefined;
    this.readers.delete(reader);
  }

  /** Called after a reader's `acked` advances. Never rejects; a failed removal is retried later. */
  advanced(): Promise<void> {
    return this.run(() => this.compactLocked(false));
  }

  private run(work: () => Promise<void>): Promise<void> {
    this.running = this.running.then(async () => {
      try {
        await this.lock.run(work);
        this.problem = undefined;
      } catch (error) {
        this.problem = `acknowledged records cannot be removed from ${this.path}: ${reasonOf(error)}`;
        if (!this.warned) this.log.warn(this.problem);
        this.warned = true;
      }
    });
    return this.running;
  }

  private async compactLocked(force: boolean): Promise<void> {
    await this.whileAllPaused(async () => {
      await this.finishSwap(false);
      if (!this.swap) await this.compact(force);
    });
    await this.recoverLateWrites();
    this.scheduleCheck();
  }

  /** Runs `work` while all readers are paused. */
  private async whileAllPaused(work: () => Promise<void>): Promise<void> {
    const readers = [...this.readers];
    const from = async (index: number): Promise<void> => {
      const reader = readers[index];
      if (!reader) return await work();
      await reader.scanner.lock(() => reader.file.input.whilePaused(() => from(index + 1)));
    };
    await from(0);
  }

  private async compact(force: boolean): Promise<void> {
    const readers = [...this.readers];
    const first = readers[0];
    const fd = first?.file.input.fd;
    if (!first || fd === undefined) return;
    const stats = await fstat(fd);
    // An unlinked or renamed file is only read to its end.
    if ((await statIfExists(this.path))?.ino !== stats.ino) return;
    if (readers.some(({ file }) => file.inode !== stats.ino || !file.isOpen)) return;
    const header = first.headerLength();
    if (header === undefined) return;
    const from = Math.max(header, Math.min(...readers.map(({ retained }) => retained)));
    const to = Math.min(...readers.map(ackedPosition));
    const remaining = Number(stats.size) - to;
    if (to <= from || remaining < 0 || (!force && remaining > to - from)) return;
    await this.replace(from, to, [
      { fd, from: 0, to: from },
      { fd, from: to },
    ]);
  }

  /** `from` and `to` delimit the range to omit from the current file. */
  private async replace(
    from: number,
    to: number,
    parts: readonly FileRange[],
    onRenamed = (): void => {},
  ): Promise<void> {
    const ino = (await fstat(parts.at(-1)!.fd)).ino;
    const { path, clock, log } = this;
    const files = await FileSwap.begin({ path, ino, parts, readers: this.readers.size, clock, log, onRenamed });
    if (!files) return;
    this.lock.version += 1;
    this.swap = { files, from, to };
    this.recheck.reset();
    for (const { file } of this.readersOfOldFile(files)) file.finishCompaction = () => this.finishEarly();
  }

  /** Switches readers to the new file once the old one is fully read and idle. */
  private async finishSwap(assumeIdle: boolean): Promise<void> {
    if (!this.swap) return;
    const { files } = this.swap;
    const size = await files.poll();
    if (!assumeIdle && files.idleMs < IDLE_MS) return;
    const oldReaders = this.readersOfOldFile(files);
    if (oldReaders.some(({ file }) => file.input.position < size)) return;
    await this.switchReaders(oldReaders, size, oldReaders.length > 0 && size > files.recoveredTo);
  }

  /**
   * Moves readers from the end of the old file to the new one. With `rewrite`, the new file is replaced again, by one
   * with the unacked bytes of the old file in their place. A record may continue in the new file, so late bytes can
   * neither wait for their ack nor be appended.
   */
  private async switchReaders(readers: readonly CompactingReader[], size: number, rewrite: boolean): Promise<void> {
    const { files, from, to } = this.swap!;
    const shift = size - files.base;
    const acked = Math.max(to, Math.min(...readers.map(ackedPosition)));
    const fd = files.newDescriptors.at(-1)!;
    const parts = [
      { fd, from: 0, to: from },
      { fd, from: from + acked - to, to: files.base },
      { fd: files.fd, from: Math.max(acked, files.recoveredTo), to: size },
      { fd, from: files.base },
    ];
    const previous = this.swap;
    // If this throws, the readers stay in the old file and the next check tries again.
    if (rewrite) await this.replace(from, acked - shift, parts, () => files.markRecovered(size));
    if (this.swap === previous) {
      this.swap = undefined;
      // Another file has taken the path, so unacked bytes are appended to it.
      if (rewrite) files.markRecovered(Math.max(acked, files.recoveredTo));
    }
    this.retired.push(files);
    for (const reader of readers) {
      const { file, retained } = reader;
      await file.moveToCompacted(files.newDescriptors.pop()!, shift);
      reader.retained = retained <= from ? retained : Math.max(from, retained - (to - from));
      file.finishCompaction = this.swap && (() => this.finishEarly());
      reader.scanner.signal();
    }
  }

  private readersOfOldFile(files: FileSwap): CompactingReader[] {
    return [...this.readers].filter(({ file }) => file.inode === files.ino && file.isOpen);
  }

  /** Shortens the wait for a draining reader that has reached the end of the old file. */
  private finishEarly(): Promise<void> {
    return this.run(async () => {
      await wait(CLOSING_MS);
      await this.whileAllPaused(() => this.finishSwap(true));
      this.scheduleCheck();
    });
  }

  /** Completes all pending replacements when the last reader leaves. */
  private async finishAll(): Promise<void> {
    this.cancelCheck?.();
    this.cancelCheck = undefined;
    do {
      if (this.swap || this.retired.length > 0) await this.waitUntilIdle();
      await this.whileAllPaused(async () => {
        // A further replacement that `finishSwap` starts needs its own idle period.
        const before = this.swap;
        await this.finishSwap(true);
        if (before && this.swap === before) await this.restoreUnacked();
        if (!this.swap) await this.compact(true);
      });
    } while (this.swap);
    await this.waitUntilIdle();
    for (const files of this.retired.splice(0)) {
      try {
        await files.recoverLateWrites();
      } finally {
        await files.end();
      }
    }
  }

  private async waitUntilIdle(): Promise<void> {
    const all = this.swap ? [...this.retired, this.swap.files] : this.retired;
    for (let checks = 0; checks < CLOSING_CHECKS; checks++) {
      const before = await sizes(all);
      await wait(CLOSING_MS);
      if ((await sizes(all)) === before) return;
    }
  }

  /** Inserts the old file's unacked bytes before the bytes that other processes appended to the new one. */
  private async restoreUnacked(): Promise<void> {
    const { files, to } = this.swap!;
    const size = await files.poll();
    const oldReaders = this.readersOfOldFile(files);
    const isCurrent = size === files.recoveredTo && oldReaders.every((reader) => ackedPosition(reader) <= to);
    await this.switchReaders(oldReaders, size, oldReaders.length > 0 && !isCurrent);
  }

  /** Recovers bytes that were written to an old file after its idle period. */
  private async recoverLateWrites(): Promise<void> {
    for (const files of [...this.retired]) {
      await files.recoverLateWrites();
      if (files.idleMs < LATE_WRITE_MS) continue;
      this.retired.splice(this.retired.indexOf(files), 1);
      await files.end();
    }
  }

  private scheduleCheck(): void {
    if (this.cancelCheck || (!this.swap && this.retired.length === 0)) return;
    const delayMs = this.swap ? this.recheck.next() : LATE_WRITE_MS;
    this.cancelCheck = this.clock.timer(delayMs, () => {
      this.cancelCheck = undefined;
      if (this.readers.size > 0) void this.advanced();
    });
  }
}

function ackedPosition({ file }: CompactingReader): number {
  return file.acked.offset - file.shift;
}

async function sizes(all: readonly FileSwap[]): Promise<string> {
  return (await Promise.all(all.map((files) => files.poll()))).join();
}
