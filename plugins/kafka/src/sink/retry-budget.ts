import type { Clock, MqbError } from "@mqb/sdk";
import { isSequenceError } from "../classify.ts";
import type { ProducerOptions } from "../options/producer.ts";

/** The cause of a retry: the broker's error code, or the connection error. */
export type Cause = number | MqbError;

const MAX_SEQUENCE_ERRORS = 5;

/** Limits the retries of one write. */
export class RetryBudget {
  private readonly options: ProducerOptions;
  private readonly clock: Clock;
  private readonly startedAt: number;
  /** When the brokers stopped responding. */
  private unreachableSince: number | undefined;
  private sequenceErrors = 0;

  constructor(options: ProducerOptions, clock: Clock) {
    this.options = options;
    this.clock = clock;
    this.startedAt = clock.monotonic();
  }

  /** Returns the backoff in milliseconds, or undefined if the budget is exhausted. */
  nextBackoff(causes: readonly Cause[]): number | undefined {
    const { deliveryTimeoutMs, retryTimeoutMs, retryBackoffMs } = this.options;
    const now = this.clock.monotonic();
    if (causes.some((cause) => typeof cause !== "number")) {
      this.unreachableSince ??= now;
      return now - this.unreachableSince > retryTimeoutMs ? undefined : retryBackoffMs;
    }
    this.unreachableSince = undefined;
    if (now - this.startedAt > deliveryTimeoutMs) return undefined;
    const hasSequenceError = causes.some((cause) => typeof cause === "number" && isSequenceError(cause));
    if (!hasSequenceError) return retryBackoffMs;
    this.sequenceErrors += 1;
    return this.sequenceErrors > MAX_SEQUENCE_ERRORS ? undefined : 0;
  }
}
