import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { eventually } from "@mqb/testkit";
import { expect, it } from "vitest";
import { isAlive } from "../src/process-stamp.ts";

it.skipIf(process.platform !== "linux")("a zombie process counts as exited", async () => {
  // The shell becomes a program that does not wait for its children.
  const parent = spawn("sh", ["-c", "sleep 60 & echo $!; exec sleep 60"], { stdio: ["ignore", "pipe", "ignore"] });
  try {
    const [text] = (await once(parent.stdout, "data")) as [Buffer];
    const pid = Number(text.toString());
    const mark = { pid, began: Date.now() };
    expect(isAlive(mark)).toBe(true);
    // Until the `exec`, the shell would reap the child.
    await eventually(() => readFileSync(`/proc/${parent.pid}/comm`, "latin1") === "sleep\n", "the shell is gone");
    process.kill(pid, "SIGKILL");
    await eventually(() => /\) Z/.test(readFileSync(`/proc/${pid}/stat`, "latin1")), "the process is a zombie");
    expect(isAlive(mark)).toBe(false);
  } finally {
    parent.kill("SIGKILL");
  }
});
