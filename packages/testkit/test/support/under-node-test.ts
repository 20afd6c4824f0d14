/** Run by `node --test` to check that the suites support that runner. */
import { describe, it } from "node:test";
import { type Runner, testConnector, testMiddleware } from "../../src/index.ts";
import { middlewarePlugin, passConsumer, passPublisher } from "./middlewares.ts";
import { queuePlugin } from "./queue-connector.ts";

let n = 0;
const config = { topic: "any" };

testMiddleware(
  { describe, it },
  { plugin: middlewarePlugin({ input: passConsumer, output: passPublisher }), middleware: "mw" },
);

// A sample is enough, because Vitest runs every scenario.
const some: Runner = {
  describe,
  it(name, options, body) {
    if (/acked|nacked|sent|leaves no/.test(name)) void it(name, options, body);
  },
};

testConnector(some, {
  plugin: queuePlugin(process.env["BROKEN"] ? { output: { idempotent: { key: ["id"] } } } : {}),
  endpoint: "queue",
  config: { input: config, output: config },
  fixture: {
    environmentFaults: { none: "covered by environment-fault.e2e.test.ts" },
    waitTimeoutMs: process.env["BROKEN"] ? 1000 : 60_000,
    async fresh() {
      const endpoint = { topic: `topic ${n++}` };
      return { input: endpoint, output: endpoint };
    },
  },
});
