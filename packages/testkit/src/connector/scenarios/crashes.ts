import { deepEqual, ok } from "node:assert/strict";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { acknowledges, requires, stored } from "../requirements.ts";

export const crashes: readonly ConnectorScenario[] = [
  {
    name: "uncommitted messages are redelivered after a reconnect",
    skipReason: requires(acknowledges, stored),
    run: (lab) => expectRedelivery(lab, false),
  },
  {
    name: "uncommitted messages are redelivered to a new process",
    skipReason: requires(acknowledges, stored),
    run: (lab) => expectRedelivery(lab, true),
  },
  {
    name: "an uncommitted message is not delivered twice to the same consumer",
    skipReason: requires(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(4));
      const reader = lab.reader();
      const first = await reader.take(1, 2);
      const second = await reader.take(1, 2);
      deepEqual(
        second.numbers.filter((n) => first.numbers.includes(n)),
        [],
      );
    },
  },
];

/** Simulates a crash between send and commit. */
async function expectRedelivery(lab: ConnectorLab, newSession: boolean): Promise<void> {
  await lab.seed(lab.messages(10));
  const reader = lab.reader();
  const received = await reader.take(10, 4);
  await reader.close();
  const again = lab.reader({ reopens: true, newSession });
  const { numbers } = await again.take(10);
  for (const n of received.numbers) ok(numbers.includes(n), `message ${n} is lost`);
}
