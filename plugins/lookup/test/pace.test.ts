import { createBridge, createRegistry } from "@mqb/core";
import { Message, type Publisher, sleep } from "@mqb/sdk";
import { CollectingPublisher, FakeClock, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";
import { CONFIG, FakeEndpoint } from "./setup.ts";

/** Starts a route with 100 messages, whose lookups take 400 ms each. */
async function start(ordered: boolean, options: object = {}) {
  const clock = new FakeClock();
  const remote = new FakeEndpoint(() => "1");
  const calls = { inFlight: 0, peak: 0 };
  const slow: Publisher = {
    async send(batch) {
      calls.peak = Math.max(calls.peak, ++calls.inFlight);
      await sleep(clock, 400);
      calls.inFlight--;
      return remote.send(batch);
    },
    close: () => remote.close(),
  };

  const rows = Array.from({ length: 100 }, (_, n) => new Message(`{"n":${n}}`));
  const sink = new CollectingPublisher();
  const fakes = fakePlugin({
    source: { consumer: new ScriptedConsumer().push(rows).pushEnd() },
    sink: { publisher: sink },
    remote: { publisher: slow, output: { ordered } },
  });
  const config: object = {
    input: { source: {} },
    output: { sink: {}, middlewares: [{ lookup: { ...CONFIG, ...options } }] },
  };
  const route = createBridge({ registry: createRegistry([plugin, fakes]), clock }).route("r", config);
  await route.start();
  return { clock, remote, calls, sink, route };
}

it.each([
  [true, 1],
  [false, 16],
])("an endpoint with ordered: %s has %i lookups in flight, and gets each once", async (ordered, peak) => {
  const { clock, remote, calls, sink, route } = await start(ordered, { timeout_ms: 1000 });
  await clock.runUntil(route.done);
  expect([calls.peak, remote.requests.length, sink.messages.length]).toEqual([peak, 100, 100]);
});

it("publishes finished lookups at a stop, and writes no null for the others", async () => {
  const { clock, remote, sink, route } = await start(false, { on_error: "write_null" });
  await clock.advance(500);
  void route.stop();

  expect(await clock.runUntil(route.done)).toMatchObject({ accounting: { delivered: 32 } });
  expect([remote.requests.length, sink.messages.length]).toEqual([32, 32]);
});
