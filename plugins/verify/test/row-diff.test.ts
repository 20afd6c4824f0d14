import { expect, it } from "vitest";
import { RowDiff } from "../src/verify/row-diff.ts";

it.each([
  ["in memory", 1e9],
  ["through temporary files", 2000],
])("finds the unmatched rows of two tables in opposite orders %s", async (_, maxBytes) => {
  const diff = new RowDiff(maxBytes);
  for (let id = 0; id < 700; id++) diff.add(`${id}`, "same", 1);
  for (let id = 700; id > 0; id--) diff.add(`${id}`, id === 7 ? "other" : "same", -1);
  const found: string[] = [];
  for await (const { key, source, target } of diff.unmatched()) found.push(`${key} ${source.values} ${target.values}`);
  diff.dispose();
  expect(found.sort()).toEqual(["0 same undefined", "7 same other", "700 undefined same"]);
});
