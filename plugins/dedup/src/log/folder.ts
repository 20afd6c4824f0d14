import { mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { writeLog } from "@mqb/state";
import { errors, folderUnavailable, notAFolder } from "../errors.ts";
import { HEADER_SIZE, headerOf } from "./frame.ts";

const SEGMENT_NAME = /^keys-(\d{10})\.log$/;
const TEMPORARY = /^keys-\d{10}\.log\.tmp$/;
const OWN_FILES = /^(keys-\d{10}\.log(\.tmp|\.damaged(-\d+)?)?|dedup\.lock(\..*)?)$/;
/** The files of a sled database. */
const SLED_FILES = ["conf", "db", "blobs"];

export function fileName(number: number): string {
  return `keys-${String(number).padStart(10, "0")}.log`;
}

/** Returns the segment number of a file name, or undefined. */
export function numberOf(name: string): number | undefined {
  const digits = SEGMENT_NAME.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/**
 * Returns the segment numbers in ascending order, or undefined if the folder is missing. Throws a `config` error if the
 * path is not a key folder.
 */
export async function listFiles(folder: string): Promise<number[] | undefined> {
  let names: string[];
  try {
    names = await readdir(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") return undefined;
    if (code === "ENOTDIR") throw notAFolder(folder, { cause: error });
    throw folderUnavailable(folder, "read", { cause: error });
  }
  const numbers = names.map(numberOf).filter((number) => number !== undefined);
  const foreign = names.filter((name) => !OWN_FILES.test(name) && !name.startsWith("."));
  const found = foreign.find((name) => SLED_FILES.includes(name)) ?? foreign[0];
  if (numbers.length === 0 && found !== undefined) throw errors.FOREIGN({ path: folder, found });
  return numbers.sort((a, b) => a - b);
}

/** Removes the temporary files of an interrupted compaction. */
export async function removeTemporaryFiles(folder: string): Promise<void> {
  for (const name of await readdir(folder)) if (TEMPORARY.test(name)) await rm(join(folder, name), { force: true });
}

export async function createFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
  } catch (cause) {
    const isFile = await stat(folder).then(
      (found) => !found.isDirectory(),
      () => false,
    );
    throw isFile ? notAFolder(folder, { cause }) : folderUnavailable(folder, "stored", { cause });
  }
}

/** Creates or replaces a segment atomically. A crash must not leave one without a header, which the next start would reject. */
export function writeSegment(
  path: string,
  seed: Uint8Array,
  frames: Iterable<Buffer> | AsyncIterable<Buffer>,
): Promise<void> {
  const content = { headerSize: HEADER_SIZE, header: () => headerOf(seed), frames };
  return writeLog(path, content, { mode: 0o600, temporary: `${path}.tmp` });
}
