import { batchOf, type Delivery, type Message, sessionKey } from "@mqb/core/plugin";
import { type Faults, mapCommit, mapMessages, source } from "./helpers.ts";

const UNCOMMITTED = sessionKey<Message[]>("uncommitted");

/** Delivers a copy of another message instead of the one that the scenario rejects. */
const skipsInvalid = mapMessages((message) =>
  message.text() === "message 11" ? message.with({ payload: "message 10" }) : message,
);

export const ackFaults: Faults = {
  "acks the message that stopped the route": {
    scenario: "the message stays at the source until a run delivers it",
    fault: { consumer: mapCommit((commit) => commit()) },
  },
  "skips a message that should stop the route": {
    scenario: "a source that keeps nothing for the next run stops at the message",
    fault: { input: { redelivery: "in-process" }, consumer: skipsInvalid },
  },
  "loses a message without counting it": {
    scenario: "a source that cannot redeliver drops and counts the message",
    fault: { input: { redelivery: "none" }, consumer: skipsInvalid },
  },
  "claims to be a listener, but confirms a message before it is settled": {
    scenario: "a listener returns the error to that caller and continues",
    fault: { input: { listener: true } },
  },
  "writes the messages after one that stops the route": {
    scenario: "the sink fails two runs, and the third writes the repaired message",
    error: /written twice/,
    fault: { publisher: (inner) => inner },
  },
  "does not ack what a rolling file has stored": {
    scenario: "a sink that defers acks",
    fault: { consumer: mapCommit(async () => {}) },
  },
  "does not ack": {
    scenario: "acked messages are not redelivered after the source is reopened",
    fault: { consumer: mapCommit(async () => {}) },
  },
  "acks only without dispositions": {
    scenario: "acking each message is equivalent to a commit without dispositions",
    fault: { consumer: mapCommit(async (commit, dispositions) => (dispositions ? undefined : commit())) },
  },
  "commits every outstanding delivery": {
    scenario: "only unacked messages are redelivered after several receives",
    fault: {
      consumer(inner) {
        const open: Delivery["commit"][] = [];
        return {
          ...source(inner),
          async receive(max, signal) {
            const { batch, commit } = await inner.receive(max, signal);
            for (const earlier of open.splice(0)) await earlier();
            open.push(commit);
            return { batch, commit: async () => {} };
          },
          async close() {
            for (const earlier of open.splice(0)) await earlier();
            await inner.close();
          },
        };
      },
    },
  },
  "treats a nack as an ack": {
    scenario: "a nacked message is delivered again",
    fault: { consumer: mapCommit((commit) => commit()) },
  },
  "treats the nack of a failed handler as an ack": {
    scenario: "a message is redelivered if its handler throws any value",
    fault: { consumer: mapCommit((commit) => commit()) },
  },
  "nacks a whole batch for one message": {
    scenario: "a nack does not redeliver earlier acked messages",
    fault: {
      consumer(inner) {
        const acked: Message[] = [];
        const requeued: Message[] = [];
        return {
          ...source(inner),
          async receive(max, signal) {
            if (requeued.length > 0) return { batch: batchOf(requeued.splice(0)), commit: async () => {} };
            const { batch, commit } = await inner.receive(max, signal);
            return {
              batch,
              async commit(dispositions) {
                if (dispositions?.some((one) => one.type === "nack")) requeued.push(...acked);
                else acked.push(...batch);
                await commit(dispositions);
              },
            };
          },
        };
      },
    },
  },
  "requeues only the first message of a nacked batch": {
    scenario: "a fully nacked batch is fully redelivered",
    fault: {
      consumer: mapCommit((commit, dispositions) =>
        commit(dispositions?.map((one, i) => (i === 0 ? one : { type: "ack" as const }))),
      ),
    },
  },
  "redelivers nacked messages in reverse order": {
    scenario: "an ordered source redelivers nacked messages in order",
    fault: {
      input: { orderedCommit: true },
      consumer(inner) {
        const requeued: Message[] = [];
        return {
          ...source(inner),
          async receive(max, signal) {
            if (requeued.length > 0) return { batch: batchOf(requeued.splice(0).reverse()), commit: async () => {} };
            const { batch, commit } = await inner.receive(max, signal);
            return {
              batch,
              async commit(dispositions) {
                requeued.push(...[...batch].filter((_, i) => dispositions?.[i]?.type === "nack"));
                await commit();
              },
            };
          },
        };
      },
    },
  },
  "advances its offset past a nack": {
    scenario: "an ack of later messages does not skip a nacked one",
    in: "log",
    fault: {
      consumer: mapCommit((commit, dispositions) => (dispositions ? Promise.resolve() : commit())),
    },
  },
  "acks on receipt": {
    scenario: "uncommitted messages are redelivered after a reconnect",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        async receive(max, signal) {
          const { batch, commit } = await inner.receive(max, signal);
          await commit();
          return { batch, commit: async () => {} };
        },
      }),
    },
  },
  "tracks uncommitted messages only in the session": {
    scenario: "uncommitted messages are redelivered to a new process",
    fault: {
      consumer: (inner, { session }) => ({
        ...source(inner),
        async receive(max, signal) {
          const retained = session.get(UNCOMMITTED) ?? [];
          if (retained.length > 0) return { batch: batchOf(retained.splice(0)), commit: async () => {} };
          const { batch, commit } = await inner.receive(max, signal);
          await commit();
          session.set(UNCOMMITTED, [...retained, ...batch]);
          return { batch, commit: async () => void session.delete(UNCOMMITTED) };
        },
      }),
    },
  },
  "repeats a delivery until it is committed": {
    scenario: "an uncommitted message is not delivered twice to the same consumer",
    fault: {
      consumer(inner) {
        let open: Delivery | undefined;
        return {
          ...source(inner),
          async receive(max, signal) {
            open ??= await inner.receive(max, signal);
            const { batch, commit } = open;
            return { batch, commit };
          },
        };
      },
    },
  },
};
