import { createRegistry } from "@mqb/core";
import type { CheckContext, Diagnostic } from "@mqb/core/plugin";
import expression from "@mqb/expression";
import { describe, expect, it } from "vitest";
import plugin, { type TransformConfig } from "../src/index.ts";

const context = { service: () => expression.services!.expressions } as unknown as CheckContext;

function check(config: TransformConfig): readonly Diagnostic[] {
  return plugin.middlewares!["transform"]!.check!(config, context);
}

function schemaError(schema: Record<string, unknown>): string {
  const [finding] = check({ schema });
  expect(finding).toMatchObject({ level: "error", path: ["schema"] });
  return finding!.message;
}

describe("transform validation", () => {
  it("accepts an empty configuration, dotted keys and supported keywords", () => {
    expect(check({})).toEqual([]);
    expect(check({ mapping: { "a.b": "$.x", a: { path: "y" } }, expression: "{ a: b }" })).toEqual([]);
    const inner = { type: "object", properties: { k: { type: ["string", "null"], nullable: true, enum: ["a"] } } };
    const schema = { type: "string", contentMediaType: "application/json", contentSchema: inner, title: "t", "x-y": 1 };
    expect(check({ schema: { ...schema, description: "d", examples: [1], $schema: "s", format: "f" } })).toEqual([]);
  });

  it("reports all errors with their paths", () => {
    const findings = check({
      mapping: { "a..b": "$.x", c: "$.items[", d: { path: "" } },
      expression: "{ a: ",
      schema: { type: "strng" },
      schema_file: "s.json",
    });
    expect(findings.map(({ path, code }) => [path.join("."), code])).toEqual([
      ["", "MQB_INVALID_CONFIG"],
      ["mapping.a..b", "MQB_INVALID_CONFIG"],
      ["mapping.c", "MQB_JSON_PATH"],
      ["mapping.d", "MQB_JSON_PATH"],
      ["expression", "MQB_EXPRESSION_SYNTAX"],
      ["schema", "MQB_INVALID_CONFIG"],
    ]);
  });

  it("reports the cause and location of a schema error", () => {
    expect(schemaError({ properties: { a: { items: { type: "strng" } } } })).toMatch(
      /type is "strng"; available: .*\$\.a\[\]/,
    );
    expect(schemaError({ type: ["string", "integer"] })).toContain("more than one non-null type: string, integer");
    expect(schemaError({ type: 5 })).toContain("type must be a string");
    expect(schemaError({ properties: [] })).toContain("properties must be an object");
    expect(schemaError({ properties: { "a.b": true } })).toContain("a schema must be an object (at $['a.b'])");
    expect(schemaError({ items: [{}] })).toContain("a schema must be an object");
    expect(schemaError({ required: "a" })).toContain('"required" must be a list of strings');
    expect(schemaError({ enum: 5 })).toContain("enum must be a list");
    expect(schemaError({ contentMediaType: 5 })).toContain("contentMediaType must be a string");
    expect(schemaError({ properties: { a: { type: "integer", default: "x" } } })).toContain(
      "at $.a, cannot coerce string to integer",
    );
    expect(schemaError({ properties: { a: { properties: { b: { enum: [1] } }, default: { b: 2 } } } })).toContain(
      "at $.a.b, value is not one of [1]",
    );
  });

  it("names the keywords of a schema that it will not check", () => {
    const schema = { additionalProperties: false, properties: { a: { type: "string", pattern: "^a", maxLength: 5 } } };
    expect(check({ schema })).toEqual([
      {
        level: "note",
        path: ["schema"],
        code: "MQB_CONFIG_NO_EFFECT",
        message: expect.stringContaining(
          "additionalProperties at $, pattern at $.a, maxLength at $.a will not be checked",
        ),
      },
    ]);
  });

  it("accepts an invalid default if defaults are disabled", () => {
    expect(check({ schema: { type: "integer", default: "x" }, apply_defaults: false })).toEqual([]);
  });

  it("can be registered together with the expression language", () => {
    expect(() => createRegistry([plugin, expression])).not.toThrow();
  });
});
