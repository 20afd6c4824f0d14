import { batchOf, Message } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { topicOf } from "../support/queue-connector.ts";
import { type Faults, sink, source } from "./helpers.ts";

export const trafficFaults: Faults = {
  "returns empty batches instead of the end of input": {
    scenario: "a drained source reports the end of input",
    error: /must throw endOfInput/,
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        receive: (max, signal) => inner.receive(max, signal).catch(() => ({ batch: batchOf([]), async commit() {} })),
      }),
    },
  },
  "returns one fetch per batch although more are queued": {
    scenario: "live traffic",
    error: /fell behind.*batch sizes: 1, 1, 1/,
    fault: { consumer: (inner) => ({ ...source(inner), receive: (_, signal) => inner.receive(1, signal) }) },
  },
  "reads one partition only while the others are empty": {
    scenario: "live traffic",
    error: /fell behind: messages 3, 10, 17,/,
    fault: {
      consumer: (inner, context, config) => ({
        ...source(inner),
        receive(max, signal) {
          const { waiting } = topicOf(config, context);
          const starved = ({ message }: { message: Message }) => message.metadata.get("key") === "key-3";
          waiting.sort((a, b) => Number(starved(a)) - Number(starved(b)));
          return inner.receive(waiting.filter((entry) => !starved(entry)).length || max, signal);
        },
      }),
    },
  },
  "allows buffer reuse but queues payloads and writes them later": {
    scenario: "buffer reuse",
    error: /intact arrival/,
    fault: {
      output: { unsafeBufferReuse: true },
      publisher(inner) {
        const queued: Uint8Array[] = [];
        return {
          ...sink(inner),
          async send(batch) {
            for (const message of batch) queued.push(message.payload);
            return undefined;
          },
          async flush() {
            const copies = queued.splice(0).map((payload) => new Message(Buffer.from(payload)));
            await inner.send(batchOf(copies), new AbortController().signal);
          },
        };
      },
    },
  },
};
