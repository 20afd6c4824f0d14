import { rmSync } from "node:fs";
import { beforeEach, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const copy = (...args: string[]) => folder.mqb(["copy", ...args]);

const QUIET = { code: 0, stderr: expect.not.stringContaining("already has files") };
const APPENDS = { code: 0, stderr: expect.stringMatching(/already has files, and the copy appends.*_mqb\//) };

beforeEach(() => void folder.write("in.csv", "id,country\n1,DE\n2,FR\n"));

it.each([
  "lake/?format=parquet&partition_by=country",
  "lake/?format=csv",
  "lake/?format=jsonl",
  "lake/${payload:country}/?format=csv",
])("a second copy to %s reports that it appends, and how to replace the folder", async (target) => {
  expect(await copy("in.csv", target)).toMatchObject(QUIET);
  expect(await copy("in.csv", target)).toMatchObject(APPENDS);
  expect(await copy("in.csv", target, "--overwrite")).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/first delete.*_mqb\//),
  });

  rmSync(`${folder.path}/lake`, { recursive: true });
  expect(await copy("in.csv", target)).toMatchObject(QUIET);
  expect((await copy("lake/", "back.jsonl")).stdout).toContain("copied 2 rows");
});

it.each([
  ["resumes", ["in.csv?mode=group_subscribe&group_id=g", "lake/?format=csv", "--drain"]],
  ["names its files by position", ["in.csv", "lake/?format=raw&name_by=source_position"]],
])("a copy that %s expects earlier files", async (_, args) => {
  expect(await copy(...args)).toMatchObject(QUIET);
  expect(await copy(...args)).toMatchObject(QUIET);
});
