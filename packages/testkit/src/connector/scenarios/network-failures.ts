import { deepEqual, equal, ok } from "node:assert/strict";
import { batchOf, codeOf, describeError, kindOf } from "@mqb/core/plugin";
import { CollectingPublisher } from "../../fakes/collecting-publisher.ts";
import { eventually, isPending, turns } from "../../wait.ts";
import type { ConnectorScenario } from "../lab.ts";
import { startProxy, via } from "../proxy.ts";
import { ReplayingSource } from "../replaying-source.ts";
import { acknowledges, input, output, requires, restart, server, sinkAcknowledges, stored } from "../requirements.ts";

const PROPAGATION_TICKS = 50;
const FAST_RECONNECT = { reconnect_interval_ms: 20 };

/** Scenarios for lost connections and unavailable servers. */
export const networkFailures: readonly ConnectorScenario[] = [
  {
    name: "an unreachable source fails with a coded connection error",
    skipReason: requires(input, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const { input: config } = via(lab, proxy);
      await proxy.refuse();
      const error = await rejection(async () => {
        const consumer = await lab.consumer({ config });
        await lab.withTimeout(consumer.receive(1, new AbortController().signal), "a receive");
      });
      assertConnectionError(error);
    },
  },
  {
    name: "an unreachable sink fails with a coded connection error",
    skipReason: requires(output, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const { output: config } = via(lab, proxy);
      await proxy.refuse();
      const error = await rejection(async () => {
        const publisher = await lab.publisher({ config });
        const [outcome] = await lab.send(publisher, lab.messages(1));
        if (outcome!.type === "failed") throw outcome!.error as Error;
      });
      assertConnectionError(error);
    },
  },
  {
    name: "a waiting source detects a dropped connection and resumes after it is reopened",
    skipReason: requires(input, server, stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      await lab.seed(lab.messages(1));
      const reader = lab.reader({ config: via(lab, proxy).input, reopens: true });
      await reader.commit(await reader.take(1));
      const waiting = reader.take(1);
      waiting.catch(() => {});
      ok(await isPending(waiting));
      proxy.disconnect();
      await lab.seed(lab.messages(1, 1));
      const { numbers } = await waiting;
      deepEqual(numbers, [1]);
      await reader.close();
    },
  },
  {
    name: "a route delivers every message when its source is disconnected repeatedly",
    skipReason: requires(acknowledges, server, stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      await lab.seed(lab.messages(300));
      const sink = new CollectingPublisher();
      const options = { ...FAST_RECONNECT, config: via(lab, proxy).input, concurrency: 4, batch_size: 10 };
      const route = lab.routes.from(sink, options);
      await lab.withTimeout(route.start(), "the start of the route");
      for (const count of [20, 100, 200]) {
        await lab.withTimeout(sink.collected(count), `${count} messages`);
        // Stall the sink so that messages are in flight when the connection drops.
        sink.stall();
        await eventually(() => sink.inFlight > 0, "a batch at the sink", lab.waitTimeoutMs);
        proxy.disconnect();
        await turns(PROPAGATION_TICKS);
        sink.release();
      }
      const seen = () => new Set(sink.messages.map((message) => lab.numberOf(message)));
      await eventually(() => seen().size === 300, "every message at the sink", lab.waitTimeoutMs);
      await route.stop();
    },
  },
  {
    name: "a route delivers every message when its sink is disconnected repeatedly",
    skipReason: requires(sinkAcknowledges, server, stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const source = new ReplayingSource(lab.messages(300), { draining: true });
      const options = { ...FAST_RECONNECT, config: via(lab, proxy).output, batch_size: 10, exit_on_empty: true };
      const route = lab.routes.into(source, options);
      await lab.withTimeout(route.start(), "the start of the route");
      for (const count of [20, 100, 200]) {
        await eventually(() => source.acked >= count, `${count} acked messages`, lab.waitTimeoutMs);
        proxy.disconnect();
      }
      const result = await lab.withTimeout(route.done, "the end of the route");
      equal(result.outcome, "completed", describeError(result.error));
      deepEqual(
        [...new Set(await lab.stored(300))],
        Array.from({ length: 300 }, (_, n) => n),
      );
    },
  },
  {
    name: "a send on a stalled connection is not accepted and ends when its signal aborts",
    skipReason: requires(sinkAcknowledges, server),
    async run(lab) {
      await using proxy = await startProxy(lab);
      const publisher = await lab.publisher({ config: via(lab, proxy).output });
      proxy.stall();
      const stop = new AbortController();
      const sending = publisher.send(batchOf(lab.messages(1)), stop.signal);
      const ended = Promise.allSettled([sending]);
      ok(await isPending(ended, 200), "the send settled without a response from the server");
      stop.abort(new Error("the grace period is over"));
      const [result] = await lab.withTimeout(ended, "the end of the send");
      if (result.status === "fulfilled") ok(result.value?.every((outcome) => outcome.type === "failed"));
      await lab.withTimeout(publisher.close(), "closing over a stalled connection");
    },
  },
  {
    name: "a source on a stalled connection can be aborted and closed",
    skipReason: requires(input, server, stored),
    async run(lab) {
      await using proxy = await startProxy(lab);
      await lab.seed(lab.messages(1));
      const reader = lab.reader({ config: via(lab, proxy).input });
      const consumer = await reader.open();
      proxy.stall();
      const stop = new AbortController();
      const receiving = Promise.allSettled([consumer.receive(10, stop.signal)]);
      await isPending(receiving, 50);
      stop.abort(new Error("stop"));
      await lab.withTimeout(receiving, "the end of an aborted receive");
      await reader.close();
    },
  },
  {
    name: "uncommitted messages survive a server restart",
    skipReason: requires(acknowledges, restart, stored),
    async run(lab) {
      await lab.seed(lab.messages(10));
      const reader = lab.reader({ reopens: true });
      const first = await reader.take(5, 5);
      const opened = await reader.open();
      await lab.tested.fixture.restart!();
      const seen = new Set<number>();
      const missing = async (): Promise<number> => {
        // A source that need not reconnect, such as one with leases, still holds its deliveries.
        const held = (await reader.open()) === opened ? first.numbers : [];
        return 10 - new Set([...seen, ...held]).size;
      };
      while ((await missing()) > 0) for (const n of (await reader.take(1, 10)).numbers) seen.add(n);
      await reader.close();
    },
  },
];

async function rejection(body: () => Promise<void>): Promise<unknown> {
  try {
    await body();
  } catch (error) {
    return error;
  }
  return undefined;
}

function assertConnectionError(error: unknown): void {
  ok(error !== undefined, "nothing failed");
  equal(kindOf(error, "retryable"), "connection", describeError(error));
  ok(codeOf(error), `${describeError(error)} has no code`);
}
