import { mkdir } from "node:fs/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { Workspace } from "./support.ts";

const config = { path: "in/", infer_format: true, group_id: "g", checkpoint_store: "memory:positions" };

async function setUp() {
  const workspace = await Workspace.create();
  onTestFinished(() => workspace[Symbol.asyncDispose]());
  await mkdir(workspace.dir.file("in"));
  const { openStore } = workspace.context();

  async function open(draining: boolean, now = () => 0) {
    const context = workspace.context({ drain: draining ? {} : undefined, openStore });
    vi.spyOn(context.clock, "now").mockImplementation(now);
    return await workspace.source(config, context);
  }

  async function run(): Promise<string[]> {
    const source = await open(true);
    const records = await source.drain(2);
    await source.close();
    return records;
  }

  return { workspace, open, run };
}

it.each([
  ["lines", "a.log", ["a\nb\nc\n", "d\ne", "f\n", ""], [["a", "b", "c"], ["d"], ["ef"], []]],
  ["JSON", "a.jsonl", ["{", '"a":1}', '\n{"a":2}\n{"a"', ":3}\n"], [[], ['{"a":1}'], ['{"a":2}'], ['{"a":3}']]],
  ["CSV", "a.csv", ["a;b\n", '1;2\n3;"x\n', 'y"\n'], [[], ['{"a":"1","b":"2"}'], ['{"a":"3","b":"x\\ny"}']]],
  ["an export without a final delimiter", "a.csv", ["a\r\n1", "\r\n2\r\n"], [['{"a":"1"}'], ['{"a":"2"}']]],
  ["a line that was taken for complete", "a.log", ["a\nb", "c\n"], [["a", "b"], ["bc"]]],
])("delivers what was appended between runs: %s", async (_case, name, appends, expected) => {
  const { workspace, run } = await setUp();
  const runs: string[][] = [];
  for (const text of appends) {
    await workspace.append(`in/${name}`, text);
    runs.push(await run());
  }

  expect(runs).toEqual(expected);
});

it.each(["a\nx\nc\n", "a\n"])("reads a file again that was rewritten as %j", async (text) => {
  const { workspace, run } = await setUp();
  await workspace.dir.write("in/a.log", "a\nb\n");
  await run();

  await workspace.dir.write("in/a.log", text);
  expect(await run()).toEqual(text.trim().split("\n"));
});

it("continues within a file after it and an earlier one have grown", async () => {
  const { workspace, open, run } = await setUp();
  await workspace.append("in/a.log", "a1\n");
  await workspace.append("in/b.log", "b1\n");
  await run();

  await workspace.append("in/b.log", "b2\nb3\nb4\n");
  const source = await open(true);
  expect(await source.take(1)).toEqual(["b2"]);
  await source.close();

  await workspace.append("in/a.log", "a2\n");
  await workspace.append("in/b.log", "b5\n");
  expect(await run()).toEqual(["a2", "b3", "b4", "b5"]);
});

it("waits for the rest of a line while following, unless the file never grows", async () => {
  const { workspace, open } = await setUp();
  await workspace.append("in/a.log", "a\nb");
  let now = 0;
  const source = await open(false, () => now);
  expect(await source.take()).toEqual(["a"]);

  await workspace.append("in/a.log", "c\nd");
  expect(await source.take()).toEqual(["bc"]);

  await workspace.append("in/export.txt", "first\nlast");
  expect(await source.take()).toEqual(["first"]);

  now = Date.now() + 60_000;
  expect(await source.take()).toEqual(["last"]);
});
