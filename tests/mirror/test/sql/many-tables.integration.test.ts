import { setTimeout as sleep } from "node:timers/promises";
import { createBridge } from "@mqb/core";
import { recordingLogger } from "@mqb/testkit";
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createDatabase, openDatabase, registry, type Server } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { TIMEOUT } from "./mirror-target-suite.ts";

const POLL = { timeout: 60_000 };
/** Longer than a sink trusts a definition without a query. */
const EXPIRY_MS = 1100;

it("needs no connection per table, and no catalog query per table and batch", TIMEOUT, async () => {
  const tables = Array.from({ length: 30 }, (_, index) => `t${index}`);
  const create = (table: string) =>
    `CREATE TABLE ${table} (id int PRIMARY KEY, n int); ALTER TABLE ${table} REPLICA IDENTITY FULL; INSERT INTO ${table} VALUES (1, 0)`;
  const mirror = await createMirror("postgres", "postgres");
  await mirror.write(...tables.map((table) => `DO $$ BEGIN ${create(table)}; END $$`));
  const connect = vi.spyOn(pg.Client.prototype, "connect");
  const query = vi.spyOn(pg.Client.prototype, "query");
  onTestFinished(() => void vi.restoreAllMocks());
  /** The statements with a table's quoted name as a parameter. The poll passes an array instead. */
  const catalogQueries = () =>
    query.mock.calls.filter(([config]) =>
      (config as unknown as pg.QueryConfig).values?.some((value) => typeof value === "string" && /"t\d+"$/.test(value)),
    );

  const bridge = createBridge({ registry, log: recordingLogger() });
  onTestFinished(async () => void (await bridge.stop()));
  const input = { postgres_cdc: { ...mirror.route.input.postgres_cdc, refresh_interval_ms: 600_000 } };
  await bridge.route("copy", { ...mirror.route, input, startup_timeout_ms: 60_000 }).start();
  const values = `SELECT DISTINCT n FROM (${tables.map((table) => `TABLE ${table}`).join(" UNION ALL ")}) rows`;
  const updateAll = async (n: number): Promise<void> => {
    await mirror.write(...tables.map((table) => `UPDATE ${table} SET n = ${n}`));
    await expect.poll(() => mirror.target.query(values), POLL).toEqual([`${n}`]);
  };

  await expect.poll(() => mirror.target.query(values), POLL).toEqual(["0"]);
  // A new table is recorded by the transaction that creates it, and needs no earlier commit for that.
  const texts = query.mock.calls.map(([config]) => (config as unknown as pg.QueryConfig).text ?? "");
  const recordUpdates = texts.filter((text) => text.startsWith("UPDATE mqb_tables SET record")).length;
  expect(recordUpdates).toBeGreaterThan(0);
  expect(recordUpdates).toBeLessThan(2 * tables.length);
  await updateAll(1);
  expect(connect.mock.calls.length).toBeLessThan(tables.length);
  expect(catalogQueries().length).toBeGreaterThan(0);
  expect(catalogQueries().length).toBeLessThan(20 * tables.length);

  query.mockClear();
  await sleep(EXPIRY_MS);
  await updateAll(2);
  expect(catalogQueries()).toEqual([]);
});

const POSTGRES_TRIGGER = "BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()";
const MIGRATIONS: Partial<Record<Server, readonly string[]>> = {
  postgres: [
    "ALTER TABLE t ALTER v TYPE varchar(20)",
    "ALTER TABLE t ALTER v SET NOT NULL",
    "ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES t",
    `CREATE TRIGGER g ${POSTGRES_TRIGGER}`,
    "ALTER TABLE t DISABLE TRIGGER g",
    "CREATE RULE r AS ON UPDATE TO t DO NOTHING",
    "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
    "DO $$ BEGIN DROP TABLE t; CREATE TABLE t (id int) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF t DEFAULT; END $$",
    `CREATE TRIGGER g ${POSTGRES_TRIGGER.replace("ON t", "ON part")}`,
  ],
  mariadb: [
    "ALTER TABLE t MODIFY v varchar(20)",
    "ALTER TABLE t MODIFY v varchar(20) COLLATE utf8mb4_bin",
    "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES t (id)",
    "ALTER TABLE t DROP FOREIGN KEY f",
    "CREATE TRIGGER g BEFORE UPDATE ON t FOR EACH ROW SET NEW.v = ''",
    "ALTER TABLE t COMMENT = 'mine'",
    "ALTER TABLE t ENGINE = MyISAM",
  ],
  sqlite: ["CREATE TRIGGER g AFTER UPDATE ON t BEGIN SELECT 1; END"],
};

describe.each(Object.entries(MIGRATIONS))("the schema version of a table in %s", (server, migrations) => {
  it("changes with each migration of that table, and not with its rows", TIMEOUT, async () => {
    const client = await createDatabase(server as Server, "CREATE TABLE other (id int)");
    const database = await openDatabase(client);
    const read = () => database.schemaVersions(["other", "t"].map((table) => ({ table, written: table })));
    let [other, version] = await read();

    for (const sql of [
      "CREATE TABLE t (id int PRIMARY KEY, v varchar(10))",
      "ALTER TABLE t ADD w int",
      "ALTER TABLE t RENAME COLUMN w TO x",
      "CREATE UNIQUE INDEX u ON t (x)",
      server === "mariadb" ? "DROP INDEX u ON t" : "DROP INDEX u",
      ...migrations,
      "DROP TABLE t",
    ]) {
      await client.query(sql);
      await client.query("INSERT INTO other VALUES (1)");
      const versions = await read();
      expect(versions[0], sql).toBe(other);
      expect(versions[1], sql).not.toBe(version);
      [other, version] = versions;
    }
  });
});
