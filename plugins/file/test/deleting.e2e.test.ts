import { chmod, chown, mkdir, readdir, rename, stat, symlink } from "node:fs/promises";
import { ACK, Message, NACK } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { FsFaults } from "./fs-faults.ts";
import { lines, OpenAppender, texts, Workspace } from "./support.ts";

const config = { path: "q.txt", format: "raw", mode: "consume", delete: true } as const;

describe("a source with delete: true", () => {
  it("leaves an empty file when all records are acked", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", "a\nbb\nccc\n");
    const source = await workspace.source(config);
    expect(await source.drain()).toEqual(["a", "bb", "ccc"]);
    expect(await workspace.dir.read("q.txt")).toBe("");
  });

  it("is unhealthy while it cannot remove records", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 10));
    const source = await workspace.source(config, workspace.context());
    {
      using _ = new FsFaults().rename("ENOSPC");
      await source.take(6);
      expect(source.consumer.status!()).toMatchObject({ healthy: false, error: expect.stringContaining("removed") });
    }
    await source.take(2);
    expect(source.consumer.status!().healthy).toBe(true);
  });

  it("leaves unacked records for the next run", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 10));
    const source = await workspace.source(config);
    await (await source.receive(4)).commit([ACK, ACK, NACK, ACK]);
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe(lines(2, 10));
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
    expect(await (await workspace.source(config)).drain()).toHaveLength(8);
  });

  it("compacts while reading without losing its position", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 10));
    const source = await workspace.source(config, workspace.context());
    expect(await source.take(6)).toHaveLength(6);
    expect(await workspace.dir.read("q.txt")).toBe(lines(6, 10));
    expect(await source.take(2)).toEqual(["line 6", "line 7"]);
    await workspace.append("q.txt", lines(10, 12));
    expect([...(await source.take(2)), ...(await source.take(9))]).toEqual(lines(8, 12).trimEnd().split("\n"));
    await workspace.append("q.txt", "more\n");
    expect(await source.take()).toEqual(["more"]);
    // A commit may defer the truncation; closing completes it.
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe("");
  });

  it("keeps the header of a CSV file", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.csv", "id,name\n1,a\n2,b\n");
    const csv = { ...config, path: "q.csv", format: "csv" } as const;
    const source = await workspace.source(csv);
    await (await source.receive(1)).commit();
    await source.close();
    expect(await workspace.dir.read("q.csv")).toBe("id,name\n2,b\n");
    expect(await (await workspace.source(csv)).drain()).toEqual(['{"id":"2","name":"b"}']);
    expect(await workspace.dir.read("q.csv")).toBe("id,name\n");
  });

  it.each([
    ["a detected separator and a line break in a name", 'a;"b\nc";d\n', "1;2;3\n", '{"a":"1","b\\nc":"2","d":"3"}'],
    ["a very long header", `${"name,".repeat(30_000)}end\n`, `${"1,".repeat(30_000)}2\n`, undefined],
  ])("keeps the header of a CSV file with %s", async (_, header, row, json) => {
    await using workspace = await Workspace.create();
    const csv = { ...config, path: "q.csv", format: "csv", csv: { separator: "auto" } } as const;
    for (let run = 0; run < 2; run++) {
      await workspace.dir.write("q.csv", `${run === 0 ? header : await workspace.dir.read("q.csv")}${row}`);
      const source = await workspace.source(csv);
      const [text = ""] = await source.take();
      if (json !== undefined) expect(text).toBe(json);
      expect(Object.values(JSON.parse(text) as object)[0]).toBe("1");
      await source.close();
      expect(await workspace.dir.read("q.csv")).toBe(header);
    }
  });

  it("keeps a header of more than one MiB", async () => {
    await using workspace = await Workspace.create();
    const header = `${"a".repeat(1024 * 1024)},b\n`;
    await workspace.dir.write("q.csv", `${header}1,2\n3,4\n`);
    const source = await workspace.source({ ...config, path: "q.csv", format: "csv" });
    expect([...(await source.take(1)), ...(await source.take(1))]).toHaveLength(2);
    await source.close();
    expect(await workspace.dir.read("q.csv")).toBe(header);
  });

  it.runIf(process.getuid?.() === 0)("keeps mode and owner of the file", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", lines(0, 10));
    await chown(path, 1234, 2345);
    await chmod(path, 0o666);
    for (const count of [6, 4]) {
      const source = await workspace.source(config);
      await (await source.receive(count)).commit();
      await source.close();
      const { mode, uid, gid } = await stat(path);
      expect([mode & 0o7777, uid, gid]).toEqual([0o666, 1234, 2345]);
    }
  });

  it("delivers writes to a descriptor that was opened before the compaction", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", lines(0, 3));
    const source = await workspace.source(config, workspace.context());
    using before = new OpenAppender(path);
    expect(await source.take()).toHaveLength(3);
    expect(await workspace.dir.read("q.txt")).toBe("");
    await workspace.append("q.txt", "second\n");
    before.append("first\n");
    expect([...(await source.take()), ...(await source.take())]).toEqual(["first", "second"]);
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe("");
  });

  it("puts the old file's unacked records before the new file's records", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", lines(0, 6));
    const source = await workspace.source(config, workspace.context());
    using before = new OpenAppender(path);
    expect(await source.take(4)).toHaveLength(4);
    expect(await source.take(1)).toEqual(["line 4"]);
    await workspace.append("q.txt", "new\n");
    before.append("late\n");
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe("line 5\nlate\nnew\n");
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
  });

  it("joins a record that begins in the old file and ends in the new one", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", "1 a b\n");
    const source = await workspace.source(config, workspace.context());
    using before = new OpenAppender(path);
    expect(await source.take()).toEqual(["1 a b"]);
    before.append("2 a");
    await workspace.append("q.txt", " b\n3 a b\n");
    expect(await source.take(1)).toEqual(["2 a b"]);
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe("3 a b\n");
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
  });

  it.each(["stop", "crash"])("keeps a record that spans both files intact after a %s", async (mode) => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", "1 a b\n2");
    const source = await workspace.source(config, workspace.context());
    using before = new OpenAppender(path);
    expect(await source.take()).toEqual(["1 a b"]);
    before.append(" a");
    await workspace.append("q.txt", " b\n3 a b\n");
    if (mode === "stop") await source.close();
    else {
      // Moves the files as they are to another directory, under the id of a process that has exited.
      await mkdir(workspace.dir.file("crashed"));
      for (const name of (await readdir(workspace.dir.path)).filter((one) => one.includes("q.txt")))
        await rename(
          workspace.dir.file(name),
          workspace.dir.file(`crashed/${name.replace(`-${process.pid}-`, "-999999999-")}`),
        );
    }
    const restarted = await workspace.source({ ...config, path: mode === "stop" ? "q.txt" : "crashed/q.txt" });
    expect(await restarted.drain()).toEqual(["2 a b", "3 a b"]);
  });

  it("recovers and removes the files of a killed process", async () => {
    await using workspace = await Workspace.create();
    const exitedProcess = "999999999-1700000000000-00000000-0000-4000-8000-000000000000";
    await workspace.dir.write("q.txt", "a\n");
    await workspace.dir.write(`.q.txt.mqb-cut-${exitedProcess}`, "incomplete");
    await workspace.dir.write(`.q.txt.mqb-cut-${exitedProcess}-6-0-1`, "acked\nleft\n");
    const source = await workspace.source(config);
    expect(await source.drain()).toEqual(["a", "left"]);
    await source.close();
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
  });

  it("continues after a reconnect without reading anything twice", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 6));
    const context = workspace.context({ drain: {} });
    const before = await workspace.source(config, context);
    await (await before.receive(2)).commit();
    const open = await before.receive(2);
    expect(texts(open.batch)).toEqual(["line 2", "line 3"]);
    await before.close();
    expect(await (await workspace.source(config, context)).drain()).toEqual(["line 2", "line 3", "line 4", "line 5"]);
    expect(await workspace.dir.read("q.txt")).toBe("");
  });

  it("delivers no duplicates in one run if compaction fails", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 4));
    const context = workspace.context({ drain: {} });
    const source = await workspace.source(config, context);
    const first = await source.receive(3);
    using faults = new FsFaults();
    faults.rename("EACCES");
    await first.commit();
    expect(await source.drain()).toEqual(["line 3"]);
    await source.close();
    expect(context.log.entries.filter(({ message }) => message.includes("EACCES"))).toHaveLength(1);
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
  });

  it("does not apply the old file's acks to a new file", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 4));
    const source = await workspace.source(config, workspace.context());
    expect(await source.take(3)).toHaveLength(3);
    await rename(workspace.dir.file("q.txt"), workspace.dir.file("q.txt.1"));
    await workspace.dir.write("q.txt", lines(10, 20));
    expect(await source.take()).toEqual(["line 3"]);
    const delivery = await source.receive(100);
    expect(texts(delivery.batch)).toHaveLength(10);
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe(lines(10, 20));
  });

  it("does not replace a symbolic link", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("real.txt", lines(0, 4));
    await symlink("real.txt", workspace.dir.file("q.txt"));
    const source = await workspace.source(config);
    await (await source.receive(2)).commit();
    await source.close();
    expect(await workspace.dir.read("real.txt")).toBe(lines(2, 4));
    expect(
      (await readdir(workspace.dir.path, { withFileTypes: true }))
        .find(({ name }) => name === "q.txt")
        ?.isSymbolicLink(),
    ).toBe(true);
  });

  it("lets a sink of the same process append meanwhile", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", lines(0, 4));
    const scope = workspace.context().scope;
    const source = await workspace.source(config, workspace.context({ scope }));
    const sink = await workspace.sink({ path: "q.txt", format: "raw" }, workspace.context({ scope, side: "output" }));
    expect(await source.take(3)).toHaveLength(3);
    await sink.send(new Message("line 4"));
    expect(await workspace.dir.read("q.txt")).toBe(lines(3, 5));
    expect([...(await source.take(1)), ...(await source.take(1))]).toEqual(["line 3", "line 4"]);
  });
});

describe("subscriptions with delete: true", () => {
  it("remove a record only when all have acked it, and retain earlier records", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", "before\n");
    const { scope, clock } = workspace.context();
    const subscribe = { ...config, mode: "subscribe" } as const;
    const one = await workspace.source(subscribe, workspace.context({ scope, clock }));
    const other = await workspace.source(subscribe, workspace.context({ scope, clock }));
    await workspace.append("q.txt", lines(0, 3));
    expect(await one.take()).toHaveLength(3);
    expect(await workspace.dir.read("q.txt")).toBe(`before\n${lines(0, 3)}`);
    expect(await other.take(2)).toEqual(["line 0", "line 1"]);
    expect(await workspace.dir.read("q.txt")).toBe(`before\n${lines(2, 3)}`);
    await workspace.append("q.txt", "next\n");
    expect([...(await other.take(1)), ...(await other.take(1))]).toEqual(["line 2", "next"]);
    expect(await one.take()).toEqual(["next"]);
    expect(await workspace.dir.read("q.txt")).toBe("before\n");
  });
});
