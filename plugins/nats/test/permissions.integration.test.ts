import { type EnvironmentFault, type Runner, type TestTarget, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import plugin from "../src/index.ts";
import { hasBinary, PrivateServer } from "./private-server.ts";

interface Target extends TestTarget {
  readonly server: PrivateServer;
}

const serverConfig = (permissions: string): string => `
  jetstream { store_dir: @STORE@ }
  authorization { timeout: 60, users: [{ user: u, password: hunter2, permissions: { ${permissions} } }] }`;

function revoke(operation: "publish" | "subscribe"): EnvironmentFault<Target> {
  return {
    name: `permission to ${operation} revoked`,
    side: operation === "publish" ? "output" : "input",
    async inject({ server }) {
      await server.reload(serverConfig(`${operation}: { deny: ["s.a"] }`));
      return () => server.reload(serverConfig(""));
    },
  };
}

/** The other scenarios run in conformance.integration.test.ts. */
const faultsOnly: Runner = {
  describe,
  it: (name, options, body) => name.startsWith("environment fault") && it(name, options, body),
};

describe.skipIf(!hasBinary).each([false, true])("no_jetstream: %s", (core) => {
  const sides = (url: string) => {
    const config = { url, username: "u", password: "hunter2", stream: "s", subject: "s.a", no_jetstream: core };
    return { input: config, output: config };
  };
  testConnector<Target>(faultsOnly, {
    plugin,
    endpoint: "nats",
    config: sides("nats://127.0.0.1:1"),
    fixture: {
      ephemeral: core,
      environmentFaults: core ? [revoke("publish"), revoke("subscribe")] : [revoke("publish")],
      async fresh() {
        const server = await PrivateServer.start(serverConfig(""));
        return { ...sides(server.url), server, cleanup: () => server[Symbol.asyncDispose]() };
      },
    },
  });
});
