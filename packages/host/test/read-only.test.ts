import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const plugins = [fileURLToPath(new URL("fixtures/picky.mjs", import.meta.url))];

async function dryRun(route: object, files: Record<string, string> = { "in.txt": "a\nb\n" }) {
  const { path: cwd, remove } = scratchFolder();
  onTestFinished(remove);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const host = createHost({
    installation,
    cwd,
    environment: {},
    plugins,
    source: { text: JSON.stringify({ r: route }) },
  });
  const [report] = await host.execute(operations.dryRun, {});
  const after = Object.fromEntries(readdirSync(cwd).map((name) => [name, readFileSync(join(cwd, name), "utf8")]));
  expect(after).toEqual(files);
  return { payloads: report!.messages.map(({ before }) => before.payload), error: report!.error };
}

const file = (options = {}) => ({ file: { path: "in.txt", format: "raw", ...options } });

describe("a dry run", () => {
  it("stores no start position for a group that reads from the tail", async () => {
    const input = file({ mode: "group_subscribe", group_id: "g", read_from_tail: true });
    expect(await dryRun({ input })).toEqual({ payloads: [] });
  });

  it("reads from the stored position of a group", async () => {
    const files = { "in.txt": "a\nb\n", "in.txt.g.offset": "2".padStart(20, "0") };
    const input = file({ mode: "group_subscribe", group_id: "g" });
    expect(await dryRun({ input }, files)).toEqual({ payloads: ["b"] });
  });

  it("rejects an input that would lose messages, also inside another endpoint", async () => {
    const { error } = await dryRun({ input: { sequence: { endpoints: [{ memory: { topic: "t" } }, file()] } } });
    expect(error).toMatch(/the memory source.*without side effects/);
  });

  it("rejects a middleware that does not declare how it runs read-only", async () => {
    const { error } = await dryRun({ input: file(), output: { middlewares: [{ script: {} }] } });
    expect(error).toMatch(/"script".*without side effects/);
  });
});
