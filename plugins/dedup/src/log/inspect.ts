import { join } from "node:path";
import type { Range } from "@mqb/state";
import { fileName, listFiles } from "./folder.ts";
import { checkVersion } from "./frame.ts";
import { readSegment } from "./log.ts";
import { checkSeed } from "./open.ts";
import { forEachKey, type Scan, scan } from "./scan.ts";

/** The result of checking one segment. */
export interface FileReport {
  readonly file: string;
  readonly bytes: number;
  /** Keys that have not expired. */
  readonly keys: number;
  readonly expired: number;
  /** Corrupt ranges that are followed by valid frames. */
  readonly damaged: readonly Range[];
  /** An incomplete last write, which a crash leaves and is harmless. */
  readonly unfinished: Range | undefined;
  /** The header is unreadable. */
  readonly headless: boolean;
}

/** Checks every segment of a folder. Read-only, and safe while the folder is in use. */
export async function inspectFolder(folder: string, now: number): Promise<readonly FileReport[] | undefined> {
  const numbers = await listFiles(folder);
  if (!numbers) return undefined;
  const reports: FileReport[] = [];
  let seed: Buffer | undefined;
  for (const number of numbers) {
    const bytes = await readSegment(folder, number);
    const scanned = scan(bytes);
    const file = join(folder, fileName(number));
    checkVersion(bytes, file);
    checkSeed(scanned, seed, file, folder);
    seed ??= scanned.header?.seed;
    reports.push(reportOf(file, bytes, scanned, now));
  }
  return reports;
}

function reportOf(file: string, bytes: Buffer, { frames, damaged, unfinished, header }: Scan, now: number): FileReport {
  let keys = 0;
  let expired = 0;
  forEachKey(bytes, frames, (_, expiresAt, storedReply) => {
    if (storedReply) return;
    if (expiresAt > now) keys++;
    else expired++;
  });
  return { file, bytes: bytes.length, keys, expired, damaged, unfinished, headless: header === undefined };
}

/** Whether a segment has lost stored keys. */
export function isDamaged({ damaged, headless }: FileReport): boolean {
  return headless || damaged.length > 0;
}
