import { createBridge } from "@mqb/bridge";
import { definePlugin, silentLogger } from "@mqb/sdk";
import file from "@mqb/file";
import sqlite from "@mqb/sqlite";
import { ANY_CONFIG, TempDir } from "@mqb/testkit";
import window from "@mqb/window";
import { describe, expect, it } from "vitest";

const OPTIONS = { every: "1m", fields: { n: "count" }, store: "sqlite:windows.db" };
const QUEUE = { memory: { topic: "readings" } };
const FORMS = {
  short: (to: object) => ({ from: QUEUE, steps: [{ window: OPTIONS }], to }),
  long: (output: object) => ({ input: { ...QUEUE, middlewares: [{ window: OPTIONS }] }, output }),
};
const ROWS = { memory: { topic: "rows" } };

const newBridge = () => createBridge({ plugins: [file, sqlite, window] });

describe.each(Object.entries(FORMS))("bridge.route with a window, in the %s form", (_, route) => {
  it("needs dead_letter or on_error: drop", () => {
    const bridge = newBridge();
    expect(() => bridge.route("a", route(ROWS))).toThrow("can arrive after its window has closed");
    expect(() => bridge.route("a", { ...route(ROWS), on_error: "fail" })).toThrow("add dead_letter");

    expect(bridge.route("b", { ...route(ROWS), on_error: "drop" }).state).toBe("idle");
    expect(bridge.route("c", { ...route(ROWS), dead_letter: { file: { path: "late.jsonl" } } }).state).toBe("idle");
  });

  it("rejects a route that responds", () => {
    const responder = { ...route({ response: {} }), on_error: "drop" } as const;
    expect(() => newBridge().route("a", responder)).toThrow("the route responds to requests");
  });
});

it("keeps the rows of a short route in its folder", async () => {
  await using dir = await TempDir.create();
  await dir.write("in.jsonl", '{"at":"2026-01-01T00:00:01Z"}\n{"at":"2026-01-01T00:00:02Z"}\n');
  const bridge = createBridge({ plugins: [file, sqlite, window], baseDir: dir.path });
  const steps = [{ window: { every: "1m", time: "at", fields: { n: "count" } } }];

  const route = bridge.route("r", { from: "in.jsonl", steps, to: "out.jsonl", on_error: "drop", exit_on_empty: true });
  await route.start();
  await route.done;

  expect(route.plan.input.middlewares).toMatchObject([{ config: { store: "sqlite:.mqb/mqb-route-r/window.db" } }]);
  expect(await dir.read("out.jsonl")).toBe('{"window_start":"2026-01-01T00:00:00Z","n":2}\n');
});

it.each([
  ["sqlite:shop.db?table=readings&cursor_column=id", []],
  ["in.jsonl", ['"tally" gets no positions from the source, so it counts them again']],
])("logs the hazard of a step that stores positions only if they do not reach it: %s", (from, expected) => {
  const tally = {
    description: "Counts messages",
    schema: ANY_CONFIG,
    preservesPayload: true,
    effects: () => ({ storesPositions: true, hazard: { reason: "counts them again" } }),
    input: <Source>(source: Source) => source,
  };
  const plugin = definePlugin({ name: "tally", apiVersion: 2, middlewares: { tally } });
  const lines: string[] = [];
  const log = { ...silentLogger, info: (line: string) => void lines.push(line), child: () => log };

  createBridge({ plugins: [file, sqlite, plugin], log }).route("r", {
    from,
    steps: [{ tally: {} }],
    to: "out.jsonl",
  } as never);
  expect(lines.filter((line) => line.includes("tally"))).toEqual(expected.map((line) => expect.stringContaining(line)));
});
