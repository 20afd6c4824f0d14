import { dirname } from "node:path";
import { Mutex, type OpenContext, routeKey } from "@mqb/sdk";
import type { FileModes } from "@mqb/sdk/unstable";
import { acquireFileLock } from "@mqb/state";
import { fileErrors, reasonOf } from "./errors.ts";
import { createDirectories } from "./fs-calls.ts";

/** Mutual exclusion between appending to a file and rewriting it, within one bridge. */
export class PathLock extends Mutex {
  /** Incremented when the file is replaced, so that appenders reopen it. */
  version = 0;

  override run<T>(work: () => Promise<T>): Promise<T> {
    // The closure keeps a weakly held lock alive until the work has finished.
    return super.run(work).finally(() => this);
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

/**
 * Creates the directory of a file that is rewritten in place, and excludes other processes from the file.
 * @param name The path as configured, for errors.
 */
export async function lockOutput(path: string, name: string, modes: FileModes): Promise<OutputLock> {
  const notWritable = (cause: unknown): never => {
    throw fileErrors.NOT_WRITABLE({ path: name, reason: reasonOf(cause) }, { cause });
  };
  const parents = await createDirectories(dirname(path), modes.directory).catch(notWritable);
  const lock = await acquireFileLock(path, 0).catch(notWritable);
  if ("holder" in lock) throw fileErrors.LOCKED({ path: name, holder: lock.holder });
  return { parents, release: () => lock.release() };
}

export interface OutputLock {
  /** The parents of the directories that were created for the file. */
  readonly parents: readonly string[];
  release(): Promise<void>;
}

/** The absolute files, folders and templates that the route writes. A directory or pattern source omits them, as in `mqb copy '*.csv' all.csv`. */
export const OUTPUT_PATHS = routeKey<Set<string>>("@mqb/file output paths", () => new Set());
