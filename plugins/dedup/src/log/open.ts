import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger } from "@mqb/sdk";
import { acquireFileLock, type FileLockResult, seal } from "@mqb/state";
import { errors, folderUnavailable, invalidConfig } from "../errors.ts";
import { Table } from "../table/table.ts";
import { createFolder, fileName, listFiles, removeTemporaryFiles, writeSegment } from "./folder.ts";
import { FrameKind, KEY_SIZE, keysFrame, requireSeed } from "./frame.ts";
import { Log, readSegment, type Segment, type StoredReply } from "./log.ts";
import { forEachKey, type Scan, scan } from "./scan.ts";

export interface OpenedFolder {
  readonly table: Table<StoredReply>;
  readonly seed: Uint8Array;
  /** Undefined if read-only. */
  readonly log: Log | undefined;
}

export interface FolderContext {
  readonly clock: Clock;
  readonly log: Logger;
  /** Take no lock and change nothing. */
  readonly readOnly: boolean;
  /** How long to wait for an exiting process to release the lock, in milliseconds. Default: 2000. */
  readonly lockWaitMs?: number;
}

const LOCK_WAIT_MS = 2_000;
/** Compact when expired keys take this many bytes. */
const COMPACT_THRESHOLD_BYTES = 1024 * 1024;

/** Loads the keys of a folder and opens it for writing. Corrupt ranges are skipped with a warning. */
export async function openFolder(folder: string, context: FolderContext): Promise<OpenedFolder> {
  if (context.readOnly) {
    const loaded = await load(folder, context);
    return { table: loaded.table, seed: loaded.seed ?? randomBytes(16), log: undefined };
  }
  await listFiles(folder);
  await createFolder(folder);
  const lock = await lockFolder(folder, context.lockWaitMs);
  try {
    let loaded = await load(folder, context);
    await removeTemporaryFiles(folder);
    if (loaded.expired * 2 > loaded.keys && loaded.keys * KEY_SIZE > COMPACT_THRESHOLD_BYTES && loaded.isIntact) {
      await compact(folder, loaded, context.clock.now());
      loaded = await load(folder, context);
    }
    const seed = loaded.seed ?? randomBytes(16);
    const { segments, isAppendable, table } = loaded;
    const log = new Log({ folder, seed, ...context, segments, isAppendable, release: lock.release });
    return { table, seed, log };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** Locks a folder. Throws a `config` error that names the current holder. */
export async function lockFolder(folder: string, waitMs = LOCK_WAIT_MS): Promise<{ release(): Promise<void> }> {
  let lock: FileLockResult;
  try {
    lock = await acquireFileLock(join(folder, "dedup"), waitMs);
  } catch (cause) {
    throw folderUnavailable(folder, "stored", { cause });
  }
  if ("holder" in lock) throw errors.LOCKED({ path: folder, holder: lock.holder });
  return lock;
}

interface Loaded {
  readonly table: Table<StoredReply>;
  readonly seed: Uint8Array | undefined;
  readonly segments: Segment[];
  /** Whether the last segment ends with a complete frame. */
  readonly isAppendable: boolean;
  /** Nothing is corrupt. */
  readonly isIntact: boolean;
  readonly keys: number;
  readonly expired: number;
}

async function load(folder: string, { clock, log, readOnly }: FolderContext): Promise<Loaded> {
  const table = new Table<StoredReply>();
  const segments: Segment[] = [];
  const expiredFiles: string[] = [];
  const now = clock.now();
  let seed: Uint8Array | undefined;
  let clean: Segment | undefined;
  let isIntact = true;
  let keys = 0;
  let expired = 0;
  const numbers = (await listFiles(folder)) ?? [];
  for (const number of numbers) {
    const bytes = await readSegment(folder, number);
    const scanned = scan(bytes);
    const file = join(folder, fileName(number));
    const ownSeed = requireSeed(bytes, file);
    checkSeed(scanned, seed, file, folder);
    seed ??= ownSeed;
    const segment: Segment = { number, size: bytes.length, expiresAt: 0 };
    forEachKey(bytes, scanned.frames, (words, expiresAt, storedReply) => {
      segment.expiresAt = Math.max(segment.expiresAt, expiresAt);
      keys++;
      if (expiresAt <= now) {
        expired++;
        return;
      }
      const entry = table.load(words, expiresAt);
      if (storedReply) table.replies.set(entry, { segment: number, ...storedReply });
    });
    warnOfDamage(scanned, file, folder, number === numbers.at(-1), log);
    if (scanned.damaged.length > 0) isIntact = false;
    if (!scanned.unfinished) clean = segment;
    if (segment.expiresAt <= now && number !== numbers.at(-1) && !readOnly) expiredFiles.push(file);
    else segments.push(segment);
  }

  // Nothing is changed until every header has been accepted.
  for (const file of expiredFiles) await rm(file, { force: true });
  return {
    table,
    seed,
    segments,
    isAppendable: clean !== undefined && clean === segments.at(-1),
    isIntact,
    keys,
    expired,
  };
}

export function checkSeed({ header }: Scan, seed: Uint8Array | undefined, file: string, path: string): void {
  if (header && seed && !header.seed.equals(seed))
    throw invalidConfig(`${file} does not belong to the other files in ${path}: files of different stores were mixed`, {
      hint: "keep the files of one folder, and move the others away",
    });
}

function warnOfDamage({ damaged, unfinished }: Scan, file: string, folder: string, isLast: boolean, log: Logger): void {
  for (const { from, to } of damaged) {
    log.warn(
      `${file} is damaged from byte ${from} to ${to}, so the keys there are ignored; see mqb state repair ${folder}`,
    );
  }
  if (!unfinished || !isLast) return;
  const length = unfinished.to - unfinished.from;
  log.warn(`${file} ends at byte ${unfinished.from} in a write of ${length} bytes that did not finish; it is ignored`);
}

/** Rewrites the unexpired keys to a new segment and deletes the others. A crash leaves both, which is harmless. */
async function compact(folder: string, { segments, seed }: Loaded, now: number): Promise<void> {
  async function* frames(): AsyncGenerator<Buffer> {
    for (const { number } of segments) yield Buffer.concat(unexpiredFrames(await readSegment(folder, number), now));
  }
  await writeSegment(join(folder, fileName(segments.at(-1)!.number + 1)), seed!, frames());
  for (const segment of segments) await rm(join(folder, fileName(segment.number)), { force: true });
}

/** Returns frames with the unexpired keys and replies of a segment. */
function unexpiredFrames(bytes: Buffer, now: number): Buffer[] {
  const replies: Buffer[] = [];
  const kept: { readonly words: Uint32Array; readonly expiresAt: number }[] = [];
  forEachKey(bytes, scan(bytes).frames, (words, expiresAt, storedReply) => {
    if (expiresAt <= now) return;
    if (storedReply) replies.push(bytes.subarray(storedReply.from, storedReply.to));
    else kept.push({ words: Uint32Array.from(words), expiresAt });
  });
  if (kept.length === 0) return replies;
  const frame = keysFrame(kept.length);
  for (const [i, { words, expiresAt }] of kept.entries()) {
    frame.words.set(words, 6 * i);
    frame.doubles[3 * i + 2] = expiresAt;
  }
  return [seal(frame.bytes, FrameKind.keys), ...replies];
}
