import { constants } from "node:fs";
import { type FileHandle, open, rm, stat } from "node:fs/promises";
import { createRequire } from "node:module";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { backoffDelay } from "@mqb/core/plugin";

/** An acquired lock, whose `release` is idempotent, or a description of the process that holds it. */
export type FileLockResult = { release(): Promise<void> } | { readonly holder: string };

type TryLock = (fd: number) => boolean;

/** A fallback lock expires this long after its last heartbeat. */
const STALE_MS = 10_000;
const BACKOFF = { initialMs: 2, maxMs: 50, jitter: 1 };
const UNKNOWN_HOLDER = { holder: "another process" };

let native: { tryLock?: TryLock } | undefined;

/**
 * Acquires an exclusive operating-system lock on `<path>.lock`. It also excludes other callers in this process and ends
 * when the process exits. Platforms without the native addon use a lock directory with a heartbeat instead.
 *
 * @param waitMs Maximum wait for the holder. The fallback adds the time that an abandoned lock takes to expire.
 * @throws The file system error if the lock cannot be created.
 */
export async function acquireFileLock(path: string, waitMs: number): Promise<FileLockResult> {
  native ??= loadAddon();
  const { tryLock } = native;
  const lockPath = `${path}.lock`;
  const deadline = performance.now() + waitMs + (tryLock ? 0 : STALE_MS);
  for (let retries = 0; ; retries++) {
    const result = await (tryLock ? tryNativeLock(lockPath, tryLock) : tryFallbackLock(lockPath));
    if ("release" in result) {
      let released: Promise<void> | undefined;
      return { release: () => (released ??= result.release()) };
    }
    if (performance.now() >= deadline) return result;
    await sleep(1 + backoffDelay(BACKOFF, retries));
  }
}

function loadAddon(): { tryLock?: TryLock } {
  try {
    return createRequire(import.meta.url)("fs-native-extensions") as { tryLock: TryLock };
  } catch {
    // No prebuilt binary for this platform.
    return {};
  }
}

async function tryNativeLock(path: string, tryLock: TryLock): Promise<FileLockResult> {
  let file: FileHandle;
  try {
    file = await open(path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW);
  } catch (error) {
    // A process that uses the fallback shares this volume.
    if ((error as NodeJS.ErrnoException).code === "EISDIR") return tryFallbackLock(path);
    throw error;
  }
  let acquired = false;
  try {
    if (!tryLock(file.fd)) {
      const holder = await file.readFile("utf8").catch(() => "");
      return /^process \d+ on [\w.-]+$/.test(holder) ? { holder } : UNKNOWN_HOLDER;
    }
    // The previous holder may have unlinked the file after it was opened here; a lock on that inode excludes no one.
    const current = await stat(path, { bigint: true }).catch(() => undefined);
    if (current?.ino !== (await file.stat({ bigint: true })).ino) return UNKNOWN_HOLDER;
    await file.truncate();
    await file.writeFile(`process ${process.pid} on ${hostname()}`);
    acquired = true;
    return {
      async release() {
        try {
          await rm(path, { force: true });
        } finally {
          await file.close();
        }
      },
    };
  } finally {
    if (!acquired) await file.close();
  }
}

/** If the lock is taken over after missed heartbeats, the library throws an uncaught error, which stops this writer. */
export async function tryFallbackLock(path: string): Promise<FileLockResult> {
  const { default: lockfile } = await import("proper-lockfile");
  try {
    return { release: await lockfile.lock(path, { lockfilePath: path, realpath: false, stale: STALE_MS }) };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ELOCKED") return UNKNOWN_HOLDER;
    if (code === "ENOTDIR") return { holder: `a process on another platform (remove ${path} if it has exited)` };
    throw error;
  }
}
