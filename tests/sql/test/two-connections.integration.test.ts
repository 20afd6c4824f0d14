import { describe, expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, openSink, serverUrl } from "./databases.ts";

const ROWS = 400;
const UPSERTS = { columns: "auto", key: "id" };
const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v int)";
const ALL_OK = new Array<string>(ROWS).fill("ok");

/** Row `i` has the value `i`. */
function rows(keyOf: (i: number) => string = String): string[] {
  return Array.from({ length: ROWS }, (_, i) => `{"id":${keyOf(i)},"v":${i}}`);
}

/** The number of rows, and of the transactions that have written them. */
const written = (db: Database): Promise<string[]> => db.query("SELECT count(*), count(DISTINCT xmin::text) FROM t");

/** Starts `send` while the first half cannot write `key`, and returns when the second half has written its rows. */
async function withFirstHalfBlocked(db: Database, key: string, send: () => Promise<string[]>) {
  await db.query("BEGIN");
  await db.query(`INSERT INTO t (id) VALUES ('${key.replaceAll('"', "")}')`);
  const sending = send();
  const hasWritten = async () => {
    await db.query("SELECT pg_stat_clear_snapshot()");
    return db.query(`SELECT 1 FROM pg_stat_activity WHERE datname = '${db.name}'
      AND (state = 'idle in transaction' AND query LIKE 'INSERT%' OR query = 'ROLLBACK')`);
  };
  await expect.poll(hasWritten).toEqual(["1"]);
  return { sending };
}

describe("a large batch of upserts into PostgreSQL", () => {
  const FUNCTION = "CREATE FUNCTION f(int) RETURNS boolean LANGUAGE sql AS 'SELECT true'";
  const TRIGGER_FUNCTION = "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'";
  const altered = (change: string): string[] => [TABLE, `ALTER TABLE t ${change}`];

  it.each([
    ["a plain table", 2, [TABLE]],
    ["a serial key", 2, ["CREATE TABLE t (id serial PRIMARY KEY, v int)"]],
    ["a constant default and a check", 2, altered("ADD w varchar(9) DEFAULT 'x' CHECK (v >= 0)")],
    ["a generated column", 2, altered("ADD w int GENERATED ALWAYS AS (abs(v)) STORED")],
    [
      "a column of an enum",
      2,
      [`CREATE TYPE e AS ENUM (${rows().map((_, i) => `'${i}'`)})`, TABLE.replace("v int", "v e")],
    ],
    ["another serial column", 1, altered("ADD w serial")],
    [
      "an identity that the key only includes",
      1,
      ["CREATE TABLE t (id int, v int, w int GENERATED ALWAYS AS IDENTITY, PRIMARY KEY (id) INCLUDE (w))"],
    ],
    ["a default from the clock", 1, altered("ADD w timestamptz DEFAULT now()")],
    ["another unique column", 1, altered("ADD UNIQUE (v)")],
    ["a partial unique index", 1, [TABLE, "CREATE UNIQUE INDEX ON t (v) WHERE v > 9"]],
    ["an exclusion constraint", 1, altered("ADD EXCLUDE (v WITH =)")],
    ["a foreign key", 1, altered("ADD FOREIGN KEY (v) REFERENCES t")],
    ["a foreign key from another table", 1, [TABLE, "CREATE TABLE u (id int REFERENCES t)"]],
    ["a check that calls a function", 1, [FUNCTION, ...altered("ADD CHECK (f(v))")]],
    ["a domain", 1, ["CREATE DOMAIN d AS int", ...altered("ADD w d")]],
    ["row security", 1, altered("ENABLE ROW LEVEL SECURITY")],
    ["a rule", 1, [TABLE, "CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING"]],
    [
      "a trigger",
      1,
      [TABLE, TRIGGER_FUNCTION, "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()"],
    ],
    ["partitions", 1, [`${TABLE} PARTITION BY RANGE (id)`, "CREATE TABLE p PARTITION OF t DEFAULT"]],
  ])("with %s is written in %i transactions", async (_, transactions, statements) => {
    const db = await createDatabase("postgres", ...statements);
    expect(await (await openSink(db, UPSERTS)).send(...rows())).toEqual(ALL_OK);
    expect(await written(db)).toEqual([`${ROWS}|${transactions}`]);
  });

  it.each([{ max_connections: 1 }, { on_conflict: "skip" }])("is one transaction with %o", async (options) => {
    const db = await createDatabase("postgres", TABLE);
    expect(await (await openSink(db, { ...UPSERTS, ...options })).send(...rows())).toEqual(ALL_OK);
    expect(await written(db)).toEqual([`${ROWS}|1`]);
  });

  it("is written if the server refuses a second connection, and is then not split", async () => {
    const user = `mqb_test_${crypto.randomUUID().slice(-12)}`;
    const admin = await createDatabase("postgres", `CREATE ROLE ${user} LOGIN PASSWORD 'p' CONNECTION LIMIT 1`);
    onTestFinished(async () => void (await admin.query(`DROP ROLE ${user}`)));
    const db = await createDatabase("postgres", TABLE, `GRANT ALL ON t TO ${user}`);
    const url = Object.assign(new URL(serverUrl("postgres", db.name)), { username: user, password: "p" }).href;
    const sink = await openSink({ url }, UPSERTS);

    expect(await sink.send(...rows())).toEqual(ALL_OK);
    expect(await written(db)).toEqual([`${ROWS}|2`]);
    expect(await sink.send(...rows())).toEqual(ALL_OK);
    expect(await written(db)).toEqual([`${ROWS}|1`]);
  });

  it.each([[[10]], [[300]], [[10, 300]]])("fails only the invalid rows %j", async (invalid) => {
    const db = await createDatabase("postgres", ...altered(`ADD CHECK (v NOT IN (${invalid}))`));
    const outcomes = await (await openSink(db, UPSERTS)).send(...rows());
    expect(outcomes.flatMap((outcome, i) => (outcome === "ok" ? [] : i))).toEqual(invalid);
    expect(await db.query("SELECT count(*) FROM t WHERE id = v")).toEqual([String(ROWS - invalid.length)]);
  });

  it("stores nothing of its second half if the first one fails", async () => {
    const db = await createDatabase("postgres", TABLE);
    const sink = await openSink(db, UPSERTS);
    const { sending } = await withFirstHalfBlocked(db, "0", () => sink.send(...rows()));
    expect(await db.query("SELECT id FROM t")).toEqual(["0"]);

    await db.query(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity
      WHERE datname = '${db.name}' AND state = 'active' AND query LIKE 'INSERT%'`);
    expect(await sending).not.toContain("ok");
    await db.query("ROLLBACK");
    expect(await db.query("SELECT id FROM t")).toEqual([]);
  });

  const quoted = (i: number): string => `"${i}"`;
  const uuid = (i: number): string => `"00000000-0000-4000-8000-${String(i).padStart(12, "0")}"`;
  const time = (i: number): string => JSON.stringify(new Date(i * 1000));
  const UUID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

  // `Groups` already gives the spellings that differ only in case or quotes separate statements.
  it.each([
    ["int", String, "1000", "1e3"],
    ["numeric", String, "1000", "1000.0"],
    ["int", String, "1000", '"1000"'],
    ["citext", quoted, '"key"', '"\\u004bEY"'],
    ["citext", quoted, '"key"', '"KEY"'],
    ["text COLLATE loose", quoted, '"a-b"', '"ab"'],
    ["char(5)", quoted, '"key"', '"key "'],
    ["uuid", uuid, `"${UUID}"`, `"${UUID.toUpperCase().replaceAll("-", "")}"`],
    ["timestamptz", time, '"2031-04-05T06:00:00Z"', '"2031-04-05T08:00:00+02:00"'],
  ])("keeps the later spelling of a %s key, although its half is written first", async (type, keyOf, older, newer) => {
    const db = await createDatabase(
      "postgres",
      "CREATE EXTENSION citext",
      "CREATE COLLATION loose (provider = icu, locale = 'und-u-ka-shifted-ks-level1', deterministic = false)",
      `CREATE TABLE t (id ${type} PRIMARY KEY, v int)`,
    );
    const sink = await openSink(db, UPSERTS);
    const spellings = new Map([
      [100, older],
      [300, newer],
    ]);
    const batch = rows((i) => spellings.get(i) ?? keyOf(i));
    const { sending } = await withFirstHalfBlocked(db, keyOf(0), () => sink.send(...batch));
    await db.query("ROLLBACK");

    expect(await sending).toEqual(ALL_OK);
    expect(await db.query("SELECT v FROM t WHERE v IN (100, 300)")).toEqual(["300"]);
    expect(await db.query("SELECT count(*) FROM t")).toEqual([String(ROWS - 1)]);
  });
});
