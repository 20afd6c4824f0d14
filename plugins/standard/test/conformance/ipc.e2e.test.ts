import { TempDir, testConnector } from "@mqb/testkit";
import { describe, it } from "vitest";
import standard from "../../src/index.ts";
import { Relay } from "./ipc-peers.ts";

const url = "ipc:///tmp/mqb-conformance.sock";

/** The nightly run has the full suite for the variants of which CI runs a subset. */
const IS_NIGHTLY = Boolean(process.env["MQB_TEST_NIGHTLY"]);

for (const enable_nack of IS_NIGHTLY ? [false] : [true, false]) {
  describe(`between processes, with enable_nack: ${enable_nack}`, () => {
    testConnector(
      { describe, it },
      {
        plugin: standard,
        endpoint: "memory",
        ...(!enable_nack && !IS_NIGHTLY && { subset: "smoke" as const }),
        config: { input: { url, enable_nack }, output: { url } },
        fixture: {
          environmentFaults: [{ name: "the consumer is down", inject: ({ relay }) => relay.interrupt() }],
          // The relay stores messages while no consumer listens.
          async fresh() {
            const dir = await TempDir.create();
            const relay = await Relay.between(dir.file("out.sock"), dir.file("in.sock"));
            return {
              input: { url: `ipc://${dir.file("in.sock")}`, enable_nack },
              output: { url: `unix://${dir.file("out.sock")}` },
              relay,
              async cleanup() {
                relay.stop();
                await dir.remove();
              },
            };
          },
          invalidConfigs: [
            { name: "an empty name", side: "input", config: { url: "ipc://" } },
            { name: "a relative path", side: "output", config: { url: "unix://q.sock" } },
            { name: "a subscriber", side: "input", config: { url, subscribe_mode: true } },
            { name: "a request", side: "output", config: { url, request_reply: true } },
            { name: "a regular file at the socket path", side: "input", config: { url: "ipc:///proc/self/status" } },
          ],
        },
      },
    );
  });
}
