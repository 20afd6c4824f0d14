import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import { ACK, Message, NACK } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { texts, Workspace } from "./support.ts";

async function workspaceWith(files: Record<string, string | Buffer>): Promise<Workspace> {
  const workspace = await Workspace.create();
  mkdirSync(workspace.dir.file("in/sub"), { recursive: true });
  for (const [name, content] of Object.entries(files)) await workspace.append(`in/${name}`, content);
  return workspace;
}

describe("a directory or pattern", () => {
  it.each([
    ["in", "abc"],
    ["in/*.txt", "ab"],
    ["in/[b-z].txt", "b"],
    ["in/**/*.txt", "abc"],
  ])("%s reads files in name order", async (path, expected) => {
    await using workspace = await workspaceWith({ "b.txt": "b", "a.txt": "a", ".hidden.txt": "h", "sub/c.txt": "c" });
    expect((await (await workspace.source({ path, format: "raw" })).drain()).join("")).toBe(expected);
  });

  it("infers the format of each file, and fails before reading if one is unknown", async () => {
    await using workspace = await workspaceWith({
      "a.csv.gz": gzipSync("n,m\n1,\n"),
      "b.json": "[2]",
      "c.tsv": "x\ty\n3\t4\n",
    });
    await workspace.append("in/_SUCCESS", "");
    const sink = await workspace.sink(
      { path: "in/b.parquet", format: "parquet" },
      workspace.context({ side: "output" }),
    );
    await sink.send(new Message('{"p":5}'));
    await sink.close();
    const source = await workspace.source({ path: "in", infer_format: true });
    expect(await source.drain()).toEqual(['{"n":"1","m":null}', "2", '{"p":5}', '{"x":"3","y":"4"}']);
    await workspace.append("in/z.xlsx", "?");
    await expect(workspace.source({ path: "in", infer_format: true })).rejects.toThrow(/z\.xlsx/);
  });

  it("follows links without looping, and fails on a broken one", async () => {
    await using workspace = await workspaceWith({ "sub/a": "1" });
    symlinkSync("sub", workspace.dir.file("in/link"));
    symlinkSync("..", workspace.dir.file("in/sub/up"));
    expect(await (await workspace.source({ path: "in", format: "raw" })).drain()).toEqual(["1", "1"]);
    symlinkSync("gone", workspace.dir.file("in/b"));
    await expect(workspace.source({ path: "in", format: "raw" })).rejects.toThrow(/in\/b is broken/);
  });

  it("reads what was appended to a file after the listing", async () => {
    await using workspace = await workspaceWith({ a: "1\n", b: "2" });
    const source = await workspace.source({ path: "in", format: "raw" });
    await workspace.append("in/b", "3\n");
    expect(await source.drain()).toEqual(["1", "23"]);
  });

  it("prefers an existing file to a pattern", async () => {
    await using workspace = await workspaceWith({ "[a].txt": "literal", "a.txt": "match" });
    expect(await (await workspace.source({ path: "in/[a].txt", format: "raw" })).drain()).toEqual(["literal"]);
  });

  it("continues at a nacked record of an earlier file", async () => {
    await using workspace = await workspaceWith({ a: "1\n2\n", b: "3\n", c: "4\n" });
    const source = await workspace.source({ path: "in", format: "raw" });
    const [first, second] = [await source.receive(2), await source.receive(1)];
    await first.commit([ACK, NACK]);
    await second.commit();
    expect(await source.drain()).toEqual(["2", "3", "4"]);
  });

  it("continues after the last acked record when the route reconnects", async () => {
    await using workspace = await workspaceWith({ a: "1\n", b: "2\n3\n", c: "4\n" });
    const context = workspace.context({ drain: {} });
    const before = await workspace.source({ path: "in/*", format: "raw" }, context);
    expect([await before.take(1), await before.take(1)]).toEqual([["1"], ["2"]]);
    expect([texts((await before.receive(1)).batch), texts((await before.receive(1)).batch)]).toEqual([["3"], ["4"]]);
    await before.close();
    expect(await (await workspace.source({ path: "in/*", format: "raw" }, context)).drain()).toEqual(["3", "4"]);
  });

  it("completes a continuous route when everything is acked", async () => {
    await using workspace = await workspaceWith({ a: "1" });
    const source = await workspace.source({ path: "in", format: "raw" }, workspace.context());
    expect(await source.take()).toEqual(["1"]);
    await expect(source.receive()).rejects.toMatchObject({ code: "MQB_FINISHED" });
  });

  it("is followed as a pattern of a continuous route, also without a position", async () => {
    await using workspace = await workspaceWith({ "a.log": "1\n" });
    const source = await workspace.source({ path: "in/*.log", format: "raw" }, workspace.context());
    expect(await source.take()).toEqual(["1"]);
    await workspace.append("in/b.log", "2\n");
    expect(await source.take()).toEqual(["2"]);
  });

  it("is rejected without matches, or with an option for a single file", async () => {
    await using workspace = await workspaceWith({ a: "1\n" });
    await expect(workspace.source({ path: "in/*.csv" })).rejects.toMatchObject({ code: "MQB_DATASET_NO_FILES" });
    await expect(workspace.source({ path: "in", mode: "subscribe" })).rejects.toThrow(/requires a single file/);
  });
});

describe("a JSON array sink", () => {
  it.each(["none", "gzip"] as const)("is valid after each batch and across runs (%s)", async (compression) => {
    await using workspace = await Workspace.create();
    const config = { path: "out", format: "json_array", compression } as const;
    const expected: unknown[] = [];
    for (let run = 0; run < 2; run++) {
      const sink = await workspace.sink(config);
      for (const item of [[run], { run }]) {
        await sink.send(new Message(JSON.stringify(item)));
        expected.push(item);
        const bytes = readFileSync(workspace.dir.file("out"));
        expect(JSON.parse(String(compression === "gzip" ? gunzipSync(bytes) : bytes))).toEqual(expected);
      }
      await sink.close();
    }
  });

  it.each([
    ["[ ]   \n\n\n\n\n", "[\n2\n]\n"],
    ["[[1]]", "[[1],\n2\n]\n"],
  ])("extends the array %j", async (before, after) => {
    await using workspace = await Workspace.create();
    await workspace.append("out", before);
    await (await workspace.sink({ path: "out", format: "json_array" })).send(new Message("2"));
    expect(await workspace.dir.read("out")).toBe(after);
  });

  it("leaves a file that is not an array unchanged", async () => {
    await using workspace = await Workspace.create();
    await workspace.append("out", "{}\n");
    const sink = await workspace.sink({ path: "out", format: "json_array" });
    await expect(sink.send(new Message("2"))).rejects.toMatchObject({ code: "MQB_FILE_CANNOT_APPEND" });
    expect(await workspace.dir.read("out")).toBe("{}\n");
  });
});
