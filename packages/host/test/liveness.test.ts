import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { listInstances } from "../src/instances/directory.ts";
import { hasExited } from "../src/instances/liveness.ts";
import { scratchFolder } from "./support.ts";

const ended = (): number => spawnSync("true").pid;

function spawnProcess(): number {
  const child = spawn("cat", { stdio: ["pipe", "ignore", "ignore"] });
  onTestFinished(() => void child.stdin.end());
  return child.pid!;
}

describe("the process of a record", () => {
  it("has not exited while it runs", () => {
    expect(hasExited({ pid: spawnProcess(), started_at_ms: Date.now() })).toBe(false);
    expect(hasExited({ pid: process.pid, started_at_ms: 0 })).toBe(false);
  });

  it("has exited if it was killed, even if its record is fresh", () => {
    expect(hasExited({ pid: ended(), started_at_ms: Date.now() })).toBe(true);
  });

  it.runIf(process.platform === "linux")("has exited if a newer process has its pid", () => {
    expect(hasExited({ pid: spawnProcess(), started_at_ms: Date.now() - 60_000 })).toBe(true);
  });
});

describe("a record of a process that was killed", () => {
  it("is not listed, and removed only when it has expired", () => {
    const scratch = scratchFolder();
    onTestFinished(() => scratch.remove());
    const folder = join(scratch.path, "mq-bridge-app", "instances");
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const now = Date.now();
    const record = {
      schema_version: 1,
      instance_id: "a",
      kind: "cli",
      application_version: "1",
      workspace_id: "",
      workspace_label: "",
      pid: ended(),
      started_at_ms: now,
      last_seen_at_ms: now,
    };
    writeFileSync(join(folder, "a.json"), JSON.stringify(record));
    expect(listInstances(folder, now)).toEqual([]);
    expect(readdirSync(folder)).toEqual(["a.json"]);
    expect(listInstances(folder, now, () => false)).toHaveLength(1);
    expect(listInstances(folder, now + 7001)).toEqual([]);
    expect(readdirSync(folder)).toEqual([]);
  });
});
