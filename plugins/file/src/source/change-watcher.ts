import { type FSWatcher, watch } from "node:fs";
import { type Clock, Notifier } from "@mqb/sdk";
import { idleBackoff } from "@mqb/sdk/unstable";

/** Poll interval, because not every file system reports changes. */
export const POLL_MS = 250;
/** The interval for a file that has been idle for about a minute. */
const MAX_POLL_MS = 5000;

/** Waits until a file may have changed. */
export class ChangeWatcher {
  private readonly path: string;
  private readonly notifier: Notifier;
  private readonly onRenamed: () => void;
  private watcher: FSWatcher | undefined;
  private changed = false;
  private readonly backoff = idleBackoff(POLL_MS, MAX_POLL_MS);

  /** `onRenamed` is called immediately when the file may have been renamed or deleted. */
  constructor(path: string, clock: Clock, onRenamed: () => void) {
    this.path = path;
    this.notifier = new Notifier(clock);
    this.onRenamed = onRenamed;
  }

  /** Starts watching the file that is currently at the path. A later change resolves the next `wait` immediately. */
  listen(): void {
    this.watcher?.close();
    try {
      this.watcher = watch(this.path, { persistent: false }, (event) => {
        if (event === "rename") this.onRenamed();
        this.signal();
      });
      this.watcher.on("error", () => this.unlisten());
    } catch {
      // Fall back to polling if the file is missing or cannot be watched.
      this.watcher = undefined;
    }
  }

  get listening(): boolean {
    return this.watcher !== undefined;
  }

  /** Resolves on a change since the last call, after the poll interval, or on abort. */
  async wait(signal: AbortSignal): Promise<void> {
    if (!this.changed) await this.notifier.wait(signal, this.watcher ? this.backoff.next() : POLL_MS);
    this.changed = false;
  }

  /** Returns to the shortest interval, because the file has changed. */
  reset(): void {
    this.backoff.reset();
  }

  /** Resolves the current or next `wait`. */
  signal(): void {
    this.changed = true;
    this.reset();
    this.notifier.notify();
  }

  close(): void {
    this.unlisten();
    this.notifier.notify();
  }

  private unlisten(): void {
    this.watcher?.close();
    this.watcher = undefined;
  }
}
