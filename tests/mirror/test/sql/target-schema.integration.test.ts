import { expect, it } from "vitest";
import { drain } from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";
import { verifyMirror } from "./verify-mirror.ts";

const TIMEOUT = { timeout: 300_000 };

type Mirror = Awaited<ReturnType<typeof createMirror>>;

const snapshotOf = ({ source, route }: Mirror, tables = "*") => ({
  input: { [Object.keys(route.input)[0]!]: { url: source.url, tables, consume: "snapshot" } },
  output: route.output,
});

it("fills the application's tables with schema, and stops without it", TIMEOUT, async () => {
  const mirror = await createMirror(
    "mariadb",
    "postgres",
    "CREATE TABLE a (id int PRIMARY KEY)",
    "CREATE TABLE users (id int AUTO_INCREMENT PRIMARY KEY, old json, idle bigint)",
    "ALTER TABLE users RENAME COLUMN old TO doc",
    `INSERT INTO users (doc, idle) VALUES ('{"title": "t", "n": 1}', -90000000001)`,
  );
  const { source, target, route, write } = mirror;
  await target.query("CREATE TABLE users (id serial PRIMARY KEY, doc jsonb, idle interval)");

  for (const config of [route, snapshotOf(mirror)])
    await expect(drain(config)).rejects.toThrow("already has public.users; choose with the option schema");
  expect(await target.query(`SELECT 1 FROM pg_namespace WHERE nspname = '${source.name}'`)).toEqual([]);

  Object.assign(route.output.sqlx, { schema: "public" });
  await expect(drain(snapshotOf(mirror))).rejects.toThrow("the column's type is interval");
  await target.query("ALTER TABLE users ALTER idle TYPE bigint USING NULL");
  await drain(snapshotOf(mirror));
  expect(await target.query("SELECT doc->>'title', idle FROM users")).toEqual(["t|-90000000001"]);

  await drain(route);
  await write(`INSERT INTO users (doc, idle) VALUES ('{"title": "u", "n": 2}', 86400000000)`);
  await drain(route);
  expect(await verifyMirror(mirror)).toMatchObject([{ equal: true }, { target: "public.users", equal: true }]);
  expect(await target.query("SELECT doc->>'title' FROM users WHERE id = 2")).toEqual(["u"]);
});

it("rejects two source tables for one name in schema, and keeps them apart without it", TIMEOUT, async () => {
  const tables = ["CREATE SCHEMA audit", "CREATE TABLE audit.t AS SELECT 1 AS v", "CREATE TABLE t AS SELECT 2 AS v"];
  const mirror = await createMirror("postgres", "postgres", ...tables);
  const { source, target, route } = mirror;
  await target.query("CREATE TABLE t (v int)");
  await drain(snapshotOf(mirror, "*.*"));
  expect(await target.query("SELECT a.v, p.v FROM audit.t a, public.t p")).toEqual(["1|2"]);

  Object.assign(route.output.sqlx, { schema: "copies" });
  Object.assign(Object.values(route.input)[0]!, { tables: "*.*" });
  for (const config of [route, snapshotOf(mirror, "*.*")])
    await expect(drain(config)).rejects.toThrow("would both be written to the table copies.t");
  await expect(verifyMirror(mirror, "*.*")).rejects.toThrow("would both be compared with copies.t");
  expect(await source.query(`SELECT 1 FROM pg_replication_slots WHERE database = '${source.name}'`)).toEqual([]);
});

const SCHEMAS = {
  postgres: [
    "CREATE TYPE state AS ENUM ('it''s new')",
    "CREATE TABLE p (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, code varchar(9) UNIQUE)",
    `CREATE TABLE c (id serial PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE, state state DEFAULT 'it''s new',
      added timestamp DEFAULT now(), price int CHECK (price > 0), gross int GENERATED ALWAYS AS (price * 2) STORED)`,
  ],
  mariadb: [
    "CREATE TABLE p (id int AUTO_INCREMENT PRIMARY KEY, code varchar(9) UNIQUE COMMENT 'no DEFAULT here')",
    `CREATE TABLE c (id int AUTO_INCREMENT PRIMARY KEY, p int, state varchar(9) DEFAULT 'it''s new', added datetime DEFAULT now(),
      price int, gross int AS (price * 2) VIRTUAL, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)`,
  ],
};

it.each([
  ["postgres", "postgres"],
  ["postgres", "mariadb"],
  ["mariadb", "postgres"],
  ["mariadb", "mariadb"],
] as const)("verifies a mirror of tables with generated columns from %s to %s", TIMEOUT, async (from, to) => {
  const rows = ["INSERT INTO p (code) VALUES ('a')", "INSERT INTO c (p, price) VALUES (1, 5)"];
  const mirror = await createMirror(from, to, ...SCHEMAS[from], ...rows);
  const { route, write } = mirror;
  if (to === "postgres") Object.assign(route.output.sqlx, { schema: "public" });
  if (from === "postgres") Object.assign(route.input.postgres_cdc!, { omit_generated_columns: true });
  await drain(route);
  await write("INSERT INTO c (p, price) VALUES (1, 6)");
  await drain(route);
  expect((await verifyMirror(mirror))[0]).toMatchObject({
    equal: true,
    missingGeneratedColumns: from === "postgres" ? ["gross"] : [],
  });
});

it("compares a generated column that the target has, and names one that it lacks", TIMEOUT, async () => {
  const mirror = await createMirror(
    "postgres",
    "sqlite",
    "CREATE TABLE t (id int PRIMARY KEY, price int DEFAULT 1, gross int GENERATED ALWAYS AS (price * 2) STORED)",
    "INSERT INTO t VALUES (1, 5)",
  );
  Object.assign(mirror.route.input.postgres_cdc!, { omit_generated_columns: true });
  await drain(mirror.route);

  await mirror.target.query("ALTER TABLE t ADD gross int GENERATED ALWAYS AS (price * 3)");
  expect(await verifyMirror(mirror)).toMatchObject([{ equal: false, examples: [{ columns: ["gross"] }] }]);

  await mirror.target.query("ALTER TABLE t DROP gross");
  expect(await verifyMirror(mirror)).toMatchObject([{ equal: true, missingGeneratedColumns: ["gross"] }]);
});
