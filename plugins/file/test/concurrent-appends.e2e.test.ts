import { execFile } from "node:child_process";
import { readdir } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { type Clock, systemClock } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { IDLE_MS } from "../src/source/file-swap.ts";
import { lines, OpenAppender, Workspace } from "./support.ts";

const writer = fileURLToPath(new URL("fixtures/append-lines.mjs", import.meta.url));
const config = { path: "q.txt", format: "raw", mode: "consume", delete: true } as const;
const COUNT = 6000;

function appending(path: string, from: number, to: number): Promise<unknown> {
  return promisify(execFile)(process.execPath, [writer, path, String(from), String(to)]);
}

describe("a source that deletes while another program appends", () => {
  it.each([
    ["one record", 1],
    ["some", 7],
    ["many", 1000],
  ])("loses nothing, acking %s at a time", async (_, max) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", "");
    const context = workspace.context({ clock: systemClock as never });
    const source = await workspace.source(config, context);
    const written = appending(workspace.dir.file("q.txt"), 0, COUNT);
    const received: string[] = [];
    while (received.length < COUNT) received.push(...(await source.take(max)));
    await written;
    await source.close();
    expect(new Set(received)).toEqual(new Set(lines(0, COUNT).trimEnd().split("\n")));
    expect(received).toHaveLength(COUNT);
    expect(await workspace.dir.read("q.txt")).toBe("");
    expect(await readdir(workspace.dir.path)).toEqual(["q.txt"]);
  });

  it("recovers late writes to the old file", async () => {
    await using workspace = await Workspace.create();
    const path = await workspace.dir.write("q.txt", "first\n");
    // The old file is watched for only two seconds, so the source polls freely while the test controls the time.
    let now = 0;
    const clock: Clock = { now: () => now, monotonic: () => now, timer: (_, fn) => systemClock.timer(10, fn) };
    const source = await workspace.source(config, workspace.context({ clock: clock as never }));
    using before = new OpenAppender(path);
    expect(await source.take()).toEqual(["first"]);
    now += IDLE_MS;
    await workspace.append("q.txt", "second\n");
    expect(await source.take()).toEqual(["second"]);
    now += IDLE_MS;
    before.append("late\n");
    expect(await source.take()).toEqual(["late"]);
    before.append("at the end\n");
    await source.close();
    expect(await workspace.dir.read("q.txt")).toBe("at the end\n");
  });

  it("loses nothing over many runs, each with a record that it does not ack", async () => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("q.txt", "");
    let writing = true;
    const written = appending(workspace.dir.file("q.txt"), 0, COUNT).finally(() => {
      writing = false;
    });
    const received = new Set<string>();
    let hasMore = true;
    while (hasMore) {
      hasMore = writing;
      const source = await workspace.source(config, workspace.context({ clock: systemClock as never, drain: {} }));
      for (let remaining = 20; remaining > 0; remaining--) {
        const records = await source.take(50);
        if (records.length === 0) break;
        for (const record of records) received.add(record);
        hasMore = true;
      }
      await source.receive(10);
      await source.close();
    }
    await written;
    expect(received.size).toBe(COUNT);
    expect(await workspace.dir.read("q.txt")).toBe("");
  });
});
