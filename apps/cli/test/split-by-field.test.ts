import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

it.each([
  [
    "out/${payload:shop}.csv",
    ["%22%22.csv", "%2E.%2Fup.csv", "Ost%20A%2FS.csv", "Süd AG.csv", "__HIVE_DEFAULT_PARTITION__.csv"],
  ],
  ["out/${payload:shop}/?format=csv", ["%22%22", "%2E.%2Fup", "%5F_HIVE_DEFAULT_PARTITION__", "Ost%20A%2FS", "Süd AG"]],
])("a copy to %s keeps every row inside the folder, from which all are read back", async (target, names) => {
  const rows = ["1,Süd AG", "2,Ost A/S", "3,", '4,""', "5,../up"];
  folder.write("in.csv", `id,shop\n${rows.join("\n")}\n`);
  const split = await folder.mqb(["copy", "in.csv", target]);
  expect(split.code, split.stderr).toBe(0);
  const entries = readdirSync(join(folder.path, "out")).filter((name) => name !== "_mqb");
  expect(entries.sort()).toEqual(names);

  const merge = await folder.mqb(["copy", "out/", "merged.csv"]);
  expect(merge.code, merge.stderr).toBe(0);
  expect(readFileSync(join(folder.path, "merged.csv"), "utf8").trim().split("\n").slice(1).sort()).toEqual(rows);
});
