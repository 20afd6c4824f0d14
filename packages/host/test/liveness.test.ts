import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { listInstances } from "../src/instances/directory.ts";
import { scratchFolder } from "./support.ts";

const ended = (): number => spawnSync("true").pid;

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
