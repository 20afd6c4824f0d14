import { CHUNK_HEADROOM } from "@mqb/formats";
import { Mutex } from "@mqb/sdk";
import { close, fstat, read, readAt } from "../../fs-calls.ts";
import { type ByteInput, CHUNK_BYTES, type Chunk } from "../input.ts";
import type { ChunkPool } from "./chunk-pool.ts";

const MIN_READ_BYTES = 4096;
const TAIL_BYTES = 1024;

/**
 * The descriptor of a regular file, and the position up to which it was read. Each read confirms that the bytes before the
 * position are still in the file, so a file that is truncated and refilled is never continued in the middle.
 */
export class RegularInput {
  /** Undefined while the file is closed. */
  fd: number | undefined;
  /** The position of the next read. */
  position = 0;
  /** Reads end at this position, unless the file is sizeless. */
  limit = 0;
  /** Set when a read has found other bytes before `position`. */
  isRewritten = false;
  /** The last bytes before `position` as they were read. Undefined if they are not known. */
  private tail: Buffer | undefined;
  /** Whether the file has contents although its size is 0, as in `/proc`. */
  private isSizeless = false;
  private readonly mutex = new Mutex();

  /** Returns the chunks from `position` on. An earlier reader must be released. */
  async readFrom(position: number, pool: ChunkPool): Promise<ByteInput> {
    await this.seek(position);
    return { next: () => this.mutex.run(() => this.readChunk(pool)), recycle: (bytes) => pool.recycle(bytes) };
  }

  /** Moves to `position`, and remembers the bytes before it. */
  async seek(position: number): Promise<void> {
    const length = Math.min(position, TAIL_BYTES);
    this.tail = await readAt(this.fd!, position - length, length);
    this.position = position;
    this.isRewritten = false;
  }

  forgetTail(): void {
    this.tail = undefined;
    this.isRewritten = false;
  }

  /** Whether the file still has the last bytes that were read. Undefined before the first `seek`. */
  hasTail(): Promise<boolean | undefined> {
    return this.mutex.run(async () => this.tail && !this.isRewritten && (await this.compareTail(this.tail)));
  }

  /** Runs `work` while nothing is being read. */
  whilePaused(work: () => Promise<void>): Promise<void> {
    return this.mutex.run(work);
  }

  async close(): Promise<void> {
    await this.mutex.idle();
    const { fd } = this;
    this.fd = undefined;
    if (fd !== undefined) await close(fd);
  }

  private async readChunk(pool: ChunkPool): Promise<Chunk | "end"> {
    const { fd, position, limit } = this;
    if (fd === undefined || (limit > 0 && position >= limit)) return "end";

    const length = limit > 0 ? Math.min(CHUNK_BYTES, limit - position) : MIN_READ_BYTES;
    const bytes = pool.take(CHUNK_HEADROOM + Math.max(length, MIN_READ_BYTES));
    let count = 0;
    try {
      count = await this.readInto(fd, bytes, length);
    } finally {
      if (count === 0) pool.put(bytes);
    }
    if (count === 0) return "end";

    const end = CHUNK_HEADROOM + count;
    const last = bytes.subarray(Math.max(CHUNK_HEADROOM, end - TAIL_BYTES), end);
    this.tail = Buffer.concat([this.tail!, last]).subarray(-TAIL_BYTES);
    this.position += count;
    return { bytes, start: CHUNK_HEADROOM, end };
  }

  /** Reads after the headroom and returns the byte count, or 0 if the file was rewritten. */
  private async readInto(fd: number, bytes: Buffer, length: number): Promise<number> {
    const count = await read(fd, bytes, CHUNK_HEADROOM, length, this.position);
    if (this.limit > 0) this.isSizeless = false;
    else if (count > 0 && this.position === 0) this.isSizeless = (await fstat(fd)).size === 0n;

    // An empty file has grown since its limit was set.
    if (this.limit === 0 && !this.isSizeless) return 0;

    // Compared after the read, because the file may be rewritten at any time before it.
    this.isRewritten ||= !(await this.compareTail(this.tail!));
    return this.isRewritten ? 0 : count;
  }

  private async compareTail(tail: Buffer): Promise<boolean> {
    return this.isSizeless || tail.equals(await readAt(this.fd!, this.position - tail.length, tail.length));
  }
}
