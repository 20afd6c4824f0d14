import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { connect } from "../src/driver.ts";

const FULL = "2";

it.each([true, false])("a commit waits for the disk; write-ahead log: %s", async (holdsState) => {
  await using dir = await TempDir.create();
  const database = await connect("sqlite://it.db", { baseDir: dir.path, create: true, lockTimeoutMs: 0, holdsState });
  const level = await database.execute("SELECT synchronous FROM pragma_synchronous", []);
  await database.close();
  expect(String(level)).toBe(FULL);
});

it.each([true, false])("nothing is written to a file that was moved; write-ahead log: %s", async (holdsState) => {
  await using dir = await TempDir.create();
  const database = await connect("sqlite://it.db", { baseDir: dir.path, create: true, lockTimeoutMs: 0, holdsState });
  const [here, away] = [join(dir.path, "it.db"), join(dir.path, "away.db")];
  const gone = { code: "MQB_SQLITE_FILE_REMOVED", kind: "config" };
  await database.execute("CREATE TABLE t (a)", []);
  renameSync(here, away);
  await expect(database.transaction((run) => run("INSERT INTO t VALUES (1)", []))).rejects.toMatchObject(gone);
  await expect(database.execute("INSERT INTO t VALUES (2)", [])).rejects.toMatchObject(gone);
  renameSync(away, here);
  expect(await database.execute("SELECT a FROM t", [])).toEqual([]);
  await expect(database.transaction(async () => rmSync(here))).rejects.toMatchObject(gone);
  await database.close();
});
