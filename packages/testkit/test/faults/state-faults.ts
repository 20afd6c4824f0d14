import { ACCEPTED, MqbError } from "@mqb/core/plugin";
import { ANY_CONFIG, messages } from "../../src/index.ts";
import { topicOf } from "../support/queue-connector.ts";
import { type Faults, sink, source } from "./helpers.ts";

/** Leaked timers are added to `leaks` so that the test can clear them. */
export const stateFaults = (leaks: NodeJS.Timeout[]): Faults => ({
  "reports an empty target for its source": {
    scenario: "the status of an open source is healthy, names its target and contains no secret",
    fault: { consumer: (inner) => ({ ...source(inner), status: () => ({ healthy: true, target: "" }) }) },
  },
  "never reports a healthy status": {
    scenario: "the status of an open sink is healthy, names its target and contains no secret",
    fault: { publisher: (inner) => ({ ...sink(inner), status: () => ({ healthy: false, target: "t" }) }) },
  },
  "shows a password in its status": {
    scenario: "the status of an open source is healthy, names its target and contains no secret",
    fault: {
      consumer: (inner, _, { password }) => ({
        ...source(inner),
        status: () => ({ healthy: true, target: `queue://user:${password}@host` }),
      }),
    },
  },
  "logs a password": {
    scenario: "a source can be closed repeatedly and concurrently",
    fault: {
      consumer(inner, { log }, config) {
        log.info("connecting", { config });
        return inner;
      },
    },
  },
  "consumes a message to probe its source": {
    scenario: "probing a working source reports no problem and consumes nothing",
    fault: {
      probe(topic) {
        topic.take(1);
        return [{ check: "readable", ok: true, detail: "a message could be read" }];
      },
    },
  },
  "shows a password in a probe result": {
    scenario: "probing a working source reports no problem and consumes nothing",
    fault: {
      probe: (_, { password }) => [{ check: "credentials", ok: true, detail: `${password} is right` }],
    },
  },
  "leaves a timer open after a probe": {
    scenario: "probing a working source reports no problem and consumes nothing",
    fault: {
      probe() {
        leaks.push(setInterval(() => {}, 60_000));
        return [{ check: "reachable", ok: true, detail: "it answers" }];
      },
    },
  },
  "writes to probe its sink": {
    scenario: "probing a working sink reports no problem and writes nothing",
    fault: {
      probe(topic) {
        topic.put({ message: messages(1, { from: 7 })[0]! });
        return [{ check: "writable", ok: true, detail: "a message could be written" }];
      },
    },
  },
  "returns no probe results for its sink": {
    scenario: "probing a working sink reports no problem and writes nothing",
    fault: { probe: () => [] },
  },
  "accepts unknown keys on a source": {
    scenario: "a source rejects an unknown key and names it",
    fault: { schema: ANY_CONFIG as never },
  },
  "accepts unknown keys on a sink": {
    scenario: "a sink rejects an unknown key and names it",
    fault: { schema: ANY_CONFIG as never },
  },
  "opens with a bad configuration": {
    scenario: "an invalid configuration fails with a coded config error and leaks nothing",
    fault: {},
    fixture: { invalidConfigs: [{ name: "actually valid", side: "input", config: { topic: "a" } }] },
  },
  "leaks a timer when it rejects a configuration": {
    scenario: "an invalid configuration fails with a coded config error and leaks nothing",
    fault: {
      consumer() {
        leaks.push(setInterval(() => {}, 60_000));
        throw new MqbError("MQB_TEST", "config", "too late");
      },
    },
    fixture: { invalidConfigs: [{ name: "rejected on open", side: "input", config: { topic: "a" } }] },
  },
  "reports an invalid configuration as a connection error": {
    scenario: "an invalid configuration fails with a coded config error and leaks nothing",
    fault: {
      consumer() {
        throw new MqbError("MQB_TEST", "connection", "no such topic");
      },
    },
    fixture: { invalidConfigs: [{ name: "rejected on open", side: "input", config: { topic: "a" } }] },
  },
  "shows a password in a configuration error": {
    scenario: "an invalid configuration fails with a coded config error and leaks nothing",
    fault: {
      consumer(_, __, config) {
        throw new MqbError("MQB_TEST", "config", `cannot use ${JSON.stringify(config)}`);
      },
    },
    fixture: {
      invalidConfigs: [{ name: "rejected on open", side: "input", config: { topic: "a", password: "s3cret-8" } }],
    },
  },
  "leaves a timer open": {
    scenario: "leaves no socket, file, timer",
    fault: {
      publisher(inner) {
        leaks.push(setInterval(() => {}, 60_000));
        return inner;
      },
    },
  },
  "does not release a shared resource": {
    scenario: "leaves no socket, file, timer",
    fault: {
      publisher(inner, context) {
        void context.share(
          "client",
          async () => 1,
          async () => {},
        );
        return inner;
      },
    },
  },
  "leaves a timer open when a receive waits": {
    scenario: "leaves nothing open after a close with uncommitted messages and a pending receive",
    fault: {
      consumer: (inner) => ({
        ...source(inner),
        async receive(max, signal) {
          const timer = setInterval(() => {}, 60_000);
          leaks.push(timer);
          const delivery = await inner.receive(max, signal);
          if (delivery.batch.length > 0) clearInterval(timer);
          return delivery;
        },
      }),
    },
  },
});

export const pressureFaults: Faults = {
  "prefetches without limit": {
    scenario: "an idle source applies backpressure: memory does not grow with the backlog",
    fault: {
      consumer(inner, context, config) {
        const prefetched = topicOf(config, context).waiting.map(({ message }) => Buffer.from(message.payload));
        return { ...source(inner), status: () => ({ healthy: true, target: "t", pending: prefetched.length }) };
      },
    },
  },
  "accepts without limit": {
    scenario: "a send into a full sink waits",
    fault: {
      publisher: (inner, context, config) => ({
        ...sink(inner),
        async send(batch) {
          for (const message of batch) topicOf(config, context).put({ message });
          return Array.from(batch, () => ACCEPTED);
        },
      }),
    },
  },
};

export const suiteFaults: Faults = {
  "declares fewer capabilities for the sample configuration": {
    scenario: "the sample configuration enables",
    fault: {},
    config: { replies: true },
  },
};
