import { rm } from "node:fs/promises";
import { join } from "node:path";
import { keepDamaged, type Range, syncDirectory } from "@mqb/state";
import { folderUnavailable } from "../errors.ts";
import { fileName, listFiles, writeSegment } from "./folder.ts";
import { HEADER_SIZE, requireSeed } from "./frame.ts";
import { readSegment } from "./log.ts";
import { checkSeed, lockFolder } from "./open.ts";
import { type Scan, scan } from "./scan.ts";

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
  const kept = await keepDamaged(file);
  const validBytes = sizeOf(scanned.frames);
  const usable = validBytes > 0;
  const bytes = usable ? HEADER_SIZE + validBytes : 0;
  if (usable) {
    const content = await readSegment(folder, number);
    await writeSegment(file, seed, [Buffer.concat(scanned.frames.map(({ from, to }) => content.subarray(from, to)))]);
  } else {
    await rm(file);
    await syncDirectory(folder);
  }
  const lost = usable
    ? sizeOf(scanned.damaged) + (scanned.unfinished ? sizeOf([scanned.unfinished]) : 0)
    : scanned.size;
  return { file, kept, lost, bytes };
}

function sizeOf(ranges: readonly Range[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from, 0);
}
