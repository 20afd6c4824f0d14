import { type FileHandle, open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Clock, Logger, Message } from "@mqb/sdk";
import { describeError } from "@mqb/sdk";
import { appendFrames, FRAME_HEADER_SIZE, frameEnd, GroupCommit } from "@mqb/state";
import { closedError, folderUnavailable } from "../errors.ts";
import { fileName, writeSegment } from "./folder.ts";
import { HEADER_SIZE, readReply } from "./frame.ts";

/** The segment size. Expired keys are deleted one segment at a time. */
const SEGMENT_BYTES = 16 * 1024 * 1024;
/** The maximum delay before an fsync without `durable`. */
const SYNC_MS = 500;

/** One log file. */
export interface Segment {
  readonly number: number;
  size: number;
  /** When its last key expires, in Unix milliseconds. */
  expiresAt: number;
}

/** The location of a stored reply. */
export interface StoredReply {
  readonly segment: number;
  readonly from: number;
  readonly to: number;
}

export interface LogOptions {
  readonly folder: string;
  readonly seed: Uint8Array;
  readonly clock: Clock;
  readonly log: Logger;
  /** Oldest first. */
  readonly segments: Segment[];
  /** Whether the last segment can be appended to. */
  readonly isAppendable: boolean;
  readonly release: () => Promise<void>;
}

interface PendingAppend {
  readonly frames: readonly Buffer[];
  readonly expiresAt: number;
  /** Set when the frames are written. */
  written?: StoredReply;
}

/**
 * An append-only log of keys, whose segments are deleted when they have expired. An append survives a process crash,
 * and with `durable` a power failure. Concurrent appends are written together.
 *
 * A failed write fails only its own appends. A failed fsync sets `failure`, after which every append fails
 * until the log is reopened.
 */
export class Log {
  /** Every append waits for an fsync. */
  durable = false;
  private readonly options: LogOptions;
  private active: { readonly segment: Segment; readonly file: FileHandle } | undefined;
  private isAppendable: boolean;
  private readonly appends = new GroupCommit<PendingAppend>((appends) =>
    this.write(appends).catch((cause: unknown) => {
      throw folderUnavailable(this.options.folder, "stored", { cause });
    }),
  );
  private cancelSync: (() => void) | undefined;
  private syncing: Promise<void> | undefined;
  private failure: unknown;
  private closed = false;

  constructor(options: LogOptions) {
    this.options = options;
    this.isAppendable = options.isAppendable;
  }

  /** Appends frames whose keys expire by `expiresAt`, and resolves with the position of the first. */
  async append(frames: readonly Buffer[], expiresAt: number): Promise<StoredReply> {
    if (this.closed) throw closedError();
    const append: PendingAppend = { frames, expiresAt };
    await this.appends.add(append);
    return append.written!;
  }

  /** Reads a stored reply, or returns undefined if its segment was deleted. */
  async readReply({ segment, from, to }: StoredReply): Promise<Message | undefined> {
    let bytes: Buffer;
    try {
      const file = await open(this.path(segment), "r");
      try {
        bytes = Buffer.alloc(to - from);
        await file.read(bytes, 0, bytes.length, from);
      } finally {
        await file.close();
      }
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw folderUnavailable(this.options.folder, "read", { cause });
    }
    return frameEnd(bytes, 0) < 0 ? undefined : readReply(bytes.subarray(FRAME_HEADER_SIZE));
  }

  /** Waits for pending appends and an fsync. Idempotent. */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    await this.appends.idle();
    const isDirty = this.cancelSync !== undefined;
    this.cancelSync?.();
    this.cancelSync = undefined;
    await this.syncing;
    try {
      if (isDirty) await this.active?.file.datasync();
      await this.active?.file.close();
    } catch (error) {
      this.options.log.warn(`the keys in ${this.options.folder} may not all be on the disk: ${describeError(error)}`);
    } finally {
      await this.options.release();
    }
  }

  private async write(appends: readonly PendingAppend[]): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const { segment, file } = await this.writable();
    const frames = appends.flatMap((append) => append.frames);
    await appendFrames(file, frames, segment.size);
    if (this.durable) await this.sync(file);
    else this.scheduleSync();
    if (this.failure !== undefined) throw this.failure;
    for (const append of appends) {
      const from = segment.size;
      for (const frame of append.frames) segment.size += frame.length;
      segment.expiresAt = Math.max(segment.expiresAt, append.expiresAt);
      append.written = { segment: segment.number, from, to: segment.size };
    }
  }

  /** Returns the last segment, or a new one if it is full. */
  private async writable(): Promise<{ readonly segment: Segment; readonly file: FileHandle }> {
    const { segments } = this.options;
    const last = segments.at(-1);
    if (this.active && this.active.segment.size < SEGMENT_BYTES) return this.active;
    if (!this.active && this.isAppendable && last && last.size < SEGMENT_BYTES) {
      return (this.active = { segment: last, file: await open(this.path(last.number), "r+") });
    }
    if (this.active) {
      const { file } = this.active;
      this.active = undefined;
      await this.syncing;
      await file.datasync();
      await file.close();
    }
    this.isAppendable = true;
    const segment: Segment = { number: (last?.number ?? 0) + 1, size: HEADER_SIZE, expiresAt: 0 };
    const path = this.path(segment.number);
    await writeSegment(path, this.options.seed, []);
    const file = await open(path, "r+");
    segments.push(segment);
    this.active = { segment, file };
    await this.removeExpired();
    return this.active;
  }

  private async removeExpired(): Promise<void> {
    const { segments, clock } = this.options;
    const now = clock.now();
    for (const segment of segments.slice(0, -1)) {
      if (segment.expiresAt > now) continue;
      await rm(this.path(segment.number), { force: true });
      segments.splice(segments.indexOf(segment), 1);
    }
  }

  private scheduleSync(): void {
    this.cancelSync ??= this.options.clock.timer(SYNC_MS, () => {
      this.cancelSync = undefined;
      if (this.active) this.syncing = this.sync(this.active.file);
    });
  }

  private async sync(file: FileHandle): Promise<void> {
    try {
      await file.datasync();
    } catch (error) {
      // After a failed fsync the kernel may have discarded the data, so no later write can be trusted.
      this.failure = error;
      this.options.log.error(
        `the keys in ${this.options.folder} cannot be written to the disk: ${describeError(error)}`,
      );
    }
  }

  private path(number: number): string {
    return join(this.options.folder, fileName(number));
  }
}

/** Reads a whole segment. */
export async function readSegment(folder: string, number: number): Promise<Buffer> {
  try {
    return await readFile(join(folder, fileName(number)));
  } catch (cause) {
    throw folderUnavailable(folder, "read", { cause });
  }
}
