import { randomUUID } from "node:crypto";
import type { BigIntStats } from "node:fs";
import { link, mkdir, open, readdir, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname, resolve, sep } from "node:path";
import { fileModes } from "@mqb/sdk/unstable";
import { acquireFileLock, syncDirectory } from "@mqb/state";
import {
  ABANDONED_MS,
  type Bucket,
  type BucketOptions,
  compareKeys,
  type ObjectInfo,
  STATE_FOLDER,
  type Staging,
} from "./bucket.ts";
import { ignoring, statusOf } from "./status.ts";

const STAGING = /\.[^.]*#\d+$|^\.stage-/;
const STAGING_PREFIX = ".stage-";
/** The age at which the staging file of a single `write` is abandoned. */
const STALE_WRITE_MS = 60_000;
const LOCK_WAIT_MS = 10_000;
const NO_HARD_LINKS: readonly unknown[] = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** The local file system. A key is an absolute path without its leading slash. */
export function openLocal(options: BucketOptions): Bucket {
  return {
    list: (directory, after = "", _signal, accepts = () => true) => list(directory, after, accepts, []),
    async stat(key) {
      const stats = await stat(pathOf(key), { bigint: true }).catch(ignoring("ENOENT", "ENOTDIR"));
      return stats?.isFile() ? infoOf(key, stats) : undefined;
    },
    async read({ key, version, size }, start, end) {
      const file = await open(pathOf(key));
      try {
        const stats = await file.stat({ bigint: true });
        // Appending, as to a log, leaves the requested bytes as they were.
        const hasGrown = version.startsWith(`${stats.ino}-`) && stats.size > size;
        if (infoOf(key, stats).version !== version && !hasGrown) throw new Error("the file has changed");
        return file.createReadStream({ start, end: end - 1, highWaterMark: end - start });
      } catch (error) {
        await file.close();
        throw error;
      }
    },
    async write(key, bytes, ifVersion) {
      const path = pathOf(key);
      options.local?.assertWritable?.(path);
      const staging = `${dirname(path)}/${STAGING_PREFIX}${randomUUID()}`;
      try {
        const { version } = infoOf(key, await createFile(staging, [bytes], options));
        const isWritten = await (ifVersion === null ? linkOnce(staging, path) : replace(staging, key, ifVersion));
        try {
          if (options.fsync !== "off") await syncDirectory(dirname(path));
        } catch (error) {
          // A listing must not take a name that may not survive a power failure for a stored one.
          if (isWritten && ifVersion === null) await rm(path, { force: true });
          throw error;
        }
        return isWritten ? version : undefined;
      } finally {
        await rm(staging, { force: true }).catch(() => {});
      }
    },
    staging: (root) => localStaging(pathOf(root), options),
    delete: (key) => rm(pathOf(key), { force: true }),
  };
}

/** Whether a file name is that of a file that this sink or a `file` sink is still writing. */
export function isStagingName(name: string): boolean {
  return STAGING.test(name);
}

/** Returns the key of a path, without a trailing slash. */
export function localKey(baseDir: string, path: string): string {
  return resolve(baseDir, path)
    .replaceAll(sep, "/")
    .replace(/^\/+|\/+$/g, "");
}

function pathOf(key: string): string {
  return process.platform === "win32" ? key : `/${key}`;
}

/** `mv` and `cp -p` preserve the modification time, so the time of the last change tells when a file arrived. */
function infoOf(key: string, { size, ino, mtimeNs, ctimeMs }: BigIntStats): ObjectInfo {
  return { key, size: Number(size), version: `${ino}-${mtimeNs}-${size}`, modifiedMs: Number(ctimeMs) };
}

/**
 * Follows symbolic links, except those that form a cycle.
 * @param parents The real paths of the directories that are being listed.
 */
async function* list(
  directory: string,
  after: string,
  accepts: (key: string) => boolean,
  parents: readonly string[],
): AsyncGenerator<ObjectInfo> {
  // A subdirectory may be removed during the listing.
  const real = await realpath(pathOf(directory)).catch(parents.length > 0 ? ignoring("ENOENT") : ignoring());
  if (real === undefined || parents.includes(real)) return;
  const keys: string[] = [];
  for (const entry of await readdir(real, { withFileTypes: true })) {
    const key = directory + entry.name;
    const target = entry.isSymbolicLink() ? await stat(pathOf(key)).catch(() => undefined) : entry;
    if (target?.isDirectory()) keys.push(`${key}/`);
    // A broken link stands for a file that would be missing from the result.
    else if (!target && accepts(key)) throw new Error(`the link ${pathOf(key)} is broken`);
    else if (!isStagingName(entry.name)) keys.push(key);
  }
  const isAfter = (key: string): boolean => compareKeys(key, after) > 0 || (key.endsWith("/") && after.startsWith(key));
  for (const key of keys.filter((one) => isAfter(one) && accepts(one)).sort(compareKeys)) {
    if (key.endsWith("/")) yield* list(key, after, accepts, [...parents, real]);
    else {
      const stats = await stat(pathOf(key), { bigint: true }).catch(ignoring("ENOENT"));
      if (stats?.isFile()) yield infoOf(key, stats);
    }
  }
}

/** A token is the name of a file in the state folder. */
function localStaging(root: string, options: BucketOptions): Staging {
  const folder = root + STATE_FOLDER;
  const stagedPath = (token: string): string => folder + STAGING_PREFIX + encodeURIComponent(token);
  return {
    async stage(key, content) {
      options.local?.assertWritable?.(pathOf(key));
      const token = randomUUID();
      try {
        await createFile(stagedPath(token), content.parts(), options);
      } catch (error) {
        await rm(stagedPath(token), { force: true }).catch(() => {});
        throw error;
      }
      return token;
    },
    async publish(key, token) {
      const path = pathOf(key);
      options.local?.assertWritable?.(path);
      await createDirectory(dirname(path), options);
      const isRenamed = await rename(stagedPath(token), path).then(() => true, ignoring("ENOENT"));
      // An earlier attempt may have ended between the two steps.
      if (options.fsync !== "off") await syncDirectory(dirname(path));
      return isRenamed === true;
    },
    discard: (_key, token) => rm(stagedPath(token), { force: true }),
    async sweep(now) {
      await removeStaged(root, now - STALE_WRITE_MS);
      await removeStaged(folder, now - ABANDONED_MS);
    },
  };
}

async function removeStaged(directory: string, before: number): Promise<void> {
  for (const name of (await readdir(directory).catch(ignoring("ENOENT"))) ?? []) {
    if (!name.startsWith(STAGING_PREFIX)) continue;
    const stats = await stat(directory + name).catch(ignoring("ENOENT"));
    if (stats && stats.mtimeMs < before) await rm(directory + name, { force: true });
  }
}

async function createDirectory(path: string, { fsync, local }: BucketOptions): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: fileModes(local ?? {}).directory });
  if (first === undefined || fsync === "off") return;
  for (let created = path; created.length >= first.length; created = dirname(created))
    await syncDirectory(dirname(created));
}

async function createFile(
  path: string,
  parts: Iterable<Buffer> | AsyncIterable<Buffer>,
  options: BucketOptions,
): Promise<BigIntStats> {
  await createDirectory(dirname(path), options);
  const file = await open(path, "wx", fileModes(options.local ?? {}).file);
  try {
    for await (const part of parts) await file.writeFile(part);
    if (options.fsync !== "off") await file.datasync();
    return await file.stat({ bigint: true });
  } finally {
    await file.close();
  }
}

/** Replaces a file if it has this version, or any version if that is `undefined`. */
async function replace(staging: string, key: string, version: string | undefined): Promise<boolean> {
  const path = pathOf(key);
  const lock = await acquireFileLock(path, LOCK_WAIT_MS);
  if ("holder" in lock) throw new Error(`${path} is locked by ${lock.holder}`);
  try {
    const stats = await stat(path, { bigint: true }).catch(ignoring("ENOENT"));
    if (version !== undefined && (!stats || infoOf(key, stats).version !== version)) return false;
    await rename(staging, path);
    return true;
  } finally {
    await lock.release();
  }
}

async function linkOnce(staging: string, path: string): Promise<boolean> {
  try {
    await link(staging, path);
  } catch (error) {
    if (statusOf(error) === "EEXIST") return false;
    if (!NO_HARD_LINKS.includes(statusOf(error))) throw error;
    if (await stat(path).catch(ignoring("ENOENT"))) return false;
    await rename(staging, path);
  }
  return true;
}
