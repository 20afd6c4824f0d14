import type { Clock, OpenContext, Publisher } from "@mqb/sdk";
import { errors, MAX_TIMER_MS, wrapPublisher } from "@mqb/sdk";
import type { RateLimiter } from "./rate-limiter.ts";

/** Sends batches unchanged, at the configured rate. */
export function limitedPublisher(
  inner: Publisher,
  rateLimiter: RateLimiter,
  { clock }: Pick<OpenContext, "clock">,
): Publisher {
  const admissions = new AdmissionQueue(rateLimiter, clock);
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (batch.length > 0 && !(await admissions.acquire(batch.length, signal))) {
        throw errors.ABORTED({ target: "the limiter middleware", reason: "the messages were not sent" });
      }
      return inner.send(batch, signal);
    },
    close() {
      admissions.close();
      return inner.close();
    },
  });
}

interface Waiter {
  readonly count: number;
  readonly settle: (admitted: boolean) => void;
}

/** Admits callers in arrival order at the configured rate. The slot of an aborted caller goes to the next one. */
class AdmissionQueue {
  private readonly rateLimiter: RateLimiter;
  private readonly clock: Clock;
  private readonly queue: Waiter[] = [];
  private cancelTimer: (() => void) | undefined;

  constructor(rateLimiter: RateLimiter, clock: Clock) {
    this.rateLimiter = rateLimiter;
    this.clock = clock;
  }

  /** Resolves to `true` when `count` messages are admitted, or to `false` on abort or close. */
  acquire(count: number, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      const settle = (admitted: boolean): void => {
        signal.removeEventListener("abort", onAbort);
        resolve(admitted);
      };
      const waiter = { count, settle };
      const onAbort = (): void => {
        this.queue.splice(this.queue.indexOf(waiter), 1);
        if (this.queue.length === 0) this.clearTimer();
        settle(false);
      };
      signal.addEventListener("abort", onAbort, { once: true });
      this.queue.push(waiter);
      this.schedule();
    });
  }

  close(): void {
    this.clearTimer();
    for (const { settle } of this.queue.splice(0)) settle(false);
  }

  private schedule(): void {
    while (this.queue.length > 0 && this.rateLimiter.delayMs < 1) {
      const { count, settle } = this.queue.shift()!;
      this.rateLimiter.reserve(count);
      settle(true);
    }
    if (this.queue.length === 0) return;
    this.cancelTimer ??= this.clock.timer(Math.min(this.rateLimiter.delayMs, MAX_TIMER_MS), () => {
      this.cancelTimer = undefined;
      this.schedule();
    });
  }

  private clearTimer(): void {
    this.cancelTimer?.();
    this.cancelTimer = undefined;
  }
}
