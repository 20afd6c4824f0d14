import { type FSWatcher, watch } from "node:fs";
import { join } from "node:path";
import { isMqbError, Mutex, Notifier } from "@mqb/sdk";
import { notReadable } from "../../errors.ts";
import type { FileTable } from "./file-table.ts";
import type { FollowedFile } from "./followed-file.ts";

/** Not every file system reports changes. */
const POLL_MS = 1000;
/** The shortest time between two scans, however many files are created or renamed. */
const MIN_PAUSE_MS = 50;
/** Up to `POLL_MS`, the pause after a scan is at least this multiple of its duration, which limits the cost of a busy folder. */
const PAUSE_FACTOR = 10;
const MAX_WATCHED_FOLDERS = 256;

/**
 * Updates a table each second, and when a file of its folders is created, renamed or deleted. It outlives a connection, so
 * that files are opened and stay open while the route waits for its target.
 */
export class Scanner implements AsyncDisposable {
  readonly table: FileTable;
  /** Called after each scan, while the table is still locked. */
  onScan: (() => Promise<void>) | undefined;
  /** Incremented whenever there may be something new to read. */
  signals = 0;
  private readonly mutex = new Mutex();
  private readonly changed: Notifier;
  private readonly watchers = new Map<string, FSWatcher>();
  private readonly onDisposed: () => void;
  private byPath: { readonly revision: number; readonly files: Map<string, FollowedFile> } | undefined;
  private failure: unknown;
  /** Unset while a scan is running or waits for the lock. */
  private next: { readonly at: number; cancel(): void } | undefined;
  private earliestAt = 0;
  private hasMissedEvent = false;
  private isDisposed = false;

  /** @param onDisposed Called before the descriptors are closed. */
  constructor(table: FileTable, onDisposed: () => void) {
    this.table = table;
    this.onDisposed = onDisposed;
    this.changed = new Notifier(table.options.clock);
  }

  /** Runs `work` while nothing else uses the table. */
  lock<T>(work: () => Promise<T>): Promise<T> {
    return this.mutex.run(work);
  }

  /** Updates the table now, and schedules the next scan. The caller must hold the lock. */
  async scan(): Promise<void> {
    if (this.isDisposed) return;

    const { clock, selection } = this.table.options;
    const pollAt = clock.monotonic() + POLL_MS;
    const startedAt = performance.now();
    this.next?.cancel();
    this.next = undefined;
    this.hasMissedEvent = false;
    try {
      await this.table.update();
      this.watchFolders();
      await this.onScan?.();
    } catch (error) {
      throw isMqbError(error) ? error : notReadable(selection.path, error);
    } finally {
      const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (performance.now() - startedAt));
      this.earliestAt = clock.monotonic() + Math.min(pauseMs, POLL_MS);
      this.schedule(this.hasMissedEvent ? 0 : pollAt);
      this.signal();
    }
  }

  /** Remembers a failure of background work for `takeFailure`. */
  fail(error: unknown): void {
    this.failure ??= error;
    this.signal();
  }

  /** Returns the first failure since the last call, if any. */
  takeFailure(): unknown {
    const { failure } = this;
    this.failure = undefined;
    return failure;
  }

  signal(): void {
    this.signals += 1;
    this.changed.notify();
  }

  /** Resolves when `signals` differs from `seen`. */
  async waitForSignal(seen: number): Promise<void> {
    if (this.signals === seen) await this.changed.wait();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.isDisposed) return;

    this.isDisposed = true;
    this.next?.cancel();
    this.onDisposed();
    await this.lock(async () => {
      for (const watcher of this.watchers.values()) watcher.close();
      await this.table.close();
    });
  }

  /** @param at A monotonic time, which is postponed to `earliestAt`. */
  private schedule(at: number): void {
    const { clock } = this.table.options;
    const dueAt = Math.max(at, this.earliestAt);
    if (this.isDisposed || (this.next && this.next.at <= dueAt)) return;

    this.next?.cancel();
    const cancel = clock.timer(Math.max(0, dueAt - clock.monotonic()), () => {
      this.next = undefined;
      this.lock(() => this.scan()).catch((error: unknown) => this.fail(error));
    });
    this.next = { at: dueAt, cancel };
  }

  private watchFolders(): void {
    const { folders, options } = this.table;
    if (options.isDraining) return;

    for (const [folder, watcher] of this.watchers) {
      if (folders.has(folder)) continue;
      watcher.close();
      this.watchers.delete(folder);
    }

    for (const folder of folders) {
      if (this.watchers.has(folder) || this.watchers.size >= MAX_WATCHED_FOLDERS) continue;
      try {
        const watcher = watch(folder, { persistent: false }, (event, name) => this.onEvent(event, folder, name));
        watcher.on("error", () => this.watchers.delete(folder));
        this.watchers.set(folder, watcher);
      } catch {
        // Polling covers a folder that cannot be watched.
      }
    }
  }

  /** A write needs no scan, only a look at the written file. */
  private onEvent(event: string, folder: string, name: string | null): void {
    if (event === "rename" || name === null) {
      this.hasMissedEvent = true;
      if (this.next) this.schedule(0);
      return;
    }

    const { files, revision } = this.table;
    if (this.byPath?.revision !== revision)
      this.byPath = { revision, files: new Map(files.map((file) => [file.path, file])) };

    const file = this.byPath.files.get(join(folder, name));
    if (!file) return;
    file.isTouched = true;
    this.signal();
  }
}
