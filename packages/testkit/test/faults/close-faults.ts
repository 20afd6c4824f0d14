import { ListeningSource } from "../support/listening-source.ts";
import { type Faults, mapCommit, sink, source } from "./helpers.ts";

const lingeringListener = new ListeningSource(true);

export const closeFaults: Faults = {
  "cannot close its source twice": {
    scenario: "a source can be closed repeatedly and concurrently",
    fault: { consumer: (inner) => ({ ...source(inner), close: onlyOnce(() => inner.close()) }) },
  },
  "cannot close its sink twice": {
    scenario: "a sink can be closed repeatedly and concurrently",
    fault: { publisher: (inner) => ({ ...sink(inner), close: onlyOnce(() => inner.close()) }) },
  },
  "does not wake a receive at close": {
    scenario: "close ends a pending receive",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        receive: (max, signal) => inner.receive(max, signal).then((d) => (d.batch.length ? d : new Promise(() => {}))),
      }),
    },
  },
  "waits for its clients at close": {
    scenario: "idle clients and partial requests do not delay closing a listening source",
    fault: lingeringListener.fault,
    fixture: { listenAddress: lingeringListener.address },
  },
  "waits for commits at close": {
    scenario: "close requeues uncommitted deliveries without waiting for them",
    fault: {
      consumer(inner) {
        let open = 0;
        return {
          ...mapCommit((commit, dispositions) => {
            open--;
            return commit(dispositions);
          })(inner),
          async receive(max, signal) {
            const { batch, commit } = await inner.receive(max, signal);
            open++;
            return { batch, commit };
          },
          async close() {
            if (open > 0) await new Promise(() => {});
            await inner.close();
          },
        };
      },
    },
  },
  "ignores the signal of a receive": {
    scenario: "an abort ends a pending receive without losing later messages",
    fault: {
      consumer: (inner) => ({ ...source(inner), receive: (max) => inner.receive(max, new AbortController().signal) }),
    },
  },
  "loses messages that arrive after an abort": {
    scenario: "an abort ends a pending receive without losing later messages",
    fault: {
      consumer(inner) {
        let lost: Promise<unknown> | undefined;
        return {
          ...source(inner),
          receive(max, signal) {
            const receiving = inner.receive(max, lost ? signal : new AbortController().signal);
            return new Promise((resolve, reject) => {
              receiving.then(resolve, reject);
              signal.addEventListener("abort", () => {
                lost = receiving;
                reject(signal.reason as Error);
              });
            });
          },
        };
      },
    },
  },
  "consumes messages despite an aborted signal": {
    scenario: "a receive with an aborted signal consumes no message",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        async receive(max, signal) {
          const delivery = await inner.receive(max, signal.aborted ? new AbortController().signal : signal);
          if (signal.aborted) throw signal.reason;
          return delivery;
        },
      }),
    },
  },
  "hangs at a send with an aborted signal": {
    scenario: "a send with an aborted signal settles",
    fault: {
      publisher: (inner) => ({
        ...sink(inner),
        send: (batch, signal) => (signal.aborted ? new Promise(() => {}) : inner.send(batch, signal)),
      }),
    },
  },
};

function onlyOnce(close: () => Promise<void>): () => Promise<void> {
  let closed = false;
  return async () => {
    if (closed) throw new Error("closed already");
    closed = true;
    await close();
  };
}
