import {
  ACCEPTED,
  asError,
  failed,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  scatter,
} from "@mqb/core/plugin";
import { errors } from "./errors.ts";
import type { AggregatedBatch, Mode } from "./modes/mode.ts";
import { Reporter } from "./reporter.ts";

/**
 * Aggregates the messages sent to a publisher. Those that cannot be aggregated fail permanently, so that a `dlq`
 * receives them.
 */
export function aggregatePublisher(inner: Publisher, mode: Mode, { log, route }: OpenContext): Publisher {
  const reporter = new Reporter(log, route);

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
    // Wait for both the sink and the store.
    const [sent, saved] = await Promise.allSettled([
      batch.length > 0 ? inner.send(batch, signal) : undefined,
      stored && abortable(stored, signal),
    ]);
    if (sent.status === "rejected") throw sent.reason;
    if (saved.status === "rejected") {
      if (signal.aborted) throw saved.reason;
      reporter.failed(asError(saved.reason), input.length);
      return allFailed(input.length, saved.reason);
    }
    if (!kept) return sent.value;
    const outcomes = scatter<Outcome>(input.length, kept, sent.value, ACCEPTED, ACCEPTED);
    for (const { index, reason } of rejected) outcomes[index] = failed(errors.INVALID_MESSAGE({ reason }));
    return outcomes;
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
