import {
  AbortScope,
  ACCEPTED,
  Backoff,
  batchOf,
  defineMiddleware,
  failed,
  inheritPositions,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  sleep,
  wrapPublisher,
} from "@mqb/sdk";
import {
  isExhausted,
  isUnfinished,
  MAX_TIMER_MS,
  METRICS,
  MetricsRegistry,
  outageOf,
  type Retries,
  requestedDelay,
} from "@mqb/sdk/unstable";
import { allFailed, isSkipped } from "./composite.ts";
import { errors } from "./errors.ts";
import { type RetrySettings, retrySchema } from "./retry-config.ts";

export const retry = defineMiddleware({
  description: "Retries transient failures with exponential backoff",
  commands: {
    role: "retry",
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
  output(inner, settings, context) {
    const { local, route } = context;
    const registry = local(METRICS, () => new MetricsRegistry());
    return retryPublisher(inner, settings, context, (count) => registry.retry(route, count));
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
  { clock, keepsOrder, retries }: RetryContext,
  retried: (count: number) => void = () => {},
): Publisher {
  const closing = new AbortScope();
  const setup = { inner, settings, clock, keepsOrder, retries, closing: closing.signal, retried };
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

type RetryContext = Pick<OpenContext, "clock" | "keepsOrder"> & { readonly retries?: Retries | undefined };
type FailingMessage = ReturnType<Retries["track"]>;

interface RetrySetup extends RetryContext {
  readonly inner: Publisher;
  readonly settings: RetrySettings;
  /** Aborts when the publisher closes. */
  readonly closing: AbortSignal;
  /** Called with the number of messages of each retry. */
  readonly retried: (count: number) => void;
}

/** A message whose last attempt failed with a retryable error. */
interface Pending {
  readonly index: number;
  error: unknown;
  attempts: number;
  /** Reports it to the route's health, from its first retry on. */
  report?: FailingMessage | undefined;
}

/**
 * The retries of a batch with at least one failed message. Each round sends the pending messages together. A message stays
 * pending until it succeeds, fails in another way or has used its attempts.
 */
class Attempts {
  private readonly batch: MessageBatch;
  private readonly outcomes: Outcome[];
  private readonly setup: RetrySetup;
  /** In the order of the batch. */
  private pending: Pending[];
  /** Set after a failure that the route must handle, such as a lost connection. */
  private interrupted: boolean;

  constructor(batch: MessageBatch, outcomes: readonly Outcome[], setup: RetrySetup) {
    this.batch = batch;
    this.outcomes = outcomes.slice();
    this.setup = setup;
    this.interrupted = outcomes.some(interrupts);
    this.pending = outcomes.flatMap((outcome, index) =>
      outcome.type === "failed" && isRetryable(outcome.error) ? { index, error: outcome.error, attempts: 1 } : [],
    );
  }

  async finish(signal: AbortSignal): Promise<readonly Outcome[]> {
    const { settings, clock, closing, retries } = this.setup;
    const { initial_interval_ms: initialMs, max_interval_ms: maxMs, multiplier, jitter } = settings;
    const backoff = new Backoff({ initialMs, maxMs, multiplier, jitter });

    while (!this.interrupted) {
      const backoffMs = backoff.next();
      this.retain((message) => !this.givesUp(message, backoffMs));
      if (this.setup.keepsOrder) this.retainInOrder();
      if (this.pending.length === 0) break;

      for (const message of this.pending) this.report(message);
      const delayMs = this.pending.reduce((ms, { error }) => Math.max(ms, requestedDelay(error)), backoffMs);
      if (!(await sleep(clock, Math.min(MAX_TIMER_MS, delayMs), signal, closing))) break;
      if (retries?.isPaused && !(await retries.untilResumed(signal, closing))) break;
      await this.resend(signal);
    }

    for (const { report } of this.pending) report?.abandoned();
    this.retain(() => false);
    return this.outcomes;
  }

  /**
   * Returns whether a message gets no further attempt, and if so, sets its final outcome.
   * @param retryAfterMs The delay before the next attempt, which also applies if the route makes that attempt.
   */
  private givesUp(message: Pending, retryAfterMs: number): boolean {
    const { max_attempts: maxAttempts, max_retry_after_ms: maxMs } = this.setup.settings;
    const { error: cause, attempts } = message;

    if (attempts >= maxAttempts) {
      // A server that was never reached says nothing about the message, so `dlq` must not take it. The route waits instead.
      const exhausted = outageOf(cause) !== "unreachable";
      this.fail(message, errors.RETRIES_EXHAUSTED({ attempts }, { cause, exhausted, attempts, retryAfterMs }));
      return true;
    }

    const ms = requestedDelay(cause);
    if (ms > maxMs)
      this.fail(message, errors.RETRY_DELAY_TOO_LONG({ ms, maxMs }, { cause, exhausted: true, attempts }));
    return ms > maxMs;
  }

  /** A retry must not overtake a message that is left to the route. */
  private retainInOrder(): void {
    const retried = new Set(this.pending.map(({ index }) => index));
    const firstLeft = this.outcomes.findIndex((outcome, index) => isUnfinished(outcome) && !retried.has(index));
    if (firstLeft >= 0) this.retain(({ index }) => index < firstLeft);
  }

  private retain(staysPending: (message: Pending, position: number) => boolean): void {
    this.pending = this.pending.filter((message, position) => {
      const stays = staysPending(message, position);
      if (!stays) message.report?.settled();
      return stays;
    });
  }

  private report(message: Pending): void {
    const { batch } = this;
    message.report ??= this.setup.retries?.track(
      "output",
      batch.locate?.(message.index) ?? `message ${batch.id(message.index)}`,
    );
    message.report?.retrying(message.error);
  }

  private fail(message: Pending, error: unknown): void {
    message.error = error;
    this.outcomes[message.index] = failed(error);
  }

  private async resend(signal: AbortSignal): Promise<void> {
    const { batch, pending } = this;
    const resent = batchOf(
      pending.map(({ index, attempts }) => batch.at(index).with({ metadata: { [ATTEMPT]: String(attempts + 1) } })),
    );
    inheritPositions(
      resent,
      batch,
      pending.map(({ index }) => index),
    );
    // The route counts the retries that are reported to it.
    if (!this.setup.retries) this.setup.retried(pending.length);

    let results: readonly Outcome[] | undefined;
    try {
      results = await this.setup.inner.send(resent, signal);
    } catch (error) {
      // Earlier attempts delivered the other messages, so this must not fail the whole batch.
      results = allFailed(resent, error);
    }

    // If the sink has started nothing, the route is stopping.
    this.interrupted = results !== undefined && (results.some(interrupts) || results.every(isSkipped));
    this.retain((message, position) => {
      const outcome = results?.[position] ?? ACCEPTED;
      this.outcomes[message.index] = outcome;
      if (outcome.type !== "failed") return false;
      if (isSkipped(outcome)) return true;

      message.attempts += 1;
      this.fail(message, outcome.error);
      return isRetryable(outcome.error);
    });
  }
}

function interrupts(outcome: Outcome): boolean {
  return outcome.type === "failed" && isUnfinished(outcome) && !isSkipped(outcome) && !isRetryable(outcome.error);
}

/** An outer `retry` does not repeat the attempts that an inner one has exhausted. */
function isRetryable(error: unknown): boolean {
  return kindOf(error, "retryable") === "retryable" && !isExhausted(error);
}
