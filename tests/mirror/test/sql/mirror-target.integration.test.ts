import { Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { mirrorUri, runCli, WAIT_FOR_SLOT } from "../../../sql/test/cli.ts";
import { APPLIES_CHANGES, cdcInput, createDatabase, drain, openSink } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { attempt, inTarget, mirrorTargetSuite, TIMEOUT, withSink } from "./mirror-target-suite.ts";

mirrorTargetSuite("postgres", "postgres");

describe("a target with the schema of its source", TIMEOUT, () => {
  it("gets exactly the source's rows on PostgreSQL", async () => {
    const schema = [
      "CREATE TYPE mood AS ENUM ('ok', 'sad')",
      "CREATE DOMAIN positive AS int CHECK (VALUE > 0)",
      "CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.at = clock_timestamp(); RETURN NEW; END'",
      `CREATE TABLE z (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, m mood, n positive UNIQUE DEFERRABLE,
        twice int GENERATED ALWAYS AS (n * 2) STORED, at timestamptz, "Name" text)`,
      "CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON z FOR EACH ROW EXECUTE FUNCTION touch()",
      "CREATE TABLE a (id int PRIMARY KEY, z int REFERENCES z ON DELETE CASCADE, at timestamptz) PARTITION BY RANGE (id)",
      "CREATE TABLE a1 PARTITION OF a FOR VALUES FROM (0) TO (10)",
      "CREATE TABLE a2 PARTITION OF a DEFAULT",
      "CREATE TRIGGER touch BEFORE INSERT OR UPDATE ON a2 FOR EACH ROW EXECUTE FUNCTION touch()",
      "CREATE TABLE par (id int PRIMARY KEY, v int)",
      "CREATE TABLE kid (PRIMARY KEY (id)) INHERITS (par)",
      "CREATE TABLE log (id serial PRIMARY KEY)",
      "CREATE TABLE ruled (id int PRIMARY KEY, v int)",
      "CREATE RULE logs AS ON UPDATE TO ruled DO ALSO INSERT INTO log DEFAULT VALUES",
      "CREATE TABLE shifted (id int PRIMARY KEY DEFERRABLE, v int)",
      "ALTER TABLE shifted REPLICA IDENTITY FULL",
    ];
    const mirror = await createMirror(
      "postgres",
      "postgres",
      ...schema,
      "INSERT INTO z (m, n) VALUES ('ok', 1), ('sad', 2), ('ok', 3)",
      "INSERT INTO a VALUES (1, 1), (2, 3), (11, 2)",
      ...["par", "ruled", "shifted"].map((table) => `INSERT INTO ${table} VALUES (1, 0), (2, 0)`),
      "INSERT INTO kid VALUES (1, 5), (2, 5)",
    );
    await inTarget(mirror, ...schema);
    const tables = ["z", "a", "par", "kid", "log", "ruled", "shifted"];
    await mirror.expectMirrored(...tables);
    await mirror.write(
      "UPDATE z SET n = 3 - n WHERE n < 3",
      "DELETE FROM z WHERE id = 3",
      "UPDATE a SET id = 12 WHERE id = 1",
      "DELETE FROM ONLY par WHERE id = 1",
      "UPDATE ONLY par SET id = 3",
      "UPDATE ruled SET v = 1",
      "INSERT INTO ruled VALUES (3, 0)",
      "UPDATE shifted SET id = id + 1",
    );
    expect(await attempt(mirror.route)).toMatchObject({ error: undefined, copies: [] });
    for (const table of tables)
      expect(await mirror.targetRows(table), table).toEqual(
        (await mirror.source.query(`SELECT * FROM ${table}`)).sort(),
      );
  });

  it("gets exactly the source's rows on MariaDB, and stops at a trigger", async () => {
    const schema = [
      `CREATE TABLE z (id int AUTO_INCREMENT PRIMARY KEY, n int UNIQUE, twice int AS (n * 2) STORED, m enum('ok', 'sad'),
        at timestamp(6) NOT NULL DEFAULT now(6) ON UPDATE now(6))`,
      "CREATE TABLE a (id int PRIMARY KEY, z int, FOREIGN KEY (z) REFERENCES z (id) ON DELETE CASCADE)",
    ];
    const mirror = await createMirror(
      "mariadb",
      "mariadb",
      ...schema,
      "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'",
      "INSERT INTO z (id, n, m) VALUES (0, 1, 'ok'), (1, 2, 'sad'), (2, 3, NULL)",
      "INSERT INTO a VALUES (1, 0), (2, 2)",
    );
    await inTarget(mirror, ...schema);
    await mirror.expectMirrored("z", "a");
    await mirror.write(
      "UPDATE z SET n = 9 WHERE id = 0",
      "UPDATE z SET n = 1, at = at WHERE id = 1",
      "UPDATE z SET n = 2 WHERE id = 0",
      "DELETE FROM z WHERE id = 2",
    );
    await mirror.expectMirrored("z", "a");
    await inTarget(mirror, "CREATE TRIGGER bump BEFORE UPDATE ON a FOR EACH ROW SET NEW.z = NULL");
    await mirror.write("UPDATE a SET z = 1");
    expect((await attempt(mirror.route)).error).toMatch(/ a: it has the trigger bump.*drop the trigger bump/);
    expect(await mirror.targetRows("a")).toEqual(["1|0"]);
  });
});

it("adds a column whose name differs from another only in case", TIMEOUT, async () => {
  const table = 'CREATE TABLE t (id int PRIMARY KEY, "Name" text)';
  const mirror = await createMirror("postgres", "postgres", table, "INSERT INTO t VALUES (1, 'upper')");
  await mirror.expectMirrored("t");
  await mirror.write("UPDATE t SET id = 2", "ALTER TABLE t ADD name text", "UPDATE t SET name = 'lower'");
  expect(await attempt(mirror.route)).toMatchObject({ error: undefined, copies: [] });
  expect(await mirror.targetRows("t")).toEqual(["2|upper|lower"]);
});

it("stops instead of rounding a number, and does not suggest merging rows", TIMEOUT, async () => {
  const mirror = await createMirror(
    "postgres",
    "postgres",
    "CREATE TABLE t (id int PRIMARY KEY, wide float8, narrow real)",
    "INSERT INTO t VALUES (1, 1.5, 0.1), (2, 1.5, 2 ^ -44), (3, 2.5, 2 ^ 90)",
  );
  await inTarget(mirror, "CREATE TABLE $t (id int PRIMARY KEY, wide real CONSTRAINT u UNIQUE, narrow real)");
  const { error } = await attempt(mirror.route);
  expect(error).toMatch("duplicate key");
  expect(error).not.toMatch("set key");
  await inTarget(mirror, "ALTER TABLE $t DROP CONSTRAINT u");
  await mirror.expectMirrored("t");
  await mirror.write("UPDATE t SET wide = 1.23456789012");
  expect((await attempt(mirror.route)).error).toMatch("column wide cannot store the value exactly");
});

it("continues the same mirror after a conversion option is added", TIMEOUT, async () => {
  const table = ["CREATE TABLE t (id int PRIMARY KEY, d date)", "INSERT INTO t VALUES (1, '2020-01-01')"];
  const { source, target, dir } = await createMirror("postgres", "mariadb", ...table);
  const copy = (options: string) =>
    runCli(dir.path, "copy", mirrorUri(source), target.url + options, "--drain", WAIT_FOR_SLOT);
  const first = await copy("");
  expect(first.code, first.stderr).toBe(0);
  await source.query("INSERT INTO t VALUES (2, 'infinity')");
  expect((await copy("?invalid_dates=clamp")).code).toBe(0);
  expect(await source.query("SELECT count(*) FROM pg_replication_slots WHERE database = current_database()")).toEqual([
    "1",
  ]);
  expect(await target.query("SELECT d FROM t ORDER BY id")).toEqual(["2020-01-01", "9999-12-31"]);
});

it("does not pass the grant on a dropped column to a new one", TIMEOUT, async () => {
  const mirror = await createMirror("postgres", "postgres", "CREATE TABLE t (id int PRIMARY KEY, nickname text)");
  await mirror.expectMirrored("t");
  await inTarget(mirror, "GRANT SELECT (nickname) ON $t TO PUBLIC");
  await mirror.write("ALTER TABLE t DROP nickname, ADD password text DEFAULT 'secret'");
  expect((await attempt(mirror.route)).error).toMatch("the grant on the column nickname");
  await inTarget(mirror, "REVOKE SELECT (nickname) ON $t FROM PUBLIC");
  await mirror.expectMirrored("t");
});

it("stops where row-level security would skip an update or keep old rows", TIMEOUT, async () => {
  const admin = await createDatabase("postgres");
  const role = `${admin.name}_user`;
  await admin.query(`CREATE ROLE ${role} LOGIN PASSWORD 'p'`);
  onTestFinished(async () => void (await admin.query(`DROP ROLE ${role}`)));
  const table = ["CREATE TABLE t (id int PRIMARY KEY, v int)", "INSERT INTO t VALUES (1, 1)"];
  const mirror = await createMirror("postgres", "postgres", ...table);
  await mirror.target.query(`ALTER DATABASE ${mirror.target.name} OWNER TO ${role}`);
  const url = Object.assign(new URL(mirror.target.url), { username: role, password: "p" }).href;
  const route = withSink(mirror, { url });
  expect((await attempt(route)).error).toBeUndefined();
  await inTarget(
    mirror,
    "ALTER TABLE $t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
    "CREATE POLICY reads ON $t FOR SELECT USING (true)",
    "CREATE POLICY inserts ON $t FOR INSERT WITH CHECK (true)",
  );
  await mirror.write("UPDATE t SET id = 2");
  expect((await attempt(route)).error).toMatch(/\bt: row-level security.*BYPASSRLS/);
  const load = {
    input: { sqlx: { url: mirror.source.url, table: "t" } },
    output: { sqlx: { url, table: mirror.inTarget("t"), columns: "auto", load_mode: "replace" } },
  };
  expect((await attempt(load)).error).toMatch("row-level security");
  expect(await mirror.targetRows("t")).toEqual(["1|1"]);
});

it.each(["postgres", "mariadb", "sqlite"] as const)("widens inferred columns after a restart on %s", async (server) => {
  const target = await createDatabase(server);
  const run = async (id: number, fields: string) => {
    const sink = await openSink(target, { columns: "detect", auto_create_table: true, apply_changes: true });
    const metadata = { "mqb.change.operation": "insert", "mqb.change.key": `{"id":${id}}` };
    return (await sink.send(new Message(`{"id":${id},${fields}}`, metadata)))[0];
  };
  expect(await run(1, '"price":9007199254740993,"code":7,"extra":1,"flag":true')).toBe("ok");
  expect(await run(2, '"price":1.5')).toBe("ok");
  expect(await run(3, '"code":"007"')).toBe("ok");
  expect(await run(4, '"extra":{"a":1}')).toBe("ok");
  const rows = await target.query("SELECT price, code, extra FROM t ORDER BY id");
  expect(rows.map((row) => row.replace(".0|", "|").replace(" ", ""))).toEqual([
    "9007199254740993|7|1",
    "1.5|NULL|NULL",
    "NULL|007|NULL",
    'NULL|NULL|{"a":1}',
  ]);
  expect(await run(5, '"flag":"maybe"')).toBe("ok");
  expect(await target.query("SELECT flag FROM t WHERE flag IS NOT NULL ORDER BY id")).toEqual(["true", "maybe"]);
});

it.each(["postgres", "mariadb"] as const)(
  "lengthens only the prepared column that a value exceeds on %s",
  async (server) => {
    await using dir = await TempDir.create();
    const source = await createDatabase(
      "postgres",
      "CREATE TABLE t (id int PRIMARY KEY, email text, note text)",
      "INSERT INTO t VALUES (1, 'abcde', 'abcde'), (2, 'a', 'abcdef')",
      "CREATE PUBLICATION p FOR TABLE t",
    );
    const target = await createDatabase(
      server,
      "CREATE TABLE t (id int PRIMARY KEY, email varchar(5) UNIQUE, note varchar(5))",
    );

    const output = { sqlx: { ...APPLIES_CHANGES, url: target.url, table: "t", auto_create_table: true } };
    await drain({ input: cdcInput(source, dir), output });
    expect(await target.query("SELECT note FROM t ORDER BY id")).toEqual(["abcde", "abcdef"]);
    await expect(target.query("INSERT INTO t VALUES (3, 'abcdef', '')")).rejects.toThrow();
  },
);
