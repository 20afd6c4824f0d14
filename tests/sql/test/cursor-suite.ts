import { createBridge } from "@mqb/core";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, drain, isPostgres, registry, type Server } from "./databases.ts";
import { ALL } from "./sink-suite.ts";

/** The behavior that all cursor inputs share. */
export function testCursor(server: Server): void {
  it("a running cursor reads a column that was added, even one named __proto__", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY)", "INSERT INTO t VALUES (1)");
    const consumer = await createBridge({ registry }).openConsumer({
      sqlx: { url: db.url, table: "t", cursor_column: "id", polling_interval_ms: 5 },
    });
    onTestFinished(() => consumer.close());
    const next = async (): Promise<string[]> => {
      const { batch, commit } = await consumer.receive(10, new AbortController().signal);
      const rows = Array.from(batch, (message) => message.text());
      await commit();
      return rows.length > 0 ? rows : next();
    };
    expect(await next()).toEqual(['{"id":1}']);
    await db.query("ALTER TABLE t ADD __proto__ text");
    await db.query("INSERT INTO t VALUES (2, 'x')");
    expect(await next()).toEqual(['{"id":2,"__proto__":"x"}']);
  });

  if (server !== "sqlite" && !isPostgres(server)) return;
  it("a copy keeps infinite numbers", async () => {
    const table = "CREATE TABLE t (id int PRIMARY KEY, v double precision)";
    const values = server === "sqlite" ? "(1, 9e999), (2, -9e999)" : "(1, 'Infinity'), (2, '-Infinity'), (3, 'NaN')";
    const source = await createDatabase(server, table, `INSERT INTO t VALUES ${values}`);
    const target = await createDatabase(server, table);
    await drain({
      input: { sqlx: { url: source.url, table: "t", cursor_column: "id" } },
      output: { sqlx: { url: target.url, table: "t", columns: "auto" } },
    });
    const query = server === "sqlite" ? "SELECT v, typeof(v) FROM t ORDER BY id" : ALL;
    expect(await target.query(query)).toEqual(await source.query(query));
  });
}
