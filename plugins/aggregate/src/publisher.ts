import {
  asError,
  failed,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  sendMapped,
} from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { AggregatedBatch, Mode } from "./modes/mode.ts";
import { Reporter } from "./reporter.ts";

/**
 * Aggregates the messages sent to a publisher. Those that cannot be aggregated fail permanently, so that a `dlq`
 * receives them.
 */
export function aggregatePublisher(inner: Publisher, mode: Mode, context: OpenContext): Publisher {
  const reporter = new Reporter(context.log, context.route);

  const send = async (input: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> => {
    let aggregated: AggregatedBatch;
    try {
      aggregated = await abortable(mode.run(input), signal);
    } catch (error) {
      // Retrying does not fix an unreadable state.
      if (signal.aborted || kindOf(error, "permanent") !== "retryable") throw error;
      return allFailed(input.length, error);
    }
    reporter.report(aggregated);
    const { batch, kept, rejected, stored } = aggregated;
    const invalid = rejected.map(({ index, reason }) => ({ index, error: errors.INVALID_MESSAGE({ reason }) }));
    // Wait for both the sink and the store.
    const [sent, saved] = await Promise.allSettled([
      sendMapped(inner, input.length, { batch, origins: kept, invalid }, context, signal),
      stored && abortable(stored, signal),
    ]);
    if (sent.status === "rejected") throw sent.reason;
    if (saved.status === "rejected") {
      if (signal.aborted) throw saved.reason;
      reporter.failed(asError(saved.reason), input.length);
      return allFailed(input.length, saved.reason);
    }
    return sent.value;
  };

  return {
    send,
    ...(inner.flush ? { flush: () => inner.flush!() } : {}),
    ...(inner.status ? { status: () => inner.status!() } : {}),
    async close() {
      try {
        await mode.close();
      } finally {
        await inner.close();
      }
    },
  };
}

function allFailed(length: number, error: unknown): Outcome[] {
  return new Array<Outcome>(length).fill(failed(error));
}

/** Stops waiting when the signal aborts, without canceling the work. */
function abortable<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  if (signal.aborted) {
    promise.catch(() => {});
    return Promise.reject(signal.reason as Error);
  }
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason as Error);
    signal.addEventListener("abort", stop, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", stop));
  });
}
