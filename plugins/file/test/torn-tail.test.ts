import { spawnSync } from "node:child_process";
import { existsSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { Workbench } from "./support.ts";

/** The pid of an exited process. */
const gone = spawnSync(process.execPath, ["-e", ""]).pid;

/** Simulates a crash during a write of `length` bytes, leaving `tail` after `whole`. */
function leave(dir: string, whole: string, tail: string, length: number, pid = gone): string {
  const path = join(dir, "out.jsonl");
  writeFileSync(path, whole + tail);
  const mark = { pid, began: 1, ino: String(statSync(path).ino), size: Buffer.byteLength(whole), length };
  writeFileSync(join(dir, ".out.jsonl.mqb-tail"), JSON.stringify(mark));
  return path;
}

const after = async (bench: Workbench): Promise<string> => {
  const sink = await bench.sink({ path: "out.jsonl", format: "raw" });
  await sink.send(new Message("next"));
  return await bench.dir.read("out.jsonl");
};

it("truncates a partial record after a crash and retains complete ones", async () => {
  await using bench = await Workbench.make();
  leave(bench.dir.path, "one\n", "two\nthr", 20);
  expect(await after(bench)).toBe("one\ntwo\nnext\n");
});

it("truncates a write without any complete record", async () => {
  await using bench = await Workbench.make();
  leave(bench.dir.path, "one\n", "tw", 20);
  expect(await after(bench)).toBe("one\nnext\n");
});

it("retains an unterminated record that has no mark", async () => {
  await using bench = await Workbench.make();
  writeFileSync(join(bench.dir.path, "out.jsonl"), "one\ntw");
  expect(await after(bench)).toBe("one\ntwnext\n");
});

it("a finished write is left alone, also when more was appended since", async () => {
  await using bench = await Workbench.make();
  leave(bench.dir.path, "one\n", "two\nthree\nby hand", 10);
  expect(await after(bench)).toBe("one\ntwo\nthree\nby handnext\n");
});

it("does not truncate a live process's write", async () => {
  await using bench = await Workbench.make();
  leave(bench.dir.path, "one\n", "tw", 20, process.ppid);
  expect(await after(bench)).toBe("one\ntwnext\n");
});

it("a mark that cannot be read changes nothing", async () => {
  await using bench = await Workbench.make();
  leave(bench.dir.path, "one\n", "tw", 20);
  writeFileSync(join(bench.dir.path, ".out.jsonl.mqb-tail"), `{"pid":-1,"size":"0"}`);
  expect(await after(bench)).toBe("one\ntwnext\n");
});

it("the mark exists while the file is open and is removed on close", async () => {
  await using bench = await Workbench.make();
  const mark = join(bench.dir.path, ".out.jsonl.mqb-tail");
  const sink = await bench.sink({ path: "out.jsonl", format: "raw" });
  expect(existsSync(mark)).toBe(false);
  await sink.send(new Message("one"));
  expect(existsSync(mark)).toBe(true);
  await sink.close();
  expect(existsSync(mark)).toBe(false);
});

it("does not follow a symbolic link at the mark's path", async () => {
  await using bench = await Workbench.make();
  writeFileSync(join(bench.dir.path, "victim"), "precious");
  symlinkSync("victim", join(bench.dir.path, ".out.jsonl.mqb-tail"));
  expect(await after(bench)).toBe("next\n");
  expect(await bench.dir.read("victim")).toBe("precious");
});
