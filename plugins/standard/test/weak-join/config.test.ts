import { createBridge, createRegistry } from "@mqb/core";
import { expect, it } from "vitest";
import standard from "../../src/index.ts";

const bridge = createBridge({ registry: createRegistry([standard]) });
const good = { group_by: "g", expected_count: 2, timeout_ms: 100 };
const check = (weak_join: object) =>
  bridge.check("r", { input: { memory: { topic: "a" }, middlewares: [{ weak_join }] } });

it.each([
  [{ ...good, on_timeout: "drop" }, "on_timeout"],
  [{ ...good, ack: "never" }, "ack"],
  [{ ...good, expected_count: 0 }, "expected_count"],
  [{ ...good, group_by: "" }, "group_by"],
  [{ expected_count: 2, timeout_ms: 100 }, "group_by"],
])("rejects %j and names %s", (config, field) => {
  expect(check(config).problems).toEqual([
    expect.objectContaining({ level: "error", path: ["input", "middlewares", 0, "weak_join", field] }),
  ]);
});

it("warns of required branches that no key distinguishes", () => {
  expect(check({ ...good, required: ["a"] }).problems).toEqual([
    expect.objectContaining({ level: "warning", code: "MQB_CONFIG_NO_EFFECT" }),
  ]);
  expect(check({ ...good, required: ["a"], branch_by: "b" }).problems).toEqual([]);
});

it("with on_receive, declares no redelivery", () => {
  expect(check({ ...good, ack: "on_receive" }).plan!.input.input).toMatchObject({
    redelivery: "none",
    replies: false,
  });
  expect(check(good).plan!.input.input).toMatchObject({ stableIds: false, orderedCommit: false });
});
