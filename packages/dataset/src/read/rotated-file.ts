import { lstat, open, readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { codecOfPath } from "@mqb/formats";
import { ignoring } from "../status.ts";
import { unpack } from "./unpack.ts";

/** As in `app.log.1` and `app.log-20260131`. */
export const ROTATION_SUFFIX = /^[.-]\d[\d._-]*$/;
const COMPRESSED = /\.(?:gz|zst|lz4|bz2|xz|lzma|lzo|zip|Z)$/;
/** A counter is highest for the oldest file, unlike a date. */
const COUNTER = /\.\d{1,5}$/;
/** logrotate gives this name to a log that its writer created in the middle of a rotation. */
const BACKUP = /(?<=-\d{10})\.backup$/;
const STICKY_BIT = 0o1000;

/** An earlier part of a log, which a rotation has renamed, copied or compressed. */
export interface RotatedFile {
  readonly path: string;
  readonly ino: bigint;
  readonly modifiedMs: number;
  readonly createdNs: bigint;
  readonly isEmpty: boolean;
  readonly isCompressed: boolean;
}

/**
 * Lists the rotated files in the folder of a log, oldest first. logrotate keeps the modification time when it compresses.
 * @param example The path of a rotated file with another kind of name. Names that differ from it only in digits count too.
 */
export async function listRotated(log: string, example?: string): Promise<RotatedFile[]> {
  // The target of a symbolic link is rotated within its own folder.
  const target = await realpath(log).catch(() => log);
  const [folder, logName] = [dirname(target), basename(target)];
  const isRotation = (name: string): boolean =>
    (name.startsWith(logName) && ROTATION_SUFFIX.test(name.slice(logName.length).replace(BACKUP, ""))) ||
    (example !== undefined && name !== logName && shapeOf(name) === shapeOf(basename(example)));

  const entries = (await readdir(folder).catch(ignoring("ENOENT", "EACCES"))) ?? [];
  const names = new Set(entries.filter((name) => isRotation(plainName(name))));
  if (names.size === 0) return [];

  // In a folder such as /tmp, a user who cannot write the log could still create a file next to it.
  const isShared = ((await stat(folder)).mode & STICKY_BIT) !== 0;
  const owners = [0, (await stat(target).catch(ignoring("ENOENT")))?.uid];

  const files: RotatedFile[] = [];
  for (const name of names) {
    const isCompressed = COMPRESSED.test(name);
    // While both exist, the compressed file is incomplete.
    if (isCompressed && names.has(plainName(name))) continue;

    const path = join(folder, name);
    const stats = await lstat(path, { bigint: true });
    if (!stats.isFile() || (isShared && !owners.includes(Number(stats.uid)))) continue;
    files.push({
      path,
      ino: stats.ino,
      modifiedMs: Number(stats.mtimeMs),
      createdNs: stats.birthtimeNs,
      isEmpty: stats.size === 0n,
      isCompressed,
    });
  }

  const rank = ({ path }: RotatedFile): number => Number(BACKUP.test(path));
  return files.sort((a, b) => a.modifiedMs - b.modifiedMs || rank(a) - rank(b) || compareRotatedNames(a, b));
}

/** Negative if the name of `a` says that it is the older file. */
export function compareRotatedNames(a: RotatedFile, b: RotatedFile): number {
  const [first, second] = [plainName(a.path), plainName(b.path)];
  const order = first.localeCompare(second, "en", { numeric: true });
  return COUNTER.test(first) && COUNTER.test(second) ? -order : order;
}

/**
 * Yields the decompressed contents.
 * @throws If the file is damaged, has an unsupported compression or was rotated again since it was listed.
 */
export async function* readRotated({ path, ino, isCompressed }: RotatedFile): AsyncGenerator<Buffer> {
  const compression = codecOfPath(path);
  if (isCompressed && !compression) throw new Error(`the compression of ${path} is not supported`);

  const file = await open(path);
  try {
    if ((await file.stat({ bigint: true })).ino !== ino) throw new Error(`${path} is being rotated`);
    yield* unpack(file.createReadStream({ autoClose: false }), { compression, cipher: undefined }, path);
  } finally {
    await file.close();
  }
}

function plainName(name: string): string {
  return name.replace(COMPRESSED, "");
}

function shapeOf(name: string): string {
  return name.replace(/\d+/g, "0");
}
