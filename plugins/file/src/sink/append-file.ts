import { type BigIntStats, constants, fstatSync, statSync, writevSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { dirname } from "node:path";
import { type Clock, errors, type OpenContext, type Shared } from "@mqb/sdk";
import { type FileModes, fileModes } from "@mqb/sdk/unstable";
import { fileErrors, isDirectoryError, reasonOf, settingsConflictError, systemCodeOf } from "../errors.ts";
import { close, createDirectories, fstat, open, truncateAppended, write } from "../fs-calls.ts";
import { type PathLock, pathLock } from "../paths.ts";
import { SharedSync } from "./sync.ts";
import { TailMark, truncateTornTail } from "./torn-tail.ts";

/** Up to this size, a synchronous write to the page cache is cheaper than a round trip through the thread pool. */
const MAX_SYNC_WRITE_BYTES = 64 * 1024;

/** The state of a file when its next records are encoded. */
export interface FileState {
  readonly size: number;
  /** The CSV columns, once known. Reset when the file is replaced. */
  columns: readonly string[] | undefined;
  /** Whether nothing was appended since the file was opened, so that its last record may lack the delimiter. */
  readonly isUntouched: boolean;
}

/** The record encoding, which all writers of a file must share. */
export interface WriteFormat {
  /** The record terminator; undefined for compressed records. */
  readonly terminator: Uint8Array | undefined;
  /** Format, delimiter and codec as a comparable string. */
  readonly signature: string;
}

/** A file opened for appending, shared by all sinks of a bridge with the same real path. */
export class AppendFile {
  readonly syncs: SharedSync;
  private readonly path: string;
  private readonly lock: PathLock;
  private readonly mark: TailMark;
  private readonly signature: string;
  private fd: number | undefined;
  private version: number;
  private size = 0;
  private ino = 0n;
  private dev = 0n;
  private columns: readonly string[] | undefined;
  /** Whether the file was replaced, so that the next append must reopen it. */
  private moved = false;
  private isUntouched = true;
  private readonly modes: FileModes;

  private constructor(path: string, lock: PathLock, signature: string, modes: FileModes, clock: Clock) {
    this.syncs = new SharedSync(path, clock, () => this.fd!);
    this.modes = modes;
    this.path = path;
    this.lock = lock;
    this.signature = signature;
    this.mark = new TailMark(path);
    this.version = lock.version;
  }

  /**
   * Opens the file, creating it and its directories if necessary, and truncates a partial record left by a crash.
   * Rejects with a `config` error, or a `connection` error if the failure may be transient.
   */
  static async share(path: string, format: WriteFormat, context: OpenContext): Promise<Shared<AppendFile>> {
    const opened = await openToAppend(path, fileModes(context));
    const { fd } = opened;
    let unused = true;
    try {
      // The real path exists only now.
      const real = await realpath(path);
      const lock = pathLock(context, real);
      const shared = await context.share(
        `file:sink:${real}`,
        async () => {
          const truncated = await truncateTornTail(real, fd, format.terminator);
          if (truncated > 0)
            context.log.warn(`${path}: truncated ${truncated} bytes of a partial record after an unclean shutdown`);
          const file = new AppendFile(real, lock, format.signature, fileModes(context), context.clock);
          await file.adopt(opened);
          unused = false;
          return file;
        },
        (file) => file.close(),
      );
      if (shared.value.signature === format.signature) return shared;
      await shared.release();
      throw settingsConflictError(path);
    } finally {
      if (unused) await close(fd);
    }
  }

  /**
   * Appends the result of `encode` with one write, under the path lock. A failed write is rolled back unless another
   * program has appended in the meantime. Rejects with `connection` errors.
   */
  append(encode: (state: FileState) => Promise<readonly Buffer[]> | readonly Buffer[]): Promise<void> {
    return this.lock.run(async () => {
      for (;;) {
        this.refresh();
        await this.reopenIfMoved();
        const state: FileState = { size: this.size, columns: this.columns, isUntouched: this.isUntouched };
        const chunks = await encode(state);
        if (chunks.length === 0) return;
        await this.writeAll(chunks);
        this.columns = state.columns;
        if (!this.wasDeleted()) return;
      }
    });
  }

  /** Determines the file's existing columns before the first row is encoded. */
  inspect(find: (state: FileState) => Promise<void>): Promise<void> {
    return this.lock.run(async () => {
      await this.reopenIfMoved();
      const state: FileState = { size: this.size, columns: this.columns, isUntouched: this.isUntouched };
      await find(state);
      this.columns = state.columns;
    });
  }

  /** Closes the file while `replace` runs, because Windows cannot replace an open file. Only call within `append`. */
  async whileClosed(replace: () => Promise<void>): Promise<void> {
    await this.syncs.flush();
    const { fd } = this;
    this.fd = undefined;
    try {
      if (fd !== undefined) await close(fd);
      await replace();
    } finally {
      await this.adopt(await openToAppend(this.path, this.modes));
    }
  }

  private close(): Promise<void> {
    return this.lock.run(async () => {
      await this.syncs.flush();
      const { fd } = this;
      this.fd = undefined;
      this.mark.end();
      if (fd !== undefined) await close(fd);
    });
  }

  private async adopt({ fd, parents }: OpenedFile): Promise<void> {
    await this.syncs.flush();
    for (const directory of [dirname(this.path), ...parents]) this.syncs.addDirectory(directory);

    const previous = this.fd;
    this.fd = fd;
    this.version = this.lock.version;
    this.moved = false;
    this.isUntouched = true;
    this.columns = undefined;
    const { size, ino, dev } = await fstat(fd);
    this.size = Number(size);
    this.ino = ino;
    this.dev = dev;
    if (previous !== undefined) await close(previous);
  }

  private async reopenIfMoved(): Promise<void> {
    if (this.fd === undefined) throw errors.CLOSED({ target: this.path });
    if (!this.moved && this.version === this.lock.version) return;
    try {
      await this.adopt(await openToAppend(this.path, this.modes));
    } catch (cause) {
      // Retryable, because another process may be in the middle of rotating the file.
      throw fileErrors.WRITE_FAILED({ path: this.path, reason: reasonOf(cause) }, { cause });
    }
  }

  /**
   * Detects whether another process renamed, deleted, appended to or truncated the file since the last batch.
   * Synchronous, because the call is much cheaper than a round trip through the thread pool.
   */
  private refresh(): void {
    const stats = statOf(this.path);
    if (stats === undefined || stats.ino !== this.ino || stats.dev !== this.dev) {
      this.moved = true;
      return;
    }
    this.size = Number(stats.size);
    if (this.size === 0) this.columns = undefined;
  }

  /** Whether the file, including the last write, was deleted after `refresh`. */
  private wasDeleted(): boolean {
    return fstatSync(this.fd!).nlink === 0;
  }

  private async writeAll(chunks: readonly Buffer[]): Promise<void> {
    const fd = this.fd!;
    let written = 0;
    let remaining = chunks;
    const length = lengthOf(chunks);
    this.mark.begin(this.ino, this.size, length);
    try {
      while (remaining.length > 0) {
        const count = length <= MAX_SYNC_WRITE_BYTES ? writevSync(fd, remaining) : await write(fd, remaining, null);
        written += count;
        remaining = skipBytes(remaining, count);
      }
    } catch (cause) {
      const partial = await this.rollBack(fd, written);
      const remainder = "; part of the batch remains in the file, because another program has appended to it since";
      throw fileErrors.WRITE_FAILED(
        { path: this.path, reason: reasonOf(cause) + (partial ? remainder : "") },
        { cause },
      );
    }
    this.size += written;
    this.isUntouched = false;
    this.syncs.unsyncedBytes += written;
  }

  /** Rolls back a partial write. Returns true if that is not possible. */
  private async rollBack(fd: number, written: number): Promise<boolean> {
    try {
      const { size } = await fstat(fd);
      if (Number(size) === this.size) return false;
      if (Number(size) !== this.size + written) return written > 0;
      await truncateAppended(fd, this.path, this.size);
      return false;
    } catch {
      return written > 0;
    }
  }
}

/** Resource errors, as opposed to configuration errors. */
const RESOURCE_ERRORS = new Set(["EMFILE", "ENFILE", "ENOSPC", "EDQUOT", "EIO", "ENOMEM"]);

/** Also returns undefined for an inaccessible path; opening it reports the cause. */
function statOf(path: string): BigIntStats | undefined {
  try {
    return statSync(path, { bigint: true, throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

interface OpenedFile {
  readonly fd: number;
  /** The parents of the directories that were created for the file. */
  readonly parents: readonly string[];
}

async function openToAppend(path: string, modes: FileModes): Promise<OpenedFile> {
  const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND;
  let parents: readonly string[] = [];
  try {
    const fd = await open(path, flags, modes.file).catch(async (error: unknown) => {
      if (systemCodeOf(error) !== "ENOENT") throw error;
      parents = await createDirectories(dirname(path), modes.directory);
      return open(path, flags, modes.file);
    });
    return { fd, parents };
  } catch (cause) {
    const code = systemCodeOf(cause);
    if (code === "EISDIR") throw isDirectoryError(path);
    if (RESOURCE_ERRORS.has(code ?? "")) throw errors.UNAVAILABLE({ target: path, reason: reasonOf(cause) }, { cause });
    throw fileErrors.NOT_WRITABLE({ path, reason: reasonOf(cause) }, { cause });
  }
}

function lengthOf(chunks: readonly Buffer[]): number {
  let length = 0;
  for (const chunk of chunks) length += chunk.length;
  return length;
}

/** Returns the chunks without their first `count` bytes. */
function skipBytes(chunks: readonly Buffer[], count: number): Buffer[] {
  const remaining: Buffer[] = [];
  for (const chunk of chunks) {
    if (count >= chunk.length) count -= chunk.length;
    else {
      remaining.push(count > 0 ? chunk.subarray(count) : chunk);
      count = 0;
    }
  }
  return remaining;
}
