import { createBridge } from "@mqb/core";
import { recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { mirrorUri, runCli, schemaOf, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { drain, isPostgres, registry } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

const TIMEOUT = { timeout: 300_000 };
const POLL = { timeout: 60_000 };

describe.each([
  ["postgres", "postgres"],
  ["postgres", "mariadb"],
  ["mariadb", "postgres"],
  ["mariadb", "sqlite"],
] as const)("a mirror from %s to %s", TIMEOUT, (from, to) => {
  it("follows key updates, truncates, tables without a key and schema changes", async () => {
    const mirror = await createMirror(
      from,
      to,
      "CREATE TABLE items (tenant varchar(9), id int, v text, PRIMARY KEY (tenant, id))",
      "CREATE TABLE events (v int, note text)",
      "CREATE TABLE unused (id int PRIMARY KEY)",
      ...(isPostgres(from) ? ["ALTER TABLE events REPLICA IDENTITY FULL"] : []),
      "INSERT INTO items VALUES ('a', 1, 'x'), ('a', 2, 'y'), ('b', 1, NULL)",
      "INSERT INTO events VALUES (1, NULL), (1, NULL), (2, 'two')",
    );
    await mirror.expectMirrored("items", "events", "unused");
    await mirror.write(
      "UPDATE items SET tenant = 'c' WHERE id = 2",
      "DELETE FROM items WHERE tenant = 'b'",
      "UPDATE events SET note = 'one' WHERE v = 1",
      "INSERT INTO events VALUES (2, 'two')",
      "ALTER TABLE items ADD extra int",
      "INSERT INTO items VALUES ('d', 1, 'z', 7)",
    );
    await mirror.expectMirrored("items", "events");
    await mirror.write(
      "TRUNCATE events",
      "INSERT INTO events VALUES (3, '')",
      "ALTER TABLE items ADD filled int DEFAULT 5",
      "CREATE TABLE later (v int)",
      "INSERT INTO later VALUES (1), (1)",
    );
    await mirror.expectMirrored("items", "events", "later");
  });
});

it.each(["postgres", "mariadb", "sqlite"] as const)(
  "finds a row without a key by its JSON value in %s",
  TIMEOUT,
  async (to) => {
    const kept = ['"12"', '"false"', '"{}"', '"A"'];
    const deleted = ["12", "false", "{}"];
    const mirror = await createMirror(
      "postgres",
      to,
      "CREATE TABLE t (v json)",
      "ALTER TABLE t REPLICA IDENTITY FULL",
      `INSERT INTO t VALUES ${[...kept, ...deleted, '"a"'].map((json) => `('${json}')`).join()}`,
    );
    const copy = () =>
      runCli(mirror.dir.path, "copy", mirrorUri(mirror.source), mirror.target.url, "--drain", WAIT_FOR_SLOT);
    await copy();

    for (const values of [deleted, ['"a"']]) {
      await mirror.write(...values.map((json) => `DELETE FROM t WHERE v::text = '${json}'`));
      expect(await copy()).toMatchObject({ code: 0, stderr: expect.not.stringContaining("matched no row") });
      expect(await runCli(mirror.dir.path, "verify", mirrorUri(mirror.source), mirror.target.url)).toMatchObject({
        code: 0,
      });
    }
  },
);

describe.each(["postgres", "mariadb"] as const)("a mirror from %s", TIMEOUT, (from) => {
  const TABLE = ["CREATE TABLE t (id int PRIMARY KEY, v text)", "INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c')"];

  it("is one command, and mqb verify finds a planted difference", async () => {
    const { source, target, dir, inTarget } = await createMirror(from, "postgres", ...TABLE);
    const mqb = (command: string, ...flags: string[]) =>
      runCli(dir.path, command, mirrorUri(source), target.url, ...flags);
    const first = await mqb("copy", "--drain", WAIT_FOR_SLOT);
    expect(first.code, first.stderr).toBe(0);
    expect(first.stderr).toContain("created the table");
    if (isPostgres(from)) expect(first.stderr).toContain("created the publication");
    if (isPostgres(from)) expect(first.stdout + first.stderr).toMatch(/pg_drop_replication_slot\('mqb_copy_\w+'\)/);
    await source.query("DELETE FROM t WHERE id = 1");
    await target.query(`UPDATE ${inTarget("t")} SET v = 'planted' WHERE id = 2`);
    expect(await mqb("copy", "--drain", WAIT_FOR_SLOT)).toMatchObject({ code: 0 });
    // The planted value survives only if the second run resumed instead of copying again.
    expect(await mqb("verify")).toMatchObject({
      code: 1,
      stdout: `${schemaOf(source)}.t: 0 missing, 0 extra, 1 changed (2 source rows)\n  changed {"id":"2"}: v\ntables: 0 equal, 1 different\n`,
    });
  });

  it("removes a row that was deleted while its snapshot was interrupted, and repeats no row without a key", async () => {
    const mirror = await createMirror(from, "postgres", ...TABLE, "CREATE TABLE u (v int)", "INSERT INTO u VALUES (1)");
    const bridge = createBridge({ registry });
    const [consumer, publisher] = [
      await bridge.openConsumer(mirror.route.input),
      await bridge.openPublisher({ sqlx: { ...mirror.route.output.sqlx, apply_changes: true } }),
    ];
    const signal = new AbortController().signal;
    const delivery = await consumer.receive(1, signal);
    await publisher.send(delivery.batch, signal);
    await delivery.commit();
    await Promise.all([consumer.close(), publisher.close()]);
    expect(await mirror.targetRows("t")).toEqual(["1|a"]);
    await mirror.write("DELETE FROM t WHERE id = 1", "INSERT INTO u VALUES (1)");
    await mirror.expectMirrored("t", "u");
  });

  it("copies a table that is created while it runs", async () => {
    const mirror = await createMirror(from, "postgres", ...TABLE);
    const bridge = createBridge({ registry, log: recordingLogger() });
    try {
      await bridge.route("mirror", { ...mirror.route, startup_timeout_ms: 60_000 }).start();
      await mirror.write("CREATE TABLE later (v int)", "INSERT INTO later VALUES (1)");
      await expect.poll(() => mirror.targetRows("later"), POLL).toEqual(["1"]);
      // PostgreSQL would reject the update if the table were in an ordinary publication.
      await mirror.write("UPDATE later SET v = 2", "DELETE FROM t");
      await expect.poll(() => mirror.targetRows("t"), POLL).toEqual([]);
    } finally {
      await bridge.stop();
    }
  });

  it("copies a table again that was replaced in the source or dropped in the target", async () => {
    const mirror = await createMirror(from, "postgres", ...TABLE);
    await mirror.expectMirrored("t");
    await mirror.write("DROP TABLE t", TABLE[0]!, "INSERT INTO t VALUES (4, 'd')");
    await mirror.expectMirrored("t");
    await mirror.target.query(`DROP TABLE ${mirror.inTarget("t")}`);
    await mirror.expectMirrored("t");
  });

  it("does not write to its own source", async () => {
    const { source, route } = await createMirror(from, "sqlite", ...TABLE);
    const output = { sqlx: { url: source.url } };
    await expect(drain({ ...route, output })).rejects.toThrow(/its own source table/);
  });
});

describe("a PostgreSQL mirror", TIMEOUT, () => {
  it("keeps unchanged TOAST values and follows partitions", async () => {
    const mirror = await createMirror(
      "postgres",
      "postgres",
      "CREATE TABLE t (id int PRIMARY KEY, v int, body text) PARTITION BY RANGE (id)",
      "CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10)",
      "CREATE TABLE high PARTITION OF t FOR VALUES FROM (10) TO (20)",
      "INSERT INTO t SELECT id, 0, (SELECT string_agg(md5(n::text), '') FROM generate_series(1, 500) n) FROM generate_series(8, 11) id",
    );
    await mirror.expectMirrored("t");
    await mirror.write("UPDATE t SET v = 1", "UPDATE t SET id = 1 WHERE id = 8", "UPDATE t SET id = 2 WHERE id = 10");
    await mirror.expectMirrored("t");
    await mirror.write("TRUNCATE high");
    await mirror.expectMirrored("t");
    expect(await mirror.target.query("SELECT to_regclass('low')")).toEqual(["NULL"]);
  });

  it("never makes the source reject a write, and copies a table without an identity again after one", async () => {
    const tables = ["plain", "deferred", "unidentified"];
    const mirror = await createMirror(
      "postgres",
      "postgres",
      "CREATE TABLE plain (id int)",
      "CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE)",
      "CREATE TABLE unidentified (id int PRIMARY KEY)",
      "ALTER TABLE unidentified REPLICA IDENTITY NOTHING",
    );
    await mirror.write(...tables.map((table) => `INSERT INTO ${table} VALUES (1), (2)`));
    await mirror.expectMirrored(...tables);
    await mirror.write(
      ...tables.map((table) => `UPDATE ${table} SET id = id + 10`),
      "SELECT pg_stat_force_next_flush()",
    );
    // The statistics are flushed before the next statement of this connection starts.
    await mirror.write("SELECT 1");
    await mirror.expectMirrored(...tables);
  });

  it("copies a table again after its values changed without change events, and only then", async () => {
    const mirror = await createMirror(
      "postgres",
      "postgres",
      "CREATE TYPE mood AS ENUM ('sad')",
      "CREATE TABLE t (id int PRIMARY KEY, v int, moods mood[])",
      "INSERT INTO t VALUES (1, 1, '{sad}')",
    );
    await mirror.expectMirrored("t");
    for (const statement of [
      "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'",
      "ALTER TABLE t ALTER v TYPE int USING v + 1",
    ]) {
      await mirror.write(statement);
      await mirror.expectMirrored("t");
    }
    // Another copy would restore the row.
    await mirror.target.query("DELETE FROM t");
    for (const statement of [
      "ALTER TYPE mood ADD VALUE 'ok'",
      "ALTER TABLE t ALTER v SET DEFAULT 0",
      "VACUUM FULL t",
    ]) {
      await mirror.write(statement);
      await drain(mirror.route);
    }
    expect(await mirror.targetRows("t")).toEqual([]);
  });

  it("distinguishes VACUUM FULL from a rewrite of a column that was added with a default", async () => {
    const mirror = await createMirror(
      "postgres",
      "postgres",
      "CREATE TABLE t (id int PRIMARY KEY)",
      "INSERT INTO t VALUES (1)",
      "ALTER TABLE t ADD v int DEFAULT 1",
    );
    await mirror.expectMirrored("t");
    // Another copy would restore the row.
    await mirror.target.query("DELETE FROM t");
    await mirror.write("VACUUM FULL t");
    await drain(mirror.route);
    expect(await mirror.targetRows("t")).toEqual([]);
    await mirror.write("ALTER TABLE t ALTER v TYPE int USING v + 1");
    await mirror.expectMirrored("t");
  });

  it("copies all tables again after its slot was dropped", async () => {
    const mirror = await createMirror(
      "postgres",
      "sqlite",
      "CREATE TABLE t (id int PRIMARY KEY)",
      "INSERT INTO t VALUES (1), (2)",
    );
    await mirror.expectMirrored("t");
    await expect
      .poll(() => mirror.source.query(`SELECT pg_drop_replication_slot('${mirror.source.name}')`), POLL)
      .toHaveLength(1);
    await mirror.write("DELETE FROM t WHERE id = 1");
    await mirror.expectMirrored("t");
  });
});

it("a MariaDB mirror follows cascading deletes, which are not in the log", TIMEOUT, async () => {
  const mirror = await createMirror(
    "mariadb",
    "sqlite",
    "CREATE TABLE a (id int PRIMARY KEY)",
    "CREATE TABLE b (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES a (id) ON DELETE CASCADE)",
    "CREATE TABLE c (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES b (id) ON DELETE CASCADE)",
    ...["a", "b", "c"].map((table) => `INSERT INTO ${table} VALUES (1), (2)`),
  );
  await mirror.expectMirrored("a", "b", "c");
  await mirror.write("DELETE FROM a WHERE id = 1");
  await mirror.expectMirrored("a", "b", "c");
});
