import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FolderReader } from "../src/source/follow/folder-reader.ts";

it("shares one read among waiting callers, and returns no entries from before a request", async () => {
  const folder = mkdtempSync(join(tmpdir(), "mqb-folder-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const reader = new FolderReader();

  const first = reader.read(folder);
  writeFileSync(join(folder, "a"), "");
  const [before, second, third] = await Promise.all([first, reader.read(folder), reader.read(folder)]);
  expect(second).not.toBe(before);
  expect(third).toBe(second);
  expect(second.map(({ name }) => name)).toEqual(["a"]);

  writeFileSync(join(folder, "b"), "");
  expect(await reader.read(folder)).toHaveLength(2);
  expect(await reader.read(join(folder, "missing"))).toEqual([]);
});
