import { deepEqual, equal } from "node:assert/strict";
import type { ConnectorScenario } from "../lab.ts";
import { acknowledges, input, output, stored, unless } from "../skip-reasons.ts";

export const closing: readonly ConnectorScenario[] = [
  {
    name: "a source can be closed repeatedly and concurrently",
    skipReason: unless(input),
    async run(lab) {
      if (!lab.tested.fixture.ephemeral) await lab.seed(lab.messages(1));
      const consumer = await lab.consumer();
      await lab.withTimeout(Promise.all([consumer.close(), consumer.close()]), "closing twice");
      await lab.withTimeout(consumer.close(), "closing again");
    },
  },
  {
    name: "a sink can be closed repeatedly and concurrently",
    skipReason: unless(output),
    async run(lab) {
      const publisher = await lab.publisher();
      await lab.withTimeout(Promise.all([publisher.close(), publisher.close()]), "closing twice");
      await lab.withTimeout(publisher.close(), "closing again");
    },
  },
  {
    name: "close ends a pending receive",
    skipReason: unless(input, stored),
    async run(lab) {
      await lab.seed(lab.messages(1));
      const reader = lab.reader();
      await reader.commit(await reader.take(1));
      const consumer = await reader.open();
      const receiving = Promise.allSettled([consumer.receive(10, new AbortController().signal)]);
      await lab.withTimeout(consumer.close(), "closing while a receive waits");
      const [result] = await lab.withTimeout(receiving, "the end of the waiting receive");
      if (result.status === "fulfilled") equal(result.value.batch.length, 0);
    },
  },
  {
    name: "close requeues uncommitted deliveries without waiting for them",
    skipReason: unless(acknowledges, stored),
    async run(lab) {
      await lab.seed(lab.messages(3));
      const reader = lab.reader();
      await reader.take(3);
      await reader.close();
      const { numbers } = await lab.reader({ reopens: true }).take(3);
      deepEqual([...new Set(numbers)].sort(), [0, 1, 2]);
    },
  },
];
