import type { OpenScope } from "../open/scope.ts";
import type { Disposition } from "../../contract/disposition.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import type { DeadLetters, FailedMessage } from "../../contract/failures.ts";
import { type Session, sessionKey } from "../../contract/session.ts";
import { coreErrors } from "../../errors/errors.ts";
import type { MessageBatch } from "../../message/batch.ts";
import type { Message } from "../../message/message.ts";

type Dispositions = readonly (Disposition | undefined)[];

const AWAITING_REDELIVERY = sessionKey<AsyncDisposable>("messages that await their redelivery");

/**
 * Wraps a source that keeps nothing beyond the end of its route. When it closes, its unsettled messages become dead letters, unless
 * it delivers them again after a reconnect. These are the messages that no verdict has reached: those that an input middleware
 * holds, a hanging send has, or a sink has not made durable.
 */
export function withUnsettledLetters(
  source: Consumer,
  deadLetters: DeadLetters,
  scope: OpenScope,
  session: Session,
): Consumer {
  session.delete(AWAITING_REDELIVERY);
  const { accounting } = scope;
  const redelivers = accounting.policy.afterNack !== "lost";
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
      const isRedelivered = redelivers && !accounting.isClosing;
      if (!isRedelivered && dispositions?.some(redelivers ? isReturned : isUnsettled)) open.set(batch, dispositions);
      else open.delete(batch);
      return delivery.commit(dispositions);
    };
    return {
      batch,
      commit,
      commitPart: redelivers && !delivery.commitPart ? undefined : commitPart,
      unsafeRecycle: () => (open.has(batch) ? undefined : delivery.unsafeRecycle?.()),
      unsafeDetach: () => {
        const ack = delivery.unsafeDetach?.();
        if (ack) open.delete(batch);
        return ack;
      },
    };
  }

  function take(isWanted: (disposition: Disposition | undefined) => boolean): FailedMessage[] {
    const error = coreErrors.NOT_DELIVERED({});
    // The letter file does not take a request, because its sender gets an error reply.
    const isAnswered = ({ id }: Message) => accounting.policy.hasLetterFile && scope.requests?.isFinal(id, error);
    const letters = [...open]
      .flatMap(([batch, dispositions]) => Array.from(batch).filter((_, index) => isWanted(dispositions[index])))
      .filter((message) => !isAnswered(message))
      .map((message) => ({ message: message.detach(), error, attempts: 0, location: undefined }));
    open.clear();
    return letters;
  }

  async function close(): Promise<void> {
    const isKept = redelivers && scope.closing()?.reason === "reconnect";
    const letters = take(isKept ? isReturned : isUnsettled);

    if (letters.length > 0 && isKept) {
      // The session saves them if the route ends before the source opens again.
      const save = async () => void (await deadLetters.write("input", letters, new AbortController().signal));
      session.set(AWAITING_REDELIVERY, { [Symbol.asyncDispose]: save });
    } else if (letters.length > 0) {
      const outcomes = await deadLetters.write("input", letters, scope.signal);
      // Count all messages in flight, not the dead letters, because middlewares may have split or merged them.
      if (outcomes.every(({ type }) => type !== "failed")) {
        accounting.settle("deadLettered", accounting.get("inFlight"));
        // An aborted batch that is still writing its own letters must not count them again.
        accounting.close(redelivers);
      }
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

function isReturned(disposition: Disposition | undefined): boolean {
  return disposition === undefined || disposition.type === "nack";
}
