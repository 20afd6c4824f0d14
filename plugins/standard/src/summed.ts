import type { Clock } from "@mqb/core/plugin";

const EVERY_MS = 10_000;

/**
 * Rate-limits a log line: reports the first event immediately, then the accumulated count at most every ten seconds.
 */
export class Summed<T> {
  private readonly clock: Clock;
  private readonly report: (count: number, first: T) => void;
  private waiting: { count: number; readonly first: T } | undefined;
  private quietUntil = Number.NEGATIVE_INFINITY;

  /** `report` receives the number of messages and the first event. */
  constructor(clock: Clock, report: (count: number, first: T) => void) {
    this.clock = clock;
    this.report = report;
  }

  /** Called at most once per batch. */
  add(count: number, first: T): void {
    this.waiting ??= { count: 0, first };
    this.waiting.count += count;
    if (this.clock.monotonic() >= this.quietUntil) this.flush();
  }

  /** Reports the remaining count. */
  flush(): void {
    if (!this.waiting) return;
    const { count, first } = this.waiting;
    this.waiting = undefined;
    this.quietUntil = this.clock.monotonic() + EVERY_MS;
    this.report(count, first);
  }
}
