import { writeFile } from "node:fs/promises";
import { Message } from "@mqb/sdk";
import { type ChangeEvent, writeChangeEvent } from "@mqb/sdk/tables";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { copy, createDatabase, openSink, uri } from "./databases.ts";

const CREATES = { columns: "detect", auto_create_table: true };

function change(table: string, operation: ChangeEvent["operation"], row: Record<string, unknown>): Message {
  const metadata = new Map<string, string>();
  writeChangeEvent(metadata, { operation, table, key: "id" in row ? JSON.stringify({ id: row["id"] }) : undefined });
  return new Message(JSON.stringify(row), metadata);
}

describe.each(["postgres", "mariadb", "sqlite"] as const)("%s", (server) => {
  async function loadCsv(csv: string, options: object, ...statements: string[]) {
    await using dir = await TempDir.create();
    await writeFile(dir.file("in.csv"), csv);
    const database = await createDatabase(server, ...statements);
    await copy(dir.file("in.csv"), uri(database, "t"), options);
    return database;
  }

  it("infers types from CSV without changing a value", async () => {
    const database = await loadCsv(
      'id,zip,big,amount,day,ok,note\n10,01234,123456789012345678901,1.25,2031-04-05,true,""\n9,99999,1,"",,false,x\n',
      {},
    );
    expect(
      await database.query("SELECT id, zip, big, amount, day, CASE WHEN ok THEN 1 ELSE 0 END, note FROM t ORDER BY id"),
    ).toEqual(["9|99999|1|NULL|NULL|0|x", "10|01234|123456789012345678901|1.25|2031-04-05|1|"]);
  });

  it("reads a CSV cell as JSON text for a JSON column", async () => {
    const csv = 'id,v\n1,"{""a"":1}"\n2,[1]\n3,true\n';
    const database = await loadCsv(csv, {}, "CREATE TABLE t (id int, v json)");
    expect(await database.query("SELECT v FROM t ORDER BY id")).toEqual(['{"a":1}', "[1]", "true"]);
  });

  it("infers from the rows after the first batch", async () => {
    const database = await loadCsv(
      "id,code,amount,day\n1,7,5,2031-04-05\n2,007,1.125,2031-02-30\n3,8,12345678901234567890.125,soon\n",
      { batch_size: 1 },
    );
    const rows = await database.query("SELECT code, amount, day FROM t ORDER BY id");
    expect(rows.map((row) => row.replace(".000", ""))).toEqual([
      "7|5|2031-04-05",
      "007|1.125|2031-02-30",
      "8|12345678901234567890.125|soon",
    ]);
  });

  it("stores an empty CSV cell as NULL unless the column is a string", async () => {
    const database = await loadCsv(
      'id,amount,note\n4,"",""\n',
      {},
      "CREATE TABLE t (id int, amount decimal(8,2), note text)",
    );
    expect(await database.query("SELECT * FROM t")).toEqual(["4|NULL|"]);
  });

  it("rejects strings that an existing table would reinterpret", async () => {
    const database = await createDatabase(server, "CREATE TABLE t (id int, n int, day date)");
    const sink = await openSink(database, { columns: "detect" });
    expect(
      await sink.send(
        '{"id":1,"n":"007"}',
        '{"id":2,"n":"+49"}',
        '{"id":3,"day":"04/05/31"}',
        '{"id":4,"n":"0","day":"2031-04-05"}',
      ),
    ).toEqual([
      expect.stringMatching(/^permanent: column n .*leading zero/),
      expect.stringMatching(/^permanent: column n .*plus sign/),
      expect.stringMatching(/^permanent: column day .*ambiguous/),
      "ok",
    ]);
    expect(await database.query("SELECT * FROM t")).toEqual(["4|0|2031-04-05"]);
  });

  it("rejects a message with a field that an existing table has no column for", async () => {
    const database = await createDatabase(server, "CREATE TABLE t (id int)");
    const sink = await openSink(database, { columns: "detect" });
    expect(await sink.send('{"id":1,"note":"x"}', '{"id":2}')).toEqual([
      expect.stringMatching(/^permanent: .*no column for note/),
      "ok",
    ]);
    expect(await database.query("SELECT * FROM t")).toEqual(["2"]);
  });

  it("rejects a CSV field that an existing table has no column for", async () => {
    await expect(loadCsv("id,note\n1,x\n", {}, "CREATE TABLE t (id int)")).rejects.toThrow(/no column for note/);
  });

  it("creates a column for a field without a name", async () => {
    const database = await loadCsv(",name\n0,a\nx,b\n", { batch_size: 1 });
    expect(await database.query("SELECT _unnamed, name FROM t ORDER BY name")).toEqual(["0|a", "x|b"]);
  });

  it("compares ordinary floats as numbers", async () => {
    const database = await loadCsv("a,b,ok\n9.5,9.5,TRUE\n.097,2.5e-05,False\n35.25,35.25,True\n", {});
    expect(await database.query("SELECT count(*) FROM t WHERE a > 9 AND b > 9 AND ok")).toEqual(["2"]);
  });

  it("shortens long names, and finds their columns again", async () => {
    const [first, second] = ["tea?", "coffee?"].map((end) => `${"How often do you drink ".repeat(4)}${end}`);
    const database = await createDatabase(server);
    const sink = await openSink(database, CREATES);
    expect(await sink.send(`{"${first}":1,"${second}":2}`)).toEqual(["ok"]);
    expect(sink.warnings()).toEqual(server === "sqlite" ? [] : [expect.stringContaining("shortened 2 of")]);

    const restarted = await openSink(database, CREATES);
    expect(await restarted.send(`{"${second}":"never","${first}":3}`)).toEqual(["ok"]);
    expect(await database.query("SELECT * FROM t ORDER BY 1")).toEqual(["1|2", "3|never"]);
  });

  it("widens after a restart, and never narrows what another process has widened", async () => {
    const database = await createDatabase(server);
    const first = await openSink(database, CREATES);
    await first.send('{"id":1,"n":0,"at":"2031-04-05T06:07:08Z"}');

    const second = await openSink(database, CREATES);
    expect(await second.send('{"id":2,"n":"007","at":"2031-04-05T06:07:09Z"}')).toEqual(["ok"]);
    expect(second.warnings()).toEqual([expect.stringContaining("changed the column n ")]);
    expect(await first.send('{"id":3,"n":10.4}')).toEqual(["ok"]);
    expect(await database.query("SELECT n FROM t ORDER BY id")).toEqual(["0", "007", "10.4"]);
  });

  it("does not widen a table that has replaced its own", async () => {
    const database = await createDatabase(server);
    await (await openSink(database, CREATES)).send('{"n":0}');
    await database.query("DROP TABLE t");
    await database.query("CREATE TABLE t (n bigint)");
    expect(await (await openSink(database, CREATES)).send('{"n":"007"}')).toEqual([
      expect.stringMatching(/^permanent/),
    ]);
  });

  it("keeps CSV keys distinct that are equal as numbers", async () => {
    await using dir = await TempDir.create();
    await writeFile(dir.file("in.csv"), "code,n\n250,1\n250.0,2\n250.00,3\n");
    const database = await createDatabase(server);
    await copy(dir.file("in.csv"), `${uri(database, "t")}&key=code`);
    expect(await database.query("SELECT code FROM t ORDER BY n")).toEqual(["250", "250.0", "250.00"]);
  });

  it.skipIf(server === "sqlite")("keeps the type and the default that the user has given a column", async () => {
    const database = await createDatabase(server);
    await (await openSink(database, CREATES)).send('{"id":1,"price":5,"n":1}');
    await database.query(`ALTER TABLE t ${server === "postgres" ? "ALTER price TYPE" : "MODIFY price"} numeric(10,2)`);
    await database.query("ALTER TABLE t ALTER n SET DEFAULT 3");

    const sink = await openSink(database, CREATES);
    expect(await sink.send('{"id":2,"price":"n/a"}')).toEqual([expect.stringMatching(/^permanent/)]);
    expect(await sink.send('{"id":3,"n":"many"}', '{"id":4}')).toEqual(["ok", "ok"]);
    expect(await database.query("SELECT n FROM t ORDER BY id")).toEqual(["1", "many", "3"]);
  });

  it.runIf(server === "sqlite")("rebuilds a table with the user's columns and views", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, CREATES);
    await sink.send('{"n":5,"t":1}');
    await database.query("ALTER TABLE t ADD twice AS (n * 2)");
    await database.query("ALTER TABLE t ADD state text NOT NULL DEFAULT 'new'");
    await database.query("CREATE VIEW v AS SELECT * FROM t");
    expect(await sink.send('{"n":5.25,"t":"007"}')).toEqual(["ok"]);
    expect(await database.query("SELECT * FROM v")).toEqual(["5|1|10|new", "5.25|007|10.5|new"]);
  });

  it.skipIf(server === "mariadb")("names the column that another object keeps from widening", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { ...CREATES, key: "id" });
    await sink.send('{"id":1,"n":5}');
    await database.query("CREATE VIEW v AS SELECT * FROM t");
    await database.query("CREATE TABLE child (id bigint REFERENCES t (id) ON DELETE CASCADE)");
    await database.query("INSERT INTO child VALUES (1)");
    expect(await sink.send('{"id":2,"n":"many"}')).toEqual([expect.stringMatching(/^connection: .*inferred column n/)]);
    expect(await database.query("SELECT * FROM child")).toEqual(["1"]);
  });

  it.each(["detect", "auto"])("widens a column for a field that differs in case, with columns: %s", async (columns) => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { ...CREATES, columns });
    await sink.send('{"id":1,"code":1,"price":1}');
    expect(await sink.send('{"id":2,"CODE":"007","Price":10.4}')).toEqual(["ok"]);
    expect(await database.query("SELECT * FROM t WHERE id = 2")).toEqual(["2|007|10.4"]);
  });

  it("lets several routes create their tables at once", async () => {
    const database = await createDatabase(server);
    const sinks = await Promise.all(["a", "b", "c", "d"].map((table) => openSink(database, { ...CREATES, table })));
    expect((await Promise.all(sinks.map((sink) => sink.send('{"n":1}')))).flat()).toEqual(sinks.map(() => "ok"));
    expect(await database.query("SELECT count(*) FROM mqb_tables")).toEqual(["4"]);
  });

  it("keeps the large integers of a concurrent batch when a fraction arrives", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, CREATES);
    await sink.send('{"id":1,"n":1}');
    await Promise.all([sink.send('{"id":2,"n":0.30000000000000004}'), sink.send('{"id":3,"n":9007199254740993}')]);
    expect(await database.query("SELECT n FROM t WHERE id = 3")).toEqual([expect.stringMatching(/^9007199254740993/)]);
  });

  it("widens scalars to JSON for an object", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, CREATES);
    await sink.send('{"id":1,"ok":true,"day":"2031-04-05","n":1.5}', '{"id":2}');
    expect(await sink.send('{"id":3,"ok":[],"day":{},"n":[]}')).toEqual(["ok"]);
    expect(await database.query("SELECT concat(ok, day, n) FROM t WHERE id = 1")).toEqual(['true"2031-04-05"1.5']);
    expect(await database.query("SELECT id FROM t WHERE day IS NULL")).toEqual(["2"]);
  });

  it("widens an integer key, and stops at a key whose stored spelling would differ", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { ...CREATES, key: "id" });
    await sink.send('{"id":7,"n":1}');
    expect(await sink.send('{"id":"007","n":2}', '{"id":7,"n":3}')).toEqual(["ok", "ok"]);
    expect(await database.query("SELECT * FROM t ORDER BY n")).toEqual(["007|2", "7|3"]);

    const times = await openSink(database, { ...CREATES, table: "times", key: "at" });
    await times.send('{"at":"2031-04-05T06:07:08Z"}');
    expect(await times.send('{"at":"soon"}')).toEqual([expect.stringMatching(/^config: .*key column at/)]);
  });

  it.skipIf(server === "postgres")("names fields that differ only in case", async () => {
    const sink = await openSink(await createDatabase(server), { columns: "auto", auto_create_table: true });
    expect(await sink.send('{"id":1,"ID":2}')).toEqual([
      expect.stringMatching(/^permanent: .*"ID".* distinguish it from "id"/),
    ]);
  });

  it("adds a column for a later field, and widens a boolean to text", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { columns: "auto", auto_create_table: true });
    expect(await sink.send('{"id":1,"ok":true,"doc":{"a":1}}')).toEqual(["ok"]);
    expect(await sink.send('{"id":2,"ok":false,"doc":"1","late":"007"}', '{"id":3,"ok":"yes"}')).toEqual(["ok", "ok"]);
    expect(await database.query("SELECT id, doc, late FROM t WHERE id = 2")).toEqual(['2|"1"|007']);
    expect(await database.query("SELECT ok FROM t ORDER BY id")).toEqual(["true", "false", "yes"]);
  });

  it("does not recreate a table that was dropped", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { columns: "auto", auto_create_table: true });
    await sink.send('{"id":1}');
    await database.query("DROP TABLE t");
    expect(await sink.send('{"id":2}')).toEqual([expect.stringMatching(/^connection:/)]);
  });

  it("routes by a template, within its schema", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { table: "t_${payload:kind}", columns: "auto", auto_create_table: true });
    const outcomes = await sink.send(
      '{"kind":"a","n":1}',
      '{"kind":"b c","n":2}',
      '{"kind":"x.y"}',
      "{}",
      '{"kind":"a","n":3}',
    );
    expect(outcomes.map((outcome) => outcome.split(":")[0])).toEqual(["ok", "ok", "permanent", "permanent", "ok"]);
    expect(await database.query("SELECT n FROM t_a ORDER BY n")).toEqual(["1", "3"]);
  });

  it("applies change events to the tables that they name", async () => {
    const database = await createDatabase(server);
    const sink = await openSink(database, { table: null, apply_changes: true });
    const prefix = server === "postgres" ? "shop." : "";
    const entry = { text: "a", doc: { k: [1] }, none: null };
    const first = [
      change("shop.empty", "truncate", {}),
      ...["a", "A", "a "].map((id) => change("shop.users", "insert", { id, n: 1 })),
      ...[entry, entry, { ...entry, text: "A" }].map((row) => change("shop.log", "insert", row)),
      change("shop.users", "update", { id: "a", n: 2 }),
    ];
    expect(await sink.send(...first)).toEqual(first.map(() => "ok"));
    const second = [
      change("shop.users", "delete", { id: "a " }),
      change("shop.log", "delete", entry),
      change("shop.users", "update", { id: "A", n: 3, added: "x" }),
    ];
    expect(await sink.send(...second)).toEqual(["ok", "ok", "ok"]);
    expect(await database.query(`SELECT * FROM ${prefix}users ORDER BY n`)).toEqual(["a|2|NULL", "A|3|x"]);
    expect((await database.query(`SELECT text FROM ${prefix}log`)).sort()).toEqual(["A", "a"]);
    expect(await sink.send('{"id":1}')).toEqual([expect.stringMatching(/^permanent: .*table is not set/)]);
  });

  it("keeps the order across tables that have foreign keys", async () => {
    const database = await createDatabase(
      server,
      "CREATE TABLE parent (id int PRIMARY KEY)",
      "CREATE TABLE child (id int PRIMARY KEY, p int, FOREIGN KEY (p) REFERENCES parent (id))",
    );
    const sink = await openSink(database, { table: null, apply_changes: true });
    const events = [
      change("public.parent", "insert", { id: 1 }),
      change("public.child", "insert", { id: 1, p: 1 }),
      change("public.parent", "insert", { id: 2 }),
      change("public.child", "update", { id: 1, p: 2 }),
      change("public.parent", "delete", { id: 1 }),
    ];
    expect(await sink.send(...events)).toEqual(events.map(() => "ok"));
    expect(await database.query("SELECT * FROM child")).toEqual(["1|2"]);
  });

  it("writes whole messages to a payload column, unless they have that field", async () => {
    const queue = await loadCsv("a\n1\n", {}, "CREATE TABLE t (payload text)");
    expect(await queue.query("SELECT concat(payload, '') FROM t")).toEqual(['{"a":"1"}']);
    const events = await loadCsv("id,payload\n1,x\n", {}, "CREATE TABLE t (id int, payload text)");
    expect(await events.query("SELECT * FROM t")).toEqual(["1|x"]);
  });
});
