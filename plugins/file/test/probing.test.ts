import { readdirSync } from "node:fs";
import { link, mkdir, symlink, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import type { Side } from "@mqb/core/plugin";
import type { ProbeResult } from "@mqb/sdk/commands";
import { describe, expect, it } from "vitest";
import { type FileOptions, fileConfig } from "../src/config.ts";
import { file } from "../src/index.ts";
import { Workspace } from "./support.ts";

async function probe(workspace: Workspace, side: Side, config: FileOptions): Promise<readonly ProbeResult[]> {
  return await file.commands!.probe!(fileConfig.parse(config), workspace.context({ side, path: `${side}.file` }));
}

const failed = (results: readonly ProbeResult[]): string[] =>
  results.filter((result) => !result.ok).map(({ check, detail }) => `${check}: ${detail}`);

describe("a probe of a source", () => {
  it("passes for a readable file", async () => {
    await using workspace = await Workspace.create();
    await workspace.append("in.jsonl", "{}\n");
    const results = await probe(workspace, "input", { path: "in.jsonl" });
    expect(failed(results)).toEqual([]);
    expect(results.map((result) => result.check)).toEqual(["exists", "readable", "codec"]);
  });

  it("reports a missing file without creating it", async () => {
    await using workspace = await Workspace.create();
    expect(failed(await probe(workspace, "input", { path: "no.jsonl" }))).toEqual([
      "exists: there is no file no.jsonl",
    ]);
    expect(readdirSync(workspace.dir.path)).toEqual([]);
  });

  it("reports a directory", async () => {
    await using workspace = await Workspace.create();
    await mkdir(workspace.dir.file("in"));
    expect(failed(await probe(workspace, "input", { path: "in" }))).toEqual(["exists: no files were found for in"]);
  });

  it("detects a compression mismatch", async () => {
    await using workspace = await Workspace.create();
    await writeFile(workspace.dir.file("in.gz"), gzipSync("a\n"));
    await writeFile(workspace.dir.file("in.txt"), "a\n");
    const plain = await probe(workspace, "input", { path: "in.gz" });
    expect(failed(plain)).toEqual(["codec: it is compressed with gzip"]);
    expect(plain.at(-1)!.hint).toBe("set compression: gzip");
    expect(failed(await probe(workspace, "input", { path: "in.txt", compression: "gzip" }))).toEqual([
      "codec: it is not compressed",
    ]);
    expect(failed(await probe(workspace, "input", { path: "in.gz", compression: "gzip" }))).toEqual([]);
  });

  it.runIf(process.getuid?.() !== 0)("reports an unreadable file", async () => {
    await using workspace = await Workspace.create();
    await writeFile(workspace.dir.file("in.txt"), "a\n", { mode: 0o000 });
    expect(failed(await probe(workspace, "input", { path: "in.txt" }))[0]).toMatch(
      /^readable: .*in.txt is not readable/,
    );
  });

  it("checks that a group's position can be stored", async () => {
    await using workspace = await Workspace.create();
    await workspace.append("in.jsonl", "{}\n");
    const results = await probe(workspace, "input", { path: "in.jsonl", mode: "group_subscribe", group_id: "g" });
    expect(results.map((result) => result.detail)).toContain(`${workspace.dir.path} is writable`);
    expect(readdirSync(workspace.dir.path)).toEqual(["in.jsonl"]);
  });
});

describe("a probe of a sink", () => {
  it("passes for a missing file and directories without creating them", async () => {
    await using workspace = await Workspace.create();
    const results = await probe(workspace, "output", { path: "a/b/out.jsonl" });
    expect(failed(results)).toEqual([]);
    expect(results.map((result) => result.check)).toEqual(["exists", "writable", "space"]);
    expect(readdirSync(workspace.dir.path)).toEqual([]);
  });

  it("reports a directory instead of a file, and a file instead of a part directory", async () => {
    await using workspace = await Workspace.create();
    await mkdir(workspace.dir.file("folder"));
    await workspace.append("file", "");
    expect(failed(await probe(workspace, "output", { path: "folder" }))).toEqual([
      "exists: folder is a directory, not a file",
    ]);
    expect(failed(await probe(workspace, "output", { path: "file", name_by: "source_position" }))).toEqual([
      "exists: file is not a directory for part files",
    ]);
  });
});

describe("the identity of a file", () => {
  const identity = async (workspace: Workspace, side: Side, path: string): Promise<string | undefined> =>
    (await probe(workspace, side, { path })).find((result) => result.identity !== undefined)?.identity;

  it("is the same for a source and a sink, through links too", async () => {
    await using workspace = await Workspace.create();
    await workspace.append("a", "x\n");
    await link(workspace.dir.file("a"), workspace.dir.file("hard"));
    await symlink(workspace.dir.file("a"), workspace.dir.file("soft"));
    const of = await identity(workspace, "input", "a");
    expect(await identity(workspace, "output", "hard")).toBe(of);
    expect(await identity(workspace, "output", "soft")).toBe(of);
  });

  it("is the path if the file does not exist", async () => {
    await using workspace = await Workspace.create();
    await mkdir(workspace.dir.file("real"));
    await symlink(workspace.dir.file("real"), workspace.dir.file("link"));
    expect(await identity(workspace, "output", "link/new/out")).toBe(
      await identity(workspace, "input", "real/new/out"),
    );
    expect(await identity(workspace, "output", "real/out")).not.toBe(await identity(workspace, "output", "real/other"));
  });
});
