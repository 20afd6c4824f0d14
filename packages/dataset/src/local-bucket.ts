import { randomInt } from "node:crypto";
import type { BigIntStats } from "node:fs";
import { link, mkdir, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { type FileModes, fileModes } from "@mqb/sdk";
import { type Bucket, type BucketOptions, compareKeys, type ObjectInfo } from "./bucket.ts";
import { ignoring, statusOf } from "./status.ts";

/** Files that this sink or a `file` sink is still writing. */
const STAGING = /\.[^.]*#\d+$|^\.stage-/;
const NO_HARD_LINKS: readonly unknown[] = ["EPERM", "ENOTSUP", "EOPNOTSUPP", "ENOSYS"];

/** The local file system. A key is an absolute path without its leading slash. Writes are always create-only. */
export function openLocal({ fsync, local }: BucketOptions): Bucket {
  return {
    list,
    async stat(key) {
      const stats = await stat(pathOf(key), { bigint: true }).catch(ignoring("ENOENT"));
      return stats?.isFile() ? infoOf(key, stats) : undefined;
    },
    async read({ key, version }, start, end) {
      const file = await open(pathOf(key));
      try {
        if (infoOf(key, await file.stat({ bigint: true })).version !== version) throw new Error("the file has changed");
        return file.createReadStream({ start, end: end - 1, highWaterMark: end - start });
      } catch (error) {
        await file.close();
        throw error;
      }
    },
    async write(key, bytes) {
      local?.assertWritable?.(pathOf(key));
      return await create(pathOf(key), bytes, fsync !== "off", fileModes(local ?? {}));
    },
    delete: (key) => rm(pathOf(key), { force: true }),
  };
}

function pathOf(key: string): string {
  return process.platform === "win32" ? key : `/${key}`;
}

function infoOf(key: string, { size, ino, mtimeNs, mtimeMs }: BigIntStats): ObjectInfo {
  return { key, size: Number(size), version: `${ino}-${mtimeNs}-${size}`, modifiedMs: Number(mtimeMs) };
}

/** Follows symbolic links to files, but not to directories, which could form a cycle. */
async function* list(directory: string, after = ""): AsyncGenerator<ObjectInfo> {
  const keys = (await readdir(pathOf(directory), { withFileTypes: true }))
    .filter((entry) => entry.isDirectory() || !STAGING.test(entry.name))
    .map((entry) => `${directory}${entry.name}${entry.isDirectory() ? "/" : ""}`)
    .filter((key) => compareKeys(key, after) > 0 || (key.endsWith("/") && after.startsWith(key)))
    .sort(compareKeys);
  for (const key of keys) {
    if (key.endsWith("/")) yield* list(key, after);
    else {
      const stats = await stat(pathOf(key), { bigint: true }).catch(ignoring("ENOENT"));
      if (stats?.isFile()) yield infoOf(key, stats);
    }
  }
}

async function create(path: string, bytes: Buffer, durable: boolean, modes: FileModes): Promise<string | undefined> {
  const firstCreated = await mkdir(dirname(path), { recursive: true, mode: modes.directory });
  const staging = `${path}#${randomInt(2 ** 47)}`;
  let created: boolean;
  try {
    const file = await open(staging, "wx", modes.file);
    try {
      await file.writeFile(bytes);
      if (durable) await file.datasync();
    } finally {
      await file.close();
    }
    created = await linkOnce(staging, path);
  } finally {
    await rm(staging, { force: true });
  }
  // Windows cannot sync a directory.
  if (durable && process.platform !== "win32") {
    for (let directory = dirname(path); ; directory = dirname(directory)) {
      const handle = await open(directory);
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
      if (directory.length <= dirname(firstCreated ?? path).length) break;
    }
  }
  return created ? "" : undefined;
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
