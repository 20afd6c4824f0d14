import { createBridge, createRegistry } from "@mqb/core";
import { expect, it } from "vitest";
import plugin from "../src/index.ts";

const bridge = createBridge({ registry: createRegistry([plugin]) });
const check = (side: "input" | "output", file: Record<string, unknown>) =>
  bridge.check("r", { input: { file: { path: "a" } }, output: { file: { path: "b" } }, [side]: { file } }).problems;

it.each([
  ["input", { path: "in-${now:date}.txt" }, "path", "${now:date}"],
  ["output", { path: "${payload:id}-${now:date}.jsonl" }, "path", "${now:date}"],
  ["output", { path: "a/${env:X}" }, "path", "${env:X}"],
  ["input", { path: "a", mode: "group_subscribe", group_id: "${message:id}" }, "group_id", "${message:id}"],
] as const)("a placeholder left over in a name is an error: %s %j", (side, file, field, token) => {
  expect(check(side, file)).toEqual([
    expect.objectContaining({
      level: "error",
      code: "MQB_FILE_TEMPLATE",
      path: [side, "file", field],
      message: expect.stringContaining(token),
    }),
  ]);
});

it.each([
  "$HOME",
  "a$b{c:d}",
  // As in mq-bridge, an unset variable is left in place; the configuration loader warns about it.
  "${NOT_SET}.jsonl",
])("other dollar signs in a name are accepted: %s", (path) => {
  expect(check("output", { path })).toEqual([]);
});
