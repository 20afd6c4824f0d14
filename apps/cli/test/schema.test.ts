import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const scratch = inProcessFolder();

const run = (...args: string[]) => scratch.mqb(args);

describe("mqb schema", () => {
  it("prints the committed schema if only the bundled plugins are installed", async () => {
    const { code, stdout, stderr } = await run("schema");
    const committed = fileURLToPath(new URL("../../../docs/reference/mqb.schema.json", import.meta.url));
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(JSON.parse(stdout)).toEqual(JSON.parse(readFileSync(committed, "utf8")));
  });

  it("writes a file and creates its directories", async () => {
    expect(await run("schema", "--out", "a/b/schema.json")).toMatchObject({ code: 0, stdout: "", stderr: "" });
    expect(JSON.parse(readFileSync(join(scratch.path, "a/b/schema.json"), "utf8"))).toMatchObject({
      $schema: "https://json-schema.org/draft/2020-12/schema",
    });
  });

  it("reports why a file cannot be written", async () => {
    writeFileSync(join(scratch.path, "file"), "");
    const { code, stderr } = await run("schema", "--out", "file/schema.json");
    expect(code).toBe(1);
    expect(stderr).toMatch(/^error\[MQB_HOST_CANNOT_WRITE\]: cannot write file\/schema\.json/);
    expect(existsSync(join(scratch.path, "file/schema.json"))).toBe(false);
  });

  it("includes a listed plugin", async () => {
    const plugin = fileURLToPath(new URL("fixtures/echo.mjs", import.meta.url));
    const { stdout } = await run("schema", "--plugin", plugin);
    const defs = (JSON.parse(stdout) as { $defs: Record<string, unknown> }).$defs;
    expect(Object.keys(defs)).toContain("endpoint.echo");
  });
});

it("marks the structural endpoints", async () => {
  const { $defs } = JSON.parse((await run("schema")).stdout);
  for (const name of ["fanout", "switch", "request", "response", "reader", "static", "stream_buffer", "null", "ref"])
    expect($defs[`endpoint.${name}`] ?? $defs[`endpoint.${name}.output`], name).toMatchObject({
      format: "structural_endpoint",
    });
  expect($defs["endpoint.file"]).not.toHaveProperty("format");
});
