import { deepEqual } from "node:assert/strict";
import { ACK } from "@mqb/core/plugin";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

export const acks: readonly ConnectorScenario[] = [
  {
    name: "acked messages are not redelivered after the source is reopened",
    skipReason: requires(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(5));
      const reader = lab.reader();
      await reader.commit(await reader.take(5));
      await reader.close();
      deepEqual(await lab.remaining(), []);
    },
  },
  {
    name: "acking each message is equivalent to a commit without dispositions",
    skipReason: requires(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(5));
      const reader = lab.reader();
      await reader.commit(await reader.take(5), () => ACK);
      await reader.close();
      deepEqual(await lab.remaining(), []);
    },
  },
  {
    name: "only unacked messages are redelivered after several receives",
    skipReason: requires(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(6));
      const reader = lab.reader();
      const first = await reader.take(1, 1);
      await reader.commit(first);
      // A source may return more messages than the test waited for.
      const second = await reader.take(2, 2);
      await reader.commit(second);
      const { numbers } = await reader.take(6 - first.numbers.length - second.numbers.length);
      await reader.close();
      deepEqual(sorted(await lab.remaining()), sorted(numbers));
    },
  },
];

function sorted(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((a, b) => a - b);
}
