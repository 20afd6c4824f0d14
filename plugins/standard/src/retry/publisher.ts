import {
  ACCEPTED,
  batchOf,
  type Clock,
  failed,
  isExhausted,
  isMqbError,
  kindOf,
  MAX_TIMER_MS,
  type MessageBatch,
  type Outcome,
  type Publisher,
  wrapPublisher,
} from "@mqb/sdk";
import { attemptCounts } from "../attempts.ts";
import { errors } from "../errors.ts";
import { Sleeper } from "../sleeper.ts";
import type { RetrySettings } from "./config.ts";

export const ATTEMPT = "mq_bridge.retry.attempt";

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
  const sleeper = new Sleeper(clock);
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
      return new Attempts(batch, outcomes, inner, settings, sleeper, retried).finish(signal);
    },
    close() {
      sleeper.close();
      return inner.close();
    },
  });
}

/** The retries of a batch with at least one failed message. */
class Attempts {
  private readonly batch: MessageBatch;
  private readonly outcomes: Outcome[];
  private readonly inner: Publisher;
  private readonly settings: RetrySettings;
  private readonly sleeper: Sleeper;
  private readonly retried: (count: number) => void;
  /** The indices of the messages to retry. */
  private pending: number[] = [];
  /** Set after a failure that the route must handle, such as a lost connection. */
  private interrupted = false;
  private attempts = 1;

  constructor(
    batch: MessageBatch,
    outcomes: readonly Outcome[],
    inner: Publisher,
    settings: RetrySettings,
    sleeper: Sleeper,
    retried: (count: number) => void,
  ) {
    this.batch = batch;
    this.outcomes = outcomes.slice();
    this.inner = inner;
    this.settings = settings;
    this.sleeper = sleeper;
    this.retried = retried;
    this.selectRetries(outcomes.map((_, i) => i));
  }

  async finish(signal: AbortSignal): Promise<readonly Outcome[]> {
    const { max_attempts } = this.settings;
    for (let attempt = 2; attempt <= max_attempts && !this.interrupted; attempt++) {
      const requestedMs = this.exhaustLongDelays();
      if (this.pending.length === 0) return this.outcomes;
      if (!(await this.sleeper.sleep(backoffBefore(attempt, this.settings, requestedMs), signal))) return this.outcomes;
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
    const maxMs = this.settings.max_retry_after_ms;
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
    this.retried(indices.length);
    const metadata = { [ATTEMPT]: String(attempt) };
    const resent = batchOf(indices.map((index) => this.batch.at(index).with({ metadata })));
    let results: readonly Outcome[] | undefined;
    try {
      results = await this.inner.send(resent, signal);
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

function allFailed(batch: MessageBatch, error: unknown): Outcome[] {
  return new Array<Outcome>(batch.length).fill(failed(error));
}

/** The delay before `attempt`, where 2 is the first retry. It is at least the delay that the server requested. */
function backoffBefore(attempt: number, settings: RetrySettings, requestedMs: number): number {
  const { initial_interval_ms: first, max_interval_ms: max, multiplier, jitter } = settings;
  const full = Math.min(max, first * multiplier ** (attempt - 2));
  const delay = jitter > 0 ? full * (1 - jitter * Math.random()) : full;
  return Math.min(MAX_TIMER_MS, Math.max(delay, requestedMs));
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
