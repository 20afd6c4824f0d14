import { describe, expect, it } from "vitest";
import { createDatabase, openSink } from "./databases.ts";
import { testOptionalFields } from "./optional-fields-suite.ts";

describe.each(["postgres", "mariadb", "sqlite"] as const)("%s: rows with different fields", testOptionalFields);

// A rejected statement is repeated row by row, which would hide a faulty one from the tests above.
it.each(["inserts", "upserts"] as const)(
  "postgres: %s of rows with different fields take one statement",
  async (mode) => {
    const db = await createDatabase(
      "postgres",
      "CREATE DOMAIN required AS int NOT NULL DEFAULT 9",
      "CREATE TABLE t (k int PRIMARY KEY, a int DEFAULT 1 + 1, b int NOT NULL DEFAULT 5, c required, d jsonb)",
      "INSERT INTO t VALUES (1, -1, -1, -1, '1')",
    );
    const sink = await openSink(db, { columns: "auto", ...(mode === "upserts" && { key: "k" }) });
    const first = mode === "upserts" ? 1 : 0;
    await sink.send(`{"k":${first},"a":0}`, '{"k":2,"b":0}', '{"k":3,"c":0}', '{"k":4,"d":[]}');

    expect(await db.query(`SELECT count(DISTINCT xmin::text) FROM t WHERE k IN (${first}, 2, 3, 4)`)).toEqual(["1"]);
    expect(await db.query("SELECT k, a, c, d FROM t WHERE k > 1 ORDER BY k")).toEqual([
      "2|2|9|NULL",
      "3|2|0|NULL",
      "4|2|9|[]",
    ]);
  },
);
