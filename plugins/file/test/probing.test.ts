import { readdirSync } from "node:fs";
import { link, mkdir, symlink, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import type { ProbeResult, Side } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { type FileOptions, fileConfig } from "../src/config.ts";
import { file } from "../src/index.ts";
import { Workbench } from "./support.ts";

async function probe(bench: Workbench, side: Side, config: FileOptions): Promise<readonly ProbeResult[]> {
  return await file.probe!(fileConfig.parse(config), bench.context({ side, path: `${side}.file` }));
}

const failed = (findings: readonly ProbeResult[]): string[] =>
  findings.filter((one) => !one.ok).map(({ check, detail }) => `${check}: ${detail}`);

describe("a probe of a source", () => {
  it("passes for a readable file", async () => {
    await using bench = await Workbench.make();
    await bench.append("in.jsonl", "{}\n");
    const findings = await probe(bench, "input", { path: "in.jsonl" });
    expect(failed(findings)).toEqual([]);
    expect(findings.map((one) => one.check)).toEqual(["exists", "readable", "codec"]);
  });

  it("reports a missing file without creating it", async () => {
    await using bench = await Workbench.make();
    expect(failed(await probe(bench, "input", { path: "no.jsonl" }))).toEqual(["exists: there is no file no.jsonl"]);
    expect(readdirSync(bench.dir.path)).toEqual([]);
  });

  it("reports a directory", async () => {
    await using bench = await Workbench.make();
    await mkdir(bench.dir.file("in"));
    expect(failed(await probe(bench, "input", { path: "in" }))).toEqual(["exists: no files were found for in"]);
  });

  it("detects a compression mismatch", async () => {
    await using bench = await Workbench.make();
    await writeFile(bench.dir.file("in.gz"), gzipSync("a\n"));
    await writeFile(bench.dir.file("in.txt"), "a\n");
    const plain = await probe(bench, "input", { path: "in.gz" });
    expect(failed(plain)).toEqual(["codec: it is compressed with gzip"]);
    expect(plain.at(-1)!.hint).toBe("set compression: gzip");
    expect(failed(await probe(bench, "input", { path: "in.txt", compression: "gzip" }))).toEqual([
      "codec: it is not compressed",
    ]);
    expect(failed(await probe(bench, "input", { path: "in.gz", compression: "gzip" }))).toEqual([]);
  });

  it.runIf(process.getuid?.() !== 0)("reports an unreadable file", async () => {
    await using bench = await Workbench.make();
    await writeFile(bench.dir.file("in.txt"), "a\n", { mode: 0o000 });
    expect(failed(await probe(bench, "input", { path: "in.txt" }))[0]).toMatch(/^readable: .*in.txt is not readable/);
  });

  it("checks that a group's position can be stored", async () => {
    await using bench = await Workbench.make();
    await bench.append("in.jsonl", "{}\n");
    const findings = await probe(bench, "input", { path: "in.jsonl", mode: "group_subscribe", group_id: "g" });
    expect(findings.map((one) => one.detail)).toContain(`${bench.dir.path} is writable`);
    expect(readdirSync(bench.dir.path)).toEqual(["in.jsonl"]);
  });
});

describe("a probe of a sink", () => {
  it("passes for a missing file and directories without creating them", async () => {
    await using bench = await Workbench.make();
    const findings = await probe(bench, "output", { path: "a/b/out.jsonl" });
    expect(failed(findings)).toEqual([]);
    expect(findings.map((one) => one.check)).toEqual(["exists", "writable", "space"]);
    expect(readdirSync(bench.dir.path)).toEqual([]);
  });

  it("reports a directory instead of a file, and a file instead of a part directory", async () => {
    await using bench = await Workbench.make();
    await mkdir(bench.dir.file("folder"));
    await bench.append("file", "");
    expect(failed(await probe(bench, "output", { path: "folder" }))).toEqual([
      "exists: folder is a directory, not a file",
    ]);
    expect(failed(await probe(bench, "output", { path: "file", name_by: "source_position" }))).toEqual([
      "exists: file is not a directory for part files",
    ]);
  });
});

describe("the identity of a file", () => {
  const identity = async (bench: Workbench, side: Side, path: string): Promise<string | undefined> =>
    (await probe(bench, side, { path })).find((one) => one.identity !== undefined)?.identity;

  it("is the same for a source and a sink, through links too", async () => {
    await using bench = await Workbench.make();
    await bench.append("a", "x\n");
    await link(bench.dir.file("a"), bench.dir.file("hard"));
    await symlink(bench.dir.file("a"), bench.dir.file("soft"));
    const of = await identity(bench, "input", "a");
    expect(await identity(bench, "output", "hard")).toBe(of);
    expect(await identity(bench, "output", "soft")).toBe(of);
  });

  it("is the path if the file does not exist", async () => {
    await using bench = await Workbench.make();
    await mkdir(bench.dir.file("real"));
    await symlink(bench.dir.file("real"), bench.dir.file("link"));
    expect(await identity(bench, "output", "link/new/out")).toBe(await identity(bench, "input", "real/new/out"));
    expect(await identity(bench, "output", "real/out")).not.toBe(await identity(bench, "output", "real/other"));
  });
});
