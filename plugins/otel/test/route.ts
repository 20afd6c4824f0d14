import { createBridge, createRegistry } from "@mqb/core";
import { CollectingPublisher, FakeClock, fakePlugin, lineBatch, recordingLogger, ScriptedConsumer } from "@mqb/testkit";
import { expect } from "vitest";
import plugin from "../src/index.ts";

/** Drains three messages through a route named `orders` that is traced on both sides. */
export async function runTracedRoute() {
  const [source, sink] = [new ScriptedConsumer().push(lineBatch(3)).pushEnd(), new CollectingPublisher()];
  const fakes = fakePlugin({ source: { consumer: source }, sink: { publisher: sink } });
  const log = recordingLogger();
  const middlewares = [{ otel: {} }];
  // With a real clock, the route stops waiting for the final export after 2 s.
  const clock = new FakeClock();
  const route = createBridge({ registry: createRegistry([plugin, fakes]), log, clock }).route("orders", {
    exit_on_empty: true,
    input: { source: {}, middlewares },
    output: { sink: {}, middlewares },
  });
  await route.start();
  expect(await route.done).toMatchObject({ outcome: "completed" });
  return { log, traceparents: sink.messages.map(({ metadata }) => metadata.get("traceparent")) };
}
