import { deepEqual, ok } from "node:assert/strict";
import { NACK, nack } from "@mqb/core/plugin";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, commitsInOrder, redelivers, requires, stored } from "../requirements.ts";

const REQUEUE = nack(new Error("temporary failure"));

export const nacks: readonly ConnectorScenario[] = [
  {
    name: "a nacked message is delivered again",
    skipReason: requires(redelivers, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      const reader = lab.reader({ reopens: true });
      await reader.commit(await reader.take(3), (message) => (lab.numberOf(message) === 1 ? REQUEUE : undefined));
      await reader.readUntil((message) => lab.numberOf(message) === 1);
      await reader.close();
      deepEqual(await lab.remaining(), [], "the redelivered message must be acked");
    },
  },
  {
    name: "a nack does not redeliver earlier acked messages",
    skipReason: requires(redelivers, stored),
    async run(lab) {
      await lab.seed(lab.messages(4));
      const reader = lab.reader({ reopens: true });
      const first = await reader.take(1, 2);
      await reader.commit(first);
      const second = await reader.take(1, 2);
      await reader.commit(second, () => NACK);
      const seen: number[] = [];
      await reader.readUntil((message) => {
        seen.push(lab.numberOf(message));
        return second.numbers.every((n) => seen.includes(n));
      });
      deepEqual(
        seen.filter((n) => first.numbers.includes(n)),
        [],
      );
    },
  },
  {
    name: "a fully nacked batch is fully redelivered",
    skipReason: requires(redelivers, stored),
    async run(lab) {
      await lab.seed(lab.messages(20));
      const reader = lab.reader({ reopens: true });
      await reader.commit(await reader.take(20), () => REQUEUE);
      const second = await reader.take(20);
      deepEqual(
        [...new Set(second.numbers)].sort((a, b) => a - b),
        Array.from({ length: 20 }, (_, n) => n),
      );
    },
  },
  {
    name: "an ordered source redelivers nacked messages in order",
    skipReason: requires(redelivers, stored, commitsInOrder),
    async run(lab) {
      await lab.seed(lab.messages(10));
      const reader = lab.reader({ reopens: true });
      const nacked = [3, 5, 8];
      await reader.commit(await reader.take(10), (message) =>
        nacked.includes(lab.numberOf(message)) ? REQUEUE : undefined,
      );
      const seen: number[] = [];
      await reader.readUntil((message) => {
        const n = lab.numberOf(message);
        if (nacked.includes(n) && !seen.includes(n)) seen.push(n);
        return seen.length === nacked.length;
      });
      deepEqual(seen, nacked);
    },
  },
  {
    name: "an ack of later messages does not skip a nacked one",
    skipReason: requires(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(4));
      const reader = lab.reader({ reopens: true });
      const first = await reader.take(1, 2);
      const second = await reader.take(1, 2);
      const seen: number[] = [];
      await reader.commit({ deliveries: first.deliveries }, () => REQUEUE);
      await reader.commit({ deliveries: second.deliveries });
      await reader.close();
      for (const n of await lab.remaining()) seen.push(n);
      for (const n of first.numbers) ok(seen.includes(n), `message ${n} was nacked and never redelivered`);
    },
  },
];
