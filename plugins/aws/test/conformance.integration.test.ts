import { Message } from "@mqb/core/plugin";
import { type Runner, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { queueFixture, Server, SUBJECT } from "./servers.ts";

const server = new Server("MQB_TEST_ELASTICMQ_URL");

describe("standard queue", () => {
  const invalidConfigs = [
    { name: "no queue", side: "input", config: { region: "us-east-1" } },
    { name: "a template in the host", side: "output", config: { queue_url: "https://${metadata:host}/1/q" } },
    { name: "half a key pair", side: "output", config: { ...SUBJECT.config.output, access_key: "only-half" } },
  ] as const;
  const fixture = { ...queueFixture(server), invalidConfigs, rejectedMessage: () => new Message("") };
  testConnector({ describe, it }, { ...SUBJECT, fixture });
});

describe("FIFO queue", () => {
  // Only the scenarios that a standard queue skips.
  const ordered: Runner = {
    describe,
    it: (name, ...rest) => /last value wins|with an order/.test(name) && it(name, ...rest),
  };
  const sample = { queue_url: `${SUBJECT.config.input.queue_url}.fifo` };
  const fixture = queueFixture(server, { FifoQueue: "true" });
  testConnector(ordered, { ...SUBJECT, config: { input: sample, output: sample }, fixture });
});
