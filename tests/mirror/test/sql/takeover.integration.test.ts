import { describe, expect, it } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import { createDatabase, openSink } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { suspendInTransaction } from "./takeover.ts";

describe("with a long transaction", () => {
  lockServer("postgres-spare");

  it("a leader that is suspended in a transaction neither blocks its successor nor commits afterwards", () =>
    suspendInTransaction("postgres_spare", { kind: "table", endsLease: true }));
});

it("a mirror stores its position instead of a journal", async () => {
  const { target, write, expectMirrored } = await createMirror(
    "postgres",
    "sqlite",
    "CREATE TABLE t (id int PRIMARY KEY)",
  );
  await expectMirrored("t");
  await write("INSERT INTO t VALUES (1)");
  await expectMirrored("t");
  const tables = "SELECT name FROM sqlite_master WHERE name IN ('mqb_positions', 'mqb_applied_changes')";
  expect(await target.query(tables)).toEqual(["mqb_positions"]);
});

it("exactly_once rejects a table without transactions", async () => {
  const db = await createDatabase("mariadb", "CREATE TABLE t (id int) ENGINE = MyISAM");
  await expect(openSink(db, { columns: "auto", exactly_once: true })).rejects.toThrow("MyISAM, has no transactions");
});
