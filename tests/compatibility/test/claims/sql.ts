import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "@mqb/testkit";
import { claim, OUT, PYTHON, raw, through } from "../lab.ts";
import { mariadb, postgres } from "../servers.ts";
import { AUTO, load, published, store, table } from "../tables.ts";

const QUEUE = "id bigserial PRIMARY KEY, payload bytea NOT NULL, locked_until timestamptz, created_at timestamptz";

export const sql = [
  claim(
    "select_query with cursor_column",
    { mqBridge: ["ends", '{"id":1}', '{"id":2}'], mqb: ["fails"], log: "cannot be combined" },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)");
      return lab.read(table(db, { cursor_column: "id", select_query: "SELECT * FROM t WHERE id = 2" }));
    },
  ),
  claim(
    "key without a unique index on MariaDB",
    { mqBridge: "ends", mqb: "fails", log: "no unique index" },
    async (lab) => {
      const db = await mariadb(lab, "CREATE TABLE t (id int PRIMARY KEY, k int)");
      return lab.drain(lab.payloads('{"id":1,"k":1}'), table(db, { ...AUTO, key: "k" }));
    },
  ),
  claim(
    "ssl-ca without an ssl-mode that verifies",
    { mqBridge: "ends", mqb: "fails", log: "ssl-ca requires" },
    async (lab) => {
      const db = await mariadb(lab, "CREATE TABLE t (id int)");
      const url = `${db.url}?ssl-mode=disabled&ssl-ca=${process.env["MQB_TEST_CA_FILE"]}`;
      return lab.drain(lab.payloads('{"id":1}'), table(db, { ...AUTO, url }));
    },
  ),
  claim(
    "effectively_once with ON CONFLICT DO NOTHING",
    { mqBridge: "ends", mqb: "fails", log: "does not name its key" },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (id int PRIMARY KEY)");
      const output = table(db, { insert_query: "INSERT INTO t (id) VALUES (${payload:id}) ON CONFLICT DO NOTHING" });
      return lab.drain(lab.payloads('{"id":1}'), output, { required_delivery: "effectively_once" });
    },
  ),
  claim(
    "create_publication for a table without a key",
    { mqBridge: ["t"], mqb: [], log: "replica identity" },
    async (lab) => {
      const { db, input } = await published(lab, "id int");
      await db.query("DROP PUBLICATION p");
      await lab.drain(input({ create_publication: true, publication_tables: ["t"] }));
      return db.query("SELECT tablename FROM pg_publication_tables");
    },
  ),
  claim(
    "a missing slot with a stored position",
    { mqBridge: ["ends", '{"id":1}'], mqb: ["fails", '{"id":1}'], log: "was dropped" },
    async (lab) => {
      const { db, input, dropSlot } = await published(lab, "id int PRIMARY KEY");
      const resuming = input({ cursor_id: "c", checkpoint_store: `file://${lab.dir.file("position.json")}` });
      await db.query("INSERT INTO t VALUES (1)");
      await lab.drain(resuming);
      await eventually(() => dropSlot().then(Boolean, () => false), "the slot to be released");
      return lab.read(resuming);
    },
  ),
  claim(
    "a table that is renamed under a running output",
    { mqBridge: { queued: ["0"] }, mqb: { queued: ["1"] } },
    async (lab) => {
      const db = await postgres(lab, `CREATE TABLE t (id int); CREATE TABLE q (${QUEUE})`);
      const enqueue = (id: number) => db.query(`INSERT INTO q (payload) VALUES ('{"id":${id}}')`);
      const input = table(db, { table: "q", delete_after_read: true });
      const running = lab.start({ input, output: table(db, AUTO) });
      await enqueue(1);
      await eventually(async () => (await db.query("TABLE t")).length > 0, "the first row", 30_000);
      await db.query("ALTER TABLE t RENAME TO u");
      await enqueue(2);
      await running.line(/does not exist/);
      await sleep(1000);
      return { queued: await db.query("SELECT count(*) FROM q") };
    },
  ),
  claim(
    "change metadata from a file",
    { mqBridge: ["ends", "1"], mqb: ["fails"], log: "apply_changes" },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (id int PRIMARY KEY)");
      const result = await lab.drain(lab.message('{"id":1}', { "mqb.change.operation": "insert" }), table(db, AUTO));
      return [result, ...(await db.query("TABLE t"))];
    },
  ),
  claim("a delete event at a SQL output", { mqBridge: ["1", "2"], mqb: ["2"] }, async (lab) => {
    const { db, input } = await published(lab, "id int PRIMARY KEY");
    await db.query("CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE id = 1");
    await lab.drain(input(), table(db, { ...AUTO, table: "u", key: "id" }));
    return db.query("TABLE u ORDER BY id");
  }),
  claim("a change event that the output rejects", { mqBridge: ["2"], mqb: [], log: "stopped at " }, async (lab) => {
    const { db, input } = await published(lab, "id int PRIMARY KEY");
    await db.query("CREATE TABLE u (id int PRIMARY KEY CHECK (id > 1)); INSERT INTO t VALUES (1), (2)");
    await lab.drain(input(), table(db, { ...AUTO, table: "u", key: "id" }));
    return db.query("TABLE u");
  }),
  claim(
    "values in a change event",
    {
      mqBridge: ["ends", '{"id":1,"b":"/wA=","a":"{{1},{2}}","j":[1.5]}'],
      mqb: ["ends", '{"id":1,"b":"/wA=","a":[[1],[2]],"j":[1.50]}'],
    },
    async (lab) => {
      const { db, input } = await published(lab, "id int PRIMARY KEY, b bytea, a int[], j jsonb");
      await db.query(`INSERT INTO t VALUES (1, '\\xff00', '{{1},{2}}', '[1.50]')`);
      return lab.read(input());
    },
  ),
  claim(
    "a queue with a further column",
    {
      mqBridge: ["ends", "a"],
      mqb: ["ends", '{"id":1,"payload":"61","locked_until":null,"created_at":null,"note":null}'],
    },
    async (lab) => {
      const db = await postgres(lab, `CREATE TABLE t (${QUEUE}, note text); INSERT INTO t (payload) VALUES ('a')`);
      return lab.read(table(db));
    },
  ),
  claim(
    "a row that MariaDB commits late",
    { mqBridge: ["ends", "ends", '{"id":2}'], mqb: ["fails", "ends", '{"id":1}', '{"id":2}'], log: "open transaction" },
    async (lab) => {
      const db = await mariadb(lab, "CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY)");
      await db.query("BEGIN");
      await db.query("INSERT INTO t VALUES (NULL)");
      await lab.drain(lab.payloads('{"id":2}'), table(db, AUTO));
      const input = table(db, {
        cursor_column: "id",
        cursor_id: "c",
        checkpoint_store: `file://${lab.dir.file("position.json")}`,
      });
      const whileOpen = await lab.drain(input);
      await db.query("COMMIT");
      return [whileOpen, ...(await lab.read(input))];
    },
  ),
  claim(
    "a later row with the last cursor value",
    { mqBridge: ["ends"], mqb: ["ends", '{"id":2,"v":5}'] },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 5)");
      const input = table(db, { cursor_column: "v", cursor_id: "c" });
      await lab.drain(input, raw("first"));
      await db.query("INSERT INTO t VALUES (2, 5)");
      return lab.read(input);
    },
  ),
  claim(
    "a cursor position of mq-bridge",
    { mqBridge: ["ends", '{"id":2}'], mqb: ["ends", '{"id":2}'] },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES");
      const input = table(db, { cursor_column: "id", cursor_id: "c" });
      await lab.prepare(input, raw("first"));
      await db.query("INSERT INTO t DEFAULT VALUES");
      return lab.read(input);
    },
  ),
  claim("two processes with one cursor_id", { mqBridge: 2, mqb: 1 }, async (lab) => {
    const db = await postgres(lab, "CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES");
    const route = { input: table(db, { cursor_column: "id", cursor_id: "c" }), output: OUT };
    lab.start(route);
    await eventually(() => lab.output().length > 0, "the first row", 30_000);
    await sleep(1500);
    lab.start(route);
    await sleep(5000);
    await db.query("INSERT INTO t DEFAULT VALUES");
    await eventually(() => lab.output().includes('{"id":2}'), "the second row", 30_000);
    await sleep(2000);
    return lab.output().filter((row) => row === '{"id":2}').length;
  }),
  claim(
    "insert_query: an object, and a payload that is not JSON",
    { mqBridge: ["null", "null"], mqb: ['{"a":1}'] },
    async (lab) => {
      const db = await postgres(lab, "CREATE TABLE t (v text)");
      await lab.drain(
        lab.payloads('{"v":{"a":1}}', "text"),
        table(db, { insert_query: "INSERT INTO t (v) VALUES (${payload:v})" }),
      );
      return db.query("TABLE t");
    },
  ),
  claim(
    "an upsert that conflicts on another unique key",
    { mqBridge: ["1|1|new"], mqb: ["1|1|old"], log: "unique index" },
    async (lab) => {
      const db = await mariadb(
        lab,
        "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, v text); INSERT INTO t VALUES (1, 1, 'old')",
      );
      await lab.drain(lab.payloads('{"id":2,"u":1,"v":"new"}'), table(db, { ...AUTO, key: "id" }));
      return db.query("SELECT * FROM t");
    },
  ),
  claim(
    "a number that SQLite rounds",
    { mqBridge: "[(1234567890.1234567,)]", mqb: "[]", log: "out of range" },
    async (lab) => {
      const script = "import sqlite3, sys; print(sqlite3.connect(sys.argv[1]).execute(sys.argv[2]).fetchall())";
      const query = (text: string) =>
        execFileSync(PYTHON, ["-c", script, lab.dir.file("db"), text])
          .toString()
          .trim();
      query("CREATE TABLE t (v NUMERIC)");
      const output = { sqlx: { url: `sqlite://${lab.dir.file("db")}`, table: "t", ...AUTO } };
      await lab.drain(lab.payloads('{"v":1234567890.12345678901234}'), output);
      return query("SELECT v FROM t");
    },
  ),
  claim(
    "write: spaces beyond a varchar",
    { mqBridge: ["ab"], mqb: [], log: "longer than" },
    store(postgres, "varchar(2)", '"ab  "'),
  ),
  claim(
    'write: two bytes for "char"',
    { mqBridge: ["a"], mqb: [], log: "longer than" },
    store(postgres, '"char"', '"ab"'),
  ),
  claim("write: hex for bytea", { mqBridge: ["\\x66663030"], mqb: ["\\xff00"] }, store(postgres, "bytea", '"ff00"')),
  claim(
    "write: a short value for binary(4)",
    { mqBridge: ["37380000"], mqb: [], log: "shorter than" },
    store(mariadb, "binary(4)", '"78"', "hex(v)"),
  ),
  claim(
    "write: trailing spaces for char(4)",
    { mqBridge: ["a"], mqb: [], log: "trailing spaces" },
    store(mariadb, "char(4)", '"a "'),
  ),
  claim(
    "write: a number for a date",
    { mqBridge: ["2000-01-27"], mqb: [], log: "not a date" },
    store(mariadb, "date", "127"),
  ),
  claim("write: a two-digit year", { mqBridge: ["2024"], mqb: [], log: "four-digit" }, store(mariadb, "year", "24")),
  claim("write: a number for an enum", { mqBridge: ["2"], mqb: ["1"] }, store(mariadb, "enum('2','1')", "1")),
  claim(
    "write: 0 for AUTO_INCREMENT",
    { mqBridge: ["1"], mqb: ["0"] },
    store(mariadb, "int AUTO_INCREMENT PRIMARY KEY", "0"),
  ),
  claim(
    "write: hex for varbinary",
    { mqBridge: ["66663030"], mqb: ["FF00"] },
    store(mariadb, "varbinary(8)", '"ff00"', "hex(v)"),
  ),
  claim(
    "read: NaN",
    { mqBridge: ["ends", '{"id":1,"v":null}'], mqb: ["ends", '{"id":1,"v":"NaN"}'] },
    load(postgres, "float8", "'NaN'"),
  ),
  claim(
    "read: array bounds",
    { mqBridge: ["ends", '{"id":1,"v":[1, 2]}'], mqb: ["ends", '{"id":1,"v":"[0:1]={1,2}"}'] },
    load(postgres, "int[]", "'[0:1]={1,2}'"),
  ),
  claim(
    "read: an unsigned integer",
    { mqBridge: ["ends", '{"id":1,"v":-1}'], mqb: ["ends", '{"id":1,"v":4294967295}'] },
    load(mariadb, "int unsigned", "4294967295"),
  ),
  claim("a second single_writer", { mqBridge: "ends", mqb: "fails", log: "another single writer" }, async (lab) => {
    const { url } = await postgres(lab, "");
    const aggregate = {
      store: `${url}/sums`,
      consistency: "single_writer",
      key: "${payload:k}",
      into: "s",
      fields: { n: "count" },
    };
    const input = through(lab.payloads('{"k":1}'), { aggregate });
    lab.start({ input, output: raw("first") });
    await eventually(() => lab.output("first").length > 0, "the first writer", 30_000);
    return lab.drain(input);
  }),
];
