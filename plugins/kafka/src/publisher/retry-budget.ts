import type { Clock, MqbError } from "@mqb/core/plugin";
import { isSequenceError } from "../classify.ts";
import type { ProducerOptions } from "../options/producer.ts";

/** The cause of a retry: the broker's error code, or the connection error. */
export type Cause = number | MqbError;

const MAX_SEQUENCE_ERRORS = 5;

/** Limits the retries of one write. */
export class RetryBudget {
  private readonly options: ProducerOptions;
  private readonly clock: Clock;
  private readonly began: number;
  /** When the brokers stopped responding. */
  private unansweredSince: number | undefined;
  private sequenceErrors = 0;

  constructor(options: ProducerOptions, clock: Clock) {
    this.options = options;
    this.clock = clock;
    this.began = clock.monotonic();
  }

  /** Returns the backoff in milliseconds, or undefined if the budget is exhausted. */
  pauseBefore(causes: readonly Cause[]): number | undefined {
    const { deliveryTimeoutMs, repeatTimeoutMs, retryPauseMs } = this.options;
    const now = this.clock.monotonic();
    if (causes.some((cause) => typeof cause !== "number")) {
      this.unansweredSince ??= now;
      return now - this.unansweredSince > repeatTimeoutMs ? undefined : retryPauseMs;
    }
    this.unansweredSince = undefined;
    if (now - this.began > deliveryTimeoutMs) return undefined;
    const isOut = causes.some((cause) => typeof cause === "number" && isSequenceError(cause));
    if (!isOut) return retryPauseMs;
    this.sequenceErrors += 1;
    return this.sequenceErrors > MAX_SEQUENCE_ERRORS ? undefined : 0;
  }
}
