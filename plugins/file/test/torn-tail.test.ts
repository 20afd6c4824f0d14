import { spawnSync } from "node:child_process";
import { existsSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Message } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { Workspace } from "./support.ts";

/** The pid of an exited process. */
const exitedPid = spawnSync(process.execPath, ["-e", ""]).pid;

/** Simulates a crash during a write of `length` bytes, leaving `tail` after `complete`. */
function simulateCrash(dir: string, complete: string, tail: string, length: number, pid = exitedPid): string {
  const path = join(dir, "out.jsonl");
  writeFileSync(path, complete + tail);
  const mark = { pid, began: 1, ino: String(statSync(path).ino), size: Buffer.byteLength(complete), length };
  writeFileSync(join(dir, ".out.jsonl.mqb-tail"), JSON.stringify(mark));
  return path;
}

const after = async (workspace: Workspace): Promise<string> => {
  const sink = await workspace.sink({ path: "out.jsonl", format: "raw" });
  await sink.send(new Message("next"));
  return await workspace.dir.read("out.jsonl");
};

it("truncates a partial record after a crash and retains complete ones", async () => {
  await using workspace = await Workspace.create();
  simulateCrash(workspace.dir.path, "one\n", "two\nthr", 20);
  expect(await after(workspace)).toBe("one\ntwo\nnext\n");
});

it("truncates a write without any complete record", async () => {
  await using workspace = await Workspace.create();
  simulateCrash(workspace.dir.path, "one\n", "tw", 20);
  expect(await after(workspace)).toBe("one\nnext\n");
});

it("retains an unterminated record that has no mark", async () => {
  await using workspace = await Workspace.create();
  writeFileSync(join(workspace.dir.path, "out.jsonl"), "one\ntw");
  expect(await after(workspace)).toBe("one\ntw\nnext\n");
});

it("retains a finished write and later appends", async () => {
  await using workspace = await Workspace.create();
  simulateCrash(workspace.dir.path, "one\n", "two\nthree\nby hand", 10);
  expect(await after(workspace)).toBe("one\ntwo\nthree\nby hand\nnext\n");
});

it("does not truncate a live process's write", async () => {
  await using workspace = await Workspace.create();
  simulateCrash(workspace.dir.path, "one\n", "tw", 20, process.ppid);
  expect(await after(workspace)).toBe("one\ntw\nnext\n");
});

it("ignores an invalid mark", async () => {
  await using workspace = await Workspace.create();
  simulateCrash(workspace.dir.path, "one\n", "tw", 20);
  writeFileSync(join(workspace.dir.path, ".out.jsonl.mqb-tail"), `{"pid":-1,"size":"0"}`);
  expect(await after(workspace)).toBe("one\ntw\nnext\n");
});

it("the mark exists while the file is open and is removed on close", async () => {
  await using workspace = await Workspace.create();
  const mark = join(workspace.dir.path, ".out.jsonl.mqb-tail");
  const sink = await workspace.sink({ path: "out.jsonl", format: "raw" });
  expect(existsSync(mark)).toBe(false);
  await sink.send(new Message("one"));
  expect(existsSync(mark)).toBe(true);
  await sink.close();
  expect(existsSync(mark)).toBe(false);
});

it("does not follow a symbolic link at the mark's path", async () => {
  await using workspace = await Workspace.create();
  writeFileSync(join(workspace.dir.path, "victim"), "precious");
  symlinkSync("victim", join(workspace.dir.path, ".out.jsonl.mqb-tail"));
  expect(await after(workspace)).toBe("next\n");
  expect(await workspace.dir.read("victim")).toBe("precious");
});
