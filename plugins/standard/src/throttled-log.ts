import type { Clock } from "@mqb/sdk";

const INTERVAL_MS = 10_000;

/**
 * Rate-limits a log line: reports the first event immediately, then the accumulated count at most every ten seconds.
 */
export class ThrottledLog<T> {
  private readonly clock: Clock;
  private readonly report: (count: number, first: T) => void;
  private pending: { count: number; readonly first: T } | undefined;
  private nextReportAt = Number.NEGATIVE_INFINITY;

  /** `report` receives the number of messages and the first event. */
  constructor(clock: Clock, report: (count: number, first: T) => void) {
    this.clock = clock;
    this.report = report;
  }

  /** Called at most once per batch. */
  add(count: number, first: T): void {
    this.pending ??= { count: 0, first };
    this.pending.count += count;
    if (this.clock.monotonic() >= this.nextReportAt) this.flush();
  }

  /** Reports the remaining count. */
  flush(): void {
    if (!this.pending) return;
    const { count, first } = this.pending;
    this.pending = undefined;
    this.nextReportAt = this.clock.monotonic() + INTERVAL_MS;
    this.report(count, first);
  }
}
