import type { BigIntStats } from "node:fs";
import { isKernelBuffer, releaseKernelBuffer, takeKernelBuffer } from "@mqb/formats";
import { type Clock, isMqbError, type Logger, Mutex } from "@mqb/sdk";
import { poisonRecycled } from "@mqb/sdk/unstable";
import { fileErrors, reasonOf } from "../errors.ts";
import { close, fstat, open, read, readAt, statIfExists } from "../fs-calls.ts";
import { ChangeWatcher, POLL_MS } from "./change-watcher.ts";
import {
  compareIdentity,
  digest,
  type FileIdentity,
  HEAD_BYTES,
  hasBirthTime,
  identityOf,
  type Predecessor,
  type SeenEnd,
} from "./identity.ts";
import { type ByteInput, CHUNK_BYTES, type Chunk } from "./input.ts";
import { ReadBytes } from "./read-bytes.ts";
import { lossNotice, type ResumedPart, RotatedLog, sameInode } from "./rotated-log.ts";

/** The contents of a file until it is truncated or replaced. */
export interface Generation {
  identity: FileIdentity;
  /** Bytes removed from the front; file position = offset - shift. */
  shift: number;
  /** The offset up to which the contents are known to have records. */
  seenUntil?: number;
  /** Absent in a drain, which does not wait for the file to change. */
  readBytes?: ReadBytes | undefined;
  /** The renamed files that were followed when this one started. Generations share these positions. */
  predecessors?: readonly Predecessor[];
}

/** A renamed file that was read to its end. */
export interface LeftFile {
  readonly fd: number;
  readonly identity: FileIdentity;
  readonly seen: SeenEnd;
}

/** The result of `follow`. */
export type FollowResult =
  /** There is more to read. */
  | "more"
  /** Another file follows; the buffered bytes of the old one are its last record. */
  | "replaced"
  /** The file restarts; its buffered bytes are obsolete. */
  | "truncated"
  /** No data is available. */
  | "nothing";

export interface RegularInputOptions {
  readonly path: string;
  readonly draining: boolean;
  /** Whether the source fails if unread records are gone. */
  readonly requiresUnread: boolean;
  readonly clock: Clock;
  readonly log: Logger;
  /** The renamed files that another reader holds open, which must not be taken for later rotations. */
  readonly predecessors?: () => readonly Predecessor[];
  /** Space reserved before each chunk for a partial record from the previous one. */
  readonly headroom: number;
  /** The kernel buffer quota, shared by all connections of a run. Default: a separate quota. */
  readonly kernelBuffers?: KernelBuffers;
}

/**
 * A route's quota of kernel buffers. Buffers of nacked or aborted batches are never recycled, because they may still be
 * referenced, so the quota keeps a failing route from exhausting the shared pool.
 */
export interface KernelBuffers {
  left: number;
}

export const MAX_KERNEL_BUFFERS = 5;

/** A replaced file is read until it has been idle this long, because its writer may still have it open. */
const IDLE_MS = 1000;
const MIN_READ_BYTES = 4096;
const MAX_HEADER_POSITION = 4096;
const POOL_SIZE = 4;
/** After a pause this long, the reader checks whether the file was rewritten. */
const PAUSE_MS = 100;
/** Worst-case granularity of file modification times. */
const MTIME_GRANULARITY_MS = 2000n;
/** Maximum number of rotated files that are held open. */
const MAX_SUCCESSORS = 100;

/** The result of the last check for a rewrite. */
interface RewriteCheck {
  readonly position: number;
  readonly modified: bigint;
  /** The modification time is old enough that any later change gets a different one. */
  readonly settled: boolean;
}

interface Successor {
  readonly fd: number;
  readonly stats: BigIntStats;
}

/** A regular file: read to its end, then followed through growth, truncation and replacement. */
export class RegularInput implements ByteInput {
  generation: Generation;
  /**
   * Set while the compactor has replaced the file and is responsible for switching this input. A drain calls it at the
   * end of the file instead of waiting.
   */
  finishCompaction: (() => Promise<void>) | undefined;
  private readonly options: RegularInputOptions;
  private readonly watcher: ChangeWatcher;
  private readonly rotated: RotatedLog;
  private fd: number;
  /** Offset of the next byte in the generation. */
  private offset: number;
  /** The offset at the last wait. */
  private idleOffset = 0;
  private size: number;
  /** Whether the file reports size 0 despite having contents, as in /proc. */
  private sizeless = false;
  private end: RewriteCheck | undefined;
  /** The last bytes before `position` as they were read, to detect a rewrite that keeps the head. */
  private tail: Buffer = Buffer.alloc(0);
  private lastRead = 0;
  private hasWarned = false;
  private cancelSearch: (() => void) | undefined;
  /** Later files at this path, in order. They are opened immediately, so that none is missed. */
  private readonly successors: Successor[] = [];
  /** When the replacement was first detected. */
  private replacedSince: number | undefined;
  private left: LeftFile | undefined;
  private readonly mutex = new Mutex();
  private closed = false;
  /** Recycled read buffers. */
  private readonly pool: Buffer[] = [];
  private readonly kernelBuffers: KernelBuffers;

  constructor(fd: number, identity: FileIdentity, offset: number, options: RegularInputOptions) {
    this.fd = fd;
    this.generation = { identity, shift: 0 };
    this.offset = offset;
    this.size = 0;
    this.options = options;
    this.kernelBuffers = options.kernelBuffers ?? { left: MAX_KERNEL_BUFFERS };
    this.rotated = new RotatedLog(options.path, options.log);
    this.watcher = new ChangeWatcher(options.path, options.clock, () => this.onRenamed());
    if (!options.draining) this.watcher.listen();
  }

  /**
   * Notes the bytes before the position, to detect when they change. Call before the first read.
   * @param known Those of an earlier connection to the same file.
   */
  async rememberPrefix(known?: ReadBytes): Promise<void> {
    const length = Math.min(this.position, HEAD_BYTES);
    this.tail = await readAt(this.fd, this.position - length, length);
    if (!this.options.draining) this.generation.readBytes = known ?? (await ReadBytes.before(this.fd, this.position));
  }

  next(): Promise<Chunk | "end"> {
    return this.mutex.run(() => this.readChunk());
  }

  /** Callers that recycle buffers receive kernel buffers, which avoid a copy. */
  recycle(bytes: Buffer): void {
    poisonRecycled(bytes);
    this.addToPool(isKernelBuffer(bytes) || this.closed ? bytes : (this.takeKernelBuffer(bytes.length) ?? bytes));
  }

  /**
   * Called at the end of the file to detect growth, truncation or replacement. Waits once if nothing has changed.
   * @param isWithinRecord Whether the bytes so far end without a delimiter.
   */
  async follow(signal: AbortSignal, isWithinRecord = false): Promise<FollowResult> {
    let result = await this.mutex.run(() => this.inspect(isWithinRecord));
    if (result === "nothing" && this.options.draining && this.finishCompaction) {
      await this.finishCompaction();
      result = await this.mutex.run(() => this.inspect());
    }
    if (result !== "nothing" || this.options.draining || this.closed) return result;
    if (!this.watcher.listening) this.watcher.listen();
    if (this.offset !== this.idleOffset || this.successors.length > 0) this.watcher.reset();
    this.idleOffset = this.offset;
    await this.watcher.wait(signal);
    return "nothing";
  }

  /** After `replaced`, hands over the previous file and its descriptor, if a writer may still append to it. */
  takeLeft(): LeftFile | undefined {
    const { left } = this;
    this.left = undefined;
    return left;
  }

  /** Runs `work` while nothing is being read. */
  whilePaused(work: () => Promise<void>): Promise<void> {
    return this.mutex.run(work);
  }

  /**
   * Switches to another file, in which the next byte is `shift` bytes earlier, and takes ownership of `fd`. Only call
   * within `whilePaused`.
   */
  async moveTo(fd: number, shift: number): Promise<void> {
    const previous = this.fd;
    this.fd = fd;
    this.size = 0;
    this.generation.shift += shift;
    this.generation.identity = await identityOf(fd, this.generation.identity);
    this.end = undefined;
    await close(previous);
    await this.rememberPrefix();
    if (!this.options.draining) this.watcher.listen();
  }

  /** The descriptor that is read; valid within `whilePaused`. */
  get descriptor(): number {
    return this.fd;
  }

  /** The inode of the current file. */
  get ino(): string {
    return this.generation.identity.ino;
  }

  /** Position in the file of the next byte to read. */
  get position(): number {
    return this.offset - this.generation.shift;
  }

  /** Number of unread bytes, as far as known. */
  get pending(): number {
    return Math.max(0, this.size - this.position);
  }

  /** How far the file was read, in bytes; undefined while its size is not known. */
  get progress(): { readonly position: number; readonly total: number } | undefined {
    const { position } = this;
    return this.size > 0 ? { position, total: Math.max(this.size, position) } : undefined;
  }

  /** Wakes a waiting `follow`. */
  wake(): void {
    this.watcher.signal();
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.cancelSearch?.();
    this.watcher.close();
    await this.mutex.idle();
    for (const buffer of this.pool.splice(0)) this.releaseBuffer(buffer);
    for (const { fd } of this.successors.splice(0)) await close(fd);
    const left = this.takeLeft();
    if (left) await close(left.fd);
    await close(this.fd);
  }

  private async readChunk(): Promise<Chunk | "end"> {
    if (this.closed) return "end";
    const { position } = this;
    try {
      if (await this.changedDuringPause()) return "end";
      if (position >= this.size) {
        const stats = await fstat(this.fd);
        if (stats.size > position && (await this.isRewritten(stats))) return "end";
        this.size = Number(stats.size);
      }
      // Files of /proc have a size of 0 and contents.
      if (position >= this.size && this.size > 0) return "end";
      const { headroom } = this.options;
      const length = Math.max(MIN_READ_BYTES, Math.min(CHUNK_BYTES, this.size - position));
      const bytes = this.bufferOf(headroom + length);
      const count = await this.readInto(bytes, length, position);
      if (count === 0) return "end";

      this.generation.readBytes?.add(bytes.subarray(headroom, headroom + count), position);
      this.offset += count;
      const last = bytes.subarray(headroom + Math.max(0, count - HEAD_BYTES), headroom + count);
      this.tail = Buffer.concat([this.tail, last]).subarray(-HEAD_BYTES);
      return { bytes, start: headroom, end: headroom + count };
    } catch (cause) {
      if (isMqbError(cause)) throw cause;
      throw fileErrors.NOT_READABLE({ path: this.options.path, reason: reasonOf(cause) }, { cause });
    }
  }

  /** Reads after the headroom and returns the byte count, or 0 if the file was rewritten. An unused buffer is pooled. */
  private async readInto(bytes: Buffer, length: number, position: number): Promise<number> {
    let count = 0;
    try {
      const bytesRead = await read(this.fd, bytes, this.options.headroom, length, position);
      this.lastRead = performance.now();
      if (bytesRead > 0 && this.size === 0) this.sizeless = (await fstat(this.fd)).size === 0n;

      // Checked after the read, because the file may be rewritten at any time before it.
      const isRewritten = bytesRead > 0 && !this.sizeless && (await this.hasOtherTail());
      if (isRewritten) this.end = undefined;
      else count = bytesRead;
    } finally {
      if (count === 0) this.addToPool(bytes);
    }
    return count;
  }

  private bufferOf(size: number): Buffer {
    const at = this.pool.findIndex((buffer) => buffer.length >= size);
    if (at >= 0) return this.pool.splice(at, 1)[0]!;
    // All pooled buffers are too small; evict one to make space for a larger one.
    const small = this.pool.pop();
    if (small) this.releaseBuffer(small);
    return Buffer.allocUnsafeSlow(size);
  }

  /** Pools an unreferenced buffer. */
  private addToPool(bytes: Buffer): void {
    if (this.pool.includes(bytes)) return;
    if (this.pool.length < POOL_SIZE && !this.closed) this.pool.push(bytes);
    else this.releaseBuffer(bytes);
  }

  private takeKernelBuffer(size: number): Buffer | undefined {
    if (this.kernelBuffers.left === 0) return undefined;
    const bytes = takeKernelBuffer(size);
    if (bytes) this.kernelBuffers.left -= 1;
    return bytes;
  }

  private releaseBuffer(bytes: Buffer): void {
    if (releaseKernelBuffer(bytes)) this.kernelBuffers.left += 1;
  }

  /** Whether the file was rewritten during a pause; `inspect` determines how. */
  private async changedDuringPause(): Promise<boolean> {
    const now = performance.now();
    const paused = this.lastRead > 0 && now - this.lastRead > PAUSE_MS;
    this.lastRead = now;
    return paused && !this.sizeless && (await compareIdentity(this.generation.identity, this.fd)) !== "same";
  }

  private async inspect(isWithinRecord = false): Promise<FollowResult> {
    if (this.closed) return "nothing";
    // Before the check for a rewrite, so that the head cannot come from the contents after a truncation.
    const extended = await this.extendedIdentity();
    const stats = await fstat(this.fd);
    const size = Number(stats.size);
    const { position } = this;
    if (size > 0) this.sizeless = false;
    if (!this.sizeless) {
      if (size < position || (await this.isRewritten(stats))) return this.restart(size);
      this.generation.identity = extended;
    }
    if (size > position) {
      this.size = size;
      if (this.replacedSince !== undefined) this.replacedSince = this.options.clock.monotonic();
      return "more";
    }
    await this.openSuccessor();
    if (this.successors.length === 0) return "nothing";
    const now = this.options.clock.monotonic();
    this.replacedSince ??= now;
    if (this.options.draining) return this.switchToSuccessor();

    const waits = now - this.replacedSince < IDLE_MS || (isWithinRecord && (await this.awaitsReopening(stats)));
    return waits ? "nothing" : this.switchToSuccessor();
  }

  /** A buffered writer completes its last record in the renamed file before it starts the new one. */
  private async awaitsReopening(stats: BigIntStats): Promise<boolean> {
    return stats.nlink > 0n && this.successors.length === 1 && (await fstat(this.successors[0]!.fd)).size === 0n;
  }

  /** Whether the bytes already read have changed. In the middle of a large file, a later call may be the first to notice. */
  private async isRewritten(stats: BigIntStats): Promise<boolean> {
    const { position, end } = this;
    const modified = stats.mtimeNs;
    if (end?.settled && end.position === position && end.modified === modified) return false;
    if ((await compareIdentity(this.generation.identity, this.fd)) !== "same") return true;
    if (await this.hasOtherTail()) return true;
    // So few bytes may be a header, with which the file starts again after each rotation.
    if (position <= MAX_HEADER_POSITION && (await this.rotated.hasStartedOver(this.generation.identity, this.fd)))
      return true;

    const isOld = BigInt(Date.now()) - modified / 1_000_000n > MTIME_GRANULARITY_MS;
    const comparison = await this.generation.readBytes?.compare(this.fd, this.options.clock.monotonic());
    if (comparison === "changed") return true;

    const settled = isOld && comparison !== "postponed";
    this.end = { position, modified, settled };
    return false;
  }

  private async hasOtherTail(): Promise<boolean> {
    const { tail } = this;
    return !tail.equals(await readAt(this.fd, this.position - tail.length, tail.length));
  }

  private async restart(size: number): Promise<FollowResult> {
    const { log, path } = this.options;
    const hasUnread = this.options.requiresUnread && this.pending > 0;
    if (hasUnread) this.generation.seenUntil = this.offset + this.pending;

    const part = await this.rotated.resume(this.generation.identity, this.position, hasUnread);
    if (part) return this.continueIn(part);

    const data = { size, read: this.offset };
    const text = `${path} was truncated or rewritten; reading it again from the start; ${lossNotice(this.position)}`;
    if (this.hasWarned) log.info(text, data);
    else log.warn(text, data);
    this.hasWarned = true;
    this.startWith(await this.rotated.identify(this.fd), size);
    return "truncated";
  }

  /** Leaves a truncated file for a rotated one. At its end, the file at the path is found as its successor. */
  private async continueIn({ fd, identity, isSame }: ResumedPart): Promise<FollowResult> {
    const isSameFile = identity.ino === this.ino;
    await this.replaceDescriptor(fd);

    // Lines that were written between the copy and the truncation have been read, so the copy has nothing new.
    const isShorter = (await fstat(fd)).size < this.position;
    if (isSame && isShorter && !isSameFile) {
      await this.openSuccessor();
      if (this.successors.length > 0) return this.switchToSuccessor();
    }

    if (!isSame || isSameFile || (await this.hasOtherTail())) {
      this.startWith(identity, 0);
      return "truncated";
    }

    // The generation continues, so the offsets of unacked records and a partly read record stay valid.
    this.generation.identity = identity;
    this.size = 0;
    this.end = undefined;
    return "more";
  }

  private async replaceDescriptor(fd: number): Promise<void> {
    const previous = this.fd;
    this.fd = fd;
    await close(previous);
  }

  /** Opens the new file immediately, because the path may be rotated again before the next check. */
  private onRenamed(): void {
    this.cancelSearch?.();
    this.cancelSearch = undefined;
    const search = async (): Promise<void> => {
      if ((await this.openSuccessor()) || this.closed) return;
      this.cancelSearch = this.options.clock.timer(POLL_MS, () => this.onRenamed());
    };
    this.mutex.run(search).catch(() => {});
  }

  /** Opens the file at the path if it is a new one. Returns false if the path does not exist. */
  private async openSuccessor(): Promise<boolean> {
    const { path } = this.options;
    // Repeat, because the path may be rotated again before the new file is watched.
    while (!this.closed && !this.finishCompaction && this.successors.length < MAX_SUCCESSORS) {
      const last = this.successors.at(-1)?.stats ?? (await fstat(this.fd));
      const atPath = await statIfExists(path);
      if (atPath === undefined) return false;
      if (sameInode(atPath, last) || !atPath.isFile()) return true;
      const fd = await open(path, "r").catch(() => undefined);
      // Between two renames, or not readable yet; retry at the next check.
      if (fd === undefined) return false;
      this.successors.push({ fd, stats: await fstat(fd) });
      if (!this.options.draining) this.watcher.listen();
    }
    return true;
  }

  private async switchToSuccessor(): Promise<FollowResult> {
    const { log, path } = this.options;
    const successor = this.successors[0]!.fd;
    const finished = { fd: this.fd, identity: this.generation.identity };
    const held = this.successors.map(({ stats }) => stats.ino);
    for (const { identity } of this.options.predecessors?.() ?? []) held.push(BigInt(identity.ino));

    const stats = await fstat(this.fd);
    const successorStats = await fstat(successor);
    // A copy is created after the log. It has no writer, and the next rotation may overwrite it.
    const isCopy = hasBirthTime(successorStats) && stats.birthtimeNs > successorStats.birthtimeNs;

    const { fd, identity } = await this.rotated.next(finished, successor, held);
    if (fd === successor) {
      this.successors.shift();
      log.info(`${path} was replaced; reading the new file from the start`);
    }

    const seen = { size: this.position, modifiedMs: Number(stats.mtimeMs), tail: digest(this.tail) };
    this.startWith(identity, 0);
    this.replacedSince = undefined;
    this.fd = fd;
    if (isCopy || stats.nlink === 0n) await close(finished.fd);
    else this.left = { ...finished, seen };
    return "replaced";
  }

  private startWith(identity: FileIdentity, size: number): void {
    this.generation = { identity, shift: 0, readBytes: this.options.draining ? undefined : new ReadBytes() };
    this.offset = 0;
    this.size = size;
    this.end = undefined;
    this.tail = Buffer.alloc(0);
    this.sizeless = false;
  }

  /** The head of the identity grows with the file. */
  private async extendedIdentity(): Promise<FileIdentity> {
    const { identity } = this.generation;
    return identity.head.length < HEAD_BYTES ? await identityOf(this.fd, identity) : identity;
  }
}
