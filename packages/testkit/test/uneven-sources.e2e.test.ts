import type { Consumer } from "@mqb/core/plugin";
import { describe, it } from "vitest";
import { type ConnectorFixture, type Runner, testConnector } from "../src/index.ts";
import { source } from "./faults/helpers.ts";
import { logPlugin } from "./support/log-connector.ts";
import { queuePlugin } from "./support/queue-connector.ts";

/** Alternates between one message fewer than requested and the full count. */
function uneven(inner: Consumer): Consumer {
  let isFull = true;
  return {
    ...source(inner),
    receive(max, signal) {
      isFull = !isFull;
      return inner.receive(isFull ? max : Math.max(1, max - 1), signal);
    },
  };
}

function fixture(): ConnectorFixture {
  let n = 0;
  return {
    async fresh() {
      const config = { topic: `uneven-${n++}` };
      return { input: config, output: config };
    },
    environmentFaults: { none: "covered by environment-fault.e2e.test.ts" },
    reportsBacklog: true,
  };
}

/** The slow bulk scenarios are irrelevant here. */
const LONG = /ten thousand|memory does not grow|stalled sink|slow step/;
const runner: Runner = { describe, it: (name, ...rest) => !LONG.test(name) && it(name, ...rest) };
const config = { input: { topic: "any" }, output: { topic: "any" } };

describe("a source may return fewer messages than requested", () => {
  testConnector(runner, { plugin: queuePlugin({ consumer: uneven }), endpoint: "queue", config, fixture: fixture() });
  testConnector(runner, { plugin: logPlugin({ consumer: uneven }), endpoint: "log", config, fixture: fixture() });
});
