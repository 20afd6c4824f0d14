import { describe, expect, it } from "vitest";
import { orAborted } from "../../src/contract/abort.ts";
import type { OpenContext } from "../../src/contract/context.ts";
import { MAX_IMMEDIATE_STARTS } from "../../src/route/open/start-queue.ts";
import { FakeConsumer } from "../fakes/consumer.ts";
import { never } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { source } from "../fakes/plugin.ts";

const HANGING = 3 * MAX_IMMEDIATE_STARTS;

/** Starts routes whose server never responds. `add` creates another route, which waits behind them if it has to. */
function withHangingRoutes() {
  const opened: string[] = [];
  const hang = (_: unknown, { route, signal }: OpenContext) => {
    opened.push(route);
    return orAborted<never>(never(), signal);
  };
  const endpoints = { hanging: source(hang), subscriber: source(() => new FakeConsumer(), { bounded: false }) };
  const { bridge, clock } = harness({ endpoints });
  const add = (name: string, input: string, fields = {}) =>
    bridge.route(name, { input: { [input]: {} }, output: { sink: {} }, ...fields });

  const names = Array.from({ length: HANGING }, (_, index) => `hanging-${index}`);
  for (const name of names)
    void add(name, "hanging")
      .start()
      .catch(() => {});
  return { add, clock, names, opened, stop: () => clock.run(bridge.stop()) };
}

describe("many routes", () => {
  it("start in order, and none waits for the server of another", async () => {
    const { add, clock, names, opened, stop } = withHangingRoutes();
    const startedAt = clock.monotonic();

    expect(await add("last", "source").start()).toBe("running");
    expect([opened, clock.monotonic()]).toEqual([names, startedAt]);
    await stop();
  });

  it("have their whole timeout from their turn", async () => {
    const { add, clock, opened, stop } = withHangingRoutes();
    const last = add("last", "hanging", { startup_timeout_ms: 100 });
    const start = last.start().catch((error: unknown) => error);

    const advanced = clock.advance(200);
    expect(opened).not.toContain("last");
    await advanced;
    await expect.poll(() => opened).toContain("last");
    expect(last.state).toBe("connecting");

    expect(await clock.run(start)).toMatchObject({ code: "MQB_CORE_START_TIMEOUT" });
    await stop();
  });

  it("do not delay a subscriber", async () => {
    const { add, opened, stop } = withHangingRoutes();
    expect(await add("last", "subscriber").start()).toBe("running");
    expect(opened).toHaveLength(MAX_IMMEDIATE_STARTS);
    await stop();
  });

  it("open nothing for a route that is stopped before its turn", async () => {
    const { add, opened, stop } = withHangingRoutes();
    const last = add("last", "hanging");
    const start = last.start().catch((error: unknown) => error);

    expect(await last.stop()).toMatchObject({ outcome: "stopped" });
    expect(await start).toMatchObject({ code: "MQB_CORE_STOPPED" });
    expect(opened).toHaveLength(MAX_IMMEDIATE_STARTS);
    await stop();
  });

  it("keep the drain of an idle subscriber open while some have not started", async () => {
    const { add, clock, opened, stop } = withHangingRoutes();
    const drain = add("drain", "subscriber", { exit_on_empty: true });
    await drain.start();

    expect(await clock.run(drain.done)).toMatchObject({ outcome: "completed" });
    expect(opened).toHaveLength(HANGING);
    await stop();
  });
});
