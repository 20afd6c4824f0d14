import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Yielder } from "../../src/util/async.ts";
import { FakeConsumer, untilAborted } from "../fakes/consumer.ts";
import { harness } from "../fakes/harness.ts";

let now = 0;
beforeEach(() => void vi.spyOn(performance, "now").mockImplementation(() => now));
afterEach(() => vi.restoreAllMocks());

/** Simulates synchronous work. */
function busyFor(ms: number): void {
  now += ms;
}

/** The simulated time that passes until the event loop's next iteration. */
function eventLoopDelay(): Promise<number> {
  const begin = now;
  return new Promise((resolve) => setImmediate(() => resolve(now - begin)));
}

/** Always ready for two simulated seconds, so that a starved test still ends. */
function ready(): FakeConsumer {
  const consumer = new FakeConsumer();
  const end = now + 2000;
  consumer.receive = async (_, signal) => {
    busyFor(1);
    return now < end ? consumer.deliver(["x"]) : untilAborted(signal);
  };
  return consumer;
}

describe("a route whose endpoints are always ready", () => {
  it("does not starve timers and signals", async () => {
    const { route, clock } = harness({ consumer: ready() });
    const delay = eventLoopDelay();
    await route.start();
    expect(await delay).toBeLessThan(500);
    await clock.run(route.stop());
  });

  it("does not starve them with a slow synchronous handler either", async () => {
    const consumer = new FakeConsumer([Array.from({ length: 400 }, () => "x")]);
    const handler = (): void => busyFor(5);
    const { route, clock } = harness({ consumer, handler });
    const delay = eventLoopDelay();
    await route.start();
    expect(await delay).toBeLessThan(500);
    await clock.run(route.stop({ graceMs: 0 }));
  });
});

describe("yielding to the event loop", () => {
  it("happens when a slice of time is used up, and not before", () => {
    const yielder = new Yielder();
    expect(yielder.yieldIfDue()).toBeUndefined();
    busyFor(20);
    const yields = Array.from({ length: 20 }, () => yielder.yieldIfDue());
    expect(yields.some((yielded) => yielded !== undefined)).toBe(true);
  });

  it("checks the clock on every call while calls are slow", async () => {
    const yielder = new Yielder();
    const yieldTimes: number[] = [];
    for (let i = 0; i < 40; i++) {
      busyFor(3);
      const yielded = yielder.yieldIfDue();
      if (!yielded) continue;
      yieldTimes.push(i);
      await yielded;
    }
    expect(yieldTimes.length).toBeGreaterThan(5);
    const gaps = yieldTimes.slice(1).map((at, i) => at - yieldTimes[i]!);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(4);
  });
});
