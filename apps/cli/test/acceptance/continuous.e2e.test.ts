import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { startCli } from "../support/cli.ts";
import { fileContains } from "../support/files.ts";
import { folderPerTest } from "../support/folder.ts";
import { linesOf } from "./rows.ts";

const folder = folderPerTest();
const at = (file: string): string => join(folder.path, file);

/** Runs a continuous copy until the file contains the text. */
async function copyUntil(source: string, last: string, meanwhile: () => void | Promise<void>): Promise<void> {
  const run = startCli(["copy", source, "file:out?format=raw", "-v"], { cwd: folder.path });
  try {
    await run.stderr(/at_least_once|at_most_once/);
    await meanwhile();
    await fileContains(at("out"), last);
  } finally {
    run.child.kill("SIGTERM");
    expect((await run.done).code).toBe(0);
  }
}

describe("a continuous copy", () => {
  it("delivers rows that are appended after it starts", async () => {
    folder.write("in", "1\n2\n");
    await copyUntil("file:in?format=raw", "3", async () => {
      await fileContains(at("out"), "2");
      appendFileSync(at("in"), "3\n");
    });
    expect(linesOf(folder.path, "out")).toEqual(["1", "2", "3"]);
  });

  it("delivers only appended rows with mode=subscribe", async () => {
    folder.write("in", "old\n");
    await copyUntil("file:in?format=raw&mode=subscribe", "new", async () => {
      // The start position is set when the file opens, so rows are appended until one arrives.
      const again = setInterval(() => appendFileSync(at("in"), "new\n"), 50);
      await fileContains(at("out"), "new").finally(() => clearInterval(again));
    });
    expect(new Set(linesOf(folder.path, "out"))).toEqual(new Set(["new"]));
  });

  it("resumes at the position of its group, independently of other groups", async () => {
    const drained = async (group: string): Promise<string> => {
      const source = `file:in?format=raw&mode=group_subscribe&group_id=${group}`;
      return (await folder.mqb(["copy", source, `file:${group}?format=raw`, "--drain"])).stdout;
    };
    folder.write("in", "1\n2\n3\n4\n");
    expect(await drained("a")).toMatch(/^copied 4 rows/);
    appendFileSync(at("in"), "5\n6\n");
    expect(await drained("a")).toMatch(/^copied 2 rows/);
    expect(await drained("a")).toMatch(/^copied 0 rows/);
    expect(await drained("b")).toMatch(/^copied 6 rows/);
    expect(linesOf(folder.path, "a")).toEqual(["1", "2", "3", "4", "5", "6"]);
  });
});
