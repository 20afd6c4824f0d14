import { chmod, rename, stat, symlink, truncate, unlink } from "node:fs/promises";
import { ACK, NACK } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { lines, Workspace } from "./support.ts";

const group = { path: "a.log", format: "raw", mode: "group_subscribe", group_id: "g" } as const;

/** One run: reads to the end and acks everything. */
async function run(
  workspace: Workspace,
  config: Parameters<Workspace["source"]>[0] = group,
  context = workspace.context({ drain: {} }),
) {
  const source = await workspace.source(config, context);
  const records = await source.drain();
  await source.close();
  return records;
}

describe("a group", () => {
  it("resumes where its last run stopped", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 3));
    expect(await run(workspace)).toHaveLength(3);
    await workspace.append("a.log", lines(3, 5));
    expect(await run(workspace)).toEqual(["line 3", "line 4"]);
    expect(await run(workspace)).toEqual([]);
  });

  it("resumes at the first unfinished record of a batch that was never committed", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 3));
    const source = await workspace.source(group);
    await (await source.receive()).commitPart!([ACK, undefined, ACK]);
    await source.close();
    expect(await run(workspace)).toEqual(["line 1", "line 2"]);
  });

  it("keeps its position as twenty digits, apart from other groups", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\nbb\n");
    await run(workspace);
    expect(await workspace.dir.read("a.log.g.offset")).toBe("00000000000000000005");
    expect(await run(workspace, { ...group, group_id: "h" })).toEqual(["a", "bb"]);
  });

  it("reads a position that mq-bridge has stored", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\nbb\n");
    await workspace.dir.write("a.log.g.offset", "2");
    expect(await run(workspace)).toEqual(["bb"]);
    expect(await workspace.dir.read("a.log.g.offset")).toBe("00000000000000000005");
  });

  it("stamps each record with its end offset", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\r\nbb\n");
    const { batch } = await (await workspace.source(group)).receive();
    expect([...batch].map((message) => message.metadata.get("file_offset"))).toEqual(["3", "6"]);
  });

  it("stores only the contiguous acked prefix", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 4));
    const source = await workspace.source(group);
    const [first, second] = [await source.receive(2), await source.receive(2)];
    await first.commit([ACK, NACK]);
    await second.commit();
    await source.close();
    expect(await run(workspace)).toEqual(["line 1", "line 2", "line 3"]);
  });

  it("starts at the end with read_from_tail and no stored position", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "old\n");
    const context = workspace.context();
    const source = await workspace.source({ ...group, read_from_tail: true }, context);
    await workspace.append("a.log", "new\n");
    expect(await source.take()).toEqual(["new"]);
  });

  it.each([
    ["was empty", ""],
    ["had no complete record", "ne"],
    ["did not exist", undefined],
  ])("skips nothing after a crash with read_from_tail if the file %s", async (_, contents) => {
    await using workspace = await Workspace.create();
    const config = { ...group, read_from_tail: true };
    if (contents !== undefined) await workspace.dir.write("a.log", contents);
    await workspace.source(config, workspace.context());

    await workspace.dir.write("a.log", "new\n");
    expect(await run(workspace, config)).toEqual(["new"]);
  });

  it("redelivers unacked records after a crash with read_from_tail", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "old\n");
    const source = await workspace.source({ ...group, read_from_tail: true }, workspace.context());
    await workspace.append("a.log", "new\n");
    expect((await source.receive()).batch.length).toBe(1);
    expect(await run(workspace, { ...group, read_from_tail: true })).toEqual(["new"]);
  });

  it("rejects an invalid position, but not the empty file that mq-bridge creates", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await workspace.dir.write("a.log.g.offset", "not a number");
    await expect(run(workspace, group)).rejects.toMatchObject({ code: "MQB_STORE_HEADER_LOST" });

    await workspace.dir.write("a.log.g.offset", "");
    const context = workspace.context({ drain: {} });
    expect(await run(workspace, group, context)).toEqual(["a"]);
    expect(context.log.entries.some(({ message }) => message.includes("a.log.g.offset"))).toBe(true);
  });

  it("resumes a CSV file with its header", async () => {
    await using workspace = await Workspace.create();
    const csv = { ...group, path: "a.csv", format: "csv", csv: { separator: "auto" } } as const;
    await workspace.dir.write("a.csv", "id;name\n1;a\n");
    expect(await run(workspace, csv)).toEqual(['{"id":"1","name":"a"}']);
    await workspace.append("a.csv", "2;b\n");
    expect(await run(workspace, csv)).toEqual(['{"id":"2","name":"b"}']);
  });
});

describe("two readers of one group", () => {
  it("are rejected in one bridge until the first closes", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 4));
    const { scope } = workspace.context();
    const first = await workspace.source(group, workspace.context({ scope }));
    const second = workspace.source(group, workspace.context({ scope }));
    await expect(second).rejects.toMatchObject({ code: "MQB_INVALID_CONFIG", kind: "config" });
    expect(await first.take()).toHaveLength(4);
    await workspace.source({ ...group, group_id: "other" }, workspace.context({ scope }));
    await first.close();
    await workspace.append("a.log", "new\n");
    expect(await (await workspace.source(group, workspace.context({ scope }))).take()).toEqual(["new"]);
  });

  it("release the group if opening fails", async () => {
    await using workspace = await Workspace.create();
    const { scope } = workspace.context();
    const draining = () => workspace.source(group, workspace.context({ scope, drain: {} }));
    await expect(draining()).rejects.toMatchObject({ code: "MQB_FILE_NOT_READABLE" });
    await workspace.dir.write("a.log", "a\n");
    expect(await (await draining()).drain()).toEqual(["a"]);
  });

  it.skipIf(process.platform === "win32")("are private, also if they replace a readable file", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await workspace.dir.write("a.log.g.offset", "0");
    await chmod(workspace.dir.file("a.log.g.offset"), 0o644);

    await run(workspace);

    for (const name of ["a.log.g.offset", "a.log.g.offset.id"])
      expect((await stat(workspace.dir.file(name))).mode & 0o777, name).toBe(0o600);
  });

  it("do not follow a symbolic link at the temporary identity path", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await workspace.dir.write("victim", "precious");
    for (const name of ["a.log.g.offset.id.tmp"]) await symlink("victim", workspace.dir.file(name));
    expect(await run(workspace)).toEqual(["a"]);
    expect(await workspace.dir.read("victim")).toBe("precious");
  });
});

describe("a group whose file changed between runs", () => {
  it("reads a truncated file from its start", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 100));
    await run(workspace);
    await truncate(workspace.dir.file("a.log"));
    await workspace.append("a.log", lines(100, 110));
    expect(await run(workspace)).toHaveLength(10);
  });

  it("reads a truncated file from its start although it is longer than before", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 10));
    await run(workspace);
    await truncate(workspace.dir.file("a.log"));
    await workspace.append("a.log", `other\n${lines(0, 100)}`);
    expect(await run(workspace)).toHaveLength(101);
  });

  it("reads the rest of a renamed file, then the new one from its start", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 10));
    await run(workspace);
    await rename(workspace.dir.file("a.log"), workspace.dir.file("a.log.1"));
    await workspace.append("a.log.1", "late\n");
    await workspace.dir.write("a.log", lines(10, 40));
    expect(await run(workspace)).toEqual(["late", ...lines(10, 40).trimEnd().split("\n")]);
    expect(await run(workspace)).toEqual([]);
    expect(Number(await workspace.dir.read("a.log.g.offset"))).toBe(lines(10, 40).length);
  });

  it("reads a recreated file from its start, even with a reused inode", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 10));
    await run(workspace);
    await unlink(workspace.dir.file("a.log"));
    await workspace.dir.write("a.log", lines(500, 530));
    expect(await run(workspace)).toHaveLength(30);
  });

  it("reads from the start after a crash while it changed from one file to the other", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", lines(0, 10));
    await run(workspace);
    await unlink(workspace.dir.file("a.log"));
    await workspace.dir.write("a.log", lines(500, 530));
    await workspace.dir.write("a.log.g.offset", "0".repeat(20));
    expect(await run(workspace)).toHaveLength(30);
  });
});

it("a subscriber without a group reads a file that appears during a reconnect from its start", async () => {
  await using workspace = await Workspace.create();
  const config = { path: "a.log", format: "raw", mode: "subscribe" } as const;
  const context = workspace.context();
  await (await workspace.source(config, context)).close();

  await workspace.dir.write("a.log", "first\n");
  const source = await workspace.source(config, context);
  await workspace.append("a.log", "second\n");
  expect((await source.take())[0]).toBe("first");
});
