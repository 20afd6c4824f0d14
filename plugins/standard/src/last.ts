import {
  batchOf,
  type Consumer,
  type Delivery,
  defineMiddleware,
  EMPTY_DELIVERY,
  endOfInput,
  errors,
  integer,
  isEndOfInput,
  type Message,
  type OpenContext,
  wrapConsumer,
} from "@mqb/sdk";
import * as z from "zod";

export const lastSchema = z.strictObject({
  count: integer(1, 10_000_000).meta({
    description: "The number of messages, which are held in memory.",
    examples: [5],
  }),
});

export type LastConfig = z.input<typeof lastSchema>;

export const last = defineMiddleware({
  description: "Reads a drain to its end and passes on only the last messages, like tail",
  schema: lastSchema,
  readOnly: true,
  effects: () => ({ losesPositions: true, hazard: { reason: "selects other messages once the source has grown" } }),
  preservesPayload: true,
  input(inner, { count }, context) {
    if (context.drain && !context.below.advances) return lastMessages(inner, count, context);
    const reason = "it needs a drain of a source that neither consumes its messages nor stores a position";
    throw errors.INVALID_CONFIG({ target: "the last step", reason });
  },
});

/**
 * Until the input has ended, every delivery is committed at once, which changes nothing in such an input. `held` then becomes the
 * queue of messages to deliver, and nacked ones return to its front.
 */
function lastMessages(inner: Consumer, count: number, { accounting }: OpenContext): Consumer {
  const held: Message[] = [];
  let hasEnded = false;
  const keep = (limit: number): void =>
    accounting.settle("filtered", held.splice(0, Math.max(0, held.length - limit)).length);

  async function read(max: number, signal: AbortSignal): Promise<void> {
    try {
      const { batch, commit } = await inner.receive(max, signal);
      const skipped = Math.max(0, batch.length - count);
      accounting.settle("filtered", skipped);
      for (let index = skipped; index < batch.length; index++) held.push(batch.at(index).detach());
      // Removing from the front moves the others, so do it rarely.
      if (held.length >= 2 * count) keep(count);
      await commit();
    } catch (error) {
      if (!isEndOfInput(error)) throw error;
      hasEnded = true;
      keep(count);
    }
  }

  function deliver(max: number): Delivery {
    const messages = held.splice(0, max);
    return {
      batch: batchOf(messages),
      async commit(dispositions) {
        const nacked = messages.filter((_, index) => dispositions?.[index]?.type === "nack");
        for (const message of nacked.toReversed()) held.unshift(message);
        accounting.receive(nacked.length);
        if (nacked.length > 0) accounting.source.rereads += 1;
      },
    };
  }

  return wrapConsumer(inner, {
    async receive(max, signal) {
      while (!hasEnded && !signal.aborted) await read(max, signal);
      if (!hasEnded) return EMPTY_DELIVERY;
      if (held.length === 0) throw endOfInput();
      return deliver(max);
    },
    close() {
      accounting.settle("nacked", held.splice(0).length);
      return inner.close();
    },
  });
}
