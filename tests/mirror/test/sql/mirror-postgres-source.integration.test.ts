import { createBridge } from "@mqb/core";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";
import { createDatabase, registry } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

const TIMEOUT = { timeout: 300_000 };
const POLL = { timeout: 60_000 };

/** Starts the route, and returns the log lines about new copies. */
async function run(route: object, options: object = {}) {
  const log = recordingLogger();
  const bridge = createBridge({ registry, log });
  onTestFinished(async () => void (await bridge.stop()));
  const running = bridge.route("copy", { ...route, startup_timeout_ms: 60_000, ...options });
  await running.start();
  return { running, copies: () => log.entries.map(({ message }) => message).filter((line) => / again: /.test(line)) };
}

describe("with a long transaction", () => {
  lockServer("postgres-spare");

  it("streams the other tables while the snapshot of a new one waits for an open transaction", TIMEOUT, async () => {
    const mirror = await createMirror("postgres_spare", "postgres_spare", "CREATE TABLE t (id int PRIMARY KEY)");
    const other = await createDatabase("postgres_spare");
    await mirror.expectMirrored("t");
    await run(mirror.route);
    await other.query("BEGIN");
    await other.query("SELECT txid_current()");
    await mirror.write("CREATE TABLE later (n int)", "INSERT INTO later VALUES (0)");
    const waiting = "SELECT 1 FROM pg_replication_slots WHERE temporary AND database = current_database()";
    await expect.poll(() => mirror.source.query(waiting), POLL).toHaveLength(1);
    await mirror.write("INSERT INTO later VALUES (1)", "INSERT INTO t VALUES (1)");
    await expect.poll(() => mirror.targetRows("t"), POLL).toEqual(["1"]);
    // These rows are committed before, while and after the snapshot begins.
    for (let n = 2; n < 400; n++) {
      if (n === 50) await other.query("COMMIT");
      await mirror.write(`INSERT INTO later VALUES (${n})`);
    }
    await mirror.write("INSERT INTO t VALUES (2)");
    await expect.poll(() => mirror.targetRows("t"), POLL).toEqual(["1", "2"]);
    await expect
      .poll(() => mirror.target.query("SELECT count(*), count(DISTINCT n) FROM later"), POLL)
      .toEqual(["400|400"]);
  });
});

it("follows migrations that cancel out between two reads of the catalog", TIMEOUT, async () => {
  const migrations = {
    renamed: [
      "ALTER TABLE renamed RENAME TO away",
      "INSERT INTO away VALUES (2, 2)",
      "ALTER TABLE away RENAME TO renamed",
    ],
    swapped: [
      ...["a TO c", "b TO a", "c TO b"].map((names) => `ALTER TABLE swapped RENAME ${names}`),
      "INSERT INTO swapped (id, a, b) VALUES (2, 3, 4)",
      ...["a TO c", "b TO a", "c TO b"].map((names) => `ALTER TABLE swapped RENAME ${names}`),
    ],
    rekeyed: [
      "ALTER TABLE rekeyed DROP CONSTRAINT rekeyed_pkey",
      "INSERT INTO rekeyed VALUES (1, 2)",
      "DELETE FROM rekeyed WHERE v = 2",
      "ALTER TABLE rekeyed ADD PRIMARY KEY (id)",
    ],
    labeled: [
      "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'",
      "INSERT INTO labeled VALUES (2, 'blue')",
      "ALTER TYPE mood RENAME VALUE 'blue' TO 'sad'",
    ],
    composite: ["ALTER TYPE pair ADD ATTRIBUTE y int"],
    computed: ["ALTER TABLE computed ALTER twice DROP EXPRESSION"],
    parted: [
      "CREATE TABLE high PARTITION OF parted FOR VALUES FROM (10) TO (20)",
      "INSERT INTO parted VALUES (11), (2)",
      "DROP TABLE high",
    ],
  };
  const mirror = await createMirror(
    "postgres",
    "postgres",
    "CREATE TABLE renamed (id int PRIMARY KEY, v int)",
    "CREATE TABLE swapped (id int PRIMARY KEY, a int, b int)",
    "CREATE TABLE rekeyed (id int PRIMARY KEY, v int)",
    "ALTER TABLE rekeyed REPLICA IDENTITY FULL",
    "INSERT INTO rekeyed VALUES (1, 1)",
    "CREATE TYPE mood AS ENUM ('sad')",
    "CREATE TABLE labeled (id int PRIMARY KEY, v mood)",
    "CREATE TYPE pair AS (x int)",
    "CREATE TABLE composite (id int PRIMARY KEY, v pair)",
    "INSERT INTO composite VALUES (1, '(1)')",
    "CREATE TABLE computed (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED)",
    "INSERT INTO computed VALUES (1)",
    "CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id)",
    "CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10)",
  );
  Object.assign(mirror.route.input.postgres_cdc!, { omit_generated_columns: true });
  await mirror.expectMirrored("rekeyed");
  await mirror.write(...Object.values(migrations).flat());
  await mirror.expectMirrored(...Object.keys(migrations));
});

it("copies nothing again after DML and harmless DDL, and adds a column that no change has", TIMEOUT, async () => {
  const mirror = await createMirror(
    "postgres",
    "postgres",
    "CREATE TABLE t (id int PRIMARY KEY, v int)",
    "CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY HASH (id)",
    ...[0, 1].map((n) => `CREATE TABLE part${n} PARTITION OF parted FOR VALUES WITH (MODULUS 2, REMAINDER ${n})`),
    "INSERT INTO t VALUES (1, 1)",
  );
  await mirror.expectMirrored("t");
  await mirror.write(
    "UPDATE t SET v = 2",
    "INSERT INTO parted SELECT generate_series(1, 9)",
    "CREATE INDEX ON t (v)",
    "COMMENT ON TABLE t IS 'orders'",
    "GRANT SELECT ON t TO PUBLIC",
    "ALTER TABLE t OWNER TO pg_monitor",
    "REINDEX TABLE CONCURRENTLY t",
    "INSERT INTO t VALUES (2, 2)",
    "ALTER TABLE t ADD note text",
  );
  const { running, copies } = await run(mirror.route, { exit_on_empty: true });
  expect(await running.done).toMatchObject({ outcome: "completed" });
  expect(copies()).toEqual([]);
  expect(await mirror.targetRows("t")).toEqual(["1|2|NULL", "2|2|NULL"]);
  expect(await mirror.targetRows("parted")).toHaveLength(9);
});

it("copies the tables again when the target was restored to a state that the slot has passed", TIMEOUT, async () => {
  const mirror = await createMirror("postgres", "postgres", "CREATE TABLE t (id int PRIMARY KEY)");
  const { target, route } = mirror;
  route.input.postgres_cdc!.checkpoint_store = `${target.url}?table=mqb_state`;
  const tables = ["t", "mqb_state", "mqb_positions", "mqb_tables"];
  await mirror.expectMirrored("t");
  for (const table of tables) await target.query(`CREATE TABLE old_${table} AS TABLE ${table}`);
  await mirror.write("INSERT INTO t VALUES (1)");
  await mirror.expectMirrored("t");
  for (const table of tables)
    for (const sql of [`DELETE FROM ${table}`, `INSERT INTO ${table} TABLE old_${table}`]) await target.query(sql);
  await mirror.expectMirrored("t");
});

it("stores each row of a copy once when another output fails", TIMEOUT, async () => {
  const mirror = await createMirror(
    "postgres",
    "postgres",
    "CREATE TABLE keyless AS SELECT generate_series(1, 3) AS id",
    "ALTER TABLE keyless REPLICA IDENTITY FULL",
  );
  const middlewares = [{ random_panic: { mode: "nack", trigger_on_message: 1 } }];
  const output = { fanout: [mirror.route.output, { null: {}, middlewares }] };
  const { running } = await run({ ...mirror.route, output }, { exit_on_empty: true, allow_fault_injection: true });
  expect(await running.done).toMatchObject({ outcome: "completed" });
  expect(running.status().retries).toBeGreaterThan(0);
  expect(await mirror.targetRows("keyless")).toEqual(["1", "2", "3"]);
});
