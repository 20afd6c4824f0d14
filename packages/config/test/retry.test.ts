import { checkRoute, createRegistry } from "@mqb/core";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";
import { type ExpandOptions, expandEndpoint, expandRoute } from "../src/expand/expand.ts";
import { namesInRoutes } from "../src/names.ts";

const registry = createRegistry([standard, file]);
const expand = (route: object, options?: ExpandOptions) =>
  expandRoute("r", { from: "in.jsonl", to: "out.jsonl", ...route }, registry, options);
const QUEUE = { memory: { topic: "orders" } };

describe("the default store of retry", () => {
  it.each([
    ["a source whose checkpoint is in the route's folder", {}, "sqlite:.mqb/mqb-route-r/retry.db"],
    ["a drain of that source", { exit_on_empty: true }, "sqlite:.mqb/mqb-route-r/retry.db"],
    ["a drain whose source does not continue", { from: QUEUE, exit_on_empty: true }, "none"],
  ])("is chosen for %s", (_, route, store) => {
    expect(expand({ ...route, retry: ["1s", "11s"] }).config!["retry"]).toEqual({ after: ["1s", "11s"], store });
  });

  it.each([
    ["a checkpoint elsewhere", { from: "in.jsonl?checkpoint_store=file:position.json" }],
    ["a service without a checkpoint", { from: QUEUE }],
  ])("does not exist for %s", (_, route) => {
    const { config } = expand({ ...route, retry: ["1m"] });
    expect(checkRoute(registry, "r", config).problems).toMatchObject([{ code: "MQB_CONFIG_MISSING", path: ["retry"] }]);
  });

  it.each([[["10s"]], [{ after: ["1h"], store: "none" }], [["soon"]], ["1h"]])("leaves %j as it is", (retry) => {
    expect(expand({ retry }).config!["retry"]).toEqual(retry);
  });

  it("reports errors at the written list", () => {
    const { writtenPath } = expand({ retry: ["1m", "25d"] });
    expect(writtenPath(["retry", "after", 1])).toEqual(["retry", 1]);
    expect(writtenPath(["retry", "store"])).toEqual(["retry"]);
  });
});

describe("a retry step", () => {
  const SLOW = { max_attempts: 5, initial_interval_ms: 60_000, max_interval_ms: 3_600_000 };
  const steps = [{ retry: SLOW }];
  const hasStep = (config: unknown): boolean => JSON.stringify(config).includes('{"retry":{');

  it.each([
    [SLOW, ["1m", "2m", "4m", "8m"], 5],
    [{ max_attempts: 2, initial_interval_ms: 10_001, max_interval_ms: 20_000 }, ["10001ms"], 2],
    [{ max_attempts: 20, initial_interval_ms: 1000 }, ["1s", "2s", "4s", "5s"], 20],
    [{ max_attempts: 2_000_000_000, initial_interval_ms: 1, multiplier: 1 }, ["1ms"], 1_000_000],
  ])("with %j becomes the route's retry", (retry, after, attempts) => {
    const { config } = expand({ steps: [{ retry }], max_attempts: 7 });

    expect(config).toMatchObject({ retry: { after, store: "none" }, max_attempts: attempts });
    expect(hasStep(config!["output"])).toBe(false);
  });

  it("gives a bounded list for a multiplier just above 1", () => {
    const { config } = expand({ steps: [{ retry: { max_attempts: 1_000_000, multiplier: 1.00001 } }] });
    expect((config!["retry"] as { after: string[] }).after.length).toBeLessThanOrEqual(1000);
  });

  it("is named where it was written", () => {
    const { writtenPath, notices } = expand({ to: { uri: "out.jsonl", steps } });

    expect(writtenPath(["retry", "after", 0])).toEqual(["to", "steps", 0, "retry"]);
    expect(writtenPath(["max_attempts"])).toEqual(["to", "steps", 0, "retry", "max_attempts"]);
    expect(notices).toContainEqual(expect.stringContaining("to.steps[0].retry has over 10s of delays"));
  });

  it.each([
    ["its delays total 10s", { steps: [{ retry: { max_attempts: 3, initial_interval_ms: 5000 } }] }],
    ["it is invalid", { steps: [{ retry: { ...SLOW, jitter: 7 } }] }],
    ["the route has a dlq", { steps: [...steps, { dlq: { endpoint: "dead.jsonl" } }] }],
    ["it has one of two targets", { to: [{ uri: "a.jsonl", steps }, "b.jsonl"] }],
    ["a target has a second one", { steps, to: [{ uri: "a.jsonl", steps: [{ retry: {} }] }, "b.jsonl"] }],
    ["the route responds", { from: { memory: { topic: "a", request_reply: true } }, steps, to: "response:" }],
  ])("stays if %s", (_, route) => {
    const { config } = expand(route);

    expect(config).not.toHaveProperty("retry");
    expect(hasStep(config!["output"])).toBe(true);
  });

  it("says that it holds up the route if it stays", () => {
    expect(expand({ to: [{ uri: "a.jsonl", steps }, "b.jsonl"] }).notices).toContainEqual(
      expect.stringContaining("to[0].steps[0].retry waits inside the write"),
    );
  });

  it("is refused beside the route's own retry", () => {
    const { problems } = checkRoute(registry, "r", expand({ steps, retry: ["1s"] }).config);
    expect(problems).toMatchObject([{ message: expect.stringContaining("both retry and a retry step") }]);
  });

  it("stays in a copy that ends and in a target without a route, but not in a copy that follows", () => {
    const to = "out.jsonl|retry?max_attempts=5&initial_interval_ms=5000";

    expect(hasStep(expand({ to }, { copy: {} }).config!["output"])).toBe(true);
    expect(hasStep(expand({ to }, { targetsOnly: true }).config!["output"])).toBe(true);
    expect(hasStep(expandEndpoint(to, "output", registry))).toBe(true);
    expect(expand({ to }, { copy: { drain: false } }).config).toMatchObject({ retry: { after: ["5s"] } });
  });
});

it("names the plugins of a store, and only of a store", () => {
  const namesOf = (retry: unknown) => namesInRoutes([{ input: QUEUE, retry }]);

  expect(namesOf({ after: ["1m"], store: "postgres://db/shop" })).toMatchObject({
    services: ["retry", "retry-store"],
    stores: new Set(["postgres"]),
  });
  expect(namesOf({ after: ["1m"], store: "none" }).services).toEqual(["retry"]);
});
