import {
  failed,
  isExhausted,
  kindOf,
  type MiddlewareContext,
  type Outcome,
  type OutputCapabilities,
  type Publisher,
  wrapPublisher,
} from "@mqb/sdk";
import { errors } from "../errors.ts";
import { TimeLimit } from "./time-limit.ts";

/**
 * Limits the duration of each send. On timeout the sink is aborted and has a grace period to report outcomes; the other
 * messages fail as retryable. An ordered sink receives no new batch until the previous send has settled.
 */
export function timeoutPublisher(
  inner: Publisher,
  ms: number,
  { clock, below }: Pick<MiddlewareContext<OutputCapabilities>, "clock" | "below">,
): Publisher {
  let overdueSend: Promise<unknown> | undefined;
  let closed = false;
  // Reusable limits of sends that finished in time.
  const pool: TimeLimit[] = [];
  const acquireLimit = (signal: AbortSignal): TimeLimit => {
    const limit = pool.pop();
    if (limit?.outer === signal) return limit;
    limit?.close();
    return new TimeLimit(clock, ms, signal);
  };
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const limit = acquireLimit(signal);
      limit.begin();
      const timedOut = (cause?: unknown): Error => errors.SEND_TIMEOUT({ ms }, cause === undefined ? {} : { cause });
      try {
        if (overdueSend && !(await limit.race(overdueSend))) throw timedOut();
        const sending = inner.send(batch, limit.signal);
        const result = await limit.race(sending);
        if (!result) {
          if (below.ordered) overdueSend = settled(sending, () => (overdueSend = undefined));
          throw timedOut();
        }
        return limit.expired ? result.value?.map((outcome) => mapLateOutcome(outcome, timedOut)) : result.value;
      } catch (error) {
        throw limit.expired && !isFinal(error) ? timedOut(error) : error;
      } finally {
        if (limit.end() && !closed) pool.push(limit);
        else limit.close();
      }
    },
    close() {
      closed = true;
      for (const limit of pool.splice(0)) limit.close();
      return inner.close();
    },
  });
}

/** Maps an outcome that the sink reported after the abort. */
function mapLateOutcome(outcome: Outcome, timedOut: (cause: unknown) => Error): Outcome {
  return outcome.type === "failed" && !isFinal(outcome.error) ? failed(timedOut(outcome.error)) : outcome;
}

/** Whether the error is caused by the message or the configuration, rather than by the timeout. */
function isFinal(error: unknown): boolean {
  const kind = kindOf(error, "retryable");
  return kind === "permanent" || kind === "config" || kind === "end" || isExhausted(error);
}

function settled(sending: Promise<unknown>, then: () => void): Promise<void> {
  return sending.then(then, then);
}
