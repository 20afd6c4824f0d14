import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bufferReuse } from "../src/connector/scenarios/buffer-reuse.ts";
import { closingBlocked } from "../src/connector/scenarios/closing.ts";
import { lastValue } from "../src/connector/scenarios/last-value.ts";
import { handles, handlesAfterDisconnect } from "../src/connector/scenarios/leaks.ts";
import { networkFailures } from "../src/connector/scenarios/network-failures.ts";
import { manyMessages } from "../src/connector/scenarios/payloads.ts";
import { probing } from "../src/connector/scenarios/probes.ts";
import { reconnecting } from "../src/connector/scenarios/reconnecting.ts";
import { serverRestart } from "../src/connector/scenarios/server-restart.ts";
import { sharing } from "../src/connector/scenarios/sharing.ts";
import { statusReporting } from "../src/connector/scenarios/status.ts";
import { type Address, type ConnectorFixture, type Runner, testConnector } from "../src/index.ts";
import { networkFaults } from "./faults/network-faults.ts";
import { wireFaults } from "./faults/wire-faults.ts";
import { CapturedRunner } from "./support/captured-runner.ts";
import { wirePlugin } from "./support/wire-connector.ts";
import { WireServer } from "./support/wire-server.ts";

const server = new WireServer();
beforeAll(() => server.start());
afterAll(() => server.stop());

function fixture(more: Partial<ConnectorFixture> = {}): ConnectorFixture {
  let n = 0;
  return {
    async fresh() {
      const topic = `topic ${n++} ${Math.random()}`;
      const via = (address: Address) => ({ input: { topic, ...address }, output: { topic, ...address } });
      return { ...via(server.address), via };
    },
    // Known only when the server has started.
    get server() {
      return { host: "127.0.0.1", port: server.address.port };
    },
    restart: () => server.restart(),
    kill: () => server.restart(),
    sharesConnection: ["output"],
    environmentFaults: { none: "covered by environment-fault.e2e.test.ts" },
    ...more,
  };
}

const config = { topic: "any", host: "127.0.0.1", port: 1 };
const sides = { input: config, output: config };

// The in-memory connectors run the full suite. Only the network scenarios run over TCP.
const overTcp = [
  ...[
    ...networkFailures,
    ...reconnecting,
    ...lastValue,
    ...serverRestart,
    ...sharing,
    ...closingBlocked,
    handlesAfterDisconnect,
    ...handles,
  ],
  ...[manyMessages, bufferReuse, ...probing, ...statusReporting],
];
const names = new Set(overTcp.map((scenario) => scenario.name));
const runner: Runner = {
  describe,
  it(name, options, body) {
    if (names.has(name)) it(name, options, body);
  },
};

testConnector(runner, { plugin: wirePlugin(), endpoint: "wire", config: sides, fixture: fixture() });

// Heartbeats would close the connections that other scenarios stall.
const silence = { shorten: (endpoint: object) => ({ ...endpoint, heartbeatMs: 100 }) };
testConnector(
  { describe, it },
  {
    plugin: wirePlugin(),
    endpoint: "wire",
    config: sides,
    fixture: fixture({ silence, sharesConnection: [] }),
    subset: "silence",
  },
);

it("skips the silent connection scenarios only for a stated reason", () => {
  const registered = (more: Partial<ConnectorFixture>) => {
    const captured = new CapturedRunner();
    testConnector(captured, { plugin: wirePlugin(), endpoint: "wire", config: sides, fixture: fixture(more) });
    return captured.named("goes silent").length;
  };
  expect(registered({})).toBe(2);
  expect(registered({ silence: { none: "the protocol has no connections" } })).toBe(0);
  expect(() => registered({ silence: { none: "" } })).toThrow("must state a reason");
});

describe("the connector suite detects, under network faults,", () => {
  for (const [name, { scenario, fault, fixture: more }] of Object.entries({ ...wireFaults, ...networkFaults })) {
    it(`one that ${name}`, async () => {
      const captured = new CapturedRunner();
      const tested = { plugin: wirePlugin(fault), endpoint: "wire", config: sides };
      testConnector(captured, { ...tested, fixture: fixture({ waitTimeoutMs: 500, ...more }) });
      const found = captured.named(scenario);
      expect(found).toHaveLength(1);
      const failure = await captured.failure(found[0]!);
      expect(failure).toBeInstanceOf(Error);
    });
  }
});
