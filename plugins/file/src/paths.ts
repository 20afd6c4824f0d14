import type { OpenContext } from "@mqb/sdk";

/** Mutual exclusion between appending to a file and rewriting it, within one bridge. */
export class PathLock {
  /** Incremented when the file is replaced, so that appenders reopen it. */
  version = 0;
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const run = this.last.then(work, work);
    // The closure keeps a weakly held lock alive until the work has finished.
    const retain = (): PathLock => this;
    this.last = run.then(retain, retain);
    return run;
  }
}

/** Returns the lock of a real path. It is held weakly, because a templated sink can write any number of paths. */
export function pathLock(context: Pick<OpenContext, "local">, realPath: string): PathLock {
  const { locks, registry } = context.local("file:locks", () => {
    const all = new Map<string, WeakRef<PathLock>>();
    const evict = (path: string): void => void (all.get(path)?.deref() ?? all.delete(path));
    return { locks: all, registry: new FinalizationRegistry(evict) };
  });
  const existing = locks.get(realPath)?.deref();
  if (existing) return existing;
  const lock = new PathLock();
  locks.set(realPath, new WeakRef(lock));
  registry.register(lock, realPath);
  return lock;
}

/** The absolute paths that the route writes. A directory or pattern source omits them, as in `mqb copy '*.csv' all.csv`. */
export function outputPaths(context: Pick<OpenContext, "local" | "route">): Set<string> {
  return context.local(`file:outputs:${context.route}`, () => new Set());
}
