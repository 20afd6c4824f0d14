import { expect, it } from "vitest";
import { drain, isPostgres, type Server } from "./databases.ts";
import { stagingTables } from "./load-suite.ts";
import { createMirror } from "./mirror.ts";

/** New copies of a mirror, which are loads with another definition. */
export function definitionSuite(server: Server): void {
  it("keeps the objects that the user added, or fails and names them", async () => {
    const mirror = await createMirror(
      "postgres",
      server,
      "CREATE TABLE t (id int PRIMARY KEY, kept int, grown int, indexed int, viewed int)",
      "INSERT INTO t VALUES (1, 2, 3, 4, 5)",
    );
    const { target } = mirror;
    await mirror.expectMirrored("t");
    for (const sql of [
      "CREATE UNIQUE INDEX on_kept ON t (kept)",
      "CREATE INDEX on_indexed ON t (indexed)",
      "CREATE VIEW of_kept AS SELECT kept FROM t",
      "CREATE VIEW of_viewed AS SELECT viewed FROM t",
      ...(isPostgres(server) ? ["GRANT SELECT ON t TO PUBLIC", "COMMENT ON COLUMN t.grown IS 'note'"] : []),
    ])
      await target.query(sql);
    await mirror.write(
      "ALTER TABLE t ALTER grown TYPE text, DROP indexed, DROP viewed, ADD added int NOT NULL DEFAULT 6",
      "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, added)",
      "INSERT INTO t VALUES (1, 7, 'text', 8)",
    );
    const failure = () => drain(mirror.route).then(String, (error: Error) => error.message);
    expect(await failure()).toContain("on_indexed");
    await target.query(`DROP INDEX on_indexed${isPostgres(server) || server === "sqlite" ? "" : " ON t"}`);
    expect(await failure()).toContain("of_viewed");
    expect(await mirror.targetRows("t")).toEqual(["1|2|3|4|5"]);
    await target.query("DROP VIEW of_viewed");
    await mirror.expectMirrored("t");
    expect(await target.query("SELECT kept FROM of_kept ORDER BY kept")).toEqual(["2", "7"]);
    await expect(target.query("UPDATE t SET kept = 0")).rejects.toThrow(/unique|duplicate/i);
    await expect(target.query("UPDATE t SET added = 0")).rejects.toThrow(/unique|duplicate/i);
    expect(await stagingTables(target)).toEqual([]);
    if (!isPostgres(server)) return;
    const extras = "SELECT has_table_privilege('public', 't', 'SELECT'), col_description('t'::regclass, 3)";
    expect(await target.query(extras)).toEqual(["t|note"]);
  });
}
