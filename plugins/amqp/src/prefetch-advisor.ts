import type { Clock } from "@mqb/sdk";
import type { ConsumeMessage } from "amqplib";

const PERIOD_MS = 100;
const MAX_WINDOW_BYTES = 16 * 1024 * 1024;

/** Recommends a prefetch count: the messages that the route finishes in a second, as far as they fit into 16 MiB. */
export class PrefetchAdvisor {
  private readonly least: number;
  private readonly most: number;
  private readonly clock: Clock;
  private advice: number;
  /** The acks since the last advice. */
  private period: { readonly since: number; count: number; bytes: number } | undefined;

  constructor(least: number, most: number, clock: Clock) {
    this.least = least;
    this.most = most;
    this.clock = clock;
    this.advice = least;
  }

  /** Counts finished messages, and returns the current advice. */
  onAck(finished: readonly Pick<ConsumeMessage, "content">[]): number {
    const now = this.clock.monotonic();
    const { period } = this;
    if (period) {
      period.count += finished.length;
      for (const { content } of finished) period.bytes += content.length;
      if (now - period.since < PERIOD_MS) return this.advice;

      const perSecond = (1000 * period.count) / (now - period.since);
      const fitting = (MAX_WINDOW_BYTES * period.count) / Math.max(period.bytes, 1);
      this.advice = Math.max(this.least, Math.floor(Math.min(perSecond, fitting, this.most)));
    }
    this.period = { since: now, count: 0, bytes: 0 };
    return this.advice;
  }
}
