import { batchOf, failed, MqbError } from "@mqb/core/plugin";
import { type Faults, mapCommit, nextTick, sink } from "./helpers.ts";

export const publishFaults: Faults = {
  "stores out of order": {
    scenario: "sequential batches are stored in order",
    in: "log",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        send: (batch, signal) => inner.send(batchOf([...batch].reverse()), signal),
      }),
    },
  },
  "wrongly declares support for concurrent sends": {
    scenario: "concurrent batches arrive complete and without duplicates",
    in: "log",
    fault: { output: { ordered: false } },
  },
  "claims to be idempotent": {
    scenario: "sent twice is stored once",
    fault: { output: { idempotent: { key: ["id"] } } },
  },
  "accepts before it has stored": {
    scenario: "accepted messages are stored once send resolves and the sink is closed",
    fault: {
      publisher(inner) {
        let closed = false;
        return {
          ...sink(inner),
          async send(batch, signal) {
            void nextTick().then(() => (closed ? undefined : inner.send(batch, signal)));
            return undefined;
          },
          async close() {
            closed = true;
          },
        };
      },
    },
  },
  "fails a whole batch for one message": {
    scenario: "a rejected message is reported in the outcomes and the rest of its batch arrives",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        async send(batch, signal) {
          const bad = [...batch].some((message) => message.text() === "reject me");
          if (!bad) return inner.send(batch, signal);
          return Array.from(batch, () => failed(new MqbError("MQB_TEST", "permanent", "a bad message")));
        },
      }),
    },
  },
  "reports a failure at the wrong index": {
    scenario: "a rejected message is reported in the outcomes and the rest of its batch arrives",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        async send(batch, signal) {
          const outcomes = await inner.send(batch, signal);
          return outcomes && [...outcomes.slice(1), outcomes[0]!];
        },
      }),
    },
  },
  "hides a rejected message": {
    scenario: "a rejected message is reported in the outcomes and the rest of its batch arrives",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        async send(batch, signal) {
          await inner.send(batch, signal);
          return undefined;
        },
      }),
    },
  },
  "returns undeclared replies": {
    scenario: "a sink without reply support never returns a reply",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        async send(batch, signal) {
          await inner.send(batch, signal);
          return Array.from(batch, (message) => ({ type: "replied" as const, message }));
        },
      }),
    },
  },
  "loses a batch of a route": {
    scenario: "a route writes every message from its source to the sink",
    fault: {
      publisher(inner) {
        let sends = 0;
        return {
          ...sink(inner),
          send: async (batch, signal) => (++sends === 4 ? undefined : inner.send(batch, signal)),
        };
      },
    },
  },
};

export const replyFaults: Faults = {
  "loses replies": {
    scenario: "a reply reaches the requester",
    config: { replies: true },
    fault: { consumer: mapCommit((commit) => commit()) },
  },
  "mixes replies up": {
    scenario: "a reply reaches the requester",
    config: { replies: true },
    fault: { consumer: mapCommit((commit, dispositions) => commit(dispositions?.toReversed())) },
  },
  "fails at a reply that it cannot send": {
    scenario: "a reply counts as an ack",
    fault: {
      consumer: mapCommit((commit, dispositions) =>
        commit(dispositions?.map((one) => (one.type === "reply" ? { type: "nack" as const } : one))),
      ),
    },
  },
};
