import { setTimeout as delay } from "node:timers/promises";
import { DatabaseSync } from "node:sqlite";
import { batchOf, createBridge, createRegistry, Message } from "@mqb/core";
import lookup from "@mqb/lookup";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { CollectingPublisher, FakeClock, fakePlugin, TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

const MESSAGES = 20;
const TOPIC = { memory: { topic: "t" } };
const NEVER = new AbortController().signal;

/** A route whose `service` fails until `recover` is called. */
async function failingRoute(config: object, clock?: FakeClock) {
  const folder = await TempDir.create();
  const service = new CollectingPublisher();
  const state = { isDown: true, calls: 0 };
  service.replyWith(() => new Message("{}"));
  service.failWhen(() => {
    state.calls += 1;
    return state.isDown ? new Error("busy") : undefined;
  });

  const fakes = fakePlugin({ service: { publisher: service, output: { replies: true, readOnly: true } } });
  const registry = createRegistry([standard, sqlite, lookup, plugin, fakes]);
  const bridge = createBridge({ registry, baseDir: folder.path, ...(clock && { clock }) });
  onTestFinished(async () => {
    await (clock ? clock.runUntil(bridge.stop()) : bridge.stop());
    await folder.remove();
  });

  const publisher = await bridge.openPublisher(TOPIC);
  await publisher.send(batchOf(Array.from({ length: MESSAGES }, () => new Message("{}"))), NEVER);
  const route = bridge.route("r", { input: TOPIC, output: { service: {} }, batch_size: 1, ...config } as never);
  await route.start();

  const delivered = () => route.status().accounting.delivered + route.status().accounting.replied;
  return { route, state, folder, delivered };
}

it.each([
  ["the route", {}],
  ["the route's retry, in memory", { retry: { after: ["5s"], store: "none" }, max_attempts: 100 }],
  ["a retry step", { output: { service: {}, middlewares: [{ retry: { max_attempts: 100 } }] } }],
  [
    "a step of the source",
    { input: { ...TOPIC, middlewares: [{ lookup: { from: { service: {} }, into: "x" } }] }, output: { null: null } },
  ],
])("a pause holds the retries of %s", async (_, config) => {
  const clock = new FakeClock();
  const { route, state, delivered } = await failingRoute(config, clock);
  await clock.advance(500);
  expect(state.calls).toBeGreaterThan(0);

  route.pause();
  Object.assign(state, { isDown: false, calls: 0 });
  await clock.advance(120_000);
  expect(state.calls).toBe(0);
  expect(route.status().error ?? "").not.toContain("pending");

  route.resume();
  await clock.advance(10_000);
  expect(delivered()).toBe(MESSAGES);
});

it("a pause holds the stored retries that become due", async () => {
  const { route, state, folder, delivered } = await failingRoute({ retry: { after: ["1h"], store: "sqlite:retry.db" } });
  await expect.poll(() => route.status().waiting?.messages === MESSAGES && route.status().inFlight.batches).toBe(0);

  route.pause();
  Object.assign(state, { isDown: false, calls: 0 });
  using database = new DatabaseSync(folder.file("retry.db"), { timeout: 5000 });
  database.exec("UPDATE mqb_retry_r SET due_at = 0");
  // Longer than the interval at which the pending read polls the store.
  await delay(2500);
  expect(state.calls).toBe(0);

  route.resume();
  await expect.poll(delivered).toBe(MESSAGES);
});
