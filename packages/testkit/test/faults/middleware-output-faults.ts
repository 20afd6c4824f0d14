import { batchOf, type MessageBatch, MqbError, type Outcome, type Publisher } from "@mqb/core/plugin";
import { ANY_CONFIG } from "../../src/index.ts";
import { filterPublisher, middlewarePlugin, passPublisher, retainedIndices } from "../support/middlewares.ts";
import type { MiddlewareFaults } from "./middleware-fault.ts";

const none = undefined as never;

export const outputFaults: MiddlewareFaults = {
  "splits batches": {
    scenario: "on an output > passes a batch of 1024",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        for (let i = 0; i < batch.length; i++) await inner.send(batch.select(Uint32Array.of(i)), signal);
        return undefined;
      },
    }),
  },
  "rejects an empty batch": {
    scenario: "an empty batch resolves immediately without outcomes",
    output: (inner) => ({
      ...passPublisher(inner, none),
      send: (batch, signal) => (batch.length > 0 ? inner.send(batch, signal) : Promise.reject(new Error("empty"))),
    }),
  },
  "copies payloads on an output": {
    scenario: "on an output > does not copy the bytes of a slab",
    output: (inner) => ({
      ...passPublisher(inner, none),
      send: (batch, signal) => inner.send(batchOf(Array.from(batch, (message) => message.detach())), signal),
    }),
  },
  "fails a whole batch for one message": {
    scenario: "only the message that the sink rejects fails, at its own index",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        const outcomes = await inner.send(batch, signal);
        const failed = outcomes?.find((outcome) => outcome.type === "failed");
        return failed ? Array.from(batch, () => failed) : outcomes;
      },
    }),
  },
  "swallows failures of messages": {
    scenario: "only the message that the sink rejects fails, at its own index",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        await inner.send(batch, signal);
        return undefined;
      },
    }),
  },
  "loses replies": {
    scenario: "replies are returned at the indices of their messages",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        const outcomes = await inner.send(batch, signal);
        return outcomes?.map((outcome): Outcome => (outcome.type === "replied" ? { type: "accepted" } : outcome));
      },
    }),
  },
  "misaligns outcomes when it filters": {
    scenario: "filtered messages keep their indices among the outcomes",
    removes: true,
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        const outcomes = await inner.send(batch.select(retainedIndices(batch)), signal);
        return Array.from(batch, (_, i) => outcomes?.[i] ?? { type: "filtered" as const });
      },
    }),
  },
  "forwards a batch whose messages are all filtered": {
    scenario: "an emptied batch succeeds without reaching the sink",
    removes: true,
    output: (inner, context) => {
      const filter = filterPublisher(inner, context);
      return {
        ...filter,
        send: (batch, signal) =>
          retainedIndices(batch).length === 0 ? inner.send(batch, signal) : filter.send(batch, signal),
      };
    },
  },
  ...Object.fromEntries(
    (["connection", "config"] as const).map((kind) => [
      `makes ${kind} errors permanent`,
      {
        scenario: `${kind} error from the sink`,
        output: (inner: Publisher) => ({
          ...passPublisher(inner, none),
          send: (batch: MessageBatch, signal: AbortSignal) =>
            inner.send(batch, signal).catch((error: Error) => {
              throw new MqbError("MQB_TEST_WRAP", "permanent", error.message);
            }),
        }),
      },
    ]),
  ),
  "loses single-message batches": {
    scenario: "on an output > passes a batch of 1,",
    output: (inner) => ({
      ...passPublisher(inner, none),
      send: async (batch, signal) => (batch.length > 1 ? inner.send(batch, signal) : undefined),
    }),
  },
  "reports a persistent error as success": {
    scenario: "a persistent retryable error is never reported as success",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        for (let i = 0; i < 3; i++) if (!(await inner.send(batch, signal))) break;
        return undefined;
      },
    }),
  },
  "sends nothing after an error": {
    scenario: "sends again after an error",
    output(inner) {
      let failed = false;
      return {
        ...passPublisher(inner, none),
        async send(batch, signal) {
          if (failed) return undefined;
          try {
            return await inner.send(batch, signal);
          } catch (error) {
            failed = true;
            throw error;
          }
        },
      };
    },
  },
  "does not forward the signal of a send": {
    scenario: "an abort ends a pending send and nothing counts as accepted",
    output: (inner) => ({
      ...passPublisher(inner, none),
      send: (batch, signal) =>
        new Promise((resolve, reject) => {
          signal.addEventListener("abort", () => reject(signal.reason as Error));
          inner.send(batch, new AbortController().signal).then(resolve, reject);
        }),
    }),
  },
  "hides the status of the sink": {
    scenario: "forwards the status of the sink",
    output: (inner) => {
      const { status: _, ...rest } = passPublisher(inner, none);
      return rest;
    },
  },
  "does not flush": {
    scenario: "forwards flush",
    output: (inner) => {
      const { flush: _, ...rest } = passPublisher(inner, none);
      return rest;
    },
  },
  "mixes up the outcomes of concurrent batches": {
    scenario: "concurrent batches get their own outcomes",
    output(inner) {
      let last: readonly Outcome[] | undefined;
      return {
        ...passPublisher(inner, none),
        async send(batch, signal) {
          last = await inner.send(batch, signal);
          await new Promise((resolve) => setImmediate(resolve));
          return last;
        },
      };
    },
  },
  "does not close the sink": {
    scenario: "close reaches the sink",
    output: (inner) => ({ ...passPublisher(inner, none), close: async () => {} }),
  },
  "leaks a timer on an output": {
    scenario: "on an output > leaves no timer",
    output: (inner, { clock }) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        clock.timer(1000, () => {});
        return inner.send(batch, signal);
      },
    }),
  },
  "loses positions on an output": {
    scenario: "on an output > keeps the source position",
    output: (inner) => ({
      ...passPublisher(inner, none),
      send: (batch, signal) => inner.send(batchOf([...batch]), signal),
    }),
  },
  "arms a timer per message on an output": {
    scenario: "on an output > arms no timer per message",
    output: (inner, { clock }) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        const cancel = Array.from({ length: batch.length }, () => clock.timer(1000, () => {}));
        const outcomes = await inner.send(batch, signal);
        for (const one of cancel) one();
        return outcomes;
      },
    }),
  },
  "materializes messages on an output": {
    scenario: "on an output > does not materialize messages that it need not inspect",
    output: (inner) => ({
      ...passPublisher(inner, none),
      async send(batch, signal) {
        for (const message of batch) if (message.metadata.size > 100) throw new Error("too much metadata");
        return inner.send(batch, signal);
      },
    }),
  },
  "accepts unknown configuration keys": {
    scenario: "an unknown key",
    plugin: middlewarePlugin({ output: passPublisher }, { schema: ANY_CONFIG as never }),
  },
};
