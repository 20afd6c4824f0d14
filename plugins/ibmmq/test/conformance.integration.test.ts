import { isEndOfInput, Message } from "@mqb/sdk";
import { type ConnectorFixture, type EnvironmentFault, type TestTarget, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import { createPlugin } from "../src/connector.ts";
import plugin from "../src/index.ts";
import { type Queue, QueueManager } from "./double.ts";
import { openSource, SERVER } from "./endpoints.ts";

const sample = { ...SERVER, queue: "A" };
const subject = { endpoint: "ibmmq", config: { input: sample, output: sample } };
const common = {
  preserves: { metadata: false, ids: false },
  reportsOmittedMetadata: true,
  reportsBacklog: true,
  invalidConfigs: [
    { name: "TLS without a CipherSpec", side: "input", config: { ...sample, tls: { required: true } } },
    { name: "an invalid queue name", side: "output", config: { ...sample, queue: "a b" } },
  ],
} as const;

describe("on a test double of the client", () => {
  type Target = TestTarget & { readonly queue: Queue };
  const manager = new QueueManager();
  const fault = (name: string, side: "input" | "output", faults: Queue["faults"]): EnvironmentFault<Target> => ({
    name,
    side,
    inject({ queue }) {
      queue.faults = faults;
      return () => (queue.faults = {});
    },
  });
  const fixture: ConnectorFixture<Target> = {
    ...common,
    async fresh() {
      const { name, queue } = manager.define();
      const output = { ...SERVER, queue: name, username: "app", password: "test-password" };
      return { queue, output, input: { ...output, wait_timeout_ms: 0 }, cleanup: () => void (queue.messages = []) };
    },
    environmentFaults: [
      fault("put inhibited", "output", { PUT: "PUT_INHIBITED" }),
      fault("queue deleted", "output", { PUT: "Q_DELETED", OPEN: "UNKNOWN_OBJECT_NAME" }),
      fault("get inhibited", "input", { GET: "GET_INHIBITED" }),
    ],
    redeliversWholeBatches: true,
    rejectedMessage: () => new Message(Buffer.alloc(5 * 1024 * 1024)),
    restart: async () => manager.restart(),
  };
  testConnector({ describe, it }, { ...subject, plugin: createPlugin(manager.startHelper), fixture });
});

const serverUrl = process.env["MQB_TEST_IBMMQ_URL"];
if (serverUrl) {
  describe("on a queue manager", () => {
    const { host, pathname, username, password, searchParams } = new URL(serverUrl);
    const login = username && { username: decodeURIComponent(username), password: decodeURIComponent(password) };
    const config = { url: host, queue: pathname.slice(1), ...login, ...Object.fromEntries(searchParams) };
    const fixture: ConnectorFixture = {
      ...common,
      async fresh() {
        const { consumer, receive } = await openSource(plugin, { ...config, wait_timeout_ms: 0 }, true);
        try {
          for (;;) await (await receive()).commit();
        } catch (error) {
          if (!isEndOfInput(error)) throw error;
        }
        await consumer.close();
        return { input: config, output: config };
      },
      environmentFaults: { none: "an application cannot alter a queue; the faults run on the test double" },
    };
    testConnector({ describe, it }, { ...subject, plugin, fixture });
  });
}
