import {
  ACCEPTED,
  errors,
  failed,
  type Message,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  wrapPublisher,
} from "@mqb/sdk";
import { classify } from "@mqb/sdk/unstable";

export type MessageKeys = WeakMap<Message, string | undefined>;

/**
 * Keeps the order of each key in a sink that writes the messages of a batch concurrently, such as `http`. A batch is sent in
 * consecutive parts, none of which has a key twice. No part follows a message that may be sent again.
 */
export function inKeyOrder(inner: Publisher, keys: MessageKeys, { path, stopsAtFailure }: OpenContext): Publisher {
  function blocksLater(outcome: Outcome): boolean {
    if (outcome.type !== "failed") return false;
    return stopsAtFailure || classify(outcome.error) !== "invalid";
  }

  return wrapPublisher(inner, {
    async send(batch, signal) {
      const outcomes = new Array<Outcome>(batch.length).fill(failed(errors.NOT_ATTEMPTED({ target: path })));

      for (const part of partsOf(batch, keys)) {
        const results = await inner
          .send(batch.select(Uint32Array.from(part)), signal)
          .catch((error: unknown) => part.map(() => failed(error)));
        for (const [offset, index] of part.entries()) outcomes[index] = results?.[offset] ?? ACCEPTED;
        if (results?.some(blocksLater)) break;
      }
      return outcomes;
    },
  });
}

/** Yields the indices of each part. */
function* partsOf(batch: MessageBatch, keys: MessageKeys): Generator<number[]> {
  const part = new Map<string | undefined, number>();
  for (let index = 0; index < batch.length; index++) {
    const key = keys.get(batch.at(index));
    if (part.has(key)) {
      yield [...part.values()];
      part.clear();
    }
    part.set(key, index);
  }
  if (part.size > 0) yield [...part.values()];
}
