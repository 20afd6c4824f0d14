import { deepEqual, ok } from "node:assert/strict";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import type { Reader, Received } from "../reader.ts";
import { acknowledges, anyCommitOrder, commitsInOrder, requires, stored } from "../requirements.ts";

export const commitOrder: readonly ConnectorScenario[] = [
  {
    name: "a source with ordered commits delivers messages in send order",
    skipReason: requires(commitsInOrder, stored),
    async run(lab) {
      await lab.seed(lab.messages(100));
      const { numbers } = await lab.reader().take(100, 33);
      deepEqual(
        numbers,
        Array.from({ length: 100 }, (_, n) => n),
      );
    },
  },
  {
    name: "an ordered commit does not cover later deliveries",
    skipReason: requires(acknowledges, commitsInOrder, stored),
    async run(lab) {
      const { reader, parts } = await inThreeParts(lab);
      await reader.commit(parts[0]);
      await reader.commit(parts[1]);
      await reader.close();
      deepEqual(await lab.remaining(), parts[2].numbers);
    },
  },
  {
    name: "deliveries can be committed independently in any order",
    skipReason: requires(acknowledges, anyCommitOrder, stored),
    async run(lab) {
      const { reader, parts } = await inThreeParts(lab);
      const [first, second, third] = parts;
      await reader.commit(third);
      await reader.commit(first);
      await reader.close();
      const rest = await lab.remaining();
      for (const n of second.numbers) ok(rest.includes(n), `message ${n} was not committed and is lost`);
      for (const n of [...first.numbers, ...third.numbers]) ok(!rest.includes(n), `message ${n} was committed`);
    },
  },
  {
    name: "deliveries can be committed concurrently",
    skipReason: requires(acknowledges, anyCommitOrder, stored),
    async run(lab) {
      const { reader, parts } = await inThreeParts(lab);
      await Promise.all(parts.map((part) => reader.commit(part)));
      await reader.close();
      deepEqual(await lab.remaining(), []);
    },
  },
];

/** The parts may differ in size, because a source may return fewer messages than requested. */
async function inThreeParts(lab: ConnectorLab): Promise<{ reader: Reader; parts: [Received, Received, Received] }> {
  const count = 9;
  await lab.seed(lab.messages(count));
  const reader = lab.reader();
  const first = await reader.take(1, 3);
  const second = await reader.take(1, 3);
  const third = await reader.take(count - first.numbers.length - second.numbers.length, 3);
  return { reader, parts: [first, second, third] };
}
