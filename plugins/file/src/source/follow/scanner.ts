import { type FSWatcher, watch } from "node:fs";
import { join } from "node:path";
import { isMqbError, Mutex, Notifier } from "@mqb/sdk";
import { notReadable } from "../../errors.ts";
import type { FileTable } from "./file-table.ts";
import type { FollowedFile } from "./followed-file.ts";

/** Not every file system reports changes. */
const POLL_MS = 1000;
/** A scan looks up every file, so a table with more files than this is scanned less often than at each poll. */
const FILES_PER_POLL = 1000;
const MAX_SCAN_INTERVAL_MS = 30_000;
/** The shortest time between two scans, however many files are created or renamed. */
const MIN_PAUSE_MS = 50;
/** Up to the scan interval, the pause after a scan is at least this multiple of its duration, which limits the cost of a busy folder. */
const PAUSE_FACTOR = 10;
const MAX_WATCHED_FOLDERS = 256;

/**
 * Updates a table each second, and when a file of its folders is created, renamed or deleted. It outlives a connection, so
 * that files are opened and stay open while the route waits for its target.
 *
 * A large table is updated less often. In between, each poll looks only at its active files, and watch events report the others.
 */
export class Scanner implements AsyncDisposable {
  readonly table: FileTable;
  /** Called after each scan or poll, while the table is still locked. */
  onScan: (() => Promise<void>) | undefined;
  /** Incremented whenever there may be something new to read. */
  signals = 0;
  private readonly mutex = new Mutex();
  private readonly changed: Notifier;
  private readonly watchers = new Map<string, FSWatcher>();
  private readonly onDisposed: () => void;
  private byPath: { readonly revision: number; readonly files: Map<string, FollowedFile> } | undefined;
  private failure: unknown;
  /** Unset while a scan or poll is running or waits for the lock. */
  private next: { readonly at: number; cancel(): void } | undefined;
  /** Monotonic times between which the next scan starts. An event moves it to the first. */
  private earliestAt = 0;
  private latestAt = 0;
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
    const scannedAt = clock.monotonic();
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
      const intervalMs = this.scanIntervalMs;
      this.earliestAt = clock.monotonic() + Math.min(pauseMs, intervalMs);
      this.latestAt = Math.max(scannedAt + intervalMs, this.earliestAt);
      this.schedule(intervalMs > POLL_MS ? clock.monotonic() + POLL_MS : this.latestAt);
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

  /** A drain has no watch events, and a drop folder must know which files are quiet, so both scan at each poll. */
  private get scanIntervalMs(): number {
    const { files, options } = this.table;
    if (options.isDraining || options.isDropFolder) return POLL_MS;
    return Math.min(MAX_SCAN_INTERVAL_MS, POLL_MS * Math.max(1, Math.ceil(files.length / FILES_PER_POLL)));
  }

  private get scanAt(): number {
    return this.hasMissedEvent ? this.earliestAt : this.latestAt;
  }

  /** Scans if that is due, and otherwise looks at the active files. The caller must hold the lock. */
  private async poll(isScanDue: boolean): Promise<void> {
    if (isScanDue || this.isDisposed) return await this.scan();

    const { clock, selection } = this.table.options;
    try {
      await this.table.observeActive();
      await this.onScan?.();
    } catch (error) {
      throw isMqbError(error) ? error : notReadable(selection.path, error);
    } finally {
      this.schedule(clock.monotonic() + POLL_MS);
      this.signal();
    }
  }

  /** Schedules a poll at a monotonic time, or the next scan if that is due earlier. */
  private schedule(pollAt: number): void {
    const { clock } = this.table.options;
    const isScanDue = this.scanAt <= pollAt;
    const dueAt = Math.min(pollAt, this.scanAt);
    if (this.isDisposed || (this.next && this.next.at <= dueAt)) return;

    this.next?.cancel();
    const cancel = clock.timer(Math.max(0, dueAt - clock.monotonic()), () => {
      this.next = undefined;
      this.lock(() => this.poll(isScanDue)).catch((error: unknown) => this.fail(error));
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
      if (this.next) this.schedule(this.next.at);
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
