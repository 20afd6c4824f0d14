import { describe, expect, it } from "vitest";
import { routeLines } from "./support.ts";

const join = (more = "") => `middlewares: [{weak_join: {group_by: g, expected_count: 2, timeout_ms: 5000${more}}}]`;
const FILE = "file: {path: f}";
const lines = (input: string) => routeLines(`input: {${input}}, output: {memory: {topic: b}}`);

describe("a per-input middleware around several inputs", () => {
  it("is reported with the correct location", () => {
    expect(lines(`sequence: {endpoints: [{${FILE}}, {memory: {topic: a}}]}, ${join()}`)).toEqual([
      expect.stringMatching(
        /^warning MQB_LINT_ORDER .*input\.middlewares\[0\]\.weak_join: "weak_join" wraps "sequence": .*timeout_ms.*; move it to the middlewares of each nested input$/,
      ),
    ]);
  });

  it.each([
    ["inside", `sequence: {endpoints: [{${FILE}, ${join()}}, {memory: {topic: a}}]}`],
    ["around another endpoint", `${FILE}, ${join()}`],
  ])("is accepted %s", (_, input) => {
    expect(lines(input)).toEqual([]);
  });

  it("is accepted if it does not buffer", () => {
    const found = lines(`sequence: {endpoints: [{${FILE}}, {memory: {topic: a}}]}, ${join(", ack: on_receive")}`);
    expect(found.filter((line) => line.includes("MQB_LINT_ORDER"))).toEqual([]);
  });
});
