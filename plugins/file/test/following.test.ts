import * as fs from "node:fs";
import { gzipSync } from "node:zlib";
import { ACK, Message, NACK } from "@mqb/core/plugin";
import { disposeSession } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { ChunkPool } from "../src/source/follow/chunk-pool.ts";
import { RegularInput } from "../src/source/follow/regular-input.ts";
import { FollowingRoute } from "./following-route.ts";
import { lines, texts, Workspace } from "./support.ts";

const folder = () => FollowingRoute.create({ path: "in/", infer_format: true });
const linesOf = (text: string): string[] => text.trimEnd().split("\n");

async function parquetOf(...rows: string[]): Promise<Buffer> {
  await using workspace = await Workspace.create();
  const sink = await workspace.sink({ path: "rows.parquet", format: "parquet" });
  await sink.send(...rows.map((row) => new Message(row)));
  await sink.close();
  return fs.readFileSync(workspace.dir.file("rows.parquet"));
}

/** Gives a file a modification time after the first start, which the clock of the file system may not have reached. */
function touchLater(path: string): void {
  const later = new Date(Date.now() + 1000);
  fs.utimesSync(path, later, later);
}

describe("drains with a position", () => {
  it.each([
    ["lines", "a.log", ["a\nb\n", "c\n", ""], [["a", "b"], ["c"], []]],
    ["CSV", "a.csv", ["a;b\n", "1;2\n", '3;"x\ny"\n'], [[], ['{"a":"1","b":"2"}'], ['{"a":"3","b":"x\\ny"}']]],
    ["an export without a final delimiter", "a.csv", ["a\r\n1", "\r\n2\r\n"], [['{"a":"1"}'], ['{"a":"2"}']]],
    ["a line that was taken for complete", "a.log", ["a\nb", "", "c\n"], [["a", "b"], [], ["bc"]]],
    ["compressed lines", "a.log.gz", ["a\nb", "c\n", "d\n"].map((text) => gzipSync(text)), [["a", "b"], ["bc"], ["d"]]],
    ["JSON objects", "a.json", ['{"a":1}', '{"a":2}'], [['{"a":1}'], ['{"a":2}']]],
  ])("deliver what was appended between them: %s", async (_case, name, appends, expected) => {
    const route = await folder();
    const runs: string[][] = [];
    for (const contents of appends) {
      route.append(`in/${name}`, contents);
      await route.drain();
      runs.push(route.delivered.splice(0));
    }

    expect(runs).toEqual(expected);
  });

  it.each([
    ["a.log", "a\nb\n", "a\nx\nc\n", ["a", "x", "c"]],
    ["a.log", "a\nb\n", "a\n", ["a"]],
    ["a.json", "[1,2]", "[1,2,3]", ["1", "2", "3"]],
  ])("read %s again that was rewritten from %j to %j", async (name, before, after, expected) => {
    const route = await folder();
    route.append(`in/${name}`, before);
    await route.drain();
    route.delivered.length = 0;

    fs.writeFileSync(route.path(`in/${name}`), after);
    await route.drain();
    expect(route.delivered).toEqual(expected);
    expect(route.warnings).toEqual([expect.stringContaining("was truncated or rewritten")]);
    expect(route.losses).toEqual([]);
  });

  it.each(["a.txt", "a.json", "a.parquet"])("continue after the acknowledged part of a batch of %s", async (name) => {
    await using workspace = await Workspace.create();
    const rows = ['{"a":1}', '{"a":2}', '{"a":3}'];
    const contents = { "a.txt": rows.join("\n"), "a.json": `[${rows}]`, "a.parquet": await parquetOf(...rows) };
    await workspace.dir.write(name, contents[name as keyof typeof contents]);
    const { openStore } = workspace.context();
    const config = { path: "a.*", infer_format: true, group_id: "g", checkpoint_store: "memory:positions" };
    const open = () => workspace.source(config, workspace.context({ drain: {}, openStore }));

    const first = await open();
    await (await first.receive(2)).commit([ACK, NACK]);
    await first.close();
    expect(await (await open()).drain()).toEqual(rows.slice(1));
  });

  it.each([
    ["the failed record was repaired", "a\nB\nc\n", ["B", "c"]],
    ["an acknowledged one has changed", "A\nb\nc\n", ["A", "b", "c"]],
  ])("compare only the acknowledged bytes: %s", async (_case, contents, expected) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.txt", "a\nb\nc\n");
    const { openStore } = workspace.context();
    const config = { path: "a.txt", format: "raw", group_id: "g", checkpoint_store: "memory:positions" } as const;
    const open = () => workspace.source(config, workspace.context({ drain: {}, openStore }));
    const first = await open();
    await (await first.receive()).commit([ACK, NACK, NACK]);
    await first.close();

    await workspace.dir.write("a.txt", contents);
    expect(await (await open()).drain()).toEqual(expected);
  });

  it("leave what is appended to a file of a folder during its turn to the next one", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("a.txt", "a\nb");
    const { openStore } = workspace.context();
    const config = { path: "*.txt", format: "raw", group_id: "g", checkpoint_store: "memory:positions" } as const;
    const context = workspace.context({ drain: {}, openStore });
    const first = await workspace.source(config, context);
    expect(await first.take()).toEqual(["a"]);

    fs.appendFileSync(path, "c\n");
    fs.utimesSync(path, 1, 1);
    expect(await first.drain()).toEqual([]);
    await context.clock.advance(1000);
    await first.close();

    const second = await workspace.source(config, workspace.context({ drain: {}, openStore }));
    expect(await second.drain()).toEqual(["bc"]);
  });

  it("warn about a known file that is gone", async () => {
    const route = await folder();
    route.append("in/a.log", "a\n");
    await route.drain();

    fs.rmSync(route.path("in/a.log"));
    await route.drain();
    await route.drain();
    expect(route.warnings).toEqual([expect.stringMatching(/^in\/a\.log is gone.*the first 1 record/)]);
    expect(route.losses).toEqual([]);
  });

  it("report the loss of a file that is gone before its records were acknowledged", async () => {
    await using workspace = await Workspace.create();
    fs.mkdirSync(workspace.dir.file("in"));
    const path = await workspace.dir.write("in/a.log", "a\nb\n");
    const options = { path: "in/", format: "raw", group_id: "g", checkpoint_store: "memory:positions" } as const;
    const firstRun = workspace.context({ drain: {} });
    const first = await workspace.source(options, firstRun);
    expect(await first.take(1)).toEqual(["a"]);
    await first.close();
    await disposeSession(firstRun.session);

    fs.rmSync(path);
    const losses: unknown[] = [];
    const context = workspace.context({
      drain: {},
      openStore: firstRun.openStore,
      reportDropped: (_, error) => void losses.push(error),
    });
    expect(await (await workspace.source(options, context)).drain()).toEqual([]);
    expect(losses).toMatchObject([{ code: "MQB_FILE_RECORDS_LOST" }]);
  });

  it.each(["link.txt", "b.part"])("fail at %s, which a continuous route skips", async (name) => {
    const route = await folder();
    if (name === "link.txt") fs.symlinkSync("missing", route.path("in/link.txt"));
    else route.append("in/b.part", "b\n");
    await expect(route.drain()).rejects.toThrow(name);
    await route.stop();

    await route.start();
    route.append("in/a.txt", "a\n");
    await route.wait(5);
    expect(route.delivered).toEqual(["a"]);
    expect(route.warnings.filter((warning) => warning.includes(name))).toHaveLength(1);
  });
});

describe("a last line without a line break", () => {
  it.each([
    ["export.csv", "n\n1\n2", '{"n":"2"}'],
    ["export.txt", "1\n2", "2"],
  ])("of %s is delivered after ten quiet seconds", async (name, contents, last) => {
    const route = await folder();
    route.append(`in/${name}`, contents);
    await route.start();

    await route.wait(5);
    expect(route.delivered).toHaveLength(1);
    await route.wait(6);
    expect(route.delivered[1]).toBe(last);
  });

  it("is withheld in a file that has grown, also after a restart", async () => {
    const route = await folder();
    route.append("in/a.txt", "a\n");
    await route.start();
    route.append("in/a.txt", "b\nc");
    await route.wait(20);

    await route.stop();
    await route.start();
    await route.wait(20);
    expect(route.delivered).toEqual(["a", "b"]);
  });

  it.each(["deleted", "rotated"])("of a log is delivered when that is %s", async (event) => {
    const route = await folder();
    route.append("in/a.log", "a\nb");
    await route.start();

    if (event === "deleted") fs.rmSync(route.path("in/a.log"));
    else route.rename("in/a.log", "in/a.log.1");
    await route.wait(12);
    expect(route.delivered).toEqual(["a", "b"]);
  });

  it("is delivered again in full if it continues", async () => {
    const route = await folder();
    route.append("in/a.txt", "a\nb");
    await route.start();
    await route.wait(11);

    route.append("in/a.txt", "c\nd\n");
    await route.wait(1);
    expect(route.delivered).toEqual(["a", "b", "bc", "d"]);
    expect(route.warnings).toEqual([expect.stringContaining("delivered again in full")]);
  });
});

describe("a followed folder", () => {
  it("reads an upload once it has a known extension", async () => {
    const route = await folder();
    route.append("in/b.txt.part", "b\n");
    await route.start();
    await route.wait(4);

    route.rename("in/b.txt.part", "in/b.txt");
    await route.wait(1);
    expect(route.delivered).toEqual(["b"]);
  });

  it("waits for the footer of a Parquet file", async () => {
    const route = await folder();
    const bytes = await parquetOf('{"a":1}');
    route.append("in/a.parquet", bytes.subarray(0, 20));
    await route.start();
    await route.wait(3);

    route.append("in/a.parquet", bytes.subarray(20));
    await route.wait(1);
    expect(route.delivered).toEqual(['{"a":1}']);
  });

  it("unwraps a JSON document that it has seen whole", async () => {
    const route = await FollowingRoute.create({ path: "in/", infer_format: true, records_at: "auto" });
    route.append("in/a.json", '{"Records":[{"a":1},{"a":2}]}');
    await route.start();
    await route.wait(3);
    expect(route.delivered).toEqual(['{"a":1}', '{"a":2}']);
  });

  it("gives each CSV file its own header, also after a rotation and a restart", async () => {
    const route = await folder();
    route.append("in/a.csv", "x,y\n1,2\n");
    await route.start();
    await route.stop();

    route.append("in/a.csv", "3,4\n");
    route.rename("in/a.csv", "in/a.csv.1");
    route.append("in/a.csv", "y,x\n6,5\n");
    await route.start();
    expect(route.delivered).toEqual(['{"x":"1","y":"2"}', '{"x":"3","y":"4"}', '{"y":"6","x":"5"}']);
  });

  it("does not continue a file that had only a header in another with that header", async () => {
    const route = await folder();
    route.append("in/a.csv", "n\n");
    await route.drain();

    fs.rmSync(route.path("in/a.csv"));
    route.append("in/b.csv", "n\n1\n");
    await route.drain();
    expect(route.delivered).toEqual(['{"n":"1"}']);
  });

  it.runIf(process.platform === "linux")("reads more files than it may open, and closes idle ones", async () => {
    const route = await folder();
    const openFiles = () =>
      fs.readdirSync("/proc/self/fd").filter((fd) => {
        try {
          return fs.readlinkSync(`/proc/self/fd/${fd}`).startsWith(route.dir.path);
        } catch {
          return false;
        }
      });
    for (let n = 0; n < 300; n++) {
      route.append(`in/${n}.log`, `${n}\n`);
      // A file that was modified a moment ago is opened at each scan.
      fs.utimesSync(route.path(`in/${n}.log`), 1, 1);
    }
    await route.start();
    expect(new Set(route.delivered).size).toBe(300);
    expect(openFiles()).toHaveLength(256);

    await route.skip(301);
    expect(openFiles()).toHaveLength(0);
    route.append("in/7.log", "more\n");
    await route.wait(1);
    expect(route.delivered.slice(300)).toEqual(["more"]);
  });

  it("numbers the records of each file, in an epoch of its own", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("a.log", "a\n");
    await workspace.dir.write("b.log", "b\n");
    const config = { path: "*.log", format: "raw", source_metadata: true } as const;
    const source = await workspace.source({ ...config, group_id: "g", checkpoint_store: "memory:positions" });

    const [a, b] = [(await source.receive()).batch, (await source.receive()).batch];
    expect([texts(a), texts(b)]).toEqual([["a"], ["b"]]);
    expect(b.metadata(0).get("mqb.src.file_path")).toBe("b.log");
    expect(b.metadata(0).get("mqb.src.file_record")).toBe("0");
    expect(b.metadata(0).get("mqb.src.file_epoch")).not.toBe(a.metadata(0).get("mqb.src.file_epoch"));
  });
});

describe.each(["in/app.log", "in/app*.log"])("the neighbors of %s", (path) => {
  async function start() {
    const route = await FollowingRoute.create({ path, format: "raw" });
    route.append("in/app.log", lines(0, 10));
    await route.start();
    return route;
  }

  it("include a copy in progress, which is not read from its start", async () => {
    const route = await start();
    route.append("in/app.log.1", lines(0, 5));
    touchLater(route.path("in/app.log.1"));
    await route.wait(3);

    route.append("in/app.log.1", lines(5, 12));
    fs.writeFileSync(route.path("in/app.log"), lines(12, 14));
    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 14)));
  });

  it("include a copy that lacks the lines that were written before the truncation", async () => {
    const route = await start();
    fs.copyFileSync(route.path("in/app.log"), route.path("in/app.log.1"));
    touchLater(route.path("in/app.log.1"));
    route.append("in/app.log", lines(10, 12));
    await route.wait(1);

    fs.writeFileSync(route.path("in/app.log"), lines(12, 14));
    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 14)));
  });

  it("include a copy that comes to its turn before the truncation is noticed", async () => {
    const route = await start();
    fs.copyFileSync(route.path("in/app.log"), route.path("in/app.log.1"));
    touchLater(route.path("in/app.log.1"));
    await route.wait(1);

    // A write through another name causes no watch event for the log.
    fs.linkSync(route.path("in/app.log"), route.path("other/app.log"));
    fs.writeFileSync(route.path("other/app.log"), lines(10, 12));
    touchLater(route.path("in/app.log.1"));
    await route.wait(0);
    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 12)));
  });

  it("include a copy that is compressed before the truncation is noticed", async () => {
    const route = await start();
    fs.copyFileSync(route.path("in/app.log"), route.path("in/app.log.1"));
    touchLater(route.path("in/app.log.1"));
    await route.wait(1);

    fs.writeFileSync(route.path("in/app.log"), lines(10, 12));
    route.append("in/app.log.1.gz", gzipSync(lines(0, 10)));
    fs.rmSync(route.path("in/app.log.1"));
    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 12)));
  });

  it("include the archive of a log that expires during an outage, which is not read again", async () => {
    const route = await start();
    await route.disconnect();
    route.append("in/app.log", lines(10, 12));
    route.append("in/app.log.1.gz", gzipSync(lines(0, 12)));
    touchLater(route.path("in/app.log.1.gz"));
    fs.rmSync(route.path("in/app.log"));
    await route.wait(2);
    fs.rmSync(route.path("in/app.log.1.gz"));
    await route.wait(2);

    await route.start();
    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 12)));
  });

  it("include the compressed form of an old rotation, which is not read while it is being written", async () => {
    const route = await start();
    route.append("in/app.log.1", "old\n");
    fs.utimesSync(route.path("in/app.log.1"), 1, 1);
    route.append("in/app.log.1.gz", gzipSync("old\n"));
    touchLater(route.path("in/app.log.1.gz"));

    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 10)));
  });

  it.runIf(process.getuid?.() === 0)("are not read if another user owns them in a shared folder", async () => {
    const route = await start();
    fs.chmodSync(route.dir.file("in"), 0o1777);
    route.append("in/app.log.1", "forged\n");
    fs.chownSync(route.path("in/app.log.1"), 1234, 1234);
    touchLater(route.path("in/app.log.1"));

    await route.wait(10);
    expect(route.delivered).toEqual(linesOf(lines(0, 10)));
  });
});

it.each([
  ["another log with the same banner", "shop-debug.log", "starting\nsecret\n", touchLater, []],
  ["another log with the same first batch", "shop.log.2", "starting\nother contents\n", touchLater, ["one\n"]],
  ["an old rotation", "shop.log.1", "starting\nold\n", (path: string) => fs.utimesSync(path, 1, 1), ["one more\n"]],
])("does not continue a truncated log in %s", async (_case, neighbor, contents, touch, appends) => {
  const route = await FollowingRoute.create({ path: "shop.log", format: "raw" });
  route.append("shop.log", "starting\n");
  await route.start();
  for (const text of appends) route.append("shop.log", text);
  await route.wait(1);

  route.append(neighbor, contents);
  touch(route.path(neighbor));
  fs.writeFileSync(route.path("shop.log"), "new\n");
  await route.wait(10);
  expect(route.warnings).toEqual([expect.stringContaining("shop.log was truncated")]);
  expect(route.delivered).not.toContain("secret");
  expect(route.delivered).not.toContain("old");
});

it("does not read beyond the size that an empty file had when its turn began", async () => {
  await using workspace = await Workspace.create();
  const input = new RegularInput();
  input.fd = fs.openSync(await workspace.dir.write("copy", "written since\n"), "r");

  const chunks = await input.readFrom(0, new ChunkPool({ left: 0 }));
  expect(await chunks.next()).toBe("end");
  await input.close();
});

it("does not take the rotations of another numbered log for its own", async () => {
  const route = await FollowingRoute.create({ path: "worker-1.log", format: "raw" });
  route.append("worker-1.log", "mine\n");
  await route.start();

  route.rename("worker-1.log", "worker-1.log.1");
  route.append("worker-2.log.1", "other\n");
  touchLater(route.path("worker-2.log.1"));
  await route.wait(10);
  expect(route.delivered).toEqual(["mine"]);
});

it("reads a dated log of a pattern that was created and compressed during a stop", async () => {
  const route = await FollowingRoute.create({ path: "app-*.log", format: "raw" });
  route.append("app-01.log", "1\n");
  await route.drain();

  fs.rmSync(route.path("app-01.log"));
  route.append("app-01.log.gz", gzipSync("1\n2\n"));
  route.append("app-02.log.gz", gzipSync("3\n"));
  touchLater(route.path("app-02.log.gz"));
  route.append("app-03.log", "4\n");
  await route.drain();
  expect(route.delivered).toEqual(["1", "2", "3", "4"]);
});
