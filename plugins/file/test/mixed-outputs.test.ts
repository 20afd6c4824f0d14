import { gzipSync } from "node:zlib";
import { Message } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import type { FileOptions } from "../src/config.ts";
import { Workspace } from "./support.ts";

describe("an output to a file with different settings", () => {
  it.each<[string, string | Buffer, Partial<FileOptions>]>([
    ["gzip after text", "a\nb\n", { compression: "gzip" }],
    ["zstd after gzip", gzipSync("a\n"), { compression: "zstd" }],
    ["lz4 after unknown binary data", "\x01\x02\x03\x04\x05", { compression: "lz4" }],
    ["envelopes after gzip", gzipSync("a\n"), { format: "normal" }],
    ["rows after gzip", gzipSync("a\n"), { format: "csv" }],
  ])("is rejected: %s", async (_, content, options) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("out", content);
    const opening = workspace.sink({ path: "out", format: "raw", ...options });
    await expect(opening).rejects.toMatchObject({ code: "MQB_FILE_CANNOT_APPEND", kind: "config" });
    expect(await workspace.dir.read("out")).toBe(content.toString());
  });

  it.each<[string, Buffer, Partial<FileOptions>]>([
    ["the same codec", gzipSync("a\n"), { compression: "gzip" }],
    ["padding", Buffer.alloc(100), { compression: "zstd" }],
    ["a skippable frame", Buffer.from([0x53, 0x2a, 0x4d, 0x18, 0, 0, 0, 0]), { compression: "lz4" }],
    ["raw payloads that are compressed themselves", Buffer.concat([gzipSync("a"), Buffer.from("\n")]), {}],
    ["an empty file", Buffer.alloc(0), { compression: "gzip" }],
  ])("is opened over %s", async (_, content, options) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("out", content);
    const sink = await workspace.sink({ path: "out", format: "raw", ...options });
    expect(await sink.send(new Message("b"))).toBeUndefined();
  });

  it.each<[string, FileOptions, FileOptions]>([
    ["format", { path: "out", format: "raw" }, { path: "out", format: "normal" }],
    ["delimiter", { path: "out" }, { path: "out", delimiter: "|" }],
    ["compression", { path: "out" }, { path: "out", compression: "zstd" }],
    ["dialect", { path: "out", format: "csv" }, { path: "out", format: "csv", csv: { separator: ";" } }],
  ])("that another route writes to in another %s is rejected", async (_, one, other) => {
    await using workspace = await Workspace.create();
    const { scope } = workspace.context();
    const first = await workspace.sink(one, workspace.context({ scope, side: "output" }));
    await expect(workspace.sink(other, workspace.context({ scope, side: "output" }))).rejects.toMatchObject({
      code: "MQB_INVALID_CONFIG",
      kind: "config",
    });
    await workspace.sink(one, workspace.context({ scope, side: "output" }));
    expect(await first.send(new Message('{"a":1}'))).toBeUndefined();
  });

  it.each<[FileOptions, string, string]>([
    [{ path: "out", format: "csv" }, "a,b", "a,b\n1,2\n1,2\n"],
    [{ path: "out", format: "csv" }, "a,b\n1,10", "a,b\n1,10\n1,2\n1,2\n"],
    [{ path: "out", format: "csv" }, "a,b\n1,10\n", "a,b\n1,10\n1,2\n1,2\n"],
    [{ path: "out", format: "raw", delimiter: "||" }, "{}|", '{}||{"a":1,"b":2}||{"a":1,"b":2}||'],
  ])("%o continues %j with a new record", async (config, before, after) => {
    await using workspace = await Workspace.create();
    await workspace.dir.write("out", before);
    const context = workspace.context({ side: "output" });
    const sink = await workspace.sink(config, context);
    for (let count = 0; count < 2; count++) await sink.send(new Message('{"a":1,"b":2}'));

    expect(await workspace.dir.read("out")).toBe(after);
    expect(context.log.at("warn")).toEqual([]);
  });
});
