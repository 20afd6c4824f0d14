import type { CheckContext, Diagnostic } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { describe, expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { byK, definition } from "./setup.ts";

const context = { service: () => expression.services!.expressions } as unknown as CheckContext;

function check(config: AggregateConfig): readonly Diagnostic[] {
  return definition.check!(config, context);
}

/** Identifies each kind of `MQB_INVALID_CONFIG` by its message. */
const REASONS = {
  NO_STORE: /aggregate.store is missing/,
  READ_ONLY: /read_only needs a store/,
  TABLE: /aggregate.table is the name of states/,
  NO_ENTRY: /neither aggregate.key nor aggregate.entries/,
  NO_INTO: /without aggregate.into/,
  WITHOUT_KEY: /aggregate.key is missing/,
  NOTHING_TO_COMPUTE: /either expression or fields/,
  EXPRESSION_WITH_FIELDS: /expression and fields cannot be combined/,
  OUTPUT_WITH_FIELDS: /output applies to an expression/,
  FIELD: /is not a built-in aggregate/,
  KEY: /does not depend on the message/,
  INTO: /: into "/,
};

function codes(config: AggregateConfig): string[] {
  return check(config).map(({ path, code, message }) => {
    const reason = Object.entries(REASONS).find(([, pattern]) => pattern.test(message))?.[0];
    return `${path.join(".")} ${code === "MQB_INVALID_CONFIG" ? reason : code}`;
  });
}

describe("aggregate configuration check", () => {
  it("accepts entries of both kinds, `time` with expressions, and any number of keys", () => {
    const entries = [
      { key: "${payload:k}", into: "f", fields: { n: "count" } },
      { key: "${metadata:m}", into: "x", expression: "state ?? 0", output: "state", emit: "previous" as const },
      { key: ["a", "b.c"], into: "l", fields: { e: "ema(v, 1.5h)" } },
    ];
    expect(check({ consistency: "single_writer", entries, time: "t", max_keys: 0 })).toEqual([]);
    expect(check({ ...byK, fields: { n: "count" }, entries })).toEqual([]);
  });

  it("requires a store for the states", () => {
    const fields = { n: "count" };
    expect(codes({ key: "${payload:k}", into: "a", fields })).toEqual([" NO_STORE"]);
    expect(codes({ ...byK, fields, read_only: true })).toEqual(["read_only READ_ONLY"]);
    expect(codes({ ...byK, fields, store: "postgres://localhost/db", table: "t" })).toEqual(["table TABLE"]);
    expect(codes({ ...byK, fields, table: "t" })).toEqual(["table TABLE"]);
    expect(codes({ ...byK, fields, store: "states.json", table: "t" })).toEqual([]);
  });

  it("requires a computation and a target field", () => {
    expect(codes({ consistency: "single_writer" })).toEqual([" NO_ENTRY"]);
    expect(codes({ consistency: "single_writer", key: "${payload:k}", fields: { n: "count" } })).toEqual([" NO_INTO"]);
    expect(codes(byK)).toEqual([" NOTHING_TO_COMPUTE"]);
    expect(codes({ ...byK, fields: {} })).toEqual(["fields NOTHING_TO_COMPUTE"]);
    expect(codes({ ...byK, expression: "1", fields: { n: "count" } })).toEqual(["expression EXPRESSION_WITH_FIELDS"]);
    expect(codes({ ...byK, output: "state", fields: { n: "count" } })).toEqual(["output OUTPUT_WITH_FIELDS"]);
    const entries = [{ key: "${payload:k}", into: "a", fields: { n: "count" } }];
    expect(codes({ consistency: "single_writer", into: "b", fields: { n: "count" }, entries })).toEqual([
      "fields WITHOUT_KEY",
      "into WITHOUT_KEY",
    ]);
  });

  it("reports all errors at once, each at its path", () => {
    const entries = [
      { key: "${gen:nothing}", into: "x[0]", fields: { a: "median(v)", b: "count", c: "sum()" } },
      { key: "all", into: "a", expression: "{ n: " },
      { key: "${payload:k}", into: "c", expression: "state", output: "state +" },
      { key: ["a..b"], into: "d", fields: { n: "count" } },
    ];
    expect(codes({ ...byK, fields: { n: "count" }, entries, time: "a..b" })).toEqual([
      "time MQB_JSON_PATH",
      "entries.0.key MQB_TEMPLATE_INVALID_TOKEN",
      "entries.0.into INTO",
      "entries.0.fields.a FIELD",
      "entries.0.fields.c FIELD",
      "entries.1.key KEY",
      "entries.1.into INTO",
      "entries.1.expression MQB_EXPRESSION_SYNTAX",
      "entries.2.output MQB_EXPRESSION_SYNTAX",
      "entries.3.key MQB_JSON_PATH",
    ]);
  });

  it.each([
    ["median(v)", /median is unknown; available: count, sum, .*decayed_sum/],
    ["sum", /sum is written sum\(path\)/],
    ["sum()", /sum\(path\)/],
    ["sum(a, b)", /sum\(path\)/],
    ["sum(a..b)", /a key between dots is empty/],
    ["count(v)", /count is written count/],
    ["ema(v)", /ema\(path, alpha or half-life\)/],
    ["ema(v, 0)", /0 < alpha <= 1/],
    ["ema(v, 1.5)", /0 < alpha <= 1/],
    ["ema(v, -1)", /0 < alpha <= 1/],
    ["ema(v, 5y)", /units are ms, s, m, h, d, w/],
    ["ema(v, 0s)", /must be more than 0/],
    ["ema(v, m)", /not a half-life/],
    ["decayed_count(10)", /"10" is not a half-life such as 5m/],
    ["decayed_sum(v)", /decayed_sum\(path, half-life\)/],
    ["sum(v", /a name, or name\(input/],
    ["sum(max(v))", /a name, or name\(input/],
    ["toString(v)", /toString is unknown/],
  ])("rejects the built-in aggregate %s", (source, reason) => {
    const [diagnostic, ...others] = check({ ...byK, fields: { "my field": source } });
    expect(others).toEqual([]);
    expect(diagnostic).toMatchObject({ path: ["fields", "my field"], code: "MQB_INVALID_CONFIG" });
    expect(diagnostic!.message).toContain(`fields.my field: "${source}"`);
    expect(diagnostic!.message).toMatch(reason);
  });
});
