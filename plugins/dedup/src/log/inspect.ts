import { join } from "node:path";
import { fileName, listFiles } from "./folder.ts";
import { HEADER_SIZE } from "./frame.ts";
import { readFileOf } from "./log.ts";
import { rejectForeign } from "./open.ts";
import { eachKey, type Range, type Scan, scan } from "./scan.ts";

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
    const bytes = await readFileOf(folder, number);
    const found = scan(bytes);
    const file = join(folder, fileName(number));
    rejectForeign(found, seed, file, folder);
    seed ??= found.header?.seed;
    reports.push(reportOf(file, bytes, found, now));
  }
  return reports;
}

function reportOf(file: string, bytes: Buffer, { frames, damaged, unfinished, header }: Scan, now: number): FileReport {
  let keys = 0;
  let expired = 0;
  eachKey(bytes, frames, (_, expiresAt, answer) => {
    if (answer) return;
    if (expiresAt > now) keys++;
    else expired++;
  });
  const headless = header === undefined && bytes.length >= HEADER_SIZE;
  const report = { file, bytes: bytes.length, keys, expired, damaged, headless };
  // A crash can occur between creating a file and writing its header.
  if (bytes.length < HEADER_SIZE) return { ...report, unfinished: { from: 0, to: bytes.length } };
  return { ...report, unfinished };
}

/** Whether a segment has lost stored keys. */
export function isDamaged({ damaged, headless }: FileReport): boolean {
  return headless || damaged.length > 0;
}
