import { createBridge, createRegistry } from "@mqb/core";
import { ACCEPTED, FILTERED } from "@mqb/core/plugin";
import { fakePlugin, messageBatch, recordingLogger, ScriptedConsumer } from "@mqb/testkit";
import { expect, it } from "vitest";

it("counts a message that an output middleware removed after a failure as rejected", async () => {
  const source = new ScriptedConsumer().push(messageBatch(3)).pushEnd();
  const outcomes = [ACCEPTED, FILTERED, { type: "filtered", error: new Error("cannot evaluate") }] as const;
  const publisher = { send: async () => outcomes, close: async () => {} };
  const registry = createRegistry([fakePlugin({ source: { consumer: source }, sink: { publisher } })]);
  const config = { input: { source: {} }, output: { sink: {} }, exit_on_empty: true };
  const route = createBridge({ registry, log: recordingLogger() }).route("r", config);
  await route.start();
  expect(await route.done).toMatchObject({
    accounting: { delivered: 1, filtered: 1, rejected: 1, inFlight: 0 },
    drops: [{ count: 1, cause: "cannot evaluate", tolerated: true }],
  });
});
