import { deepEqual } from "node:assert/strict";
import type { Message } from "@mqb/core/plugin";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { acknowledges, input, keyed, output, requires, stored } from "../requirements.ts";

const KEYS = 7;
const COUNT = 280;

/** For systems that order messages per key, such as partitioned logs and message groups. */
export const keyOrder: readonly ConnectorScenario[] = [
  {
    name: "messages with the same key arrive in order",
    skipReason: requires(output, input, keyed, stored),
    async run(lab) {
      const publisher = await lab.publisher();
      for (let from = 0; from < COUNT; from += 20) await lab.send(publisher, keyedMessages(lab, 20, from));
      await lab.withTimeout(Promise.resolve(publisher.flush?.()), "a flush");
      await lab.withTimeout(publisher.close(), "closing the sink");
      const { numbers } = await lab.reader().take(COUNT, 33);
      assertKeyOrder(numbers);
    },
  },
  {
    name: "messages with the same key are redelivered in order after a reconnect",
    skipReason: requires(input, keyed, acknowledges, stored),
    async run(lab) {
      await lab.seed(keyedMessages(lab, COUNT, 0));
      const reader = lab.reader({ reopens: true });
      await reader.take(60, 20);
      await reader.close();
      const { numbers } = await lab.reader({ reopens: true }).take(COUNT, 33);
      assertKeyOrder(numbers);
    },
  },
];

function keyedMessages(lab: ConnectorLab, count: number, from: number): Message[] {
  const { withKey } = lab.tested.fixture;
  return lab.messages(count, from).map((message, i) => withKey!(message, `key-${(from + i) % KEYS}`));
}

/** Checks the order of first arrivals per key. Duplicates are ignored. */
function assertKeyOrder(numbers: readonly number[]): void {
  const first = [...new Set(numbers)];
  for (let key = 0; key < KEYS; key++) {
    const ofKey = first.filter((n) => n % KEYS === key);
    deepEqual(
      ofKey,
      ofKey.toSorted((a, b) => a - b),
      `the messages of key ${key}`,
    );
  }
}
