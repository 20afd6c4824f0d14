import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import * as z from "zod";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const plugins = [fileURLToPath(new URL("fixtures/picky.mjs", import.meta.url))];
const host = (environment = {}) => createHost({ installation, cwd: "/", environment, plugins });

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

  it("cannot read the environment through a plugin's own syntax", async () => {
    vi.stubEnv("PLANTED", "planted-value");
    onTestFinished(() => void vi.unstubAllEnvs());
    const document = "r: { input: { static: x }, output: { middlewares: [{ variable: { name: PLANTED } }] } }";
    const { problems } = await host().execute(operations.check, { document });
    expect(problems).toContainEqual(expect.objectContaining({ message: "it is undefined" }));
    expect(process.env["PLANTED"]).toBe("planted-value");
  });

  it("cannot find out whether a directory exists", async () => {
    const { path, remove } = scratchFolder();
    onTestFinished(remove);
    writeFileSync(join(path, "known"), "");
    const file = (name: string) => ({ file: { path: `${path}/${name}` } });
    const document = JSON.stringify({ r: { input: file("known"), output: file("private/../known") } });
    const before = await host().execute(operations.check, { document });
    mkdirSync(join(path, "private"));
    expect(await host().execute(operations.check, { document })).toEqual(before);
  });

  it("cannot read the environment", async () => {
    const document = "routes: { r: { input: { memory: { topic: '${PLANTED}' } } } }";
    const result = await host({ PLANTED: "planted-value" }).execute(operations.configShow, { document });
    expect(result.values).toContainEqual(expect.objectContaining({ path: "routes.r.input.memory.topic" }));
    expect(JSON.stringify(result)).not.toContain("planted-value");
  });
});
