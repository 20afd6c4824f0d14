import { type Clock, Notifier } from "@mqb/sdk";

/** A write in the queue. */
export interface QueuedWrite {
  /** All its chunks have been sent. */
  isSent: boolean;
  /** Some of its chunks await a retry. */
  isAmbiguous: boolean;
}

/**
 * Orders the writes to one topic. A write starts when all earlier ones were sent and none awaits a retry. Retries run
 * one at a time, so the records of a partition keep their order.
 */
export class WriteQueue {
  private readonly entries: QueuedWrite[] = [];
  private readonly changed: Notifier;

  constructor(clock: Clock) {
    this.changed = new Notifier(clock);
  }

  join(): QueuedWrite {
    const entry = { isSent: false, isAmbiguous: false };
    this.entries.push(entry);
    return entry;
  }

  leave(entry: QueuedWrite): void {
    this.entries.splice(this.entries.indexOf(entry), 1);
    this.changed.notify();
  }

  markSent(entry: QueuedWrite): void {
    entry.isSent = true;
    this.changed.notify();
  }

  get isEmpty(): boolean {
    return this.entries.length === 0;
  }

  /** Waits before a first attempt. Returns undefined if no wait is needed. */
  waitToSend(entry: QueuedWrite): Promise<unknown> | undefined {
    return this.isBlocked(entry) ? this.changed.until(() => !this.isBlocked(entry)) : undefined;
  }

  /** Waits before a retry, until all earlier writes are settled. */
  async waitToRetry(entry: QueuedWrite): Promise<void> {
    await this.changed.until(() => this.entries[0] === entry);
  }

  private isBlocked(entry: QueuedWrite): boolean {
    for (const earlier of this.entries) {
      if (earlier === entry) return false;
      if (earlier.isAmbiguous || !earlier.isSent) return true;
    }
    return false;
  }
}
