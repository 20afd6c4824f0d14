import { readdir, stat, utimes } from "node:fs/promises";
import { codeOf, Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { FsFaults } from "./fs-faults.ts";
import { Workspace } from "./support.ts";

const config = { path: "parts", format: "raw", name_by: "source_position" } as const;
const TOPIC = "file-in.txt-";

function at(record: number, text = `r${record}`): Message {
  return new Message(
    text,
    new Map([
      ["mqb.src.file_path", "in.txt"],
      ["mqb.src.file_record", `${record}`],
    ]),
  );
}

/** Names of the parts without their topic: `first-last.extension`. */
async function parts(workspace: Workspace): Promise<string[]> {
  const names = await readdir(workspace.dir.file("parts"));
  return names.sort().map((name) => {
    expect(name).toMatch(new RegExp(`^part-${TOPIC}[0-9a-f]{16}-0{10}-\\d{20}-\\d{20}\\.`));
    const [start, end, extension] = /-(\d{20})-(\d{20})\.(.+)$/.exec(name)!.slice(1) as [string, string, string];
    return `${Number(start)}-${Number(end)}.${extension}`;
  });
}

describe("a sink of part files", () => {
  it("writes each run of positions into a file of its own", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink(config);
    expect(await sink.send(at(0), at(1), at(5), at(2))).toBeUndefined();
    expect(await parts(workspace)).toEqual(["0-2.bin", "5-5.bin"]);
    const [first] = (await readdir(workspace.dir.file("parts"))).sort();
    expect(await workspace.dir.read(`parts/${first}`)).toBe("r0\nr1\nr2\n");
  });

  it("skips written positions regardless of batch boundaries", async () => {
    await using workspace = await Workspace.create();
    await (await workspace.sink(config)).send(at(0), at(1), at(2));
    const restarted = await workspace.sink(config);
    await restarted.send(at(1), at(2), at(3));
    await restarted.send(at(2), at(3), at(4));
    expect(await parts(workspace)).toEqual(["0-2.bin", "3-3.bin", "4-4.bin"]);
  });

  it("counts skipped records and warns once", async () => {
    await using workspace = await Workspace.create();
    await (await workspace.sink(config)).send(at(0), at(1), at(2));
    const context = workspace.context({ side: "output" });
    const restarted = await workspace.sink(config, context);
    await restarted.send(at(1, "other"), at(3));
    await restarted.send(at(2, "other"), at(0, "other"));
    expect(restarted.publisher.status!().details).toEqual({ duplicates: 3 });
    const warnings = context.log.entries.filter(({ level }) => level === "warn");
    expect(warnings.map(({ message }) => message)).toEqual([expect.stringContaining("are skipped")]);
  });

  it("fails the route if a name is too long for the file system", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink(config);
    const metadata = new Map([
      ["mqb.src.kafka_topic", "t".repeat(249)],
      ["mqb.src.kafka_partition", "0"],
      ["mqb.src.kafka_offset", "1"],
    ]);
    const [outcome] = (await sink.send(new Message("a", metadata)))!;
    expect(outcome).toMatchObject({
      type: "failed",
      error: { code: "MQB_FILE_NOT_WRITABLE", kind: "config" },
    });
  });

  it("does not overwrite an existing part", async () => {
    await using workspace = await Workspace.create();
    const [one, other] = [await workspace.sink(config), await workspace.sink(config)];
    await one.send(at(0, "first"));
    const listed = await other.send(at(0, "second"));
    expect(listed).toEqual([{ type: "deduplicated" }]);
    const [name] = await readdir(workspace.dir.file("parts"));
    expect(await workspace.dir.read(`parts/${name}`)).toBe("first\n");
    expect(await parts(workspace)).toHaveLength(1);
  });

  it.each([
    ["normal", "none", "jsonl"],
    ["json", "gzip", "jsonl.gz"],
    ["raw", "zstd", "bin.zst"],
    ["text", "lz4", "jsonl.lz4"],
  ] as const)("of %s in %s has the extension %s", async (format, compression, extension) => {
    await using workspace = await Workspace.create();
    await (await workspace.sink({ ...config, format, compression })).send(at(0));
    expect(await parts(workspace)).toEqual([`0-0.${extension}`]);
  });

  it("fails messages without a position, and only them", async () => {
    await using workspace = await Workspace.create();
    const outcomes = await (await workspace.sink(config)).send(at(0), new Message("x"), at(1));
    expect(outcomes?.map((one) => (one.type === "failed" ? codeOf(one.error) : one.type))).toEqual([
      "accepted",
      "MQB_FORMATS_POSITION_MISSING",
      "accepted",
    ]);
    expect(await parts(workspace)).toEqual(["0-1.bin"]);
  });

  it("fails another message at the same position, and stores an exact copy once", async () => {
    await using workspace = await Workspace.create();
    expect(await (await workspace.sink(config)).send(at(0, "a"), at(0, "b"), at(0, "a"))).toMatchObject([
      { type: "accepted" },
      { type: "failed", error: { kind: "permanent" } },
      { type: "accepted" },
    ]);
  });

  it("fails the batch when its names cannot be made durable, and writes nothing twice after that", async () => {
    await using workspace = await Workspace.create();
    const sink = await workspace.sink(config);
    {
      using faults = new FsFaults();
      faults.syncDirectory("EIO", workspace.dir.file("parts"));
      const outcomes = await sink.send(at(0), at(1));
      expect(outcomes?.map(({ type }) => type)).toEqual(["failed", "failed"]);
    }
    expect(await sink.send(at(0), at(1))).toBeUndefined();
    expect(await parts(workspace)).toEqual(["0-1.bin"]);
  });

  it("removes its staging files and stale ones of other processes", async () => {
    await using workspace = await Workspace.create();
    await (await workspace.sink(config)).send(at(0));
    const now = workspace.context().clock.now() / 1000;
    for (const [name, age] of [
      ["old", 61],
      ["young", 59],
    ] as const) {
      await workspace.dir.write(`parts/.stage-${name}`, "");
      await utimes(workspace.dir.file("parts", `.stage-${name}`), now - age, now - age);
    }
    await workspace.sink(config);
    expect((await readdir(workspace.dir.file("parts"))).filter((name) => name.startsWith("."))).toEqual([
      ".stage-young",
    ]);
  });

  it("rejects an existing file as its directory", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("parts", "");
    await expect(workspace.sink(config)).rejects.toMatchObject({
      kind: "config",
      message: expect.stringContaining("Failed to create part-file sink directory"),
    });
    expect((await stat(workspace.dir.file("parts"))).isFile()).toBe(true);
  });

  it("separates the runs of sources with an epoch", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("in.txt", "a\n");
    const group = {
      path: "in.txt",
      format: "raw",
      mode: "group_subscribe",
      group_id: "g",
      source_metadata: true,
    } as const;
    const sink = await workspace.sink(config);
    for (const text of ["", "b\n"]) {
      await workspace.append("in.txt", text);
      const context = workspace.context({ drain: {} });
      await context.clock.advance(text === "" ? 0 : 5000);
      const source = await workspace.source(group, context);
      const delivery = await source.receive();
      expect(await sink.publisher.send(delivery.batch, new AbortController().signal)).toBeUndefined();
      await delivery.commit();
      await source.close();
    }
    expect(await readdir(workspace.dir.file("parts"))).toHaveLength(2);
  });
});
