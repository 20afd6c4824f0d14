import { deepEqual, equal } from "node:assert/strict";
import { batchOf } from "@mqb/core/plugin";
import { isPending } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { acknowledges, input, output, requires, server, stored } from "../requirements.ts";

export const closing: readonly ConnectorScenario[] = [
  {
    name: "a source can be closed repeatedly and concurrently",
    skipReason: requires(input),
    async run(lab) {
      if (!lab.tested.fixture.ephemeral) await lab.seed(lab.messages(1));
      const consumer = await lab.consumer();
      await lab.withTimeout(Promise.all([consumer.close(), consumer.close()]), "closing twice");
      await lab.withTimeout(consumer.close(), "closing again");
    },
  },
  {
    name: "a sink can be closed repeatedly and concurrently",
    skipReason: requires(output),
    async run(lab) {
      const publisher = await lab.publisher();
      await lab.withTimeout(Promise.all([publisher.close(), publisher.close()]), "closing twice");
      await lab.withTimeout(publisher.close(), "closing again");
    },
  },
  {
    name: "close ends a pending receive",
    skipReason: requires(input, stored),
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
    skipReason: requires(acknowledges, stored),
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

/** Closing must not wait for an unresponsive server. */
export const closingBlocked: readonly ConnectorScenario[] = [
  {
    name: "closing a source ends a pending receive on a stalled connection",
    skipReason: requires(input, server, stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      await lab.seed(lab.messages(1));
      const reader = lab.reader({ config: via(lab, proxy).input });
      await reader.commit(await reader.take(1));
      const consumer = await reader.open();
      const receiving = Promise.allSettled([consumer.receive(10, new AbortController().signal)]);
      await isPending(receiving, 50);
      proxy.stall();
      await lab.withTimeout(Promise.all([consumer.close(), consumer.close()]), "closing twice");
      const [result] = await lab.withTimeout(receiving, "the end of the waiting receive");
      if (result.status === "fulfilled") equal(result.value.batch.length, 0);
    },
  },
  {
    name: "closing a sink does not wait for a send on a stalled connection",
    skipReason: requires(output, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const publisher = await lab.publisher({ config: via(lab, proxy).output });
      proxy.stall();
      const stop = new AbortController();
      const sending = Promise.allSettled([publisher.send(batchOf(lab.messages(1)), stop.signal)]);
      await isPending(sending, 50);
      await lab.withTimeout(Promise.all([publisher.close(), publisher.close()]), "closing twice");
      stop.abort(new Error("the grace period is over"));
      await lab.withTimeout(sending, "the end of the send");
    },
  },
];
