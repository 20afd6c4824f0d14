import { Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { testConnector } from "../src/index.ts";
import { ackFaults } from "./faults/ack-faults.ts";
import { closeFaults } from "./faults/close-faults.ts";
import type { Faults, FaultyConnector } from "./faults/helpers.ts";
import { drainFaults, orderFaults } from "./faults/order-faults.ts";
import { batchFaults, payloadFaults } from "./faults/payload-faults.ts";
import { progressFaults } from "./faults/progress-faults.ts";
import { publishFaults, replyFaults } from "./faults/publish-faults.ts";
import { pressureFaults, stateFaults, suiteFaults } from "./faults/state-faults.ts";
import { systemFaults } from "./faults/system-faults.ts";
import { trafficFaults } from "./faults/traffic-faults.ts";
import { CapturedRunner } from "./support/captured-runner.ts";
import { logPlugin } from "./support/log-connector.ts";
import { queuePlugin } from "./support/queue-connector.ts";

const leaks: NodeJS.Timeout[] = [];

const FAULTS: Faults = {
  ...payloadFaults,
  ...batchFaults,
  ...ackFaults,
  ...orderFaults,
  ...drainFaults,
  ...publishFaults,
  ...replyFaults,
  ...closeFaults,
  ...stateFaults(leaks),
  ...pressureFaults,
  ...suiteFaults,
  ...systemFaults,
  ...trafficFaults,
  ...progressFaults,
};

describe("the connector suite detects", () => {
  for (const [name, faulty] of Object.entries(FAULTS)) {
    it(`one that ${name}`, async () => {
      const runner = new CapturedRunner();
      register(runner, faulty);
      const names = runner.named(faulty.scenario);
      expect(names).toHaveLength(1);
      const failure = await runner.failure(names[0]!);
      for (const timer of leaks.splice(0)) clearInterval(timer);
      expect(failure).toBeInstanceOf(Error);
      expect(String(failure)).toMatch(faulty.error ?? /./);
    });
  }
});

function register(runner: CapturedRunner, faulty: FaultyConnector): void {
  let n = 0;
  const endpoint = faulty.in ?? "queue";
  const plugin = endpoint === "queue" ? queuePlugin(faulty.fault) : logPlugin(faulty.fault);
  const suiteOnly = faulty.scenario.startsWith("the sample configuration");
  const config = { topic: "any", ...(suiteOnly ? {} : faulty.config) };
  testConnector(runner, {
    plugin,
    endpoint,
    config: { input: config, output: config },
    fixture: {
      environmentFaults: { none: "covered by environment-fault.e2e.test.ts" },
      waitTimeoutMs: faulty.error ? 2000 : 250,
      rejectedMessage: () => new Message("reject me"),
      withKey: (message, key) => message.with({ metadata: [["key", key]] }),
      reportsBacklog: true,
      async fresh() {
        const options = { topic: `topic-${n++}`, password: "s3cret-7", ...faulty.config };
        return { input: options, output: options };
      },
      limitedCapacity: {
        capacity: 3,
        async fresh() {
          const options = { topic: `narrow-${n++}`, capacity: 3 };
          return { input: options, output: options };
        },
      },
      ...faulty.fixture,
    },
  });
}
