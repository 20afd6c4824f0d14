import { createRegistry } from "@mqb/core";
import { defineMiddleware, definePlugin } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { configurationSchema } from "../src/index.ts";
import { openEditor } from "./editor.ts";
import { INVALID, VALID } from "./schema-documents.ts";

const editor = openEditor(configurationSchema(createRegistry([standard, file])));

describe("an editor with the schema", () => {
  it.each(Object.keys(VALID))("finds no error in %s", async (name) => {
    expect(await editor.diagnostics(VALID[name]!)).toEqual([]);
  });

  it.each(INVALID)("finds %s", async (_, text, line, message) => {
    const diagnostics = await editor.diagnostics(text);
    expect(diagnostics).toContainEqual({ line, message: expect.stringMatching(message) });
  });

  it("knows the handler of a route, which makes `to` optional", async () => {
    expect(await editor.diagnostics("from: a.csv\nhandler: h.ts")).toEqual([]);
    expect(await editor.diagnostics("from: a.csv\nhandler:\n  file: h.ts\n  timeout_ms: ${TIMEOUT}")).toEqual([]);
    expect(await editor.diagnostics("from: a.csv\nhandler:\n  file: h.ts\n  run: a")).toMatchObject([{ line: 4 }]);
    expect(await editor.diagnostics("from: a.csv")).toMatchObject([{ message: expect.stringContaining('"to"') }]);
  });

  it("offers completions", async () => {
    expect(await editor.completions("routes:\n  r:\n    input:\n      ", 4)).toEqual(
      expect.arrayContaining(["custom", "file", "memory", "middlewares", "ref", "static"]),
    );
    expect(await editor.completions("routes:\n  r:\n    input:\n      ", 4)).not.toContain("null");
    expect(
      await editor.completions("routes:\n  r:\n    input:\n      file:\n        path: a\n        format: ", 6),
    ).toEqual(expect.arrayContaining(["csv", "raw"]));
  });

  it.each([
    ["routes:\n  r:\n    ", ["from", "steps", "to", "dead_letter"]],
    ["from: a.csv\nto:\n  ", ["uri", "steps", "switch"]],
    ["from: a.csv\nsteps:\n  - ", ["filter", "retry"]],
    ["from: a.csv\nsteps:\n  - retry:\n      ", ["max_attempts"]],
  ])("completes the short form after %j", async (text, expected) => {
    expect(await editor.completions(text, text.split("\n").length)).toEqual(expect.arrayContaining(expected));
  });

  it("does not require the options of a step that the short form defaults", async () => {
    const cache = defineMiddleware({
      description: "",
      schema: z.strictObject({ key: z.string(), ttl: z.int() }),
      commands: { copy: (written) => ({ ttl: 60, ...Object(written) }) },
      input: (inner) => inner,
    });
    const plugin = definePlugin({ name: "cache", apiVersion: 2, middlewares: { cache } });
    const { diagnostics } = openEditor(configurationSchema(createRegistry([standard, plugin])));

    expect(await diagnostics("{ from: a.csv, to: b.csv, steps: [{ cache: { key: id } }] }")).toEqual([]);
    expect(await diagnostics("{ from: a.csv, to: b.csv, steps: [{ cache: {} }] }")).toHaveLength(1);
    expect(await diagnostics("input: { static: a, middlewares: [{ cache: { key: id } }] }")).toHaveLength(1);
  });

  it("explains a field", async () => {
    expect(await editor.hover("routes:\n  r:\n    concurrency: 4\n", 3, 6)).toMatch(/published concurrently/);
    expect(await editor.hover("routes:\n  r:\n    input:\n      file: { path: a }\n", 4, 7)).toMatch(
      /appends to a file/,
    );
  });
});
