import { constants } from "node:fs";
import { copyFile, link, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "@mqb/state";
import { folderUnavailable } from "../errors.ts";
import { fileName, listFiles } from "./folder.ts";
import { HEADER_SIZE, headerOf, requireSeed } from "./frame.ts";
import { readSegment } from "./log.ts";
import { checkSeed, lockFolder } from "./open.ts";
import { type Range, type Scan, scan } from "./scan.ts";

/** The result of repairing one segment. */
export interface Repaired {
  readonly file: string;
  /** The path of the backup. */
  readonly kept: string;
  /** The unreadable bytes, and the size of the repaired file (0 if it was removed). */
  readonly lost: number;
  readonly bytes: number;
}

/**
 * Replaces each corrupt or incomplete segment with its valid frames and keeps a backup. Throws a `config` error if
 * another process holds the folder.
 */
export async function repairFolder(folder: string, lockWaitMs?: number): Promise<readonly Repaired[]> {
  const numbers = (await listFiles(folder)) ?? [];
  if (numbers.length === 0) return [];
  const lock = await lockFolder(folder, lockWaitMs);
  try {
    const scans: { readonly number: number; readonly scanned: Scan; readonly seed: Buffer }[] = [];
    for (const number of numbers) {
      const file = join(folder, fileName(number));
      const bytes = await readSegment(folder, number);
      const seed = requireSeed(bytes, file);
      const scanned = scan(bytes);
      checkSeed(scanned, scans[0]?.seed, file, folder);
      scans.push({ number, scanned, seed });
    }
    const repaired: Repaired[] = [];
    for (const { number, scanned, seed } of scans) {
      if (scanned.damaged.length === 0 && !scanned.unfinished) continue;
      repaired.push(await repairFile(folder, number, scanned, seed));
    }
    return repaired;
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code?.startsWith("E")
      ? folderUnavailable(folder, "repaired", { cause: error })
      : error;
  } finally {
    await lock.release();
  }
}

async function repairFile(folder: string, number: number, scanned: Scan, seed: Buffer): Promise<Repaired> {
  const file = join(folder, fileName(number));
  const kept = await unusedName(`${file}.damaged`);
  const validBytes = sizeOf(scanned.frames);
  const usable = validBytes > 0;
  const bytes = usable ? HEADER_SIZE + validBytes : 0;
  if (!usable) await rename(file, kept);
  else {
    await write(`${file}.tmp`, headerOf(seed), await readSegment(folder, number), scanned.frames);
    // Link instead of renaming, so that the segment never disappears.
    await link(file, kept).catch(() => copyFile(file, kept, constants.COPYFILE_EXCL));
    await rename(`${file}.tmp`, file);
  }
  await syncDirectory(folder);
  const lost = usable
    ? sizeOf(scanned.damaged) + (scanned.unfinished ? sizeOf([scanned.unfinished]) : 0)
    : scanned.size;
  return { file, kept, lost, bytes };
}

async function write(path: string, header: Buffer, bytes: Buffer, frames: readonly Range[]): Promise<void> {
  await rm(path, { force: true });
  const chunks = [header, ...frames.map(({ from, to }) => bytes.subarray(from, to))];
  await writeFile(path, Buffer.concat(chunks), { flag: "wx", mode: 0o600, flush: true });
}

function sizeOf(ranges: readonly Range[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from, 0);
}

async function unusedName(path: string): Promise<string> {
  for (let n = 0; ; n++) {
    const name = n === 0 ? path : `${path}-${n}`;
    const exists = await stat(name).then(
      () => true,
      () => false,
    );
    if (!exists) return name;
  }
}
