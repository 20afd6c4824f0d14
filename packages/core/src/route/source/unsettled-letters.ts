import type { OpenScope } from "../../bridge/scope.ts";
import type { Disposition } from "../../contract/disposition.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import type { DeadLetters, FailedMessage } from "../../contract/failures.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { MessageBatch } from "../../message/batch.ts";

type Dispositions = readonly (Disposition | undefined)[];

/**
 * Wraps a source that cannot redeliver. When it closes, its unsettled messages become dead letters. These are the messages that
 * no verdict has reached: those that an input middleware holds, a hanging send has, or a sink has not made durable.
 */
export function withUnsettledLetters(source: Consumer, deadLetters: DeadLetters, scope: OpenScope): Consumer {
  const open = new Map<MessageBatch, Dispositions>();

  function track(delivery: Delivery): Delivery {
    const { batch } = delivery;
    if (batch.length === 0) return delivery;
    open.set(batch, []);

    const commitPart = async (dispositions: Dispositions): Promise<void> => {
      open.set(batch, dispositions);
      await delivery.commitPart?.(dispositions);
    };
    const commit: Delivery["commit"] = (dispositions) => {
      if (dispositions?.some(isUnsettled)) open.set(batch, dispositions);
      else open.delete(batch);
      return delivery.commit(dispositions);
    };
    return { batch, commit, commitPart };
  }

  async function close(): Promise<void> {
    const error = coreErrors.NOT_DELIVERED({});
    const letters = [...open].flatMap(([batch, dispositions]) =>
      Array.from(batch).flatMap((message, index): FailedMessage[] =>
        isUnsettled(dispositions[index]) ? [{ message, error, attempts: 0, location: batch.locate?.(index) }] : [],
      ),
    );
    open.clear();

    if (letters.length > 0) {
      const outcomes = await deadLetters.write("input", letters, scope.signal);
      // Count all messages in flight, not the dead letters, because middlewares may have split or merged them.
      const { accounting } = scope;
      if (outcomes.every(({ type }) => type !== "failed"))
        accounting.settle("deadLettered", accounting.get("inFlight"));
    }
    await source.close();
  }

  const layer: Consumer = { receive: (max, signal) => source.receive(max, signal).then(track), close };
  if (source.status) layer.status = source.status.bind(source);
  return layer;
}

/** Whether no verdict has reached a message. A nack without an error returns one that was not attempted. */
function isUnsettled(disposition: Disposition | undefined): boolean {
  return disposition === undefined || (disposition.type === "nack" && disposition.error === undefined);
}
