import { describe, expect, it } from "vitest";
import { type TestTarget, testConnector } from "../src/index.ts";
import { CapturedRunner } from "./support/captured-runner.ts";
import { ListeningSource } from "./support/listening-source.ts";
import { livePlugin } from "./support/live-connector.ts";
import { type QueueConfig, queuePlugin } from "./support/queue-connector.ts";
import { Topic } from "./support/topic.ts";

let n = 0;
const config = { topic: "any" };

describe("with an ephemeral system,", () => {
  testConnector(
    { describe, it },
    {
      plugin: livePlugin(),
      endpoint: "live",
      config: { input: config, output: config },
      fixture: {
        ephemeral: true,
        environmentFaults: { none: "covered by environment-fault.e2e.test.ts" },
        async fresh() {
          const endpoint = { topic: `live ${n++}` };
          return { input: endpoint, output: endpoint };
        },
      },
    },
  );
});

describe("with a source only, which the fixture fills,", () => {
  testConnector(
    { describe, it },
    { plugin: queuePlugin(), endpoint: "queue", config: { input: config }, fixture: { fresh: oneSided("input") } },
  );
});

describe("with a sink only, which the fixture reads,", () => {
  testConnector(
    { describe, it },
    {
      plugin: queuePlugin(),
      endpoint: "queue",
      config: { output: config },
      fixture: { environmentFaults: { none: "covered by environment-fault.e2e.test.ts" }, fresh: oneSided("output") },
    },
  );
});

describe("with a source that listens,", () => {
  const listening = new ListeningSource(false);
  const endpoint = () => ({ input: { topic: `listening ${n++}` } });
  const named = (name: string): boolean => name.startsWith("idle clients");
  testConnector(
    { describe, it: (name, options, body) => named(name) && it(name, options, body) },
    {
      plugin: queuePlugin(listening.fault),
      endpoint: "queue",
      config: endpoint(),
      fixture: { fresh: async () => endpoint(), listenAddress: listening.address },
    },
  );
});

describe("testConnector rejects", () => {
  const fixture = { fresh: async () => ({}) };

  it("an unknown endpoint", () => {
    const register = () =>
      testConnector(new CapturedRunner(), {
        plugin: queuePlugin(),
        endpoint: "stack",
        config: { input: config },
        fixture,
      });
    expect(register).toThrow('reference has no endpoint "stack"');
  });

  it("a configuration that the endpoint rejects", () => {
    const register = () =>
      testConnector(new CapturedRunner(), {
        plugin: queuePlugin(),
        endpoint: "queue",
        config: { input: { topik: "any" } },
        fixture,
      });
    expect(register).toThrow(/the input configuration of the test of "queue" is invalid: .*topik/);
  });

  it("no side at all", () => {
    const register = () =>
      testConnector(new CapturedRunner(), { plugin: queuePlugin(), endpoint: "queue", config: {}, fixture });
    expect(register).toThrow("neither input nor output");
  });
});

/** Targets whose topics are outside the process scope, like those of a server. */
function oneSided(side: "input" | "output"): () => Promise<TestTarget> {
  return async () => {
    const server = new Topic();
    const endpoint: QueueConfig = { topic: `one-sided ${n++}`, server };
    if (side === "output") return { output: endpoint, read: async () => server.waiting.map(({ message }) => message) };
    return {
      input: endpoint,
      async seed(messages) {
        for (const message of messages) server.put({ message });
      },
    };
  };
}
