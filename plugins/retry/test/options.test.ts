import { createBridge, createRegistry, type Plugin } from "@mqb/core";
import lookup from "@mqb/lookup";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, ScriptedConsumer } from "@mqb/testkit";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

const STORED = { after: ["1s", "1h"], store: "sqlite:retry.db" };
const REPLACES = { idempotent: { key: ["payload:id"], values: ["payload"] } } as const;
const [consumer, publisher] = [new ScriptedConsumer(), new CollectingPublisher()];
const fakes = fakePlugin({
  log: { consumer, input: { redelivery: "durable", orderKeys: ["log_key"] } },
  queue: { consumer, input: { redelivery: "durable", orderedCommit: false } },
  changes: { consumer, input: { redelivery: "durable", changes: true } },
  table: { publisher, output: REPLACES },
  once: { publisher, output: { idempotent: { key: ["position"] } } },
});
const LOOKUP = { lookup: { from: { static: "{}" }, into: "customer" } };
const LIMITER = { limiter: { messages_per_second: 1 } };
const ID = { id: "${payload:id}" };

/** @param steps In the order in which a message passes them. */
function check(route: object, steps: object[] = [], plugins: Plugin[] = [plugin]) {
  const registry = createRegistry([standard, sqlite, lookup, fakes, ...plugins]);
  const input = { log: {}, middlewares: steps.toReversed() };
  const { plan, problems } = createBridge({ registry }).check("r", { input, output: null, retry: STORED, ...route });
  return { plan: plan!, text: problems.map(({ message, hint }) => `${message} (${hint})`).join("\n") };
}

it.each([
  ["no store", { retry: ["1s", "11s"] }, /has no store.*sqlite:.*postgres:.*store: none/],
  ["a store in memory", { retry: { ...STORED, store: "memory:" } }, /not the URL of a SQL database/],
  ["SQLite in memory", { retry: { ...STORED, store: "sqlite::memory:" } }, /on a disk or server/],
  ["its other spelling", { retry: { ...STORED, store: "sqlite:a.db?mode=memory" } }, /on a disk or server/],
  ["a change stream", { input: { changes: {} } }, /change event.*store: none/],
  ["an exactly-once target", { output: { once: {} } }, /exactly once.*store: none/],
  ["an ordered route without a key", { output: { table: {} } }, /replaces records by key.*set retry.key/],
])("refuses %s", (_, route, expected) => {
  expect(check(route)).toEqual({ plan: undefined, text: expect.stringMatching(expected) });
});

it("needs the plugin only for a store", () => {
  expect(check({}, [], []).text).toContain("install @mqb/retry");
  expect(check({ retry: ["1s", "10s"] }, [], []).text).toBe("");
  expect(check({ retry: { after: ["1h"], store: "none" } }, [], []).text).toBe("");
});

it("warns of a key that is not the target's", () => {
  const withKey = (key: string) => check({ output: { table: {} }, retry: { ...STORED, key } }).text;

  expect(withKey("customer")).toContain('"customer" is not in the target\'s key');
  expect(withKey("id")).toBe("");
});

it("requires a key if a step after the store can change the handler's", () => {
  const handler = { run: () => {}, key: "customer.id" };

  expect(check({ handler }, [LOOKUP]).text).toMatch(/"lookup" can change the key.*set retry.key/);
  expect(check({ handler: { ...handler, key: "id" } }, [LOOKUP]).text).toBe("");
});

it.each([
  [[], ["retry"]],
  [[ID], ["id", "retry"]],
  [
    [ID, LOOKUP, ID, LOOKUP],
    ["id", "retry", "lookup", "id", "lookup"],
  ],
  [
    [LOOKUP, LIMITER],
    ["lookup", "limiter", "retry"],
  ],
  [
    [LOOKUP, LIMITER, LOOKUP],
    ["lookup", "limiter", "retry", "lookup"],
  ],
])("stores messages before the first lookup that no step with state follows: %j", (steps, expected) => {
  const { middlewares } = check({}, steps).plan.input;

  expect(middlewares.map(({ name }) => name).reverse()).toEqual(expected);
});

it("keeps the order of the source's key, or of none, and commits a queue in order", () => {
  expect(check({}).plan.order.scope).toBe("key");
  expect(check({ output: { table: {} }, retry: { ...STORED, key: "id" } }).plan.order.scope).toBe("key");
  expect(check({ input: { queue: {} } }).plan).toMatchObject({
    order: { scope: "none" },
    delivery: { commitsInOrder: true },
  });
});
