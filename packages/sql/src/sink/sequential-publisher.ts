import {
  errors as commonErrors,
  kindOf,
  type OpenContext,
  type Outcome,
  type Publisher,
  wrapPublisher,
} from "@mqb/sdk";

/**
 * Extends `OpenContext.stopsAtFailure` to concurrent batches. A source with a position redelivers every batch after a
 * failed row, so the next run would collide with the rows of those that had already been inserted.
 */
export function sequentialIfStopping(inner: Publisher, context: OpenContext, target: string): Publisher {
  const { stopsAtFailure, routeInput, declared, accounting } = context;
  if (!stopsAtFailure || !routeInput?.orderedCommit || declared?.ordered || declared?.idempotent) return inner;
  let previous: Promise<unknown> = Promise.resolve();
  let hasStopped = false;
  return wrapPublisher(inner, {
    send(batch, signal) {
      // A route continues after an invalid message of a quorum queue, but its source opens after this target.
      if (!accounting.stopsAtInvalid()) return inner.send(batch, signal);

      const sending = previous.then(async () => {
        if (hasStopped) throw commonErrors.NOT_ATTEMPTED({ target });
        const outcomes = await inner.send(batch, signal);
        hasStopped = outcomes?.some(isInvalid) ?? false;
        return outcomes;
      });
      previous = sending.catch((error: unknown) => {
        hasStopped ||= kindOf(error, "retryable") !== "retryable";
      });
      return sending;
    },
  });
}

function isInvalid(outcome: Outcome): boolean {
  return outcome.type === "failed" && kindOf(outcome.error, "retryable") === "permanent";
}
