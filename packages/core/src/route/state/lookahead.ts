import type { Clock } from "../../util/clock.ts";
import type { MessageBatch } from "../../message/batch.ts";
import { idleTimer } from "../../util/async.ts";

/** How long a peek may wait for a slow source in total. */
const PEEK_WAIT_MS = 1000;

interface Peek {
  readonly messages: number;
  readonly bytes: number;
  readonly finish: () => void;
}

/**
 * Lets a sink see batches before they are sent. While a peek is pending, the reader reads although the sink is busy.
 *
 * A batch that was read ahead is queued → admitted → removed. It is admitted when the reader would otherwise have read it.
 *
 * Invariant: the sink sees the same sends with and without a peek, so no batch overtakes one that has failed.
 */
export class Lookahead {
  /** Set by the first peek or prefetch. Until then, no batch needs to be queued. */
  isUsed = false;
  private readonly clock: Clock;
  /** The batches that are queued or in the sink, in the order of receipt. */
  private readonly batches = new Set<MessageBatch>();
  /** The size of `batches`. It is counted only during a peek. */
  private size = { messages: 0, bytes: 0 };
  private readonly peeks = new Set<Peek>();
  private readonly queue = new Set<() => void>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get needsMore(): boolean {
    return this.peeks.size > 0;
  }

  get queued(): number {
    return this.queue.size;
  }

  /** Resolves once the batches have that many messages or bytes, the source is too slow, or `finishPeeks` is called. */
  peek(messages: number, bytes: number): Promise<readonly MessageBatch[]> {
    this.isUsed = true;
    this.size = { messages: 0, bytes: 0 };
    for (const batch of this.batches) this.count(batch);

    return new Promise((resolve) => {
      const finish = (): void => {
        cancelTimer();
        this.peeks.delete(peek);
        resolve([...this.batches]);
      };
      const peek = { messages, bytes, finish };
      const cancelTimer = idleTimer(this.clock, PEEK_WAIT_MS, finish);

      this.peeks.add(peek);
      this.finishSatisfied();
    });
  }

  /** Resolves the pending peeks with the batches so far. Call it if nothing more can be read for now. */
  finishPeeks(): void {
    for (const { finish } of this.peeks) finish();
  }

  add(batch: MessageBatch): void {
    this.batches.add(batch);
    if (this.needsMore) this.count(batch);
    this.finishSatisfied();
  }

  remove(batch: MessageBatch): void {
    this.batches.delete(batch);
  }

  /** Resolves when `admit` has reached the caller's batch. */
  enqueue(): Promise<void> {
    return new Promise((resolve) => this.queue.add(resolve));
  }

  /** Starts up to `count` queued batches. */
  admit(count: number): void {
    const remaining = this.queue.size - count;
    for (const start of this.queue) {
      if (this.queue.size <= remaining) return;
      this.queue.delete(start);
      start();
    }
  }

  private count(batch: MessageBatch): void {
    this.size.messages += batch.length;
    this.size.bytes += batch.byteLength;
  }

  private finishSatisfied(): void {
    for (const { messages, bytes, finish } of this.peeks) {
      if (this.size.messages >= messages || this.size.bytes >= bytes) finish();
    }
  }
}
