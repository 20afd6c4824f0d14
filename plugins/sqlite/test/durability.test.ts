import { rmSync } from "node:fs";
import { join } from "node:path";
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

it("what is written into a file that was deleted does not count as written", async () => {
  await using dir = await TempDir.make();
  const database = await connect("sqlite://it.db", {
    baseDir: dir.path,
    create: true,
    patienceMs: 0,
    writeAhead: true,
  });
  await database.transaction((run) => run("CREATE TABLE t (a)", []));
  rmSync(join(dir.path, "it.db"));
  await expect(database.transaction((run) => run("INSERT INTO t VALUES (1)", []))).rejects.toMatchObject({
    kind: "connection",
    message: expect.stringContaining("deleted"),
  });
  await database.close();
});
