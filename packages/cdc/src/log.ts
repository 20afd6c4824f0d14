import type { CopyPage } from "@mqb/sql/unstable";
import { ChangeChunk, type PipedRows, type RowRange } from "./chunk.ts";

/** The first `rows` rows of the transaction that commits at `lsn`. */
export interface PartialTransaction {
  readonly lsn: bigint;
  readonly rows: number;
}

/** The first chunk is small, because most streams are idle. */
const FIRST_CHUNK_BYTES = 64 * 1024;
const CHUNK_BYTES = 1 << 20;
/** The number of chunks that are pooled for reuse. */
const MAX_POOLED_CHUNKS = 4;
/** Reading pauses when this many bytes are undelivered. */
const MAX_UNREAD_BYTES = 4 * 1024 * 1024;

/**
 * The unacked changes in commit order. A decoder appends rows, and a `LogConsumer` takes and acks them.
 *
 * A row is open (`begin`, `added`), then ready (`release` or `commit`), taken (`take`) and acked (`ack`). `discard` removes
 * open rows, and `rewind` makes taken rows ready again. A large transaction is released in several steps before its commit.
 *
 * Invariants:
 * - The row indexes satisfy `acked` ≤ `read` ≤ `readyRows` ≤ `next`. Only `read` (`rewind`) and `next` (`discard`) decrease.
 * - `confirmed` ≤ `received`, and both only increase. `confirmed` is the end of a transaction whose rows are all acked,
 *   or `received` while the log is idle, so a stream that resumes there misses nothing.
 * - `chunks` is never empty and has every unacked row that is not detached. A chunk is reused only after it has left that list and all its
 *   deliveries are recycled.
 * - `isFull` requires a ready row, so a producer never pauses while the consumer waits.
 */
export class ChangeLog {
  /** All changes before this position are acked. */
  confirmed: bigint;
  /** All changes before this position were received. */
  private received: bigint;
  /** The size of the undelivered rows, including those of the open transaction. */
  unread = 0;
  /** The commit time of the open transaction in Unix milliseconds, or 0. A decoder sets it before it releases rows. */
  timeMs = 0;
  /** Updates and deletes have the old row, if the source has logged it. */
  keepsOldRows = false;
  private readonly chunks: ChangeChunk[] = [new ChangeChunk(0, FIRST_CHUNK_BYTES)];
  private readonly free: ChangeChunk[] = [];
  /** Row indexes in the whole log. */
  private next = 0;
  private read = 0;
  private acked = 0;
  private detachedEnd = 0;
  private readyRows = 0;
  /** The first unreleased row of the open transaction, or -1. */
  private open = -1;
  /** The first row of the latest transaction. */
  private transactionStart = 0;
  /** The ends of unacked transactions, from `firstCommit` on. */
  private commits: { readonly row: number; lsn: bigint }[] = [];
  private firstCommit = 0;

  /** Rows of the first transaction that were acked in an earlier stream. */
  private ackedPart: PartialTransaction | undefined;

  constructor(confirmed: bigint, ackedPart?: PartialTransaction) {
    this.confirmed = confirmed;
    this.received = confirmed;
    this.ackedPart = ackedPart;
  }

  get hasReady(): boolean {
    return this.read < this.readyRows;
  }

  /** The producer should pause. */
  get isFull(): boolean {
    return this.unread > MAX_UNREAD_BYTES && this.hasReady;
  }

  /** No row is buffered or in flight. */
  get isIdle(): boolean {
    return this.acked === this.next && this.open < 0;
  }

  get ackedRows(): number {
    return this.acked;
  }

  /** The number of ready or taken rows that are not acked. */
  get unsettled(): number {
    return this.readyRows - this.acked;
  }

  begin(): void {
    this.open = this.transactionStart = this.next;
  }

  get isOpen(): boolean {
    return this.open >= 0;
  }

  /** Returns a chunk with capacity for one more row. */
  reserve(bytes: number): ChangeChunk {
    const last = this.chunks.at(-1)!;
    if (last.hasCapacity(bytes)) return last;
    const chunk =
      bytes > CHUNK_BYTES
        ? new ChangeChunk(this.next, bytes)
        : new ChangeChunk(this.next, CHUNK_BYTES, this.free.pop());
    this.push(chunk);
    return chunk;
  }

  /** Appends the rows of a page that is not empty, without converting them. */
  addPage(page: CopyPage, piped: PipedRows, nextOrdinal: () => number): void {
    this.push(ChangeChunk.ofPage(this.next, page, piped, nextOrdinal));
    this.next += page.starts.length;
    this.unread += page.bytes.length;
  }

  private push(chunk: ChangeChunk): void {
    if (this.last.rows === 0) this.chunks.pop();
    this.chunks.push(chunk);
  }

  /** A row was written at the end of the last chunk. */
  added(bytes: number): void {
    this.next++;
    this.unread += bytes;
  }

  get last(): ChangeChunk {
    return this.chunks.at(-1)!;
  }

  /** Removes the unreleased rows of a rolled-back transaction. Returns whether other rows were already released. */
  discard(): boolean {
    const { open } = this;
    while (this.chunks.length > 1 && this.chunks.at(-1)!.base > open) this.unread -= this.chunks.pop()!.discard(0);
    const { last } = this;
    this.unread -= last.discard(Math.max(0, open - last.base));
    this.next = Math.min(this.next, open);
    this.open = -1;
    return this.readyRows > this.transactionStart;
  }

  /** Makes the rows of the open transaction ready, with `lsn` as their position. */
  release(lsn: bigint): void {
    for (let i = this.chunks.length - 1; i >= 0; i--) {
      const chunk = this.chunks[i]!;
      const from = Math.max(0, this.open - chunk.base);
      if (from < chunk.rows) {
        chunk.lsns.fill(lsn, from, chunk.rows);
        chunk.times.fill(this.timeMs, from, chunk.rows);
      }
      chunk.ready = chunk.rows;
      if (chunk.base <= this.open) break;
    }
    this.open = this.next;
    this.readyRows = this.next;
    if (this.ackedPart) this.skipAcked(lsn, this.ackedPart);
  }

  /** The part of its transaction that ends with this acked row, unless the whole transaction is confirmed. */
  partialTransactionAt(chunk: ChangeChunk, row: number): PartialTransaction | undefined {
    const lsn = chunk.lsns[row]!;
    return lsn > this.confirmed ? { lsn, rows: chunk.ordinals[row]! + 1 } : undefined;
  }

  private skipAcked(lsn: bigint, ackedPart: PartialTransaction): void {
    if (!this.hasReady) return;
    this.ackedPart = undefined;
    if (lsn !== ackedPart.lsn) return;
    let remaining = ackedPart.rows;
    for (let range = this.take(remaining); range; range = remaining > 0 ? this.take(remaining) : undefined) {
      remaining -= range.to - range.from;
      this.ack(range, range.to);
    }
    // The rest of the transaction is released later.
    if (remaining > 0) this.ackedPart = { lsn, rows: remaining };
  }

  commit(lsn: bigint): void {
    this.release(lsn);
    this.open = -1;
    const last = this.commits.at(-1);
    // Some servers also send empty transactions, which must not accumulate while a batch is in flight.
    if (last?.row === this.next) last.lsn = lsn;
    else this.commits.push({ row: this.next, lsn });
    if (lsn > this.received) this.received = lsn;
    this.advanceConfirmed();
  }

  /** The server has sent all changes before this position. */
  reached(lsn: bigint): void {
    if (this.open < 0 && lsn > this.received) this.received = lsn;
    if (this.isIdle && this.received > this.confirmed) this.confirmed = this.received;
  }

  get position(): bigint {
    return this.received;
  }

  take(max: number): RowRange | undefined {
    if (!this.hasReady) return undefined;
    const chunk = this.chunks.find(
      (candidate) => this.read < candidate.base + candidate.ready && this.read >= candidate.base,
    )!;
    const from = this.read - chunk.base;
    const to = Math.min(chunk.ready, from + max);
    this.read += to - from;
    this.unread -= sizeOf(chunk, from, to);
    return { chunk, from, to };
  }

  /** Prevents the reuse of the chunk until `recycle`. */
  retain({ chunk }: RowRange): void {
    chunk.retained++;
  }

  /** Call once per `retain`, after `ack`. */
  recycle({ chunk }: RowRange): void {
    chunk.retained--;
    // A chunk that is still listed has unacked rows or is still being written.
    if (!this.chunks.includes(chunk)) this.addToPool(chunk);
  }

  private addToPool(chunk: ChangeChunk): void {
    if (chunk.retained > 0 || chunk.piped || chunk.bytes.length !== CHUNK_BYTES) return;
    if (this.free.length < MAX_POOLED_CHUNKS) this.free.push(chunk);
  }

  /** Acks all rows before index `to` of the chunk. */
  ack({ chunk }: Pick<RowRange, "chunk">, to: number): void {
    this.acked = Math.max(this.acked, chunk.base + to);
    while (this.chunks.length > 1 && this.chunks[0]!.base + this.chunks[0]!.rows <= this.acked)
      this.addToPool(this.chunks.shift()!);
    this.advanceConfirmed();
  }

  /** Allows the log to forget rows before their ack. It cannot be rewound until they are acked. */
  detach({ chunk, from, to }: RowRange): void {
    chunk.detached += to - from;
    this.detachedEnd = Math.max(this.detachedEnd, chunk.base + to);
    for (let at = this.chunks.length - 2; at >= 0; at--) {
      const { rows, detached } = this.chunks[at]!;
      if (detached > 0 && detached === rows) this.chunks.splice(at, 1);
    }
  }

  get canRewind(): boolean {
    return this.acked >= this.detachedEnd;
  }

  /** Makes all unacked rows deliverable again. */
  rewind(): void {
    for (const chunk of this.chunks) {
      const from = Math.max(this.acked - chunk.base, 0);
      const to = Math.min(this.read - chunk.base, chunk.rows);
      if (from < to) this.unread += sizeOf(chunk, from, to);
    }
    this.read = this.acked;
  }

  private advanceConfirmed(): void {
    const { commits } = this;
    while (this.firstCommit < commits.length && commits[this.firstCommit]!.row <= this.acked) {
      const { lsn } = commits[this.firstCommit++]!;
      if (lsn > this.confirmed) this.confirmed = lsn;
    }
    if (this.firstCommit > 1000 || this.firstCommit === commits.length) {
      this.commits = commits.slice(this.firstCommit);
      this.firstCommit = 0;
    }
    if (this.isIdle && this.received > this.confirmed) this.confirmed = this.received;
  }
}

function sizeOf(chunk: ChangeChunk, from: number, to: number): number {
  // Includes the last line break.
  return chunk.ends[to - 1]! + 1 - chunk.starts[from]! + chunk.oldRowsSize(from, to);
}
