import { type Clock, errors, isMqbError, type Logger, MqbError, sleep } from "@mqb/sdk";
import { backoffDelay } from "@mqb/sdk/unstable";
import { httpErrors } from "../errors.ts";

const BACKOFF = { initialMs: 100, maxMs: 30_000 };
/** With eight attempts, this outlasts a rate limit per minute. */
const THROTTLED_BACKOFF = { initialMs: 1000, maxMs: 30_000 };
const MAX_RETRY_AFTER_MS = 15 * 60_000;

/**
 * Implements `max_attempts`. A nack makes a file or a log deliver the later messages again, which an API would create twice,
 * so a request is repeated in its own slot instead. That also slows the output to the server's rate.
 * A request's attempts are counted again from one whenever `successes` has grown.
 */
export class Attempts {
  private readonly limit: number;
  private readonly clock: Clock;
  private readonly log: Logger;
  private readonly warned = new Set<string>();
  private successes = 0;

  constructor(limit: number, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.limit = limit === 0 ? Number.POSITIVE_INFINITY : limit;
    this.clock = clock;
    this.log = log;
  }

  /** @throws After the last attempt, a `permanent` error that stops the route unless it has a `dlq`. */
  async run<Result>(request: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    for (let failures = 0, seen = this.successes; ; ) {
      try {
        const result = await request();
        this.successes += 1;
        return result;
      } catch (error) {
        if (!this.isTransient(error) || signal.aborted) throw error;
        failures = seen === this.successes ? failures + 1 : 1;
        seen = this.successes;
        const { code, message, retryAfterMs } = error;
        const delay = Math.max(
          retryAfterMs ?? 0,
          backoffDelay(
            retryAfterMs === undefined && code === errors.THROTTLED.code ? THROTTLED_BACKOFF : BACKOFF,
            failures - 1,
          ),
        );
        if (failures >= this.limit || delay > MAX_RETRY_AFTER_MS)
          throw new MqbError(code, "permanent", `${message} (attempt ${failures})`, { onError: "fail" });
        if (!this.warned.has(code)) this.log.warn(`${message}; sending the request again`);
        this.warned.add(code);
        if (!(await sleep(this.clock, delay, signal))) throw error;
      }
    }
  }

  /** A server that was never reached has nothing that a redelivery could duplicate. */
  private isTransient(error: unknown): error is MqbError {
    if (!isMqbError(error) || error.kind !== "retryable" || error.exhausted) return false;
    return this.successes > 0 || error.code !== httpErrors.UNREACHABLE.code;
  }
}
