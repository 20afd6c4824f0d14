import { isUtf8 } from "node:buffer";
import type { Dirent } from "node:fs";
import { lstat, open, readdir, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import { codecOfPath } from "@mqb/formats";
import { ignoring } from "../status.ts";
import { unpack } from "./unpack.ts";

/** As in `app.log.1` and `app.log-20260131`. */
const ROTATION_SUFFIX = /^[.-]\d[\d._-]*$/;
const COMPRESSED = /\.(?:gz|zst|lz4|bz2|xz|lzma|lzo|zip|Z)$/;
/** logrotate's counter is highest for the oldest file, unlike a date. */
const COUNTER = /\.\d{1,5}$/;
/** logrotate gives this name to a log that its writer created in the middle of a rotation. */
const BACKUP = /(?<=-\d{10})\.backup$/;
/** The usual names of logrotate's `olddir`. Any other subfolder may have the logs of another host or application. */
const ARCHIVE_NAME = /(?<![a-z])(?:old|archive|rotate)/i;
const MAX_LISTINGS = 6;
const LANDMARK_BYTES = 64 * 1024;
const LANDMARK_FILES = 8;
const STICKY_BIT = 0o1000;

/** An earlier part of a log, which a rotation has renamed, copied or compressed. */
export interface RotatedFile {
  readonly path: string;
  readonly ino: bigint;
  readonly modifiedMs: number;
  /**
   * The modification time, raised to one millisecond after that of the predecessor if necessary. Positions store this time,
   * because some file systems give all rotations of one second the same `modifiedMs`.
   */
  readonly orderMs: number;
  readonly createdNs: bigint;
  readonly size: number;
  readonly isCompressed: boolean;
}

/** A rotated file as a position remembers it, to keep the `orderMs` of files with the same time when some of them expire. */
export interface Landmark extends Pick<RotatedFile, "modifiedMs" | "orderMs"> {
  /** CRC-32 of the first 64 KiB, decompressed, of the file and its predecessors with the same time, newest first. */
  readonly checksums: readonly number[];
  /** The number of bytes in the first checksum. */
  readonly length: number;
}

type UnorderedFile = Omit<RotatedFile, "orderMs">;

/**
 * Lists the rotated files in the folder of a log or, if it has none, in its archive subfolders, oldest first.
 * A compressed file has about the modification time of its original.
 * @param landmark From the position whose times are compared with `orderMs`.
 * @param example The path of a rotated file with another kind of name. Names that differ from it only in digits count too.
 */
export async function listRotated(log: string, landmark?: Landmark, example?: string): Promise<RotatedFile[]> {
  // While logrotate renumbers the files, one listing can miss a file or have it twice.
  let previous: RotatedFile[] | undefined;
  for (let listings = 0; listings < MAX_LISTINGS; listings++) {
    const files = await listOnce(log, example).catch(ignoring("ENOENT"));
    if (files && previous && isSameListing(files, previous)) return landmark ? await alignTo(landmark, files) : files;
    previous = files;
  }
  throw new Error(`${log} is being rotated`);
}

/**
 * @param all The listing that has the file.
 * @returns `undefined` if a file is unreadable. That is no error here, because it may never have to be read.
 * @throws If a file was rotated again since it was listed.
 */
export async function landmarkOf(file: RotatedFile, all: readonly RotatedFile[]): Promise<Landmark | undefined> {
  const { modifiedMs, orderMs } = file;
  const tied = all.filter((other) => other.modifiedMs === modifiedMs && other.orderMs <= orderMs);

  const checksums: number[] = [];
  let length = 0;
  for (const other of tied.slice(-LANDMARK_FILES)) {
    const head = await headOf(other);
    if (!head) return undefined;
    checksums.unshift(crc32(head));
    length = head.length;
  }
  return { modifiedMs, orderMs, length, checksums };
}

async function headOf(file: RotatedFile): Promise<Buffer | undefined> {
  let head = Buffer.alloc(0);
  try {
    for await (const chunk of readRotated(file)) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= LANDMARK_BYTES) break;
    }
  } catch (error) {
    if ((await lstat(file.path, { bigint: true })).ino !== file.ino) throw error;
    return undefined;
  }
  return head.subarray(0, LANDMARK_BYTES);
}

/** Gives the landmark its former `orderMs`. Files expire oldest first, so if it is gone, all that remain are later ones. */
async function alignTo(landmark: Landmark, files: RotatedFile[]): Promise<RotatedFile[]> {
  if (files[0]?.modifiedMs !== landmark.modifiedMs) return files;

  async function isAt(index: number, length: number): Promise<boolean> {
    for (const [age, checksum] of landmark.checksums.slice(0, index + 1).entries()) {
      const head = await headOf(files[index - age]!);
      if (head && crc32(age === 0 ? head.subarray(0, length) : head) !== checksum) return false;
    }
    return true;
  }

  const last = Math.min(landmark.orderMs - landmark.modifiedMs, files.length - 1);
  for (let index = last; index >= 0; index--)
    if (await isAt(index, LANDMARK_BYTES)) return withOrder(files, landmark.orderMs - index);

  // Its writer may have appended to it. A mere header is the start of any file, so a predecessor has to confirm it.
  for (let index = last; index > 0 && landmark.checksums.length > 1; index--)
    if (await isAt(index, landmark.length)) return withOrder(files, landmark.orderMs - index);

  return withOrder(files, landmark.orderMs + 1);
}

function withOrder(files: readonly UnorderedFile[], earliestMs = -Infinity): RotatedFile[] {
  let orderMs = earliestMs - 1;
  return files.map((file) => {
    orderMs = Math.max(file.modifiedMs, orderMs + 1);
    return { ...file, orderMs };
  });
}

export function isSameListing(a: readonly RotatedFile[], b: readonly RotatedFile[]): boolean {
  const describe = ({ path, ino, createdNs }: RotatedFile): string => `${path} ${ino} ${createdNs}`;
  return a.map(describe).join() === b.map(describe).join();
}

async function listOnce(log: string, example: string | undefined): Promise<RotatedFile[]> {
  // The target of a symbolic link is rotated within its own folder.
  const target = await realpath(log).catch(() => log);
  const [folder, logName] = [dirname(target), basename(target)];
  const isRotation = (name: string): boolean =>
    isRotationOf(logName, name) ||
    (example !== undefined && name !== logName && shapeOf(name) === shapeOf(basename(example)));

  const rotationsAmong = (entries: readonly Dirent[]): Set<string> =>
    new Set(entries.map(({ name }) => name).filter((name) => isRotation(plainName(name))));

  const entries = await entriesOf(folder);
  const files = await describeFiles(target, folder, rotationsAmong(entries));

  // If the log is rotated within its own folder, an archive can only have copies of those files.
  if (files.every(({ path }) => BACKUP.test(path))) {
    for (const archive of archivesAmong(folder, entries)) {
      const archived = await entriesOf(archive);
      const hasOwnLog = archived.some(({ name }) => name === logName);
      if (!hasOwnLog) files.push(...(await describeFiles(target, archive, rotationsAmong(archived))));
    }
  }

  const rank = ({ path }: UnorderedFile): number => Number(BACKUP.test(path));
  const direction = countsUpward(files) ? -1 : 1;
  files.sort((a, b) => a.modifiedMs - b.modifiedMs || rank(a) - rank(b) || direction * compareRotatedNames(a, b));
  return withOrder(files);
}

/** Whether the times show that the newest file has the highest counter, as with Log4j 2. */
function countsUpward(files: readonly UnorderedFile[]): boolean {
  const counted = files.filter(({ path }) => COUNTER.test(plainName(path))).sort(compareRotatedNames);
  const steps = counted.slice(1).map((file, index) => file.modifiedMs - counted[index]!.modifiedMs);
  return steps.some((step) => step < 0) && steps.every((step) => step <= 0);
}

/** Without different times, nothing tells whether a counter runs upward, in which case the order is reversed. */
export function assertNotReversed(own: RotatedFile, unread: readonly RotatedFile[], all: readonly RotatedFile[]): void {
  const skipped = unread.find((file) => file.size > 0 && file.orderMs < own.orderMs);
  if (skipped && all.every((file) => file.modifiedMs === own.modifiedMs))
    throw new Error(
      `${skipped.path} may be unread, but precedes ${own.path} by its name and has the same modification time`,
    );
}

async function entriesOf(folder: string): Promise<Dirent[]> {
  return (await readdir(folder, { withFileTypes: true }).catch(ignoring("ENOENT", "ENOTDIR", "EACCES"))) ?? [];
}

function archivesAmong(folder: string, entries: readonly Dirent[]): string[] {
  return entries
    .filter((entry) => entry.isDirectory() && ARCHIVE_NAME.test(entry.name))
    .map(({ name }) => join(folder, name));
}

/** Omits incomplete files, and those that a user without access to the log could have created. */
async function describeFiles(log: string, folder: string, names: ReadonlySet<string>): Promise<UnorderedFile[]> {
  if (names.size === 0) return [];

  // A user who can create a file next to the log can also replace the log, except in a folder such as /tmp.
  const logFolder = await stat(dirname(log));
  const isShared = folder !== dirname(log) || (logFolder.mode & STICKY_BIT) !== 0;
  const owners = [0, logFolder.uid, (await stat(log).catch(ignoring("ENOENT")))?.uid];

  // While both exist, the compressed file is incomplete.
  const complete = [...names].filter((name) => !COMPRESSED.test(name) || !names.has(plainName(name)));
  const paths = complete.map((name) => join(folder, name));
  const found = await Promise.all(paths.map(async (path) => ({ path, stats: await lstat(path, { bigint: true }) })));

  const files: UnorderedFile[] = [];
  for (const { path, stats } of found) {
    if (!stats.isFile() || (isShared && !owners.includes(Number(stats.uid)))) continue;
    files.push({
      path,
      ino: stats.ino,
      modifiedMs: Number(stats.mtimeMs),
      createdNs: stats.birthtimeNs,
      size: Number(stats.size),
      isCompressed: COMPRESSED.test(path),
    });
  }
  return files;
}

/** Negative if the name of `a` says that it is the older file. */
export function compareRotatedNames(a: Pick<RotatedFile, "path">, b: Pick<RotatedFile, "path">): number {
  const [first, second] = [plainName(a.path), plainName(b.path)];
  const order = first.localeCompare(second, "en", { numeric: true });
  return COUNTER.test(first) && COUNTER.test(second) ? -order : order;
}

/**
 * Yields the decompressed contents.
 * @throws If the file is damaged, has an unsupported compression or was rotated again since it was listed.
 */
export async function* readRotated({
  path,
  ino,
  isCompressed,
}: Pick<RotatedFile, "path" | "ino" | "isCompressed">): AsyncGenerator<Buffer> {
  const compression = isCompressed ? codecOfPath(path) : undefined;
  if (isCompressed && !compression) throw new Error(`the compression of ${path} is not supported`);

  const file = await open(path);
  try {
    if ((await file.stat({ bigint: true })).ino !== ino) throw new Error(`${path} is being rotated`);
    yield* unpack(file.createReadStream({ autoClose: false }), { compression, cipher: undefined }, path);
  } finally {
    await file.close();
  }
}

export async function firstChunkOf(file: Pick<RotatedFile, "path" | "ino" | "isCompressed">): Promise<Buffer> {
  for await (const chunk of readRotated(file)) return chunk;
  return Buffer.alloc(0);
}

/** Whether a log still has all the contents of a copy, which is then only a backup. */
export async function isStartOf(
  copy: RotatedFile,
  readLog: (position: number, length: number) => Promise<Buffer>,
): Promise<boolean> {
  let position = 0;
  for await (const chunk of readRotated(copy)) {
    if (!chunk.equals(await readLog(position, chunk.length))) return false;
    position += chunk.length;
  }
  return true;
}

export function isRotationOf(log: string, path: string): boolean {
  return originalNames(basename(path)).includes(basename(log));
}

/** The names in a folder for which `listRotated` may find something. This spares a large folder one listing per file. */
export async function rotatedLogsIn(folder: string): Promise<Set<string>> {
  const own = await entriesOf(folder);
  const entries = own.concat(...(await Promise.all(archivesAmong(folder, own).map(entriesOf))));
  return new Set(entries.flatMap((entry) => (entry.isSymbolicLink() ? entry.name : originalNames(entry.name))));
}

/** `app.1.2.gz` can be a rotation of `app` or of `app.1`. */
function originalNames(rotated: string): string[] {
  const name = plainName(rotated).replace(BACKUP, "");
  const suffixes = [...name.matchAll(/[.-]\d/g)].filter(({ index }) => ROTATION_SUFFIX.test(name.slice(index)));
  return suffixes.map(({ index }) => name.slice(0, index));
}

export function plainName(name: string): string {
  return name.replace(COMPRESSED, "");
}

function shapeOf(name: string): string {
  return name.replace(/\d+/g, "0");
}

/**
 * Whether a rewritten file looks like the work of logrotate's `shred`, which fills it with random bytes up to the end of
 * its last block before deleting it.
 * @param head Its first bytes.
 * @param size Its size in bytes, which was `earlierSize` before the rewrite.
 */
export function isShredded(head: Buffer, size: number, earlierSize: number): boolean {
  const sectorBytes = 512;
  const hasShreddedSize = size === earlierSize || (size > earlierSize && size % sectorBytes === 0);
  return hasShreddedSize && !isUtf8(head) && head.some(isBinaryByte);
}

/** A control character other than white space, the escape of a color code, and the NUL of UTF-16 or a sparse file. */
function isBinaryByte(byte: number): boolean {
  return byte < 0x20 && !"\0\t\n\v\f\r\x1b".includes(String.fromCharCode(byte));
}
