import { silentLogger } from "@mqb/sdk";
import { verifyTables } from "@mqb/verify";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  createDatabase,
  type Database,
  drain,
  isPostgres,
  openDatabase,
  registry,
  serverUrl,
} from "../../../sql/test/databases.ts";
import { createMirror } from "../../../sql/test/mirror.ts";

function verify(source: Database, target: Database, overrides: object = {}) {
  const options = { service: registry.service, baseDir: ".", log: silentLogger, signal: new AbortController().signal };
  return verifyTables({
    ...options,
    source: { url: source.url },
    target: { url: target.url },
    tables: ["*"],
    maxExamples: 10,
    ...overrides,
  });
}

const TYPED = {
  postgres: [
    `CREATE TABLE t (id text PRIMARY KEY, big bigint, price numeric(30, 4), ratio real, exact double precision, flag boolean,
      bytes bytea, day date, moment timestamptz, wall timestamp(3), hour time, doc jsonb, list int[], stamps timestamptz[], code uuid, padded char(4), address inet, span interval)`,
    `INSERT INTO t VALUES ('a', 9007199254740993, 12345678901234567890.1200, 0.1, 1e-7, true, '\\x00ff', '2031-04-05',
      '2031-04-05 06:07:08.5+02', '2031-04-05 06:07:08', '06:07:08.25', '{"b": 1.50, "a": [null, "x"]}', '{1,NULL}', '{2031-04-05 06:07:08+00}',
      'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 'ab', '10.0.0.1', '1 day')`,
    `INSERT INTO t (id, doc) VALUES ('A', '"text"'), ('ä', 'null'), ('a ', NULL)`,
  ],
  mariadb: [
    `CREATE TABLE t (id varchar(9) COLLATE utf8mb4_bin PRIMARY KEY, big bigint unsigned, price decimal(30, 4), ratio float, exact double,
      flag bit(1), tiny tinyint(1), bits bit(12), bytes blob, day date, moment timestamp(6) NULL, wall datetime(3), hour time(2), doc json, label enum('x', 'y'), born year)`,
    `INSERT INTO t VALUES ('a', 9007199254740993, 12345678901234567890.1200, 0.1, 1e-7, 1, 2, b'101010101010', 0x00ff, '2031-04-05',
      '2031-04-05 06:07:08.5', '2031-04-05 06:07:08', '06:07:08.25', '{"b": 1.50, "a": [null, "x"]}', 'y', 2001)`,
    `INSERT INTO t (id, doc) VALUES ('A', '"text"'), ('ä', 'null'), ('b', NULL)`,
  ],
};

it.each([
  ["postgres", "postgres"],
  ["postgres", "mariadb"],
  ["postgres", "sqlite"],
  ["mariadb", "postgres"],
  ["mariadb", "mariadb"],
  ["mariadb", "sqlite"],
] as const)("compares a copy from %s to %s by value, whatever the types and collations", async (from, to) => {
  const source = await createDatabase(from, ...TYPED[from]);
  const target = await createDatabase(to);
  const input = {
    [isPostgres(from) ? "postgres_cdc" : "mysql_cdc"]: { url: source.url, tables: "*", consume: "snapshot" },
  };
  await drain({ input, output: { sqlx: { url: target.url } } });
  expect(await verify(source, target)).toMatchObject([{ sourceRows: 4, targetRows: 4, examples: [] }]);

  await source.query("UPDATE t SET big = big - 1, price = price + 0.0001, bytes = '' WHERE big IS NOT NULL");
  await source.query("UPDATE t SET id = 'c' WHERE id = 'A'");
  await source.query("UPDATE t SET doc = NULL WHERE id = 'ä'");
  await source.query("CREATE TABLE u (id int)");
  const [t, u] = await verify(source, target);
  expect(t).toMatchObject({ missing: 1, extra: 1, changed: 2 });
  expect(t!.examples.map(({ kind, key, columns }) => `${kind} ${key} ${columns}`).sort()).toEqual([
    'changed {"id":"a"} big,price,bytes',
    'changed {"id":"ä"} doc',
    'extra {"id":"A"} ',
    'missing {"id":"c"} ',
  ]);
  expect(u).toMatchObject({ targetExists: false });
});

describe("between PostgreSQL databases", () => {
  async function compare(before: readonly string[], after: readonly string[]) {
    const [source, target] = [await createDatabase("postgres", ...before), await createDatabase("postgres", ...after)];
    const [report] = await verify(source, target);
    return {
      ...report!,
      examples: report!.examples.map(({ kind, key, columns }) => `${kind} ${key} ${columns}`).sort(),
    };
  }

  it("finds a few differing rows among many equal ones", async () => {
    const table = [
      "CREATE TABLE t (id int PRIMARY KEY, v text)",
      "INSERT INTO t SELECT i, i FROM generate_series(1, 20000) i",
    ];
    const changes = [
      "UPDATE t SET v = 16 - id WHERE id IN (7, 9)",
      "DELETE FROM t WHERE id = 19999",
      "INSERT INTO t VALUES (0, ''), (-1, '')",
    ];
    expect(await compare(table, table)).toMatchObject({ equal: true, sourceRows: 20_000, targetRows: 20_000 });
    expect(await compare(table, [...table, ...changes])).toMatchObject({
      sourceRows: 20_000,
      targetRows: 20_001,
      examples: [
        'changed {"id":"7"} v',
        'changed {"id":"9"} v',
        'extra {"id":"-1"} ',
        'extra {"id":"0"} ',
        'missing {"id":"19999"} ',
      ],
    });
  });

  it.each([
    ["NULL and an empty string", "NULL::text, 1", "''::text, 1", false],
    ["a moved separator", "'a,b', 'c'", "'a', 'b,c'", false],
    ["NULL and JSON's null", "NULL::jsonb, 1", "'null'::jsonb, 1", false],
    ["adjacent doubles", "0.1::float8, 1", "0.10000000000000002::float8, 1", false],
    ["a space that only one type ignores", "'a '::text, 1", "'a '::char(2), 1", false],
    ["the same text as a string and as JSON", `'"a"'::text, 1`, `'"a"'::jsonb, 1`, false],
    ["NULL and an empty array", "NULL::int[], 1", "'{}'::int[], 1", false],
    ["the masks of an address", "'10.0.0.1/8'::inet, 1", "'10.0.0.1/9'::inet, 1", false],
    ["equal intervals of different units", "'1 day'::interval, 1", "'24 hours'::interval, 1", false],
    ["a type without a binary format", "'=r/mqb'::aclitem, 1", "'=r/mqb'::aclitem, 1", true],
    ["two spellings of a number", "1.50, 1", "1.5, 1", true],
    ["two spellings of JSON", `'{"a":1,"b":2}'::json, 1`, `'{"b": 2, "a": 1}'::json, 1`, true],
    ["different types", "true, 1::int2", "1, 1::int8", true],
  ])("compares %s by value", async (_, before, after, equal) => {
    const table = (values: string) => [`CREATE TABLE t (a, b) AS VALUES (${values})`];
    expect(await compare(table(before), table(after))).toMatchObject({ equal, sourceRows: 1, targetRows: 1 });
  });

  it("matches columns by name, and counts repeated rows", async () => {
    const source = ["CREATE TABLE t (a, b) AS VALUES (1, 2), (3, 3), (3, 3), (4, 4)"];
    const target = ["CREATE TABLE t (b, a) AS VALUES (1, 2), (4, 4), (4, 4), (4, 4)"];
    expect(await compare(source, target)).toMatchObject({ missing: 3, extra: 3, sourceRows: 4, targetRows: 4 });
  });

  it("does not depend on the settings of a database", async () => {
    const table = (value: string) =>
      `CREATE TABLE t (id, v, at) AS VALUES (1, ${value}::float8, timestamptz '2031-04-05 06:00Z')`;
    const source = await createDatabase("postgres", table("0.1"));
    const target = await createDatabase("postgres", table("0.1"));
    for (const db of [source, target]) await db.query(`ALTER DATABASE ${db.name} SET extra_float_digits = -10`);
    await target.query(`ALTER DATABASE ${target.name} SET timezone = 'Asia/Tokyo'`);
    expect(await verify(source, target)).toMatchObject([{ equal: true }]);

    await target.query("UPDATE t SET v = 0.10000001");
    expect(await verify(source, target)).toMatchObject([{ equal: false }]);
    await target.query("UPDATE t SET v = 0.1, at = at - interval '9 hours'");
    expect(await verify(source, target)).toMatchObject([{ equal: false }]);
  });

  it("finds text that has the same bytes in another encoding", async () => {
    const source = await createDatabase("postgres", "CREATE TABLE t AS VALUES ('ä')");
    const name = `${source.name}_latin1`;
    await source.query(`CREATE DATABASE ${name} TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'`);
    onTestFinished(async () => void (await source.query(`DROP DATABASE ${name} WITH (FORCE)`)));
    const url = serverUrl("postgres", name);
    await (await openDatabase({ url })).execute("CREATE TABLE t AS VALUES (chr(195) || chr(164))", []);
    expect(await verify(source, { ...source, url })).toMatchObject([{ missing: 1, extra: 1 }]);
  });
});

it("counts equal rows of a table without a key", async () => {
  const table = "CREATE TABLE t (v int)";
  const source = await createDatabase("postgres", table, "INSERT INTO t VALUES (1), (1), (1), (NULL)");
  const target = await createDatabase("sqlite", table, "INSERT INTO t VALUES (1), (NULL), (NULL)");
  expect(await verify(source, target)).toMatchObject([{ missing: 2, extra: 1, changed: 0 }]);
});

it("compares empty tables, and tables without a rowid, in SQLite", async () => {
  const tables = [
    "a (id int)",
    "b (id int)",
    "c (id int PRIMARY KEY) WITHOUT ROWID",
    "d (id int PRIMARY KEY) WITHOUT ROWID",
  ];
  const statements = [
    ...tables.map((table) => `CREATE TABLE ${table}`),
    "INSERT INTO c VALUES (1)",
    "INSERT INTO d VALUES (1)",
  ];
  const source = await createDatabase("sqlite", ...statements);
  const target = await createDatabase("sqlite", ...statements, "INSERT INTO b VALUES (1)", "UPDATE d SET id = 2");
  expect((await verify(source, target)).map(({ equal }) => equal)).toEqual([true, false, true, false]);
});

it("finds missing columns, whatever their case and values, and ignores a key that only the target has", async () => {
  const source = await createDatabase(
    "postgres",
    `CREATE TABLE cased AS SELECT 1 AS "Name", 1 AS name`,
    "CREATE TABLE nulls AS SELECT 1 AS a, NULL::int AS b",
    "CREATE TABLE surrogate AS VALUES (1), (2)",
  );
  const target = await createDatabase(
    "sqlite",
    `CREATE TABLE cased AS SELECT 1 AS "Name"`,
    "CREATE TABLE nulls AS SELECT 1 AS a",
    "CREATE TABLE surrogate (id INTEGER PRIMARY KEY, column1 int)",
    "INSERT INTO surrogate (column1) VALUES (1), (3)",
  );
  expect(await verify(source, target)).toMatchObject([
    { equal: false, missingColumns: ["name"] },
    { equal: false, missingColumns: ["b"] },
    { missing: 1, extra: 1, changed: 0 },
  ]);
});

it.each(["postgres", "sqlite"] as const)(
  "agrees with a mirror into %s, and has it repair a table",
  { timeout: 120_000 },
  async (to) => {
    const inherited = ["CREATE TABLE par (id int PRIMARY KEY)", "CREATE TABLE kid (PRIMARY KEY (id)) INHERITS (par)"];
    const { source, target, route } = await createMirror(
      "postgres",
      to,
      ...inherited,
      "CREATE TABLE parts (id int PRIMARY KEY, twice int GENERATED ALWAYS AS (2 * id) STORED) PARTITION BY RANGE (id)",
      "CREATE TABLE part PARTITION OF parts DEFAULT",
      "CREATE TABLE empty (id int PRIMARY KEY)",
      ...["par VALUES (1)", "kid VALUES (2)", "parts VALUES (3)"].map((rows) => `INSERT INTO ${rows}`),
    );
    Object.assign(route.input.postgres_cdc!, { omit_generated_columns: true });
    if (to === "postgres") for (const sql of inherited) await target.query(sql);
    const differing = async (options?: object) =>
      (await verify(source, target, options))
        .filter(({ equal }) => !equal)
        .map((table) => `${table.source} ${table.repair}`);
    await drain(route);
    expect(await differing()).toEqual([]);
    expect(await differing({ source: { url: source.url, table: "par" }, tables: undefined })).toEqual([]);

    await target.query("UPDATE kid SET id = 5");
    await target.query("DROP TABLE empty");
    await source.query("CREATE TABLE later (id int PRIMARY KEY)");
    expect(await differing({ repair: true })).toEqual([
      "public.empty requested",
      "public.kid requested",
      "public.later no_mirror",
    ]);
    await drain(route);
    expect(await differing()).toEqual([]);
  },
);
