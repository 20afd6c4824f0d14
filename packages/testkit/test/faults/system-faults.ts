import { batchOf, Message, MqbError } from "@mqb/core/plugin";
import { topicOf } from "../support/queue-connector.ts";
import { type Faults, mapMessages, sink, source } from "./helpers.ts";

/** Bugs that appear only when a source and a sink are used together. */
export const systemFaults: Faults = {
  "writes metadata names in lower case": {
    scenario: "unusual metadata names are preserved, omitted or rejected, but never altered",
    fault: { consumer: mapMessages(mapMetadata((name, value) => [name.toLowerCase(), value])) },
  },
  "splits metadata names at line breaks": {
    scenario: "unusual metadata names are preserved, omitted or rejected, but never altered",
    fault: {
      consumer: mapMessages((message) => {
        const split = [...message.metadata].flatMap(([name, value]) =>
          name.split("\r\n").map((part) => [part, value] as const),
        );
        return new Message(message.payload, new Map(split), message.id);
      }),
    },
  },
  "drops all metadata because of one unsupported entry": {
    scenario: "unusual metadata names are preserved, omitted or rejected, but never altered",
    fault: {
      consumer: mapMessages((message) =>
        message.metadata.has("") ? new Message(message.payload, new Map(), message.id) : message,
      ),
    },
  },
  "trims metadata values": {
    scenario: "unusual metadata values are preserved, omitted or rejected, but never altered",
    fault: { consumer: mapMessages(mapMetadata((name, value) => [name, value.trim()])) },
  },
  "stops deduplicating when it is reopened": {
    scenario: "a message that is resent after the sink is reopened is stored once",
    in: "log",
    fault: {
      publisher(inner, context, { topic }) {
        context.local<{ ids: Set<string> }>(`log ${topic}`, () => ({ ids: new Set() })).ids.clear();
        return inner;
      },
    },
  },
  "reorders the messages of a key": {
    scenario: "messages with the same key arrive in order",
    fault: { consumer: reversing() },
  },
  "reorders the messages of a key after a reconnect": {
    scenario: "messages with the same key are redelivered in order after a reconnect",
    fault: { consumer: reversing() },
  },
  "loses messages that arrive during a drain": {
    scenario: "a drain with a concurrent producer delivers the initial backlog and loses no new message",
    fault: {
      consumer(inner, context, { topic }) {
        const drain = context.local(`drain ${topic}`, () => ({ runs: false }));
        drain.runs = context.drain !== undefined;
        return {
          ...source(inner),
          async close() {
            drain.runs = false;
            await inner.close();
          },
        };
      },
      publisher: (inner, context, { topic }) => ({
        ...sink(inner),
        async send(batch, signal) {
          const drain = context.local(`drain ${topic}`, () => ({ runs: false }));
          return drain.runs ? undefined : inner.send(batch, signal);
        },
      }),
    },
  },
  "follows a producer past the backlog": {
    scenario: "a drain with drain_end: backlog ends although the source is never empty",
    fault: { context: { drain: { endsAtBacklog: false } } },
  },
  "retries an invalid configuration": {
    scenario: "a route with an invalid configuration fails immediately with a coded error and does not retry",
    fault: {
      consumer() {
        throw new MqbError("MQB_TEST", "connection", "wrong password");
      },
    },
    fixture: { invalidConfigs: [{ name: "reported as unreachable", side: "input", config: { topic: "a" } }] },
  },
  "prefetches without limit while the sink is stalled": {
    scenario: "a stalled sink applies backpressure to the source, and every message arrives when it resumes",
    fault: {
      consumer(inner, context, config) {
        const prefetched = topicOf(config, context).waiting.map(({ message }) => Buffer.from(message.payload));
        return { ...source(inner), status: () => ({ healthy: true, target: "t", pending: prefetched.length }) };
      },
    },
  },
  "measures its backlog only once": {
    scenario: "a route reports its backlog before its sink has opened and while it is down",
    error: /an empty backlog|a growing backlog|an age of zero/,
    fault: {
      backlog(topic) {
        const messages = topic.waiting.length;
        return { measure: async () => ({ messages }), close: async () => {} };
      },
    },
  },
  "never updates its backlog": {
    scenario: "the status of a source reports the backlog, and zero after the last commit",
    fault: {
      consumer(inner, context, config) {
        const pending = topicOf(config, context).waiting.length;
        return { ...source(inner), status: () => ({ healthy: true, target: "t", pending }) };
      },
    },
  },
};

function mapMetadata(change: (name: string, value: string) => readonly [string, string]) {
  return (message: Message): Message =>
    new Message(message.payload, new Map(Array.from(message.metadata, ([n, v]) => change(n, v))), message.id);
}

function reversing(): NonNullable<Faults[string]["fault"]["consumer"]> {
  return (inner) => ({
    ...source(inner),
    async receive(max, signal) {
      const { batch, commit } = await inner.receive(max, signal);
      return {
        batch: batchOf([...batch].reverse()),
        commit: (dispositions) => commit(dispositions && [...dispositions].reverse()),
      };
    },
  });
}
