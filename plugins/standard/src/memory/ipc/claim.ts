import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmod, lstat, rename, rm } from "node:fs/promises";
import { connect, type Server } from "node:net";
import { dirname, join } from "node:path";
import { errors as commonErrors } from "@mqb/sdk";
import { acquireFileLock, type FileLockResult } from "@mqb/state";
import { errors } from "../../errors.ts";
import { maxSocketPathBytes } from "../address.ts";
import { unusableDirectory } from "./socket-path.ts";

const BACKLOG = 511;
/** How long to wait for another process that is opening the same socket. */
const LOCK_MS = 2_000;
const NAME_BYTES = 8;

/** A listening server with a published socket file. */
export interface Claim {
  /** Removes the socket file unless another process has replaced it. */
  release(): Promise<void>;
}

/**
 * Listens on a socket path. A stale socket file is replaced atomically, under a lock; a live socket or another kind of
 * file is an error. `onPublish` is called just before publishers can connect.
 */
export async function claim(server: Server, path: string, onPublish: () => void = () => {}): Promise<Claim> {
  if (path.startsWith("\\\\")) {
    onPublish();
    await listen(server, path);
    return { release: async () => {} };
  }
  const lock = await acquireLock(path);
  const temporaryPath = join(dirname(path), temporaryName(path));
  try {
    await assertAvailable(path);
    // Listen on a temporary name, so that publishers only find a socket that is ready and has its permissions.
    await listen(server, temporaryPath);
    return await publish(temporaryPath, path, onPublish);
  } finally {
    await lock.release();
  }
}

async function publish(temporaryPath: string, path: string, onPublish: () => void): Promise<Claim> {
  try {
    await chmod(temporaryPath, 0o600);
    const { ino, dev } = await lstat(temporaryPath);
    onPublish();
    await rename(temporaryPath, path);
    return { release: () => removeIfUnchanged(path, ino, dev) };
  } catch (cause) {
    await rm(temporaryPath, { force: true });
    throw cannotListen(path, cause);
  }
}

/** Tests for a listener by connecting and disconnecting. */
export async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ECONNREFUSED" || code === "ENOENT") return false;
    // The listener's backlog is full.
    if (code === "EAGAIN") return true;
    throw error;
  } finally {
    socket.destroy();
  }
}

async function assertAvailable(path: string): Promise<void> {
  const stats = await lstat(path).catch(() => undefined);
  if (!stats) return;
  if (!stats.isSocket())
    throw commonErrors.INVALID_CONFIG({ target: path, reason: "it exists and is not a socket; it was not replaced" });
  let live: boolean;
  try {
    live = await isListening(path);
  } catch (cause) {
    throw cannotListen(path, cause);
  }
  if (live) throw errors.IPC_IN_USE({ path });
}

async function acquireLock(path: string): Promise<{ release(): Promise<void> }> {
  let lock: FileLockResult;
  try {
    lock = await acquireFileLock(path, LOCK_MS);
  } catch (cause) {
    throw unusableDirectory(path, dirname(path), cause);
  }
  if ("holder" in lock)
    throw commonErrors.UNAVAILABLE({ target: `the socket ${path}`, reason: `it is being opened by ${lock.holder}` });
  return lock;
}

async function listen(server: Server, path: string): Promise<void> {
  server.listen({ path, backlog: BACKLOG });
  try {
    await once(server, "listening");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "EADDRINUSE") throw errors.IPC_IN_USE({ path });
    throw cannotListen(path, cause);
  }
}

function cannotListen(path: string, cause: unknown): Error {
  return commonErrors.UNAVAILABLE({ target: `the socket ${path}`, reason: "cannot listen on it" }, { cause });
}

/** Returns a name in the same directory, shortened to fit the socket path limit. */
function temporaryName(path: string): string {
  const directory = dirname(path);
  const remaining =
    maxSocketPathBytes(process.platform) - Buffer.byteLength(directory === "/" ? directory : `${directory}/`);
  return randomBytes(NAME_BYTES).toString("hex").slice(0, remaining);
}

async function removeIfUnchanged(path: string, ino: number, dev: number): Promise<void> {
  const stats = await lstat(path).catch(() => undefined);
  if (stats?.ino === ino && stats.dev === dev) await rm(path, { force: true });
}
