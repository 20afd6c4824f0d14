import { describe, expect, it } from "vitest";
import * as z from "zod";
import { createHost, operations } from "../src/index.ts";
import { installation } from "./support.ts";

const host = (environment = {}) => createHost({ installation, cwd: "/", environment });

describe("operations", () => {
  it("have unique names, and schemas that convert to JSON Schema", () => {
    const all = host().operations;
    expect(new Set(all.map(({ name }) => name)).size).toBe(all.length);
    for (const { input, output } of all) {
      expect(z.toJSONSchema(input, { io: "input" })).toMatchObject({ type: "object", additionalProperties: false });
      expect(z.toJSONSchema(output)).toHaveProperty("type");
    }
  });

  it("reject invalid input by field", async () => {
    await expect(host().execute(operations.copy, { source: "a", target: "b", limit: 0 })).rejects.toMatchObject({
      code: "MQB_HOST_INVALID_INPUT",
      message: expect.stringMatching(/^limit: /),
    });
  });

  it("redact text, but keep field names and enums that equal a secret", async () => {
    const document =
      "routes: { r: { input: { memory: { topic: t, password: error, token: level, x: 'amqp://u:hunter2@h' } } } }";
    const result = await host().execute(operations.check, { document });
    expect(result.errors).toBeGreaterThan(0);
    expect(result.problems[0]).toMatchObject({ level: "error" });
    expect(JSON.stringify(result)).not.toContain("hunter2");
  });
});

describe("a submitted configuration", () => {
  it("cannot load code", async () => {
    await expect(host().execute(operations.check, { document: "plugins: [./evil.mjs]" })).rejects.toThrow(/"plugins"/);
  });

  it("cannot read the environment", async () => {
    const document = "routes: { r: { input: { memory: { topic: '${PLANTED}' } } } }";
    const result = await host({ PLANTED: "planted-value" }).execute(operations.configShow, { document });
    expect(result.values).toContainEqual(expect.objectContaining({ path: "routes.r.input.memory.topic" }));
    expect(JSON.stringify(result)).not.toContain("planted-value");
  });
});
