import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BufferPool } from "@mqb/sdk/unstable";

const BLOCK_BYTES = 256 * 1024;
const HEADER_BYTES = 8;
/** The number of blocks that may be queued for writing. */
const MAX_PENDING_BLOCKS = 8;

/** The spool files of one stream. They are unlinked when opened, so a killed process leaves none behind. */
export class Spools {
  private readonly failed: (error: unknown) => void;
  /** Called when the write queue has capacity again. */
  private readonly drained: () => void;
  private readonly spools = new Set<Spool>();
  readonly folder: string;
  /** The total bytes spooled, for the status. */
  written = 0;

  constructor(hooks: { failed(error: unknown): void; drained(): void }, folder: string = tmpdir()) {
    this.failed = (error) => hooks.failed(error);
    this.drained = () => hooks.drained();
    this.folder = folder;
  }

  open(): Spool {
    const spool = new Spool(join(this.folder, `mqb-cdc-${randomUUID()}`), {
      failed: this.failed,
      drained: this.drained,
      closed: () => this.spools.delete(spool),
      wrote: (bytes) => {
        this.written += bytes;
      },
    });
    this.spools.add(spool);
    return spool;
  }

  /** The write queue is full, so reading should pause. */
  get isBacklogged(): boolean {
    // This runs for every message, so avoid allocating an iterator.
    if (this.spools.size === 0) return false;
    for (const spool of this.spools) if (spool.isBacklogged) return true;
    return false;
  }

  async close(): Promise<void> {
    await Promise.all([...this.spools].map((spool) => spool.discard()));
  }
}

interface Hooks {
  failed(error: unknown): void;
  drained(): void;
  closed(): void;
  wrote(bytes: number): void;
}

/** The messages of one transaction in arrival order, in a temporary file. */
export class Spool {
  private readonly path: string;
  private readonly hooks: Hooks;
  private readonly pool = new BufferPool(MAX_PENDING_BLOCKS);
  private block = this.pool.take(BLOCK_BYTES);
  private used = 0;
  private pendingBlocks = 0;
  private writing: Promise<void> = Promise.resolve();
  private file: FileHandle | undefined;
  private size = 0;
  private excluded: Set<number> | undefined;
  private discarded: Promise<void> | undefined;

  constructor(path: string, hooks: Hooks) {
    this.path = path;
    this.hooks = hooks;
  }

  get isBacklogged(): boolean {
    return this.pendingBlocks > MAX_PENDING_BLOCKS;
  }

  /** Appends a message of the subtransaction `xid`. */
  add(xid: number, bytes: Buffer, at: number, end: number): void {
    const to = this.reserve(xid, end - at);
    bytes.copy(this.block, to, at, end);
  }

  /** Like `add`, but omits the transaction id after the type byte. */
  addStreamed(xid: number, bytes: Buffer, at: number, end: number): void {
    const to = this.reserve(xid, end - at - 4);
    this.block[to] = bytes[at]!;
    bytes.copy(this.block, to + 1, at + 5, end);
  }

  /** Omits the messages of an aborted subtransaction. */
  exclude(xid: number): void {
    (this.excluded ??= new Set()).add(xid);
  }

  /** Yields the remaining messages in blocks, each valid until the next one. Removes the file at the end. */
  async *messages(): AsyncGenerator<SpooledBlock> {
    const { excluded } = this;
    if (this.used > 0) this.flush();
    await this.writing;
    this.pool.clear();
    let rest: Buffer = EMPTY;
    // Two buffers alternate, because the tail of one block is copied to the start of the next.
    let [next, other] = [Buffer.allocUnsafe(2 * BLOCK_BYTES), Buffer.allocUnsafe(2 * BLOCK_BYTES)];
    for (let at = 0; at < this.size; ) {
      const needed = Math.max(
        BLOCK_BYTES,
        rest.length < HEADER_BYTES ? 0 : rest.readUInt32BE(0) + HEADER_BYTES - rest.length,
      );
      const size = rest.length + Math.min(needed, this.size - at);
      const bytes = size > next.length ? Buffer.allocUnsafe(size) : next.subarray(0, size);
      [next, other] = [other, next];
      rest.copy(bytes);
      const { bytesRead } = await this.file!.read(bytes, rest.length, bytes.length - rest.length, at);
      if (bytesRead === 0) throw new Error("the file was truncated");
      at += bytesRead;
      const end = rest.length + bytesRead;
      let from = 0;
      const block: number[] = [];
      while (end - from >= HEADER_BYTES) {
        const size = bytes.readUInt32BE(from);
        if (end - from < HEADER_BYTES + size) break;
        if (!excluded?.has(bytes.readUInt32BE(from + 4))) block.push(from + HEADER_BYTES, from + HEADER_BYTES + size);
        from += HEADER_BYTES + size;
      }
      rest = bytes.subarray(from, end);
      if (block.length > 0) yield { bytes, ranges: block };
    }
    await this.discard();
  }

  /** Idempotent. */
  discard(): Promise<void> {
    return (this.discarded ??= this.remove());
  }

  private async remove(): Promise<void> {
    await this.writing;
    await this.file?.close();
    if (this.file) await unlink(this.path).catch(() => {});
    this.hooks.closed();
  }

  private reserve(xid: number, size: number): number {
    if (this.used + HEADER_BYTES + size > this.block.length) {
      if (this.used > 0) this.flush();
      this.block = this.pool.take(Math.max(BLOCK_BYTES, HEADER_BYTES + size));
    }
    const { block, used } = this;
    block.writeUInt32BE(size, used);
    block.writeUInt32BE(xid, used + 4);
    this.used += HEADER_BYTES + size;
    return used + HEADER_BYTES;
  }

  private flush(): void {
    const { block } = this;
    const part = block.subarray(0, this.used);
    const at = this.size;
    this.size += part.length;
    this.used = 0;
    this.block = EMPTY;
    this.pendingBlocks++;
    this.writing = this.writing
      .then(() => this.write(part, at))
      .then(() => {
        if (block.length === BLOCK_BYTES) this.pool.release(block);
      })
      .catch((error: unknown) => this.hooks.failed(error));
  }

  private async write(part: Buffer, at: number): Promise<void> {
    if (this.discarded) return;
    this.file ??= await createUnlinked(this.path);
    for (let done = 0; done < part.length; ) {
      const { bytesWritten } = await this.file.write(part, done, part.length - done, at + done);
      done += bytesWritten;
    }
    this.hooks.wrote(part.length);
    this.pendingBlocks--;
    if (this.pendingBlocks === MAX_PENDING_BLOCKS) this.hooks.drained();
  }
}

export interface SpooledBlock {
  readonly bytes: Buffer;
  /** The start and end of each message. */
  readonly ranges: readonly number[];
}

const EMPTY = Buffer.alloc(0);

/** Creates a file and unlinks it at once, where the platform allows that. */
async function createUnlinked(path: string): Promise<FileHandle> {
  const file = await open(path, "wx+", 0o600);
  await unlink(path).catch(() => {});
  return file;
}
