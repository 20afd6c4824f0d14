import { type Stats, unwatchFile, watchFile } from "node:fs";
import type { Clock } from "@mqb/core/plugin";

const POLL_MS = 500;
/** Longer than the poll interval, so that consecutive saves count as one change. */
const DEBOUNCE_MS = 600;

/**
 * Calls `onChange` after a file was written, replaced, removed or created. Polling also detects an editor's rename and
 * works on network file systems.
 * @returns A function that stops watching.
 */
export function watchForChanges(path: string, clock: Clock, onChange: () => void): () => void {
  let cancel = (): void => {};
  const listener = (now: Stats, before: Stats): void => {
    if (now.mtimeMs === before.mtimeMs && now.ino === before.ino && now.size === before.size) return;
    cancel();
    cancel = clock.timer(DEBOUNCE_MS, onChange);
  };
  watchFile(path, { interval: POLL_MS, persistent: false }, listener);
  return () => {
    unwatchFile(path, listener);
    cancel();
  };
}
