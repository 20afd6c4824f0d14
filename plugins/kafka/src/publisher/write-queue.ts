/** A write in the queue. */
export interface QueuedWrite {
  /** All its chunks have been sent. */
  hasBegun: boolean;
  /** Some of its chunks await a retry. */
  isAmbiguous: boolean;
}

/**
 * Orders the writes to one topic. A write starts when all earlier ones were sent and none awaits a retry. Retries run
 * one at a time, so the records of a partition keep their order.
 */
export class WriteQueue {
  private readonly locations: QueuedWrite[] = [];
  private waiting: (() => void)[] = [];

  join(): QueuedWrite {
    const entry = { hasBegun: false, isAmbiguous: false };
    this.locations.push(entry);
    return entry;
  }

  leave(entry: QueuedWrite): void {
    this.locations.splice(this.locations.indexOf(entry), 1);
    this.wake();
  }

  begin(entry: QueuedWrite): void {
    entry.hasBegun = true;
    this.wake();
  }

  get isEmpty(): boolean {
    return this.locations.length === 0;
  }

  /** Waits before a first attempt. Returns undefined if no wait is needed. */
  turn(entry: QueuedWrite): Promise<void> | undefined {
    return this.isHeldUp(entry) ? this.until(() => !this.isHeldUp(entry)) : undefined;
  }

  /** Waits before a retry, until all earlier writes are settled. */
  async awaitRetryTurn(entry: QueuedWrite): Promise<void> {
    await this.until(() => this.locations[0] === entry);
  }

  private isHeldUp(entry: QueuedWrite): boolean {
    for (const one of this.locations) {
      if (one === entry) return false;
      if (one.isAmbiguous || !one.hasBegun) return true;
    }
    return false;
  }

  private wake(): void {
    for (const wake of this.waiting.splice(0)) wake();
  }

  private async until(isTime: () => boolean): Promise<void> {
    while (!isTime()) await new Promise<void>((resolve) => this.waiting.push(resolve));
  }
}
