import { writeFileSync } from "node:fs";
import { truncate, utimes, writeFile } from "node:fs/promises";
import { NACK } from "@mqb/core/plugin";
import { eventually, isPending } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { lines, Workspace } from "./support.ts";

const raw = { path: "in.log", format: "raw" } as const;

describe("a source that follows its file", () => {
  it("delivers only complete appended records", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "a\nb");
    const source = await workspace.source(raw, workspace.context());
    expect(await source.take()).toEqual(["a"]);
    await workspace.append("in.log", "b\nc\n");
    expect(await source.take()).toEqual(["bb", "c"]);
  });

  it("warns about a last record that remains without a delimiter", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "a\nb");
    const context = workspace.context();
    const source = await workspace.source(raw, context);
    expect(await source.take()).toEqual(["a"]);
    const receiving = source.take();
    await eventually(() => context.log.at("warn").length > 0, "the warning");
    expect(source.consumer.status!().details).toMatchObject({ unterminatedBytes: 1 });
    await workspace.append("in.log", "\n");
    expect(await receiving).toEqual(["b"]);
    expect(context.log.at("warn")).toEqual([
      expect.stringContaining("the last 1 bytes, from byte 2, are not delivered"),
    ]);
  });

  it("reassembles a character split across two writes", async () => {
    await using workspace = await Workspace.create();
    const bytes = Buffer.from("ä\n");
    await workspace.dir.write("in.log", bytes.subarray(0, 1));
    const source = await workspace.source(raw, workspace.context());
    const receiving = source.take();
    await workspace.append("in.log", bytes.subarray(1));
    expect(await receiving).toEqual(["ä"]);
  });

  it("loses nothing when a receive is aborted", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "part");
    const source = await workspace.source(raw, workspace.context());
    const stop = new AbortController();
    const receiving = source.consumer.receive(10, stop.signal);
    expect(await isPending(receiving)).toBe(true);
    stop.abort();
    expect((await receiving).batch.length).toBe(0);
    await workspace.append("in.log", "ly\n");
    expect(await source.take()).toEqual(["partly"]);
  });

  it("redelivers nacked records while waiting", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "a\n");
    const source = await workspace.source(raw, workspace.context());
    const delivery = await source.receive();
    const waiting = source.consumer.receive(10, new AbortController().signal);
    expect(await isPending(waiting)).toBe(true);
    await delivery.commit([NACK]);
    expect((await waiting).batch.at(0).text()).toBe("a");
  });

  it("ends a pending receive on close", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "");
    const source = await workspace.source(raw, workspace.context());
    const receiving = source.consumer.receive(10, new AbortController().signal);
    await source.close();
    expect((await receiving).batch.length).toBe(0);
    await source.close();
  });

  it("waits for a missing file and warns once", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context();
    const source = await workspace.source(raw, context);
    const receiving = source.receive();
    await context.clock.waiting();
    await workspace.dir.write("in.log", "a\n");
    const delivery = await receiving;
    expect(delivery.batch.at(0).text()).toBe("a");
    expect(context.log.entries.filter(({ level }) => level === "warn")).toHaveLength(1);
  });

  it("reads a truncated file again from its start, with one warning", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", lines(0, 1000));
    const context = workspace.context();
    const source = await workspace.source(raw, context);
    expect(await source.take(2000)).toHaveLength(1000);
    await truncate(workspace.dir.file("in.log"));
    await workspace.append("in.log", lines(1000, 1050));
    expect(await source.take(2000)).toHaveLength(50);
    expect(context.log.entries.filter(({ message }) => message.includes("truncated"))).toHaveLength(1);
  });

  it("detects a truncation even if the file has grown again", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", lines(0, 10));
    const source = await workspace.source(raw, workspace.context());
    expect(await source.take()).toHaveLength(10);
    await writeFile(workspace.dir.file("in.log"), `other contents\n${lines(0, 100)}`);
    expect(await source.take(1000)).toHaveLength(101);
  });

  it.each([
    ["short", ""],
    ["longer than its stored head", `${"x".repeat(2000)}\n`],
  ])("rereads a file rewritten with the same length, contents %s", async (_, head) => {
    await using workspace = await Workspace.create();
    const context = workspace.context();
    await workspace.dir.write("in.log", `${head}v 0\n`);
    const source = await workspace.source(raw, context);
    const last = async (): Promise<string | undefined> => (await source.take()).at(-1);
    expect(await last()).toBe("v 0");
    for (const v of [1, 2, 3]) {
      const next = last();
      expect(await isPending(next)).toBe(true);
      await workspace.dir.write("in.log", `${head}v ${v}\n`);
      expect(await next).toBe(`v ${v}`);
    }
    expect(context.log.at("warn")).toHaveLength(3);
  });

  it("detects a rewrite with the same head and length that happens before its first check", async () => {
    await using workspace = await Workspace.create();
    const head = `${"x".repeat(2000)}\n`;
    await workspace.dir.write("in.log", `${head}v 0\n`);
    const source = await workspace.source(raw, workspace.context());
    expect((await source.take()).at(-1)).toBe("v 0");
    writeFileSync(workspace.dir.file("in.log"), `${head}v 1\n`, { flag: "r+" });
    expect((await source.take()).at(-1)).toBe("v 1");
  });

  it.each([
    { where: "at its former end", rest: "", state: "running" },
    { where: "in the middle", rest: lines(0, 300), state: "running" },
    { where: "in the middle", rest: lines(0, 300), state: "reconnecting" },
    { where: "in the middle", rest: lines(0, 300), state: "resumed" },
  ])("rereads a longer file that differs $where, when $state", async ({ rest, state }) => {
    await using workspace = await Workspace.create();
    const config = { ...raw, mode: "group_subscribe", group_id: "g" } as const;
    const path = await workspace.dir.write("in.log", `${lines(0, 300)}open\n${rest}`);
    const context = workspace.context();
    let source = await workspace.source(config, context);
    expect(await source.take(1000)).toContain("open");

    if (state !== "running") await source.close();
    if (state === "resumed") source = await workspace.source(config, workspace.context());
    writeFileSync(path, `${lines(0, 300)}paid\n${rest}new\n`, { flag: "r+" });
    if (state === "reconnecting") source = await workspace.source(config, context);

    expect(await source.take(1000)).toContain("paid");
  });

  it("finds a change in the middle of a large file at a later check", async () => {
    await using workspace = await Workspace.create();
    const padding = `${"x".repeat(100_000)}\n`;
    const path = await workspace.dir.write("in.log", `${padding}v 0\n${padding}`);
    const source = await workspace.source(raw, workspace.context());
    await source.take();
    await workspace.append("in.log", "a\n");
    expect(await source.take()).toEqual(["a"]);

    writeFileSync(path, `${padding}v 1\n${padding}a\n`, { flag: "r+" });
    await utimes(path, 1, 1);

    expect((await source.take())[1]).toBe("v 1");
  });

  it("loses nothing if the file is rewritten during a read", async () => {
    await using workspace = await Workspace.create();
    const content = (word: string): string =>
      Array.from({ length: 40_000 }, (_, n) => `${word} ${n} ${"-".repeat(90)}\n`).join("");
    await workspace.dir.write("in.log", content("old"));
    const source = await workspace.source(raw, workspace.context());
    expect(await source.take(10)).toHaveLength(10);
    await writeFile(workspace.dir.file("in.log"), content("new"), { flag: "r+" });
    const seen = new Set<string>();
    while (seen.size < 40_000)
      for (const record of await source.take(5000)) if (record.startsWith("new")) seen.add(record.split(" ")[1]!);
    expect(seen.size).toBe(40_000);
  });

  it("does not reread a file that was only touched", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("in.log", "a\n");
    const source = await workspace.source(raw, workspace.context());
    expect(await source.take()).toEqual(["a"]);
    await utimes(path, 1, 1);
    const next = source.take();
    expect(await isPending(next)).toBe(true);
    await workspace.append("in.log", "b\n");
    expect(await next).toEqual(["b"]);
  });

  it.runIf(process.platform === "linux")("ends at the end of a file that has contents and no size", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context({ drain: {} });
    const source = await workspace.source({ path: "/proc/self/limits", format: "raw" }, context);
    const all = await source.drain();
    expect(all.filter((line) => line.startsWith("Max open files"))).toHaveLength(1);
    expect(context.log.entries.filter(({ level }) => level === "warn")).toEqual([]);
  });

  it("continues record numbers across truncation and replacement", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "a\nb\n");
    const source = await workspace.source({ ...raw, source_metadata: true }, workspace.context());
    const record = async () =>
      [...(await source.receive()).batch].map((message) => message.metadata.get("mqb.src.file_record"));
    expect(await record()).toEqual(["0", "1"]);
    await truncate(workspace.dir.file("in.log"));
    await workspace.append("in.log", "c\n");
    expect(await record()).toEqual(["2"]);
  });
});

describe("a subscription", () => {
  it("delivers only new, complete records", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "old\nbegun");
    const source = await workspace.source({ ...raw, mode: "subscribe" }, workspace.context());
    await workspace.append("in.log", " before\nnew\n");
    expect(await source.take()).toEqual(["begun before", "new"]);
  });

  it("redelivers unacked records before the first ack of a run", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.log", "old\n");
    const context = workspace.context();
    const before = await workspace.source({ ...raw, mode: "subscribe" }, context);
    await workspace.append("in.log", "new\n");
    expect((await before.receive()).batch.length).toBe(1);
    await before.close();
    const after = await workspace.source({ ...raw, mode: "subscribe" }, context);
    expect(await after.take()).toEqual(["new"]);
  });

  it("reads a file that is created later from its start", async () => {
    await using workspace = await Workspace.create();
    const context = workspace.context();
    const source = await workspace.source({ ...raw, mode: "subscribe" }, context);
    const receiving = source.receive();
    await context.clock.waiting();
    await workspace.dir.write("in.log", "a\n");
    expect((await receiving).batch.length).toBe(1);
  });

  it("to CSV uses the existing header", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.csv", "id,name\n1,old\n");
    const source = await workspace.source({ path: "in.csv", format: "csv", mode: "subscribe" }, workspace.context());
    await workspace.append("in.csv", "2,new\n");
    expect(await source.take()).toEqual(['{"id":"2","name":"new"}']);
  });
});
