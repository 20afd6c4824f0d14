import { type Claim, claim, type Lab, raw, same } from "../lab.ts";
import { clickhouse, mariadb, postgres } from "../servers.ts";
import { AUTO, load, published, store, table } from "../tables.ts";

/** Writes rows to a ClickHouse table, and returns what is stored. */
const insert =
  (columns: string, ...payloads: string[]) =>
  async (lab: Lab) => {
    const { query, endpoint } = await clickhouse(lab, `CREATE TABLE t (${columns}) ENGINE = Memory`);
    await lab.drain(lab.payloads(...payloads), endpoint());
    return query("SELECT * FROM t ORDER BY 1");
  };

export const values: Claim[] = [
  same("columns: auto lets PostgreSQL round", ["0.30|2024-01-02|03:04:05"], async (lab) => {
    const db = await postgres(lab, "CREATE TABLE t (price numeric(10,2), day date, at time)");
    const row = '{"price":0.30000000000000004,"day":"2024-01-02 03:04:05","at":"2024-01-02 03:04:05"}';
    await lab.drain(lab.payloads(row), table(db, AUTO));
    return db.query("TABLE t");
  }),
  same("insert_query lets PostgreSQL round", ["0.30"], async (lab) => {
    const db = await postgres(lab, "CREATE TABLE t (price numeric(10,2))");
    const insert_query = "INSERT INTO t (price) VALUES (${payload:price})";
    const row = '{"price":0.30000000000000004}';
    await lab.drain(lab.payloads(row), table(db, { insert_query }));
    return db.query("TABLE t");
  }),
  same("columns: auto lets MariaDB round", ["0.30|2024-01-02"], async (lab) => {
    const db = await mariadb(lab, "CREATE TABLE t (price decimal(10,2), day date)");
    await lab.drain(lab.payloads('{"price":0.30000000000000004,"day":"2024-01-02 03:04:05"}'), table(db, AUTO));
    return db.query("SELECT * FROM t");
  }),
  claim(
    "write: a fraction for an integer",
    { mqBridge: ["2"], mqb: [], log: "fraction" },
    store(postgres, "int", "2.5"),
  ),
  claim(
    "write: a fraction for MariaDB's integer",
    { mqBridge: ["2"], mqb: [], log: "fraction" },
    store(mariadb, "int", "1.5"),
  ),
  claim(
    "clickhouse: a fraction for an integer, an offset, and a row without a known field",
    { mqBridge: ["0|1970-01-01 00:00:00", "2|2026-01-02 08:00:00"], mqb: ["2|2026-01-02 08:00:00"] },
    insert("n Int32, at DateTime('UTC')", '{"n":1.5}', '{"n":2,"at":"2026-01-02T10:00:00+02:00"}', '{"x":1}'),
  ),
  same(
    "clickhouse: an unknown field, and null for a column that is not nullable",
    ["1|b", "2|a", "3|"],
    insert("id Int32, s String", '{"id":1,"s":"b"}', '{"id":2,"s":"a","x":1}', '{"id":3,"s":null}'),
  ),
  same(
    "clickhouse: excess digits",
    ["0.3|2026-01-02 10:00:00|2026-01-02 10:00:00.123"],
    insert(
      "price Decimal(10, 2), a DateTime('UTC'), b DateTime64(3, 'UTC')",
      '{"price":0.30000000000000004,"a":"2026-01-02T10:00:00.723Z","b":"2026-01-02 10:00:00.123956"}',
    ),
  ),

  same("write: JSON text for jsonb", ["1"], store(postgres, "jsonb", JSON.stringify('{"a":1}'), "v->>'a'")),
  claim("write: other text for jsonb", { mqBridge: [], mqb: ['"hello"'] }, store(postgres, "jsonb", '"hello"')),
  claim(
    "write: an offset for a timestamp",
    { mqBridge: ["2026-01-02 10:00:00"], mqb: ["2026-01-02 08:00:00"] },
    store(postgres, "timestamp", '"2026-01-02T10:00:00+02:00"'),
  ),
  same("read: char(4)", ["ends", '{"id":1,"v":"ab"}'], load(postgres, "char(4)", "'ab'")),
  same(
    "read: real, inet, a domain and an array of timestamps",
    ["ends", '{"id":1,"r":0.10000000149011612,"i":"10.0.0.1/32","d":"5","a":["2024-01-02T03:04:05+00:00"]}'],
    async (lab) => {
      const db = await postgres(
        lab,
        `CREATE DOMAIN d AS int; CREATE TABLE t (id int PRIMARY KEY, r real, i inet, d d, a timestamptz[]);
        INSERT INTO t VALUES (1, 0.1, '10.0.0.1', 5, '{"2024-01-02 03:04:05Z"}')`,
      );
      return lab.read(table(db, { cursor_column: "id" }));
    },
  ),
  same("postgres_cdc: bytea", ['{"id":1,"b":"/wA="}'], async (lab) => {
    const { db, input } = await published(lab, "id int PRIMARY KEY, b bytea");
    await db.query("INSERT INTO t VALUES (1, '\\xff00')");
    await lab.drain(input());
    return lab.output();
  }),
  claim(
    "postgres_cdc: bytea for a SQL column, in a branch of a fanout",
    { mqBridge: ["1|\\x2f77413d"], mqb: ["1|\\xff00"] },
    async (lab) => {
      const { db, input } = await published(lab, "id int PRIMARY KEY, b bytea");
      await db.query("CREATE TABLE history (id int PRIMARY KEY, b bytea); INSERT INTO t VALUES (1, '\\xff00')");
      const history = table(db, { ...AUTO, table: "history" });
      await lab.drain(input(), { fanout: [history, raw("out")] });
      return db.query("TABLE history");
    },
  ),
];
