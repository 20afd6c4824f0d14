import { equal, ok } from "node:assert/strict";
import type { InputScenario } from "../types.ts";

export const inputSignals: readonly InputScenario[] = [
  {
    name: "an abort of the signal ends a waiting receive, and reaches the source",
    async run(lab) {
      const stop = new AbortController();
      const receiving = lab.consumer.receive(10, stop.signal);
      await lab.settled(lab.source.received(1));
      stop.abort(new Error("stop"));
      const [result] = await lab.settled(Promise.allSettled([receiving]));
      if (result.status === "fulfilled") equal(result.value.batch.length, 0);
      ok(lab.source.lastSignal?.aborted, "the abort did not reach the source");
    },
  },
  {
    name: "loses nothing after an aborted receive",
    async run(lab) {
      const stop = new AbortController();
      const receiving = lab.consumer.receive(10, stop.signal);
      await lab.settled(lab.source.received(1));
      stop.abort(new Error("stop"));
      await lab.settled(Promise.allSettled([receiving]));
      lab.source.push(lab.messages(3));
      const { batch } = await lab.settled(lab.consumer.receive(10, new AbortController().signal));
      equal(batch.length, 3);
    },
  },
  {
    name: "forwards the status of the source",
    async run(lab) {
      lab.source.health = { healthy: false, target: "queue-7", pending: 12, error: "unreachable" };
      const status = lab.consumer.status?.();
      ok(status, "the status of the source is not forwarded");
      equal(status.healthy, false);
      equal(status.target, "queue-7");
      equal(status.pending, 12);
    },
  },
];

export const inputClose: readonly InputScenario[] = [
  {
    name: "close reaches the source and is idempotent",
    async run(lab) {
      await lab.settled(lab.consumer.close());
      ok(lab.source.closed, "the source is still open");
      await lab.settled(Promise.all([lab.consumer.close(), lab.consumer.close()]));
    },
  },
  {
    name: "close wakes a waiting receive",
    async run(lab) {
      const receiving = lab.consumer.receive(10, new AbortController().signal);
      await lab.settled(lab.source.received(1));
      await lab.settled(lab.consumer.close());
      const [result] = await lab.settled(Promise.allSettled([receiving]));
      if (result.status === "fulfilled") equal(result.value.batch.length, 0);
    },
  },
  {
    name: "leaves no timer armed after close",
    async run(lab) {
      lab.source.push(lab.messages(4)).pushEmpty();
      const delivery = await lab.settled(lab.consumer.receive(4, new AbortController().signal));
      equal(delivery.batch.length > 0, true);
      await lab.settled(delivery.commit());
      await lab.settled(lab.consumer.close());
      equal(lab.context.clock.pending, 0);
    },
  },
];
