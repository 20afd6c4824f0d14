import { describe, expect, it } from "vitest";
import { copy, createDatabase, type Database, uri } from "./databases.ts";

const SERVERS = ["postgres", "mariadb", "sqlite"] as const;
type Server = (typeof SERVERS)[number];

const hex = (server: Server, column: string): string =>
  server === "postgres" ? `encode(${column}, 'hex')` : `lower(hex(${column}))`;

const SOURCES: Record<Server, string[]> = {
  postgres: [
    `CREATE TABLE t (tenant varchar(8), id bigint, b boolean, small smallint NOT NULL, n numeric(30,10), f real, g double precision, s text, d date, tod time, ts timestamp, tz timestamptz, y bytea, j jsonb, js jsonb, jn jsonb, jb jsonb, PRIMARY KEY (id, tenant))`,
    `INSERT INTO t VALUES ('a', 9007199254740993, true, -5, 12345678901234567890.0123456789, 0.5, 0.1, 'cafe', '2031-04-05', '06:07:08.5', '2031-04-05 06:07:08.123456', '2031-04-05 08:07:08+02', '\\x00ff', '{"a": "x"}', '"1"', 'null', 'true')`,
  ],
  mariadb: [
    `CREATE TABLE t (tenant varchar(8) COLLATE utf8mb4_bin, id bigint, b bit(1), small tinyint NOT NULL, n decimal(30,10), f float, g double, s text, d date, tod time(1), ts datetime(6), tz timestamp NULL, y blob, j json, js json, jn json, jb json, PRIMARY KEY (id, tenant))`,
    `INSERT INTO t VALUES ('a', 9007199254740993, 1, -5, 12345678901234567890.0123456789, 0.5, 0.1, 'cafe', '2031-04-05', '06:07:08.5', '2031-04-05 06:07:08.123456', '2031-04-05 06:07:08', x'00ff', '{"a": "x"}', '"1"', 'null', 'true')`,
  ],
  sqlite: [
    `CREATE TABLE t (tenant text, id integer, b boolean, small integer NOT NULL, n decimal_text, f real, g real, s text, d date, tod time, ts datetime, tz timestamptz, y blob, j json, js json, jn json, jb json, PRIMARY KEY (id, tenant))`,
    `INSERT INTO t VALUES ('a', 9007199254740993, 1, -5, '12345678901234567890.0123456789', 0.5, 0.1, 'cafe', '2031-04-05', '06:07:08.5', '2031-04-05 06:07:08.123456', '2031-04-05 06:07:08+00:00', x'00ff', '{"a": "x"}', '"1"', 'null', 'true')`,
  ],
};

/** Ignores how a database formats a value. */
async function expectRows(target: Database): Promise<void> {
  const server = target.server as Server;
  const select = `SELECT tenant, id, CASE WHEN b THEN 'yes' END AS b, small, n, f, g, s, d, tod, ts, tz, ${hex(server, "y")}, j, js, jn, jb FROM t`;
  const where = server === "sqlite" ? select.replace(" id,", " CAST(id AS text),") : select;
  const rows = (await target.query(`${where} ORDER BY small`)).map((row) =>
    row.replace(/(\.\d*[1-9])0+\||\.0+\||\+00(?::00)?\|/g, "$1|").replace('": "', '":"'),
  );
  expect(rows).toEqual([
    `a|9007199254740993|yes|-5|12345678901234567890.0123456789|0.5|0.1|cafe|2031-04-05|06:07:08.5|2031-04-05 06:07:08.123456|2031-04-05 06:07:08|00ff|{"a":"x"}|"1"|null|true`,
    `A|9007199254740993|NULL|0|${"NULL|".repeat(8)}${server === "sqlite" ? "" : "NULL"}|NULL|NULL|NULL|NULL`,
  ]);
  expect(await target.query("SELECT count(*) FROM t WHERE jn IS NULL")).toEqual(["1"]);
}

describe.each(SERVERS)("from %s", (from) => {
  it.each(SERVERS)(
    "common types and the primary key survive in %s, in a new table and in an existing one",
    async (to) => {
      const source = await createDatabase(
        from,
        ...SOURCES[from],
        "INSERT INTO t (tenant, id, small) VALUES ('A', 9007199254740993, 0)",
      );
      const created = await createDatabase(to);
      await copy(uri(source, "t"), uri(created, "t"));
      await expectRows(created);
      await expect(
        created.query("INSERT INTO t (tenant, id, small) VALUES ('a', 9007199254740993, 1)"),
      ).rejects.toThrow(/unique|duplicate/i);
      await expect(created.query("INSERT INTO t (tenant, id, small) VALUES ('b', 1, NULL)")).rejects.toThrow(/null/i);

      await created.query("DROP TABLE t");
      await created.query(SOURCES[to][0]!.replace("bit(1)", "boolean"));
      await copy(uri(source, "t"), uri(created, "t"));
      await expectRows(created);
    },
  );

  it("pages by a composite key, and reads a table without a key once", async () => {
    const digits =
      "(SELECT 0 AS n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7 UNION SELECT 8 UNION SELECT 9)";
    const source = await createDatabase(
      from,
      "CREATE TABLE t (tenant varchar(8), id int, pad varchar(400), PRIMARY KEY (tenant, id))",
      `INSERT INTO t SELECT concat('t''', d.n % 2), d.n * 1000 + a.n * 100 + b.n * 10 + c.n, '${"x".repeat(400)}' FROM ${digits} a, ${digits} b, ${digits} c, ${digits} d`,
      "CREATE TABLE bag AS SELECT id % 5000 AS id, pad FROM t",
    );
    const target = await createDatabase("sqlite");
    await copy(`${uri(source, "t")}&cursor_column=tenant,id`, uri(target, "t"), { batch_size: 100 });
    expect(await target.query("SELECT count(*), count(DISTINCT id) FROM t")).toEqual(["10000|10000"]);
    await copy(uri(source, "bag"), uri(target, "bag"));
    expect(await target.query("SELECT count(*), count(DISTINCT id) FROM bag")).toEqual(["10000|5000"]);
  });

  it("runs a query once, and creates a table for an empty result", async () => {
    const source = await createDatabase(
      from,
      "CREATE TABLE t (id int, v varchar(5))",
      "INSERT INTO t VALUES (1, 'a;'), (2, 'a;'), (3, NULL)",
    );
    const target = await createDatabase("sqlite");
    const query = (sql: string): string => `${source.url}?query=${encodeURIComponent(sql)}`;
    await copy(
      query("select v, count(*) as n from t where v = 'a;' or v is null group by v order by n desc;"),
      uri(target, "a"),
    );
    expect(await target.query("SELECT v, n, typeof(n) FROM a")).toEqual(["a;|2|integer", "NULL|1|integer"]);
    await copy(query("select * from t where id = 0"), uri(target, "b"));
    expect(await target.query("SELECT count(v) FROM b")).toEqual(["0"]);
    await expect(copy(query("select id, id from t"), uri(target, "c"))).rejects.toThrow(
      /two columns named id|Duplicate/,
    );
  });

  it("accepts any legal table and column name", async () => {
    const quote = (name: string): string =>
      from === "mariadb" ? `\`${name.replaceAll("`", "``")}\`` : `"${name.replaceAll('"', '""')}"`;
    const columns = ["Order ID", 'a"b`c', "é?$1", "select", "__proto__", "a.b,c"].map(quote);
    const database = await createDatabase(
      from,
      `CREATE TABLE ${quote("My Table; --")} (${columns.map((name) => `${name} int`).join(", ")}, PRIMARY KEY (${columns[0]}))`,
      `INSERT INTO ${quote("My Table; --")} VALUES (1, 2, 3, 4, 5, 6)`,
    );
    await copy(uri(database, "My Table; --"), uri(database, `"v1.2 ""Ü"" '?"`));
    expect(
      await database.query(
        `SELECT ${columns.map((name, i) => `${name} AS c${i}`).join(", ")} FROM ${quote(`v1.2 "Ü" '?`)}`,
      ),
    ).toEqual(["1|2|3|4|5|6"]);
  });
});
