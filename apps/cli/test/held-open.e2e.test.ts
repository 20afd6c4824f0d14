import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { type Running, startCli } from "./support/cli.ts";
import { fileGrows } from "./support/files.ts";
import { folderPerTest } from "./support/folder.ts";

const scratch = folderPerTest();

const file = (name: string): string => join(scratch.path, name);

/** Sends SIGTERM and checks that the process stops without using up the grace period. */
async function stop(running: Running) {
  running.child.kill("SIGTERM");
  const finished = await running.done;
  expect(finished.stderr).not.toMatch(/grace period/);
  return finished;
}

describe("a peer that holds its end open does not block a stop", () => {
  it("standard input that stays open", async () => {
    const running = startCli(["copy", "-?format=raw", "file:out.txt?format=raw"], {
      cwd: scratch.path,
      stdin: "a\nhalf a record",
      keepStdin: true,
    });
    await fileGrows(file("out.txt"), 2);
    const { code, stdout } = await stop(running);
    expect([code, stdout.slice(0, 26)]).toEqual([0, "stopped after copying 1 ro"]);
    expect(readFileSync(file("out.txt"), "utf8")).toBe("a\n");
  });

  it.skipIf(process.platform === "win32")("a FIFO without a writer", async () => {
    execFileSync("mkfifo", [file("fifo")]);
    const running = startCli(["copy", "file:fifo?format=raw", "file:out.txt?format=raw", "-v"], { cwd: scratch.path });
    await running.stderr(/copy route started/);
    const { code } = await stop(running);
    expect(code).toBe(0);
  });

  it.skipIf(process.platform === "win32")("a FIFO without a reader", async () => {
    execFileSync("mkfifo", [file("fifo")]);
    writeFileSync(file("in.txt"), "a\n");
    const running = startCli(["copy", "file:in.txt?format=raw", "file:fifo?format=raw", "-v"], { cwd: scratch.path });
    await running.stderr(/INFO/);
    await stop(running);
  });

  it("a stalled reader of standard output, after the grace period", async () => {
    writeFileSync(file("in.txt"), `${"x".repeat(1000)}\n`.repeat(20_000));
    const running = startCli(["copy", "file:in.txt?format=raw", "-?format=raw"], { cwd: scratch.path });
    await new Promise((resolve) => running.child.stdout!.once("data", resolve));
    running.child.stdout!.pause();
    running.child.kill("SIGTERM");
    await new Promise((resolve) => running.child.once("exit", resolve));
    running.child.stdout!.resume();
    const { code, stderr } = await running.done;
    expect([code, stderr]).toEqual([1, expect.stringMatching(/grace period of 5000 ms/)]);
  });
});
