import { type FSWatcher, watch } from "node:fs";
import type { Clock } from "@mqb/core/plugin";

/** Poll interval, because not every file system reports changes. */
export const POLL_MS = 250;

/** Waits until a file may have changed. */
export class ChangeWatcher {
  private readonly path: string;
  private readonly clock: Clock;
  private readonly renamed: () => void;
  private watcher: FSWatcher | undefined;
  private changed = false;
  private wake: (() => void) | undefined;

  /** `renamed` is called immediately when the file may have been renamed or deleted. */
  constructor(path: string, clock: Clock, renamed: () => void) {
    this.path = path;
    this.clock = clock;
    this.renamed = renamed;
  }

  /** Starts watching the file that is currently at the path. A later change resolves the next `wait` immediately. */
  listen(): void {
    this.watcher?.close();
    try {
      this.watcher = watch(this.path, { persistent: false }, (event) => {
        if (event === "rename") this.renamed();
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
    if (!this.changed && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const finish = (): void => {
          cancel();
          signal.removeEventListener("abort", finish);
          this.wake = undefined;
          resolve();
        };
        const cancel = this.clock.timer(POLL_MS, finish);
        signal.addEventListener("abort", finish, { once: true });
        this.wake = finish;
      });
    }
    this.changed = false;
  }

  /** Resolves the current or next `wait`. */
  signal(): void {
    this.changed = true;
    this.wake?.();
  }

  close(): void {
    this.unlisten();
    this.wake?.();
  }

  private unlisten(): void {
    this.watcher?.close();
    this.watcher = undefined;
  }
}
