import type { BigIntStats } from "node:fs";
import { readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Logger } from "@mqb/sdk";
import { close, open, statIfExists } from "../fs-calls.ts";
import { compareIdentity, type FileIdentity, hasBirthTime } from "./identity.ts";

const MAX_SIBLINGS = 10_000;

/** Finds the file of a stored position after it was renamed within its directory. */
export async function findRenamed(path: string, identity: FileIdentity): Promise<number | undefined> {
  for (const { name, stats } of await siblings(path, () => true)) {
    if (String(stats.ino) !== identity.ino) continue;
    const fd = await open(name, "r").catch(() => undefined);
    if (fd === undefined) continue;
    if ((await compareIdentity(identity, fd)) === "same") return fd;
    await close(fd);
  }
  return undefined;
}

/**
 * Warns about files that were rotated through the path without being observed. They are recognized by name (`path.1`,
 * `path-2026…`) and birth time.
 */
export async function warnAboutSkippedFiles(
  path: string,
  before: BigIntStats,
  after: BigIntStats,
  log: Logger,
): Promise<void> {
  if (!hasBirthTime(before)) return;
  const baseName = basename(path);
  const rotated = await siblings(
    path,
    (name) => name.startsWith(baseName) && /^[.-]\d/.test(name.slice(baseName.length)),
  );
  for (const { name, stats } of rotated) {
    if (sameInode(stats, before) || sameInode(stats, after) || stats.size === 0n) continue;
    if (stats.birthtimeNs < before.birthtimeNs || stats.birthtimeNs > after.birthtimeNs) continue;
    log.warn(
      `${path} was replaced more than once between checks: ${name} is NOT read; read it with a route of its own (mode: consume)`,
    );
  }
}

export function sameInode(a: BigIntStats, b: BigIntStats): boolean {
  return a.ino === b.ino && a.dev === b.dev;
}

async function siblings(
  path: string,
  include: (name: string) => boolean,
): Promise<{ readonly name: string; readonly stats: BigIntStats }[]> {
  const directory = dirname(path);
  const baseName = basename(path);
  const found: { readonly name: string; readonly stats: BigIntStats }[] = [];
  for (const entry of (await readdir(directory).catch(() => [])).slice(0, MAX_SIBLINGS)) {
    if (entry === baseName || !include(entry)) continue;
    const name = join(directory, entry);
    const stats = await statIfExists(name).catch(() => undefined);
    if (stats?.isFile()) found.push({ name, stats });
  }
  return found;
}
