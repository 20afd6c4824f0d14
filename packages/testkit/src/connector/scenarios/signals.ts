import { deepEqual, equal } from "node:assert/strict";
import { batchOf, type Consumer } from "@mqb/core/plugin";
import type { ConnectorLab, ConnectorScenario } from "../lab.ts";
import { input, output, requires, stored } from "../requirements.ts";

export const signals: readonly ConnectorScenario[] = [
  {
    name: "an abort ends a pending receive without losing later messages",
    skipReason: requires(input, stored),
    async run(lab) {
      await lab.seed(lab.messages(1));
      const reader = lab.reader();
      await reader.commit(await reader.take(1));
      for (let round = 1; round <= 3; round++) await abortWaiting(lab, await reader.open());
      await lab.seed(lab.messages(2, 1));
      const seen: number[] = [];
      await reader.readUntil((message) => {
        seen.push(lab.numberOf(message));
        return new Set(seen).size === 2;
      });
      deepEqual(
        [...new Set(seen)].sort((a, b) => a - b),
        [1, 2],
      );
    },
  },
  {
    name: "a receive with an aborted signal consumes no message",
    skipReason: requires(input, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      const reader = lab.reader();
      const consumer = await reader.open();
      const aborted = AbortSignal.abort(new Error("stop"));
      const seen = new Set<number>();
      const [result] = await lab.withTimeout(Promise.allSettled([consumer.receive(10, aborted)]), "an aborted receive");
      if (result.status === "fulfilled") {
        for (const message of result.value.batch) seen.add(lab.numberOf(message));
        await lab.withTimeout(result.value.commit(), "a commit");
      }
      if (seen.size < 3) {
        await reader.readUntil((message) => {
          seen.add(lab.numberOf(message));
          return seen.size === 3;
        });
      }
      equal(seen.size, 3);
    },
  },
  {
    name: "a send with an aborted signal settles",
    skipReason: requires(output, stored),
    async run(lab) {
      const publisher = await lab.publisher();
      const aborted = AbortSignal.abort(new Error("the grace period is over"));
      const sending = publisher.send(batchOf(lab.messages(2)), aborted);
      await lab.withTimeout(Promise.allSettled([sending]), "a send with an aborted signal");
      await lab.send(publisher, lab.messages(1, 2));
    },
  },
];

async function abortWaiting(lab: ConnectorLab, consumer: Consumer): Promise<void> {
  const stop = new AbortController();
  const receiving = Promise.allSettled([consumer.receive(10, stop.signal)]);
  stop.abort(new Error("stop"));
  const [result] = await lab.withTimeout(receiving, "the end of an aborted receive");
  if (result.status !== "fulfilled") return;
  equal(result.value.batch.length, 0);
  await lab.withTimeout(result.value.commit(), "an empty commit");
}
