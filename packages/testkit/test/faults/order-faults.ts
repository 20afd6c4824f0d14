import { batchOf, type Delivery, isEndOfInput } from "@mqb/core/plugin";
import { type Faults, mapCommit, nextTick, source } from "./helpers.ts";

export const orderFaults: Faults = {
  "delivers out of order": {
    scenario: "a source with ordered commits delivers messages in send order",
    in: "log",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        async receive(max, signal) {
          const { batch, commit } = await inner.receive(max, signal);
          return { batch: batchOf([...batch].reverse()), commit };
        },
      }),
    },
  },
  "commits its read offset": {
    scenario: "an ordered commit does not cover later deliveries",
    in: "log",
    fault: {
      consumer(inner) {
        let last: Delivery["commit"] = async () => {};
        return {
          ...source(inner),
          async receive(max, signal) {
            const { batch, commit } = await inner.receive(max, signal);
            last = commit;
            return { batch, commit: (dispositions) => last(dispositions) };
          },
        };
      },
    },
  },
  "commits offsets but declares unordered commits": {
    scenario: "deliveries can be committed independently in any order",
    in: "log",
    fault: { input: { orderedCommit: false } },
  },
  "drops concurrent commits": {
    scenario: "deliveries can be committed concurrently",
    fault: {
      consumer(inner) {
        let busy = false;
        return mapCommit(async (commit, dispositions) => {
          if (busy) return;
          busy = true;
          await nextTick();
          await commit(dispositions);
          busy = false;
        })(inner);
      },
    },
  },
  "commits early": {
    scenario: "a concurrent route does not commit an unaccepted message along with later ones",
    fault: {
      consumer(inner) {
        const open: Delivery["commit"][] = [];
        return {
          ...source(inner),
          async receive(max, signal) {
            const { batch, commit } = await inner.receive(max, signal);
            open.push(commit);
            return {
              batch,
              async commit() {
                for (const one of open.splice(0)) await one();
              },
            };
          },
        };
      },
    },
  },
};

export const drainFaults: Faults = {
  "ends a drain before the end": {
    scenario: "drains the source to the last message",
    fault: {
      consumer(inner, { drain }) {
        let received = 0;
        return {
          ...source(inner),
          async receive(max, signal) {
            const stop = drain !== undefined && received >= 600;
            const delivery = stop ? { batch: batchOf([]), commit: async () => {} } : await inner.receive(max, signal);
            received += delivery.batch.length;
            return delivery;
          },
        };
      },
    },
  },
  "skips a commit during a drain": {
    scenario: "a drain commits every delivered message",
    fault: {
      consumer(inner, { drain }) {
        let commits = 0;
        return mapCommit(async (commit, dispositions) => (drain && ++commits === 3 ? undefined : commit(dispositions)))(
          inner,
        );
      },
    },
  },
  "never reports the end of input": {
    scenario: "a drain of an empty source ends",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        receive: (max, signal) =>
          inner.receive(max, signal).catch((error: unknown) => {
            if (!isEndOfInput(error)) throw error;
            return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
          }),
      }),
    },
  },
  "does not ack filtered messages": {
    scenario: "batches that a middleware empties",
    fault: {
      consumer: (inner, { drain }) =>
        mapCommit(async (commit, dispositions) => (dispositions || !drain ? commit(dispositions) : undefined))(inner),
    },
  },
  "commits prefetched messages": {
    scenario: "a route with a limit delivers that many messages and leaves the rest in the source",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        async receive(max, signal) {
          const { batch, commit } = await inner.receive(max + 5, signal);
          const first = Uint32Array.from({ length: Math.min(max, batch.length) }, (_, i) => i);
          return { batch: batch.select(first), commit: () => commit() };
        },
      }),
    },
  },
};
