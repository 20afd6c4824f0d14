import {
  AbortScope,
  ACCEPTED,
  Backoff,
  batchOf,
  type Clock,
  defineMiddleware,
  failed,
  field,
  inheritPositions,
  integer,
  isMqbError,
  kindOf,
  type MessageBatch,
  milliseconds,
  type Outcome,
  type Publisher,
  sleep,
  wrapPublisher,
} from "@mqb/sdk";
import { decimal, isExhausted, MAX_TIMER_MS, METRICS, MetricsRegistry } from "@mqb/sdk/unstable";
import * as z from "zod";
import { allFailed } from "./composite.ts";
import { errors } from "./errors.ts";

export const retrySchema = z.strictObject({
  max_attempts: field(integer(1), 3, {
    description: "The maximum number of attempts, including the first. 1 disables retries.",
  }),
  initial_interval_ms: field(milliseconds(), 100, { description: "The delay before the first retry." }),
  max_interval_ms: field(milliseconds(), 5_000, { description: "The maximum delay between attempts." }),
  multiplier: field(decimal(1), 2, { description: "The factor by which the delay grows after each attempt." }),
  jitter: field(decimal(0, 1), 0, {
    description: "Shortens each delay by a random fraction of up to this value, so that senders do not retry in step.",
  }),
  max_retry_after_ms: field(milliseconds(), 86_400_000, {
    description:
      "The longest delay that a server may request, for example with `Retry-After`. A longer request exhausts the retries immediately.",
  }),
});

export type RetryConfig = z.input<typeof retrySchema>;
type RetrySettings = z.output<typeof retrySchema>;

export const retry = defineMiddleware({
  description: "Retries transient failures with exponential backoff",
  commands: {
    examples: [
      {
        description: "Try each request five times",
        command: 'mqb copy orders.jsonl "$API/orders|retry?max_attempts=5"',
      },
      {
        description: "Retry, and then keep what still fails",
        command: 'mqb copy orders.jsonl "$API/orders|retry?max_attempts=2|dlq?endpoint=file:failed.jsonl"',
      },
    ],
  },
  schema: retrySchema,
  readOnly: true,
  effects: () => ({ writes: { [`metadata:${ATTEMPT}`]: ["generated"] } }),
  preservesPayload: true,
  output(inner, settings, { clock, local, route }) {
    const registry = local(METRICS, () => new MetricsRegistry());
    return retryPublisher(inner, settings, clock, (count) => registry.retry(route, count));
  },
});

const ATTEMPT = "mq_bridge.retry.attempt";

/**
 * Resends messages with a retryable failure, with exponential backoff. Other failures pass through: the route handles a
 * connection error by reconnecting. A later attempt never changes the outcome of a delivered message.
 */
export function retryPublisher(
  inner: Publisher,
  settings: RetrySettings,
  clock: Clock,
  retried: (count: number) => void = () => {},
): Publisher {
  const closing = new AbortScope();
  const setup = { inner, settings, clock, closing: closing.signal, retried };
  return wrapPublisher(inner, {
    async send(batch, signal) {
      let outcomes: readonly Outcome[] | undefined;
      try {
        outcomes = await inner.send(batch, signal);
      } catch (error) {
        if (!isRetryable(error)) throw error;
        outcomes = allFailed(batch, error);
      }
      if (!outcomes?.some((outcome) => outcome.type === "failed")) return outcomes;
      return new Attempts(batch, outcomes, setup).finish(signal);
    },
    close() {
      closing.abort();
      return inner.close();
    },
  });
}

interface RetrySetup {
  readonly inner: Publisher;
  readonly settings: RetrySettings;
  readonly clock: Clock;
  /** Aborts when the publisher closes. */
  readonly closing: AbortSignal;
  /** Called with the number of messages of each retry. */
  readonly retried: (count: number) => void;
}

/** The retries of a batch with at least one failed message. */
class Attempts {
  private readonly batch: MessageBatch;
  private readonly outcomes: Outcome[];
  private readonly setup: RetrySetup;
  /** The indices of the messages to retry. */
  private pending: number[] = [];
  /** Set after a failure that the route must handle, such as a lost connection. */
  private interrupted = false;
  private attempts = 1;

  constructor(batch: MessageBatch, outcomes: readonly Outcome[], setup: RetrySetup) {
    this.batch = batch;
    this.outcomes = outcomes.slice();
    this.setup = setup;
    this.selectRetries(outcomes.map((_, i) => i));
  }

  async finish(signal: AbortSignal): Promise<readonly Outcome[]> {
    const { settings, clock, closing } = this.setup;
    const { max_attempts, initial_interval_ms: initialMs, max_interval_ms: maxMs, multiplier, jitter } = settings;
    const backoff = new Backoff({ initialMs, maxMs, multiplier, jitter });
    for (let attempt = 2; attempt <= max_attempts && !this.interrupted; attempt++) {
      const requestedMs = this.exhaustLongDelays();
      if (this.pending.length === 0) return this.outcomes;
      const delayMs = Math.min(MAX_TIMER_MS, Math.max(backoff.next(), requestedMs));
      if (!(await sleep(clock, delayMs, signal, closing))) return this.outcomes;
      await this.send(attempt, signal);
    }
    if (this.interrupted) return this.outcomes;
    for (const index of this.pending) {
      const options = { cause: this.errorAt(index), exhausted: true };
      this.fail(index, errors.RETRIES_EXHAUSTED({ attempts: max_attempts }, options));
    }
    return this.outcomes;
  }

  /** Exhausts the messages whose requested delay exceeds the limit. Returns the longest delay of the others. */
  private exhaustLongDelays(): number {
    const maxMs = this.setup.settings.max_retry_after_ms;
    let longest = 0;
    this.pending = this.pending.filter((index) => {
      const cause = this.errorAt(index);
      const ms = requestedDelay(cause);
      if (ms <= maxMs) longest = Math.max(longest, ms);
      else this.fail(index, errors.RETRY_DELAY_TOO_LONG({ ms, maxMs }, { cause, exhausted: true }));
      return ms <= maxMs;
    });
    return longest;
  }

  private fail(index: number, error: unknown): void {
    const outcome = failed(error);
    attemptCounts.set(outcome, this.attempts);
    this.outcomes[index] = outcome;
  }

  private errorAt(index: number): unknown {
    return (this.outcomes[index] as Extract<Outcome, { type: "failed" }>).error;
  }

  private async send(attempt: number, signal: AbortSignal): Promise<void> {
    const indices = this.pending;
    this.attempts = attempt;
    this.setup.retried(indices.length);
    const metadata = { [ATTEMPT]: String(attempt) };
    const resent = batchOf(indices.map((index) => this.batch.at(index).with({ metadata })));
    inheritPositions(resent, this.batch, indices);
    let results: readonly Outcome[] | undefined;
    try {
      results = await this.setup.inner.send(resent, signal);
    } catch (error) {
      // Earlier attempts delivered the other messages, so this must not fail the whole batch.
      results = allFailed(resent, error);
    }
    indices.forEach((index, i) => {
      const outcome = results ? results[i]! : ACCEPTED;
      if (outcome.type === "failed") this.fail(index, outcome.error);
      else this.outcomes[index] = outcome;
    });
    this.selectRetries(indices);
  }

  private selectRetries(indices: readonly number[]): void {
    this.pending = [];
    for (const index of indices) {
      const outcome = this.outcomes[index]!;
      if (outcome.type !== "failed") continue;
      if (isRetryable(outcome.error)) this.pending.push(index);
      else if (kindOf(outcome.error, "retryable") !== "permanent") this.interrupted = true;
    }
  }
}

/** An outer `retry` does not repeat the attempts that an inner one has exhausted. */
function isRetryable(error: unknown): boolean {
  return kindOf(error, "retryable") === "retryable" && !isExhausted(error);
}

/** The longest `retryAfterMs` of an error and its causes, or 0. */
function requestedDelay(error: unknown): number {
  let max = 0;
  const seen = new Set<unknown>();
  for (let link = error; typeof link === "object" && link !== null && !seen.has(link); ) {
    seen.add(link);
    if (isMqbError(link) && link.retryAfterMs !== undefined) max = Math.max(max, link.retryAfterMs);
    link = (link as { cause?: unknown }).cause;
  }
  return max;
}

/** How many sends led to a failed outcome. Written by `retry` and read by `dlq`; absent means one. */
export const attemptCounts = new WeakMap<Outcome, number>();
