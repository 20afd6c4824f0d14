import { batchOf, type Consumer, type Delivery, endOfInput, Message, MqbError } from "@mqb/core/plugin";
import { filterConsumer, passConsumer, retainedIndices } from "../support/middlewares.ts";
import type { MiddlewareFaults } from "./middleware-fault.ts";

const none = undefined as never;

export const inputFaults: MiddlewareFaults = {
  "reverses a batch": {
    scenario: "on an input > passes a batch of 1024",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch: batchOf([...batch].reverse()), commit };
      },
    }),
  },
  "gives messages new ids": {
    scenario: "on an input > passes a batch of 1,",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch: batchOf(Array.from(batch, (m) => new Message(m.payload, m.metadata))), commit };
      },
    }),
  },
  "requests more than the maximum from the source": {
    scenario: "returns and requests at most",
    input: (inner) => ({ ...passConsumer(inner, none), receive: (max, signal) => inner.receive(max * 2, signal) }),
  },
  "skips an empty batch": {
    scenario: "an empty batch is passed on",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        return delivery.batch.length > 0 ? delivery : inner.receive(max, signal);
      },
    }),
  },
  "does not forward the commit of an empty batch": {
    scenario: "an empty batch is passed on",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch, commit: async (d) => (batch.length > 0 ? commit(d) : undefined) };
      },
    }),
  },
  "swallows the end of input": {
    scenario: "passes on the end of input",
    input: (inner) => ({
      ...passConsumer(inner, none),
      receive: (max, signal) => inner.receive(max, signal).catch(() => inner.receive(max, signal)),
    }),
  },
  "copies payloads on an input": {
    scenario: "on an input > does not copy the bytes of a slab",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch: batchOf(Array.from(batch, (message) => message.detach())), commit };
      },
    }),
  },
  "acks nacked messages": {
    scenario: "dispositions reach the source",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch, commit: () => commit() };
      },
    }),
  },
  "turns a missing list of dispositions into nacks": {
    scenario: "a commit without dispositions acks",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch, commit: (d) => commit(d ?? Array.from(batch, () => ({ type: "nack" as const }))) };
      },
    }),
  },
  "spreads a delivery and loses its prototype methods": {
    scenario: "a commit without dispositions acks",
    input: (inner) => ({
      ...passConsumer(inner, undefined as never),
      async receive(max, signal) {
        return { ...(await inner.receive(max, signal)) };
      },
    }),
  },
  "commits the wrong delivery": {
    scenario: "deliveries may be committed out of order",
    input(inner) {
      const open: Delivery[] = [];
      return {
        ...passConsumer(inner, none),
        async receive(max, signal) {
          const delivery = await inner.receive(max, signal);
          open.push(delivery);
          return { batch: delivery.batch, commit: (d) => open.shift()!.commit(d) };
        },
      };
    },
  },
  "treats an emptied batch as the end of input": {
    scenario: "an emptied batch is committed in order and does not end the input",
    removes: true,
    input: (inner, context) => {
      const filter = filterConsumer(inner, context);
      return {
        ...filter,
        async receive(max, signal) {
          const { batch, commit } = bound(await filter.receive(max, signal));
          if (batch.length === 0) throw endOfInput();
          return { batch, commit };
        },
      };
    },
  },
  "misaligns dispositions when it filters": {
    scenario: "removed messages are acked, or rejected if they failed, and the others keep their dispositions",
    removes: true,
    input: (inner, { accounting }) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        const batch = delivery.batch.select(retainedIndices(delivery.batch));
        accounting.settle("filtered", delivery.batch.length - batch.length);
        return {
          batch,
          commit: (d) => delivery.commit(d && Array.from(delivery.batch, (_, i) => d[i] ?? { type: "ack" as const })),
        };
      },
    }),
  },
  "does not count filtered messages": {
    scenario: "is accounted for",
    removes: true,
    input: (inner, context) => filterConsumer(inner, { ...context, accounting: { settle: () => {} } as never }),
  },
  ...Object.fromEntries(
    (["connection", "permanent", "config", "end"] as const).map((kind) => [
      `wraps ${kind} errors so that the kind is lost`,
      {
        scenario: `${kind} error from the source`,
        input: (inner: Consumer) => ({
          ...passConsumer(inner, none),
          receive: (max: number, signal: AbortSignal) =>
            inner.receive(max, signal).catch((error: Error) => {
              throw new MqbError("MQB_TEST_WRAP", kind === "connection" ? "permanent" : "connection", error.message);
            }),
        }),
      },
    ]),
  ),
  "swallows errors of commit": {
    scenario: "propagates an error from the source's commit",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const { batch, commit } = bound(await inner.receive(max, signal));
        return { batch, commit: (d) => commit(d).catch(() => {}) };
      },
    }),
  },
  "keeps failing after an error": {
    scenario: "receives again after an error",
    input(inner) {
      let failed: unknown;
      return {
        ...passConsumer(inner, none),
        async receive(max, signal) {
          if (failed) throw failed as Error;
          return inner.receive(max, signal).catch((error: unknown) => {
            failed = error;
            throw error;
          });
        },
      };
    },
  },
  "does not forward the signal of a receive": {
    scenario: "an abort of the signal ends a waiting receive",
    input: (inner) => ({
      ...passConsumer(inner, none),
      receive: (max, signal) =>
        new Promise((resolve, reject) => {
          signal.addEventListener("abort", () => reject(signal.reason as Error));
          inner.receive(max, new AbortController().signal).then(resolve, reject);
        }),
    }),
  },
  "loses messages that arrive after an abort": {
    scenario: "loses nothing after an aborted receive",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        return signal.aborted ? delivery : { ...delivery, batch: delivery.batch.select(new Uint32Array(0)) };
      },
    }),
  },
  "hides the status of the source": {
    scenario: "forwards the status of the source",
    input: (inner) => ({ ...passConsumer(inner, none), status: () => ({ healthy: true, target: "queue-7" }) }),
  },
  "does not close the source": {
    scenario: "close reaches the source",
    input: (inner) => ({ ...passConsumer(inner, none), close: async () => {} }),
  },
  "leaks a timer": {
    scenario: "on an input > leaves no timer",
    input(inner, { clock }) {
      clock.timer(1000, () => {});
      return passConsumer(inner, none);
    },
  },
  "waits for a receive before it closes": {
    scenario: "close wakes a waiting receive",
    input(inner) {
      let receiving: Promise<unknown> = Promise.resolve();
      return {
        ...passConsumer(inner, none),
        receive(max, signal) {
          const delivery = inner.receive(max, signal);
          receiving = delivery;
          return delivery;
        },
        async close() {
          await receiving;
          await inner.close();
        },
      };
    },
  },
  "loses positions on an input": {
    scenario: "on an input > keeps the source position",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        return { batch: batchOf([...delivery.batch]), commit: (dispositions) => delivery.commit(dispositions) };
      },
    }),
  },
  "arms a timer per message on an input": {
    scenario: "on an input > arms no timer per message",
    input: (inner, { clock }) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        for (let i = 0; i < delivery.batch.length; i++) clock.timer(1000, () => {})();
        return delivery;
      },
    }),
  },
  "materializes messages on an input": {
    scenario: "on an input > does not materialize messages that it need not inspect",
    input: (inner) => ({
      ...passConsumer(inner, none),
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        for (let i = 0; i < delivery.batch.length; i++) delivery.batch.at(i).text();
        return delivery;
      },
    }),
  },
};

/** A delivery whose `commit` can be detached. */
function bound(delivery: Delivery): Pick<Delivery, "batch" | "commit"> {
  return { batch: delivery.batch, commit: (dispositions) => delivery.commit(dispositions) };
}
