import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  unlinkSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { hasExited } from "@mqb/sdk/unstable";
import { EXPIRES_MS, type InstanceRecord, instanceSchema, isFresh, MAX_RECORD_BYTES } from "./record.ts";

/**
 * The directory of this user's status files. mq-bridge shares it if one of the variables is set. The fallback in /tmp is
 * named after the user, and is used only if that user owns it.
 */
export function instancesFolder(environment: NodeJS.ProcessEnv): string | undefined {
  const { LOCALAPPDATA, XDG_RUNTIME_DIR, TMPDIR } = environment;
  const base = process.platform === "win32" ? LOCALAPPDATA : XDG_RUNTIME_DIR || TMPDIR;
  if (base) return join(base, "mq-bridge-app", "instances");
  return process.getuid && join("/tmp", `mqb-${process.getuid()}`, "instances");
}

/**
 * Creates the directory with access for its owner only.
 * @throws If it is a link or belongs to another user.
 */
export function claimFolder(folder: string): void {
  // Nothing is created behind another user's link.
  mkdirSync(dirname(folder), { recursive: true, mode: 0o700 });
  checkPrivate(dirname(folder), 0o022);
  claimPrivateFolder(folder);
}

/** Throws if another user could control the directory or its parent. */
function checkFolder(folder: string): void {
  checkPrivate(dirname(folder), 0o022);
  checkPrivate(folder, 0o077);
}

/** Like {@link claimFolder}, for a directory whose parent may be shared, such as /tmp. */
export function claimPrivateFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  checkPrivate(folder, 0o077);
}

/** Throws unless the path is a directory of this user that has none of the `forbidden` mode bits. */
export function checkPrivate(folder: string, forbidden: number): void {
  const found = lstatSync(folder);
  if (!found.isDirectory()) throw new Error(`${folder} is not a folder`);
  if (process.getuid === undefined) return;
  if (found.uid !== process.getuid()) throw new Error(`${folder} belongs to another user`);
  if ((found.mode & forbidden) !== 0) throw new Error(`${folder} can be read or written by others`);
}

/**
 * Lists the running processes. Only expired records are removed, because a process that appears to have exited may be
 * running in another container.
 * @throws If the directory is not private.
 */
export function listInstances(folder: string, now: number, exited = ownerHasExited): InstanceRecord[] {
  if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return [];
  checkFolder(folder);
  const found: InstanceRecord[] = [];
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    if (name.endsWith(".json")) {
      const record = readInstance(path);
      if (!record) continue;
      if (!isFresh(record, now)) remove(path);
      else if (!exited(record)) found.push(record);
    } else if (TEMPORARY.test(name) && isOld(path, now)) remove(path);
  }
  return found.sort((a, b) => (a.instance_id < b.instance_id ? -1 : 1));
}

function ownerHasExited({ pid, started_at_ms: runningAt }: InstanceRecord): boolean {
  return pid !== process.pid && hasExited({ pid, runningAt });
}

/** The file that a process leaves if it is killed between writing and renaming. */
const TEMPORARY = /^\.[0-9a-f-]{36}\.[0-9a-f-]{36}\.tmp$/;

/** Returns `undefined` unless the path is a regular file with a record of this version. */
function readInstance(path: string): InstanceRecord | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(path, constants.O_RDONLY | (constants.O_NOFOLLOW ?? 0) | (constants.O_NONBLOCK ?? 0));
    const stats = fstatSync(fd);
    if (!stats.isFile() || stats.size > MAX_RECORD_BYTES) return undefined;
    return instanceSchema.safeParse(JSON.parse(readFileSync(fd, "utf8"))).data;
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

function isOld(path: string, now: number): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  return stats?.isFile() === true && now - stats.mtimeMs > EXPIRES_MS;
}

function remove(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // Another process removed it.
  }
}
