import { batchOf, type Consumer, Message } from "@mqb/core/plugin";
import { type Fault, topicOf } from "../support/queue-connector.ts";
import { type Faults, mapCommit, source } from "./helpers.ts";

const nacksWholeBatches: Fault = {
  consumer: mapCommit((commit, dispositions) => {
    const nack = dispositions?.find(({ type }) => type === "nack");
    return commit(dispositions?.map((disposition) => nack ?? disposition));
  }),
};

/** Like a broker whose ack deadline is not extended. */
const redeliversSlowBatches: Fault = {
  consumer: (inner, context, config) => ({
    ...source(inner),
    async receive(max, signal) {
      const { batch, commit } = await inner.receive(max, signal);
      const expire = () => topicOf(config, context).requeue(Array.from(batch, (message) => ({ message })));
      const cancel = context.clock.timer(10, expire);
      return {
        batch,
        commit(dispositions) {
          cancel();
          return commit(dispositions);
        },
      };
    },
  }),
};

const forgetsAcks: Fault = { consumer: mapCommit(async () => {}) };

/** Delivers message 3 once more after message 17, as a broker does when the lease of a lost reader expires. */
export function redeliversLate(inner: Consumer): Consumer {
  let isDue = false;
  return {
    ...source(inner),
    async receive(max, signal) {
      const delivery = isDue
        ? { batch: batchOf([new Message("message 3")]), async commit() {} }
        : await inner.receive(max, signal);
      isDue = [...delivery.batch].some((message) => message.text() === "message 17");
      return delivery;
    },
  };
}

const REPEATED = /written again after their success/;
const UNACKED = /still at the source/;
/** The slow scenarios need seconds. */
const fixture = { waitTimeoutMs: 60_000, competingReaders: true };

export const progressFaults: Faults = {
  "redelivers an old message after newer ones": {
    scenario: "last value wins: after transient errors",
    error: /an old version overwrote a newer one/,
    fault: { consumer: redeliversLate },
  },
  "requeues finished messages at a stop": {
    scenario: "slow step: a stop",
    error: REPEATED,
    fault: nacksWholeBatches,
    fixture,
  },
  "hands finished messages to the next reader": {
    scenario: "slow step: each message is handled once",
    error: REPEATED,
    fault: nacksWholeBatches,
    fixture,
  },
  "requeues the neighbors of a failed message": {
    scenario: "poison message: without an order, the others",
    // The requeued batch is repeated, and can also hold up the later ones.
    error: /written again after their success|missing: \d/,
    fault: nacksWholeBatches,
  },
  "lets the ack deadline expire during retries": {
    scenario: "poison message: with an order, its key waits",
    error: REPEATED,
    fault: redeliversSlowBatches,
  },
  "keeps a dead letter at the source": {
    scenario: "poison message: without an order, it becomes",
    error: UNACKED,
    fault: forgetsAcks,
  },
  "keeps a dead letter of an ordered route at the source": {
    scenario: "poison message: with an order, it becomes",
    error: UNACKED,
    fault: forgetsAcks,
  },
  "loses its acks after an outage": { scenario: "sink outage:", error: UNACKED, fault: forgetsAcks },
};
