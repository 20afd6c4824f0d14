import { createBridge, createRegistry } from "@mqb/core";
import standard from "@mqb/standard";
import { expect, it } from "vitest";
import { windowSchema } from "../src/config.ts";
import { keepMsOf } from "../src/target.ts";
import plugin from "../src/index.ts";
import { planOf } from "../src/plan.ts";

const WINDOW = { every: "1m", key: "sensor", fields: { n: "count" }, store: "memory:" };

function problemOf(...windows: object[]): string {
  const bridge = createBridge({ registry: createRegistry([standard, plugin]) });
  const middlewares = windows.map((options) => ({ window: { ...WINDOW, ...options } }));
  try {
    bridge.route("r", { input: { memory: { topic: "in" }, middlewares }, output: null, on_error: "drop" } as never);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

it("accepts the shortest options", () => {
  expect(problemOf({})).toBe("");
});

it.each([
  [{ every: 60 }, "a duration with a unit"],
  [{ every: "1 month" }, "a duration with a unit"],
  [{ every: "0s" }, "from 1ms to 366d"],
  [{ fields: {} }, "fields is empty"],
  [{ fields: { a: "ema(x, 5m)" } }, "ema decays"],
  [{ fields: { a: "ema(x, 0.5)" } }, "ema decays"],
  [{ fields: { a: "decayed_count(1m)" } }, "decayed_count decays"],
  [{ fields: { a: "avg(x)" } }, "avg is not an aggregate"],
  [{ fields: { sensor: "count" } }, 'two fields named "sensor"'],
  [{ fields: { window_start: "count" } }, 'two fields named "window_start"'],
  [{ key: ["a.id", "b.id"] }, 'two fields named "id"'],
  [{ key: "${metadata:topic}" }, "is a template"],
  [{ expression: "state + 1" }, "expression"],
  [{ store: undefined }, "store is missing"],
])("refuses %j", (options, problem) => {
  expect(problemOf(options)).toContain(problem);
});

it("refuses two windows in one route", () => {
  expect(problemOf({}, { every: "1h" })).toContain("only one window");
});

it.each([
  [["window_start", "sensor"], 86_400_000],
  [["site", "sensor", "window_start"], 86_400_000],
  [["window_start"], 0],
  [["sensor"], 0],
  [["window_start", "sensor", "n"], 0],
])("keeps the rows of a target with the key %j for %i ms", (names, ms) => {
  const settings = windowSchema.parse(WINDOW);
  const key = names.map((name) => `payload:${name}` as const);
  const target = { confirms: true, ordered: true, replies: false };

  expect(keepMsOf(settings, planOf(settings), { ...target, idempotent: { key, values: ["payload"] } })).toBe(ms);
  // This target keeps the first version of a row.
  expect(keepMsOf(settings, planOf(settings), { ...target, idempotent: { key } })).toBe(0);
});
