import { statSync } from "node:fs";
import type { Clock } from "@mqb/core/plugin";

const POLL_MS = 500;

/** A path, and its `versionOf` when it was read. */
export type WatchedFile = readonly [path: string, version: string];

/** Changes when a file is written, replaced, removed or created. It follows links, such as those that Kubernetes swaps. */
export function versionOf(path: string): string {
  try {
    const { ino, size, mtimeMs } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  } catch {
    return "";
  }
}

/**
 * Calls `onChange` when files have changed and then stayed the same for one interval, so that consecutive saves count as one
 * change. Polling also works on network file systems.
 * @param files Returns the files to watch, at each poll.
 * @returns A function that stops watching.
 */
export function watchFiles(files: () => readonly WatchedFile[], clock: Clock, onChange: () => void): () => void {
  let seen = new Map<string, string>();
  let isPending = false;
  const poll = (): void => {
    const watched = files();
    const current = new Map(watched.map(([path]) => [path, versionOf(path)]));
    const hasChanged = watched.some(([path, version]) => current.get(path) !== (seen.get(path) ?? version));
    if (isPending && !hasChanged) onChange();
    isPending = hasChanged;
    seen = current;
    cancel = clock.timer(POLL_MS, poll);
  };
  let cancel = clock.timer(POLL_MS, poll);
  return () => cancel();
}
