import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { connect } from "../src/driver.ts";

const FULL = "2";

it.each([true, false])("a commit waits for the disk; write-ahead log: %s", async (writeAhead) => {
  await using dir = await TempDir.make();
  const database = await connect("sqlite://it.db", { baseDir: dir.path, create: true, patienceMs: 0, writeAhead });
  const level = await database.execute("SELECT synchronous FROM pragma_synchronous", []);
  await database.close();
  expect(String(level)).toBe(FULL);
});
