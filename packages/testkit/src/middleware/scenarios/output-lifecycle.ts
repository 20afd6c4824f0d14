import { equal, ok } from "node:assert/strict";
import { batchOf } from "@mqb/core/plugin";
import { send } from "../helpers.ts";
import type { OutputScenario } from "../types.ts";

export const outputSignals: readonly OutputScenario[] = [
  {
    name: "an abort ends a pending send and nothing counts as accepted",
    async run(lab) {
      lab.sink.stall();
      const stop = new AbortController();
      const sending = lab.publisher.send(batchOf(lab.messages(2)), stop.signal);
      await lab.settled(lab.sink.sent(1));
      stop.abort(new Error("the grace period is over"));
      const [result] = await lab.settled(Promise.allSettled([sending]));
      ok(lab.sink.lastSignal?.aborted, "the abort did not reach the sink");
      if (result.status === "fulfilled") ok(result.value?.every((outcome) => outcome.type === "failed"));
    },
  },
  {
    name: "forwards the status of the sink",
    async run(lab) {
      lab.sink.health = { healthy: false, target: "table-7", error: "unreachable" };
      const status = lab.publisher.status?.();
      ok(status, "the status of the sink is not forwarded");
      equal(status.healthy, false);
      equal(status.target, "table-7");
    },
  },
  {
    name: "forwards flush",
    async run(lab) {
      await lab.settled(Promise.resolve(lab.publisher.flush?.()));
      equal(lab.sink.flushes, 1);
    },
  },
];

export const outputClose: readonly OutputScenario[] = [
  {
    name: "close reaches the sink and is idempotent",
    async run(lab) {
      await lab.settled(lab.publisher.close());
      ok(lab.sink.closed, "the sink is still open");
      await lab.settled(Promise.all([lab.publisher.close(), lab.publisher.close()]));
    },
  },
  {
    name: "leaves no timer armed after close",
    async run(lab) {
      await send(lab, batchOf(lab.messages(4)));
      await lab.settled(lab.publisher.close());
      equal(lab.context.clock.pending, 0);
    },
  },
];
