import { mkdir, rename, rm, utimes, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { expect, it, onTestFinished, vi } from "vitest";
import { Workspace } from "./support.ts";

async function setUp(path = "in/*.{log,csv}") {
  const workspace = await Workspace.create();
  onTestFinished(() => workspace[Symbol.asyncDispose]());
  const pathOf = (name: string) => workspace.dir.file(`in/${name}`);
  await mkdir(pathOf("old"), { recursive: true });

  const config = { path, infer_format: true, group_id: "g", checkpoint_store: "memory:positions" };
  const { openStore, log } = workspace.context();
  const newContext = (draining = true) => workspace.context({ drain: draining ? {} : undefined, openStore, log });
  const open = (context = newContext()) => workspace.source(config, context);

  return {
    newContext,
    open,
    append: (name: string, text: string) => workspace.append(`in/${name}`, text),
    write: (name: string, content: string | Buffer) => writeFile(pathOf(name), content),
    move: (from: string, to: string) => rename(pathOf(from), pathOf(to)),
    touch: (name: string, ms: number) => utimes(pathOf(name), new Date(ms), new Date(ms)),
    remove: (name: string) => rm(pathOf(name)),
    logged: (level: string) => log.entries.filter((entry) => entry.level === level).map(({ message }) => message),
    async run(context = newContext()) {
      const source = await open(context);
      try {
        return await source.drain();
      } finally {
        await source.close();
      }
    },
  };
}

it.each([
  ["in/*.csv", "a.csv.1"],
  ["in/*.csv", "old/yesterday"],
  ["in/", "a.csv.1"],
])("reads the rest of a file of %s that became %s, before its successor", async (path, rotated) => {
  const { append, move, run, logged } = await setUp(path);
  await append("a.csv", "n\n1\n");
  await run();

  await append("a.csv", "2\n");
  await move("a.csv", rotated);
  await append("a.csv", "n\n3\n");
  expect(await run()).toEqual(['{"n":"2"}', '{"n":"3"}']);

  await append(rotated, "4");
  await move(rotated, "a.csv.2");
  expect(await run()).toEqual(['{"n":"4"}']);
  expect(await run()).toEqual([]);
  expect(logged("error")).toEqual([]);
});

it("follows files that are rotated while it runs, also an empty one and one that awaits its turn", async () => {
  const { append, move, open, newContext } = await setUp();
  await append("a.log", "");
  await append("b.log", "b1\n");
  const source = await open(newContext(false));

  await move("b.log", "b.log.1");
  await append("b.log", "b2\n");
  expect(await source.take()).toEqual(["b1"]);

  await move("a.log", "a.log.1");
  await append("a.log.1", "a1\n");
  expect(await source.take()).toEqual(["a1", "b2"]);
});

it.each(["restart", "reconnect"])("finds unread files after a %s, and reports a deleted one once", async (event) => {
  const { append, move, remove, open, run, newContext, logged } = await setUp();
  for (const name of ["a", "b", "c"]) await append(`${name}.log`, `${name}\n`);
  const context = newContext();
  const source = await open(context);
  if (event === "restart") await source.take(1);
  await source.close();

  await move("b.log", "b.log.1");
  await remove("c.log");
  if (event === "restart") expect(await run()).toEqual(["b"]);
  else expect(await run(context)).toEqual(["a", "b"]);

  await remove("a.log");
  await run();
  expect(logged("error")).toEqual([expect.stringMatching(/^in\/c\.log .* NOT read/)]);
});

it("reads a file that was created and rotated between two runs", async () => {
  const { append, move, run, logged } = await setUp();
  await append("a.log", "1\n");
  await run();

  await move("a.log", "a.log.2");
  await append("a.log.1", "2\n");

  expect(await run()).toEqual(["2"]);
  expect(await run()).toEqual([]);
  expect(logged("warn")).toEqual([]);
});

it.each([
  ["copied and emptied", "a.log.1", ""],
  ["copied and written again", "a.log.1", "3\n"],
  ["compressed", "a.log.1.gz", undefined],
])("reads the rest of a file that was %s", async (_case, copy, contents) => {
  const { write, remove, run } = await setUp();
  const pack = (text: string) => (copy.endsWith(".gz") ? gzipSync(text) : text);
  await write("a.log", "1\n");
  await run();

  await write(copy, pack("1\n2\n"));
  await (contents === undefined ? remove("a.log") : write("a.log", contents));
  expect(await run()).toEqual(contents ? ["2", "3"] : ["2"]);
  expect(await run()).toEqual([]);
});

it("reads the rotations of a log that has appeared since the last run", async () => {
  const { write, touch, run } = await setUp();
  await write("a.log", "a\n");
  await run();

  await write("b.csv.1.gz", gzipSync("n\n1\n"));
  await touch("b.csv.1.gz", Date.now() + 1000);
  await write("b.csv", "n\n2\n");
  expect(await run()).toEqual(['{"n":"1"}', '{"n":"2"}']);
});

it("reads two files that were renamed into a subfolder", async () => {
  const { append, move, run } = await setUp();
  await append("a.log", "1\n");
  await run();

  await append("a.log", "2\n");
  await move("a.log", "old/a.log.2");
  await append("old/a.log.1", "3\n");
  await append("a.log", "4\n");
  expect(await run()).toEqual(["2", "3", "4"]);
});

it("reads the copy of a log that is truncated while it awaits its turn", async () => {
  const { write, open } = await setUp();
  await write("a.log", "1\n");
  const source = await open();

  await write("a.log.1", "1\n2\n");
  await write("a.log", "new\n");
  expect(await source.drain()).toEqual(["1", "2", "new"]);
});

it("does not read a log between its copy and its truncation", async () => {
  const { write, touch, run, open, newContext } = await setUp("in/");
  await write("a.log", "1\n");
  await run();

  const context = newContext(false);
  vi.spyOn(context.clock, "now").mockReturnValue(5000);
  await write("a.log", "1\n2\nnot in the copy\n");
  await write("a.log.1", "1\n2\n");
  await touch("a.log.1", 5000);
  await write("b.log", "b\n");
  const source = await open(context);
  expect(await source.take()).toEqual(["b"]);

  await write("a.log", "3\n");
  expect(await source.take()).toEqual(["2", "3"]);
});

it("fails until a rotation with an unsupported compression is decompressed", async () => {
  const { write, move, run } = await setUp();
  await write("a.log", "1\n");
  await run();

  await write("a.log.1.xz", "1\n2\n");
  await write("a.log", "3\n");
  await expect(run()).rejects.toMatchObject({ code: "MQB_DATASET_ROTATED" });

  await move("a.log.1.xz", "a.log.1");
  expect(await run()).toEqual(["2", "3"]);
});

it("stops tracking a file outside the pattern once it is read and idle", async () => {
  const { append, move, run, newContext } = await setUp();
  const tomorrow = newContext();
  vi.spyOn(tomorrow.clock, "now").mockReturnValue(Date.now() + 86_400_000);
  await append("a.log", "1\n");
  await run();

  await append("a.log", "2\n");
  await move("a.log", "a.log.1");
  expect(await run(tomorrow)).toEqual(["2"]);
  await run(tomorrow);

  await append("a.log.1", "3\n");
  expect(await run()).toEqual([]);
});
