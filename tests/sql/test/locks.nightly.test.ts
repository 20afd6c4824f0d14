import { describe, expect, it } from "vitest";
import { createDatabase, drain, serverUrl } from "./databases.ts";
import {
  testIdleSnapshot,
  testOpenTransaction,
  testRowLock,
  testStalledKeylessSnapshot,
  testStalledMirror,
  testStalledScan,
} from "./locks-suite.ts";

testOpenTransaction("mariadb", "mariadb");
testOpenTransaction("mysql8", "mysql8");
testStalledScan("postgres");
testStalledScan("mysql8");
describe("through PgBouncer", () =>
  testStalledScan("postgres", ({ name }) => serverUrl("pgbouncer_transaction", name)));

for (const server of ["postgres", "mariadb", "mysql8"] as const) {
  testStalledMirror(server);
  testStalledKeylessSnapshot(server);
  testIdleSnapshot(server);
  testRowLock(server);
}

it("reads and loads without the transaction_timeout of PostgreSQL 18", async () => {
  const setting = "current_setting('transaction_timeout')";
  const { url, name, query } = await createDatabase("postgres18", `CREATE TABLE t (a text, b text DEFAULT ${setting})`);
  await query(`ALTER DATABASE ${name} SET transaction_timeout = '1h'`);
  await drain({
    input: { sqlx: { url, query: `SELECT ${setting} AS a` } },
    output: { sqlx: { url, table: "t", columns: "auto", load_mode: "replace" } },
  });
  expect(await query("SELECT * FROM t")).toEqual(["0|0"]);
});
