import { type BigIntStats, constants } from "node:fs";
import { basename } from "node:path";
import type { CsvLayout } from "@mqb/formats";
import type { Clock } from "@mqb/sdk";
import { isMissing } from "../../errors.ts";
import { close, fstat, open } from "../../fs-calls.ts";
import type { FileReader } from "./file-reader.ts";
import type { FileFormat } from "./formats.ts";
import type { FoundFile } from "./listing.ts";
import { type FilePosition, isSameFilePosition, NOT_STARTED, type Progress } from "./position.ts";
import { checksumOf, comparisonIntervalMs, countMatches, type StoredBytes } from "./read-bytes.ts";
import { RegularInput } from "./regular-input.ts";

/** Worst-case granularity of modification times. Within it, a file can change again and keep its time. */
const MTIME_GRANULARITY_MS = 2000;
/** Growth within this time after a file appears does not make it a log, because `cp` writes in several steps too. */
const ARRIVAL_MS = 1000;
/** How long, and for how many batches, `marks` remembers the progress. */
const MARKS_MS = 30_000;
const MAX_MARKS = 1000;
/** The stored version of a file that was read to its end, but must be compared again. No file has this version. */
const UNVERIFIED = "unverified";

/**
 * - `present`: it is in its folder.
 * - `gone`: it was deleted or moved away, and is finished through its open descriptor.
 * - `lost`: nothing more can be read. The entry stays for a moment, to recognize a copy that appears.
 */
export type Presence = "present" | "gone" | "lost";

/**
 * How far the version that was seen last is read. Any change makes it `unread` again.
 * - `held`: its last record is complete unless more lines follow, as a stack trace is.
 * - `withheld`: its end may be incomplete, such as a line without a line break.
 * - `skipped`: it cannot be read, which was reported.
 */
export type ReadState = "unread" | "held" | "withheld" | "read" | "skipped";

/** An entry of the follower's table: a sequence of bytes, and the file that has them now. */
export class FollowedFile {
  /** The path under which it was listed. It selects the format, and appears in metadata. */
  name: string;
  /** Absolute, with links resolved. */
  path: string;
  inode: bigint;
  format: FileFormat;
  /** Whether it is an earlier part of a log, rather than the file that `name` leads to. */
  isRotated: boolean;
  /** Whether it was appended to after it had arrived, like a log. */
  hasGrown: boolean;
  presence: Presence = "present";
  /** For a file that is not present: whether its folder was searched for a copy. */
  isSearched = false;
  /** For a lost file: whether it was changed in place. */
  wasRewritten = false;
  state: ReadState;
  /** Whether a watch event has named the file since it was last read. */
  isTouched = false;
  /** The size of its incomplete last record. */
  withheldBytes = 0;
  /** In a folder or pattern, this tells its record numbers from those of an earlier file with its name. */
  epoch: number | undefined;
  /** As last seen. Undefined for a stored entry that was not found yet. */
  stats: BigIntStats | undefined;
  /** The end of the records that were passed to the route. */
  delivered: Progress;
  acked: Progress;
  /** The progress after each recent batch, ending with `delivered`. A copy that lacks the last lines continues at one of them. */
  marks: { readonly progress: Progress; readonly at: number }[];
  /** Bytes that the compactor has removed from the front: file position = offset - shift. */
  shift = 0;
  /** Set while the compactor has replaced the file and is about to switch this entry. A drain calls it instead of waiting. */
  finishCompaction: (() => Promise<void>) | undefined;
  readonly input = new RegularInput();
  /** The decoder that continues at `delivered`, if one is open. */
  reader: FileReader | undefined;
  /** That of a CSV file, once it was read. */
  layout: CsvLayout | undefined;
  /** Monotonic times in milliseconds: when it was last opened or read, first seen, and last seen to change. */
  usedAt: number;
  private readonly seenAt: number;
  private changedAt: number;
  private readonly clock: Clock;
  /** How long the file had been unchanged when it was first seen, by its own timestamp. */
  private initialAgeMs = 0;
  /** The version at which the file is known to have the delivered bytes. */
  private comparedVersion: string | undefined;
  private comparedAt: number;
  /** The size at which it last had the delivered bytes. Infinite if a stored position says that more followed. */
  private intactSize: number;
  /** The size at which it was last read to its end. */
  private readSize = 0;
  private lastPosition: FilePosition | undefined;
  /** The stats with which `lastPosition` found it complete and compared. Each scan and each move replaces `stats`. */
  private finishedStats: BigIntStats | undefined;

  constructor(position: FilePosition, format: FileFormat, clock: Clock) {
    const { name, path, inode, version, isRotated = false, hasGrown = false, ...progress } = position;
    this.name = name;
    this.path = path;
    this.inode = BigInt(inode);
    this.format = format;
    this.isRotated = isRotated;
    this.hasGrown = hasGrown;
    this.delivered = this.acked = progress;
    this.marks = [{ progress, at: 0 }];
    this.state = version === undefined ? "unread" : "read";
    this.comparedVersion = version;
    this.intactSize = version === undefined ? Number.POSITIVE_INFINITY : 0;
    this.clock = clock;
    this.seenAt = this.changedAt = this.usedAt = this.comparedAt = clock.monotonic();
  }

  /** Creates the entry of a file that is read from its start. */
  static of(name: string, { path, stats }: FoundFile, format: FileFormat, clock: Clock): FollowedFile {
    const file = new FollowedFile({ name, path, inode: String(stats.ino), ...NOT_STARTED }, format, clock);
    file.observe(stats);
    file.intactSize = file.size;
    return file;
  }

  get size(): number {
    return Number(this.stats?.size ?? 0);
  }

  get isOpen(): boolean {
    return this.input.fd !== undefined;
  }

  get isDeleted(): boolean {
    return this.stats?.nlink === 0n;
  }

  /** The contents. The file must be open. */
  get bytes(): StoredBytes {
    return { fd: this.input.fd!, packing: this.format.settings.packing };
  }

  /** Names the file in messages. */
  get label(): string {
    return this.isRotated && basename(this.path) !== basename(this.name) ? this.path : this.name;
  }

  get hasDelivered(): boolean {
    return this.delivered.offset > 0 || Boolean(this.delivered.records);
  }

  /** The delivered part, for messages. */
  get deliveredAmount(): string {
    const { offset, records } = this.delivered;
    return records === undefined ? `${offset} bytes` : `${records} record(s)`;
  }

  /** Whether it is acknowledged to its end. */
  get isComplete(): boolean {
    return this.state === "read" && this.acked === this.delivered;
  }

  /** Whether this run has seen it with the delivered bytes, unless its stored position says that it was read to its end. */
  get wasSeenIntact(): boolean {
    return Number.isFinite(this.intactSize);
  }

  /** Whether it is known to have had more than was delivered. An export that is replaced after it was read has not. */
  get hasUnreadBytes(): boolean {
    const { delivered, format, shift, stats } = this;
    const size = this.hasDelivered || !stats || this.wasRewritten ? this.intactSize : this.size;
    const offset = format.settings.isPacked ? 0 : delivered.offset - shift;
    return this.state !== "read" && size > Math.max(offset, this.readSize);
  }

  /** Milliseconds for which the file was seen not to change. */
  get watchedQuietMs(): number {
    return this.clock.monotonic() - this.changedAt;
  }

  /** Like `watchedQuietMs`, but it also trusts the file's timestamp for the time before it was first seen. */
  get quietMs(): number {
    return this.watchedQuietMs + this.initialAgeMs;
  }

  /** Whether the file has changed since it was last compared with the delivered bytes. */
  get needsComparison(): boolean {
    return this.input.isRewritten || this.comparedVersion !== versionOf(this.stats!);
  }

  isSameFile({ dev, ino }: BigIntStats): boolean {
    // Device numbers are not stored, because they can change at a reboot.
    return ino === this.inode && dev === (this.stats?.dev ?? dev);
  }

  /** Notes the current size and times. */
  observe(stats: BigIntStats): void {
    const known = this.stats;
    this.stats = stats;
    if (known && this.state === "read") this.readSize = Number(known.size);

    if (!known) {
      this.initialAgeMs = Math.max(0, Date.now() - Number(stats.ctimeMs));
      if (this.needsComparison) this.state = "unread";
    } else if (stats.size !== known.size || stats.mtimeNs !== known.mtimeNs) {
      const hasArrived = this.state === "read" || this.clock.monotonic() - this.seenAt > ARRIVAL_MS;
      this.hasGrown ||= hasArrived && known.size > 0n && stats.size > known.size;
      this.markChanged();
    } else if (this.state === "skipped" && stats.ctimeNs !== known.ctimeNs) {
      // Its name or its permissions have changed.
      this.markChanged();
    }
  }

  /** The file must be open. */
  async observeDescriptor(): Promise<void> {
    this.observe(await fstat(this.input.fd!));
  }

  /** Notes that the file has another path. */
  relocate({ path, name }: FoundFile): void {
    if (path !== this.path) this.isRotated = name !== this.name;
    this.path = path;
    this.presence = "present";
    this.isSearched = this.wasRewritten = false;
    // A writer completes its last line when it reopens its log.
    if (this.stats) this.restartQuietTime();
  }

  markGone(): void {
    this.presence = "gone";
    this.restartQuietTime();
  }

  async markLost(wasRewritten: boolean): Promise<void> {
    this.presence = "lost";
    this.wasRewritten = wasRewritten;
    this.restartQuietTime();
    await this.close();
  }

  /** Opens the descriptor. Returns false if `path` no longer leads to the file. */
  async open(): Promise<boolean> {
    if (this.isOpen) return true;

    const opened = await openFile(this.path);
    if (!opened) return false;
    if (!this.isSameFile(opened.stats)) {
      await close(opened.fd);
      return false;
    }

    this.input.fd = opened.fd;
    this.usedAt = this.clock.monotonic();
    this.observe(opened.stats);
    return true;
  }

  /**
   * Returns whether the open file still has the delivered bytes, and closes the reader if the bytes after them have changed.
   * Their end is compared each time, and all of them as often as `comparisonIntervalMs` allows, so a change in the middle of a
   * large file may be noticed by a later call.
   * @param checksumLimit The number of bytes that a checksum covers at most.
   * @param isThrottled With false, all bytes are compared now.
   */
  async revalidate(checksumLimit: number, isThrottled = true): Promise<boolean> {
    const isIntact = await this.compare(checksumLimit, isThrottled);
    if (isIntact) this.intactSize = this.size;
    return isIntact;
  }

  private async compare(checksumLimit: number, isThrottled: boolean): Promise<boolean> {
    if (!this.needsComparison) return true;

    const { offset, checksum } = this.delivered;
    const stats = this.stats!;
    const hasTail = await this.input.hasTail();
    const isTooSoon = this.clock.monotonic() - this.comparedAt < comparisonIntervalMs(checksum);
    if (hasTail && isThrottled && isTooSoon) return true;

    if (!hasTail) {
      // Only bytes after the delivered ones may have changed, as when a writer removes a torn record.
      await this.closeReader();
      const isCovered = hasTail === undefined || checksum.length >= offset;
      const isShorter = !this.format.settings.isPacked && this.size < offset - this.shift;
      if (!isCovered || isShorter) return false;
    }
    if (checksum.length > 0 && (await countMatches(this.bytes, [checksum])) === 0) return false;

    if (!hasTail) await this.resume(checksumLimit);
    this.markCompared(stats);
    return true;
  }

  /** Treats the contents before `offset` as acknowledged. Call it before the first read. */
  startAt(offset: number): void {
    if (offset === 0) return;
    this.reset({ ...NOT_STARTED, offset, records: undefined });
    this.acked = this.delivered;
    this.comparedVersion = undefined;
    this.input.forgetTail();
  }

  deliver(progress: Progress): void {
    this.delivered = progress;
    this.usedAt = this.clock.monotonic();

    const { marks, usedAt: now } = this;
    marks.push({ progress, at: now });
    while (marks.length > MAX_MARKS || marks[1]!.at < now - MARKS_MS) marks.shift();
  }

  acknowledge(progress: Progress): void {
    // After `reset`, records beyond the new end can still be in flight.
    this.acked = progress.offset > this.delivered.offset ? this.delivered : progress;
  }

  /** Continues after `progress`, which is not later than `delivered`. The reader must be closed. */
  reset(progress: Progress): void {
    if (this.acked === this.delivered || this.acked.offset > progress.offset) this.acked = progress;
    this.delivered = progress;
    this.marks = [{ progress, at: 0 }];
    this.readSize = 0;
    this.state = "unread";
  }

  /** Continues in another file, which has the bytes up to `progress`. */
  async moveTo(found: FoundFile, format: FileFormat, progress: Progress): Promise<void> {
    await this.close();
    this.input.forgetTail();
    this.relocate(found);
    this.inode = found.stats.ino;
    this.stats = found.stats;
    this.format = format;
    this.usedAt = this.clock.monotonic();
    this.reset(progress);
    this.intactSize = this.size;
    this.markCompared(found.stats);
  }

  /** Switches to a compacted file, in which each byte is `shift` bytes earlier. Only call it while the input is paused. */
  async moveToCompacted(fd: number, shift: number): Promise<void> {
    const { input } = this;
    const previous = input.fd!;
    input.fd = fd;
    this.shift += shift;
    this.stats = await fstat(fd);
    this.inode = this.stats.ino;
    await close(previous);
    await input.seek(input.position - shift);
    input.limit = this.intactSize = this.size;
    this.readSize = 0;
    this.markChanged();
  }

  async closeReader(): Promise<void> {
    const { reader } = this;
    this.reader = undefined;
    await reader?.close();
  }

  /** Closes the reader and the descriptor. */
  async close(): Promise<void> {
    await this.closeReader();
    await this.input.close();
  }

  /** Returns the same object while nothing changes, so that a save can skip the file. Do not modify it. */
  toPosition(): FilePosition {
    const { name, path, inode, acked, shift, stats, lastPosition: last } = this;
    if (last && stats && stats === this.finishedStats && this.isComplete) return last;

    const isFinished = this.isComplete && !this.needsComparison;
    const position: FilePosition = { name, path, inode: String(inode), ...acked, offset: acked.offset - shift };
    if (isFinished) position.version = versionOf(stats!);
    else if (acked === this.delivered && !this.hasUnreadBytes) position.version = UNVERIFIED;
    if (this.isRotated) position.isRotated = true;
    if (this.hasGrown) position.hasGrown = true;

    this.finishedStats = isFinished ? stats : undefined;
    this.lastPosition = last && isSameFilePosition(last, position) ? last : position;
    return this.lastPosition;
  }

  private markChanged(): void {
    this.state = "unread";
    this.restartQuietTime();
  }

  private restartQuietTime(): void {
    this.changedAt = this.clock.monotonic();
    this.initialAgeMs = 0;
  }

  private markCompared(stats: BigIntStats): void {
    const isSettled = Math.abs(Date.now() - Number(stats.mtimeMs)) > MTIME_GRANULARITY_MS;
    this.comparedVersion = isSettled ? versionOf(stats) : undefined;
    this.comparedAt = this.clock.monotonic();
  }

  /** Remembers the bytes before the delivered offset, after the file was found to have the checksum. */
  private async resume(checksumLimit: number): Promise<void> {
    const { offset, checksum } = this.delivered;
    const hasByteOffset = offset > 0 && !this.format.settings.isPacked;
    await this.input.seek(hasByteOffset ? offset - this.shift : this.size);

    // An offset from another program, or from the end of the file, comes without a checksum.
    const length = Math.min(offset, checksumLimit);
    if (checksum.length < length) this.reset({ ...this.delivered, checksum: await checksumOf(this.bytes, length) });
  }
}

/** Changes whenever the file is written, within the granularity of its modification time. */
export function versionOf({ size, mtimeNs }: BigIntStats): string {
  return `${size}-${mtimeNs}`;
}

/** Opens a file for reading. Returns `undefined` if `path` is missing, or has become a link or a pipe since it was listed. */
export async function openFile(path: string): Promise<{ fd: number; stats: BigIntStats } | undefined> {
  let fd: number;
  try {
    fd = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }

  const stats = await fstat(fd);
  if (stats.isFile()) return { fd, stats };
  await close(fd);
  return undefined;
}
