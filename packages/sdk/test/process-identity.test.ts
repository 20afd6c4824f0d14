import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { currentProcess } from "../src/state/process-identity.ts";
import { hasExited } from "../src/unstable.ts";

function spawnProcess(): number {
  const child = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
  onTestFinished(() => void child.stdin.end());
  return child.pid!;
}

it("a running process has not exited", () => {
  expect(hasExited({ pid: spawnProcess(), runningAt: Date.now() })).toBe(false);
  expect(hasExited(currentProcess())).toBe(false);
});

it("a process that has ended has exited, unless it ran on another host", () => {
  const { pid } = spawnSync("true");
  expect(hasExited({ pid, runningAt: Date.now() })).toBe(true);
  expect(hasExited({ pid, host: "elsewhere.example" })).toBe(false);
});

it.skipIf(process.platform !== "linux")("a process has exited if a newer one has its pid", () => {
  expect(hasExited({ pid: spawnProcess(), runningAt: Date.now() - 60_000 })).toBe(true);
  expect(hasExited({ ...currentProcess(), started: "1" })).toBe(true);
});

it.skipIf(process.platform !== "linux")("a zombie process counts as exited", async () => {
  // The shell becomes a program that does not wait for its children.
  const parent = spawn("sh", ["-c", "sleep 60 & echo $!; exec sleep 60"], { stdio: ["ignore", "pipe", "ignore"] });
  try {
    const [text] = (await once(parent.stdout, "data")) as [Buffer];
    const pid = Number(text.toString());
    expect(hasExited({ pid })).toBe(false);
    // Until the `exec`, the shell would reap the child.
    await eventually(() => readFileSync(`/proc/${parent.pid}/comm`, "latin1") === "sleep\n", "the shell is gone");
    process.kill(pid, "SIGKILL");
    await eventually(() => /\) Z/.test(readFileSync(`/proc/${pid}/stat`, "latin1")), "the process is a zombie");
    expect(hasExited({ pid })).toBe(true);
  } finally {
    parent.kill("SIGKILL");
  }
});
