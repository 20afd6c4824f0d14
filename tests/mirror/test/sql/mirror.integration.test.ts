import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { cdcInput, createDatabase, drain } from "../../../sql/test/databases.ts";
import { checkMirror } from "./mirror-property.ts";
import { ALL, TABLE } from "../../../sql/test/sink-suite.ts";

const insert = (from: number, to: number) =>
  `INSERT INTO t VALUES ${Array.from({ length: to - from + 1 }, (_, i) => `(${from + i}, 'x')`).join()}`;

describe.each(["postgres", "mariadb"] as const)("a mirror of %s", (server) => {
  it("applies deletes that follow a snapshot", async () => {
    await using dir = await TempDir.create();
    const source = await createDatabase(server, TABLE, insert(1, 20));
    const target = await createDatabase("postgres", TABLE);
    if (server === "postgres") await source.query("CREATE PUBLICATION p FOR TABLE t");
    const route = {
      input: cdcInput(source, dir),
      output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } },
    };
    await drain(route);
    expect(await target.query(ALL)).toHaveLength(20);
    await source.query("DELETE FROM t");
    await source.query(insert(11, 20));
    await drain(route);
    expect(await target.query(ALL)).toEqual(await source.query(ALL));
  });

  it("keys snapshot rows and changes by the primary key", async () => {
    await using dir = await TempDir.create();
    const source = await createDatabase(server, TABLE, insert(1, 1));
    const target = await createDatabase("sqlite", "CREATE TABLE t (operation, key, previous_key)");
    if (server === "postgres") {
      await source.query("ALTER TABLE t REPLICA IDENTITY FULL");
      await source.query("CREATE PUBLICATION p FOR TABLE t");
    }
    const tokens = ["operation", "key", "previous_key"].map((name) => `\${metadata:mqb.change.${name}}`);
    const route = {
      input: cdcInput(source, dir),
      output: { sqlx: { url: target.url, table: "t", insert_query: `INSERT INTO t VALUES (${tokens.join()})` } },
    };
    await drain(route);
    for (const sql of ["UPDATE t SET v = 'y'", "UPDATE t SET id = 2", "DELETE FROM t", "TRUNCATE t"])
      await source.query(sql);
    await drain(route);
    expect(await target.query("SELECT * FROM t")).toEqual([
      'insert|{"id":1}|NULL',
      'update|{"id":1}|NULL',
      'update|{"id":2}|{"id":1}',
      'delete|{"id":2}|NULL',
      "truncate|NULL|NULL",
    ]);
  });

  it("equals the source after random DML and kills", { timeout: 300_000 }, () =>
    checkMirror({ source: server, targets: ["postgres", "mariadb", "sqlite"], seed: 1, rounds: 2 }),
  );
});
