import { Message } from "@mqb/sdk";
import { type ChangeOperation, writeChangeEvent } from "@mqb/sdk/tables";
import { describe, expect, it } from "vitest";
import { createDatabase, isPostgres, openSink, type Server } from "./databases.ts";

export const rejected = (reason = "") => expect.stringMatching(new RegExp(`^permanent: .*${reason}`));
export const ENVIRONMENT_FAULT = expect.stringMatching(/^connection: /);
export const ALL = "SELECT * FROM t ORDER BY id";
export const TABLE = "CREATE TABLE t (id int PRIMARY KEY, v varchar(20))";
export const INSERT = { insert_query: "INSERT INTO t (id, v) VALUES (${payload:id}, ${payload:v})" };

let position = 0;

export function change(operation: ChangeOperation, row: Record<string, unknown>, more: object = {}): Message {
  const metadata = new Map<string, string>();
  const key = "id" in row ? JSON.stringify({ id: row["id"] }) : undefined;
  writeChangeEvent(metadata, { operation, table: "s.t", key, position: `${position++}`, ...more });
  return new Message(JSON.stringify(row), metadata);
}

/** A key change whose payload omits the column `v`. */
export const move = (from: number, id: number) =>
  change("update", { id }, { previousKey: `{"id":${from}}`, unchanged: ["v"] });

/** The behavior that all SQL sinks share. */
export function testSink(server: Server): void {
  describe("environment faults", () => testEnvironmentFaults(server));
  describe("values", () => testValues(server));
  if (server !== "sqlite") describe("typed columns", () => testTypedColumns(server));
  describe("change events", () => testChangeEvents(server));
  describe("replayed change events", () => testReplay(server));
}

function testEnvironmentFaults(server: Server): void {
  it.each([
    ["a dropped table", undefined, ["DROP TABLE t"]],
    ["a dropped column", INSERT, ["ALTER TABLE t DROP COLUMN v"]],
    [
      "a required column that insert_query lacks",
      INSERT,
      ["DROP TABLE t", "CREATE TABLE t (id int, v text, n int NOT NULL)"],
    ],
    ["a dropped lookup table", { lookup_query: "SELECT v FROM t WHERE id = ${payload:id}" }, ["DROP TABLE t"]],
  ])("does not blame the message for %s", async (_, options, statements) => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db, options);
    expect(await sink.send('{"id":1,"v":"a"}')).toEqual(["ok"]);
    for (const sql of statements) await db.query(sql);
    expect(await sink.send('{"id":2,"v":"a"}')).toEqual([ENVIRONMENT_FAULT]);
  });

  it.each([
    ["an absent field", '{"id":1,"v":"old"}'],
    ["null", '{"id":1,"v":"old","n":null}'],
    ["a change event", change("insert", { id: 1, v: "old" })],
  ])("does not blame the message for an added required column: %s", async (_, message) => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v text NOT NULL)");
    const sink = await openSink(db);
    await db.query("ALTER TABLE t ADD n int NOT NULL");
    const later = '{"id":1,"v":"new","n":1}';
    expect(await sink.send(message, later)).toEqual([ENVIRONMENT_FAULT, ENVIRONMENT_FAULT]);
    expect(await db.query(ALL)).toEqual([]);
    expect(await sink.send('{"id":2,"n":1}', later)).toEqual([rejected(), "ok"]);
  });

  it("stops upserting after the primary key was dropped", async () => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db);
    await db.query("DROP TABLE t");
    await db.query("CREATE TABLE t (id int, v text)");
    await expect.poll(() => sink.send('{"id":1,"v":"a"}')).toEqual([ENVIRONMENT_FAULT]);
  });
}

function testValues(server: Server): void {
  it.each([{ key: "id" }, {}, ...(isPostgres(server) ? [{ bulk_copy: true }] : [])])(
    "writes to a column added while running: %j",
    async (options) => {
      const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY)");
      const sink = await openSink(db, { columns: "auto", ...options });
      await sink.send('{"id":0}');
      await db.query("ALTER TABLE t ADD email text");
      expect(await sink.send('{"id":1}', '{"id":2,"email":"x"}', '{"id":3}')).toEqual(["ok", "ok", "ok"]);
      expect(await db.query(ALL)).toEqual(["0|NULL", "1|NULL", "2|x", "3|NULL"]);
      expect(sink.warnings()).toEqual([]);
    },
  );

  it("warns about each omitted field and counts the messages", async () => {
    const sink = await openSink(await createDatabase(server, TABLE));
    await sink.send('{"id":1,"a":1}', '{"id":2,"a":1}', '{"id":3,"b":1}', '{"id":4}');
    expect(sink.warnings()).toEqual([
      expect.stringContaining("no column for a"),
      expect.stringContaining("no column for b"),
    ]);
    expect(sink.details()).toMatchObject({ omitted_fields: 3 });
  });

  it("never binds NULL for a nested value or an invalid payload", async () => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db, INSERT);
    expect(await sink.send('{"id":1,"v":{"a":1}}', "not json", '{"id":2}', '{"id":3,"v":null}')).toEqual([
      "ok",
      rejected("not JSON"),
      "ok",
      "ok",
    ]);
    expect(await db.query(ALL)).toEqual(['1|{"a":1}', "2|NULL", "3|NULL"]);
    expect(sink.warnings()).toContainEqual(expect.stringContaining("${payload:v}"));
    expect(sink.details()).toMatchObject({ missing_values: 1 });
  });

  it.each([undefined, INSERT])("rejects an unpaired surrogate: %j", async (options) => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db, options);
    expect(await sink.send('{"id":1,"v":"\\ud83d"}', '{"id":2,"v":"\\ud83d\\ude80"}')).toEqual([
      rejected("surrogate"),
      "ok",
    ]);
    expect(await db.query(ALL)).toEqual(["2|🚀"]);
  });

  it("reports numbers that a double-precision column rounds", async () => {
    const sink = await openSink(await createDatabase(server, "CREATE TABLE t (id int UNIQUE, v double precision)"));
    const exact = ["0.30000000000000004", "9007199254740992", "123456789012345680", "1.7976931348623157e308"];
    const values = [...exact, "9007199254740993", "0.1234567890123456789"];
    expect(await sink.send(...values.map((v, id) => `{"id":${id},"v":${v}}`))).toEqual(values.map(() => "ok"));
    expect(sink.details()).toMatchObject({ rounded_values: 2 });
  });

  it("keeps a JSON null with insert_query, or counts its loss", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int, v json)");
    const message = new Message('{"id":1,"v":null}', new Map([["mqb.sql.json_nulls", '["v"]']]));
    await (await openSink(db, INSERT)).send(message, '{"id":2,"v":null}');
    expect(await db.query(ALL)).toEqual(["1|null", "2|NULL"]);
    const sink = await openSink(await createDatabase(server, TABLE), INSERT);
    await sink.send(message, '{"id":2,"v":null}');
    expect(sink.details()).toMatchObject({ coerced_values: 1 });
  });

  it("counts ambiguous JSON scalars unless json_strings is set", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int, v json)");
    const messages = ["1", '"a"', { a: 1 }, 1].map((v, id) => JSON.stringify({ id, v }));
    for (const options of [{ columns: "auto" }, INSERT]) {
      const sink = await openSink(db, options);
      expect(await sink.send(...messages)).toEqual(messages.map(() => "ok"));
      expect(sink.details()).toMatchObject({ ambiguous_values: 2 });
      expect(sink.warnings()).toEqual([expect.stringContaining("json_strings")]);
    }
    const explicit = await openSink(db, { columns: "auto", json_strings: "keep" });
    await explicit.send(...messages);
    expect(explicit.warnings()).toEqual([]);
  });

  it("keeps a field named __proto__", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, __proto__ text, extra text)");
    const sink = await openSink(db, { columns: "auto", key: "id", extra_column: "extra" });
    await sink.send('{"id":1,"__proto__":"a","constructor":"b"}');
    expect(await db.query("SELECT id, __proto__ AS p, extra FROM t")).toEqual(['1|a|{"constructor":"b"}']);
  });

  it("rejects a record whose own value for extra_column would displace other fields", async () => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db, { columns: "auto", extra_column: "v" });
    const results = await sink.send(
      ...["own", { a: 2 }, { a: 1, b: 2 }].map((v, id) => JSON.stringify({ id, v, a: 1 })),
    );
    expect(results).toEqual([rejected("extra_column"), rejected("another value"), "ok"]);
    expect(await db.query(ALL)).toEqual(['2|{"a":1,"b":2}']);
  });

  it.each([{ columns: "detect" }, { columns: "auto", value_format: "mq_bridge" }])(
    "requires hex for a binary column: %j",
    async (options) => {
      const db = await createDatabase(server, `CREATE TABLE t (id int, v ${isPostgres(server) ? "bytea" : "blob"})`);
      const [hex, text] = [
        ["123456", "00FF", "\\x0a", ""],
        ["12345", "text", "/wA="],
      ];
      const sink = await openSink(db, options);
      const results = await sink.send(...[...hex, ...text].map((v, id) => JSON.stringify({ id, v })));

      expect(results).toEqual([...hex.map(() => "ok"), ...text.map(() => rejected("it is not hex"))]);
      const digits = isPostgres(server) ? "encode(v, 'hex')" : "lower(hex(v))";
      expect(await db.query(`SELECT id, ${digits} FROM t ORDER BY id`)).toEqual(["0|123456", "1|00ff", "2|0a", "3|"]);
    },
  );
}

function testTypedColumns(server: Server): void {
  const timestamp = isPostgres(server) ? "timestamp(3)" : "datetime(3)";
  const withColumn = (type: string) => createDatabase(server, `CREATE TABLE t (id int UNIQUE, v ${type})`);

  it("rejects an object for an integer and a payload that is not JSON", async () => {
    const db = await withColumn("int");
    const sink = await openSink(db, INSERT);
    expect(await sink.send('{"id":1,"v":{"a":1}}', "not json")).toEqual([rejected(), rejected()]);
    expect(await db.query(ALL)).toEqual([]);
    expect(sink.warnings()).toHaveLength(1);
  });

  it.each(["int", "decimal(10,2)"])("rejects text for %s before it sends the batch", async (type) => {
    const sink = await openSink(await withColumn(type));
    const results = await sink.send(...["7", " +7", "-7", "n/a", ""].map((v, id) => JSON.stringify({ id, v })));
    const notANumber = rejected("column v cannot store the value: it is not a number");
    expect(results).toEqual(["ok", "ok", "ok", notANumber, notANumber]);
  });

  it.each([undefined, INSERT])("follows a widened column before it rejects a row: %j", async (options) => {
    const db = await withColumn("int");
    const sink = await openSink(db, options);
    await sink.send('{"id":1,"v":1}');
    await db.query(`ALTER TABLE t ${isPostgres(server) ? "ALTER v TYPE" : "MODIFY v"} decimal(20,1)`);
    expect(await sink.send('{"id":2,"v":5000000000.5}', '{"id":3,"v":"x"}')).toEqual(["ok", rejected()]);
    expect(await db.query(ALL)).toEqual(["1|1.0", "2|5000000000.5"]);
  });

  it("stores times with a zone as UTC, and reports lost fractions of a second", async () => {
    const db = await withColumn(timestamp);
    const sink = await openSink(db);
    const times = [
      "2031-04-05T06:07:08Z",
      "2031-04-05 06:07:08+00",
      "2031-04-04T23:37:08-06:30",
      "2031-04-05T08:07:08.0001+0200",
      "2031-02-30T00:00:00+01:00",
    ];
    expect(await sink.send(...times.map((v, id) => JSON.stringify({ id, v })))).toEqual([
      "ok",
      "ok",
      "ok",
      "ok",
      rejected(),
    ]);
    expect(await db.query("SELECT count(*) FROM t WHERE v = '2031-04-05 06:07:08'")).toEqual(["4"]);
    expect(sink.details()).toMatchObject({ rounded_values: 1 });
  });

  it.each([
    [
      "decimal(10,2)",
      ["1.23", "1.230", '"1.2"', '".5"', "123e-2", "1200e-4", "0.000"],
      ["1.234", '"0.001"', "1e-3", "1.5e-2"],
    ],
    ["varchar(3)", ['"abc"', '"🚀é🚀"', "123"], ['"abcd"', '"abc "', "1234", "[1,2]"]],
    ["time", ['"06:07:08"'], ['"2031-04-05 06:07:08"']],
    ["date", ['"2031-04-05"', '"2031-04-05T00:00:00Z"'], ['"2031-04-05 06:07:08"']],
  ])("rejects values that %s would round or truncate", async (type, exact, inexact) => {
    const sink = await openSink(await withColumn(type));
    const results = await sink.send(...[...exact, ...inexact].map((v, id) => `{"id":${id},"v":${v}}`));
    expect(results).toEqual([...exact.map(() => "ok"), ...inexact.map(() => rejected("column v"))]);
  });

  it.each(["int", "decimal(10,2)"])("does not round a value of insert_query to %s", async (type) => {
    const sink = await openSink(await withColumn(type), INSERT);
    expect(await sink.send('{"id":1,"v":1.0}', '{"id":2,"v":1.234}')).toEqual(["ok", rejected()]);
  });

  const withExpression = { insert_query: "INSERT INTO t (id, v) VALUES (coalesce(${payload:id}, 0), ${payload:v})" };

  describe.each([{ columns: "auto" }, INSERT, withExpression])("with value_format: mq_bridge and %j", (options) => {
    const lenient = { ...options, value_format: "mq_bridge" };

    it("rejects a fraction for an integer", async () => {
      const db = await withColumn("int");
      const sink = await openSink(db, lenient);
      const results = await sink.send(
        ...["2.0", "1e2", "1.5", '"1.5"', "15e-1"].map((v, id) => `{"id":${id},"v":${v}}`),
      );

      expect(results).toEqual(["ok", "ok", rejected("fraction"), rejected(), rejected("fraction")]);
      expect(await db.query(ALL)).toEqual(["0|2", "1|100"]);
    });

    it("converts an offset to UTC, and rejects a zone that the server would ignore", async () => {
      const db = await withColumn(timestamp);
      const valid = ["2026-01-02T10:00:00+02:00", "2026-01-02 08:00:00", "20260102T100000+0200"];
      const zoned = ["2026-01-02 10:00:00 Europe/Kyiv", "Fri, 02 Jan 2026 10:00:00 +0200"];
      const sink = await openSink(db, lenient);
      const results = await sink.send(...[...valid, ...zoned].map((v, id) => JSON.stringify({ id, v })));

      expect(results).toEqual([...valid.map(() => "ok"), ...zoned.map(() => rejected("time zone"))]);
      expect(await db.query("SELECT count(*) FROM t WHERE v = '2026-01-02 08:00:00'")).toEqual(["3"]);
    });
  });

  it("converts the offset of a metadata token", async () => {
    const db = await withColumn(timestamp);
    const sink = await openSink(db, { insert_query: "INSERT INTO t (id, v) VALUES (${payload:id}, ${metadata:at})" });
    await sink.send(new Message('{"id":1}', new Map([["at", "2026-01-02T10:00:00+02:00"]])));
    expect(await db.query("SELECT id FROM t WHERE v = '2026-01-02 08:00:00'")).toEqual(["1"]);
  });

  it("reports numbers that a single-precision column rounds", async () => {
    const sink = await openSink(await withColumn("float(24)"));
    await sink.send('{"id":1,"v":0.1}', '{"id":2,"v":0.10000000149011612}', '{"id":3,"v":16777217}');
    expect(sink.details()).toMatchObject({ rounded_values: 1 });
  });
}

function testChangeEvents(server: Server): void {
  it("applies every operation in order and rejects only invalid events", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v varchar(20) NOT NULL)");
    const sink = await openSink(db);
    const results = await sink.send(
      change("insert", { id: 9, v: "truncated" }),
      change("truncate", {}),
      change("insert", { id: 1, v: "a" }),
      change("insert", { id: 2, v: "b" }),
      change("insert", { id: 5, v: null }),
      change("delete", { id: 2, v: null }),
      move(1, 2),
      move(7, 8),
      change("delete", { v: "a" }),
      '{"id":1,"v":"plain"}',
    );
    expect(results).toEqual([
      "ok",
      "ok",
      "ok",
      "ok",
      rejected(),
      "ok",
      "ok",
      rejected("no such row"),
      rejected("key"),
      "ok",
    ]);
    expect(await db.query(ALL)).toEqual(["1|plain", "2|a"]);
  });

  it("deletes no other row for a key that is not a number", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (0, 'a')");
    await (await openSink(db)).send(change("delete", { id: "x' OR 1=1 --" }));
    expect(await db.query(ALL)).toEqual(["0|a"]);
  });

  it("keeps a row whose key changes only in case", async () => {
    const db = await createDatabase(
      server,
      "CREATE TABLE t (id varchar(9) PRIMARY KEY, v text)",
      "INSERT INTO t VALUES ('a', 'kept')",
    );
    await (await openSink(db)).send(change("update", { id: "A" }, { previousKey: '{"id":"a"}' }));
    expect(await db.query(ALL)).toEqual(["A|kept"]);
  });

  it("rejects a key change after a transform rewrote the key, and a truncate of another table", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a')");
    const sink = await openSink(db);
    const rewritten = change("update", { id: 102 }, { key: '{"id":2}', previousKey: '{"id":1}' });
    expect(await sink.send(rewritten, change("truncate", {}, { table: "s.other" }))).toEqual([
      rejected("split_key_change"),
      rejected("several"),
    ]);
    expect(await db.query(ALL)).toEqual(["1|a"]);
  });

  it("follows an added column", async () => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db);
    await db.query("ALTER TABLE t ADD n int");
    await sink.send(change("insert", { id: 1, v: "a", n: 2 }));
    expect(await db.query(ALL)).toEqual(["1|a|2"]);
  });

  it("applies events by the primary key if key is not set", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a')");
    await (await openSink(db, { columns: "auto", apply_changes: true })).send(change("delete", { id: 1 }));
    expect(await db.query(ALL)).toEqual([]);
  });

  it("upserts deletes with apply_changes: false", async () => {
    const db = await createDatabase(server, TABLE);
    const sink = await openSink(db, { columns: "auto", key: "id", apply_changes: false });
    await sink.send(change("delete", { id: 1, v: "deleted" }));
    expect(await db.query(ALL)).toEqual(["1|deleted"]);
  });
}

function testReplay(server: Server): void {
  it("swaps the keys of rows with unchanged columns only once", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a'), (2, 'b')");
    const swap = [move(1, 3), move(2, 1), move(3, 2)];
    await (await openSink(db)).send(...swap);
    await (await openSink(db)).send(...swap, move(2, 4));
    expect(await db.query(ALL)).toEqual(["1|b", "4|a"]);
  });

  it("refills a table that was emptied for the replay", async () => {
    const db = await createDatabase(server, TABLE);
    const event = change("insert", { id: 1, v: "a" });
    await (await openSink(db)).send(event);
    await db.query("DELETE FROM t");
    await (await openSink(db)).send(event);
    expect(await db.query(ALL)).toEqual(["1|a"]);
  });

  it("skips events that their sender repeats after newer ones, also across a restart", async () => {
    const db = await createDatabase(server, TABLE, "INSERT INTO t VALUES (1, 'a'), (2, 'b')");
    const orderedMove = (from: number, id: number, order: string) =>
      change("update", { id }, { previousKey: `{"id":${from}}`, unchanged: ["v"], order });
    const swap = [orderedMove(1, 3, "1"), orderedMove(2, 1, "2"), orderedMove(3, 2, "3")];
    const insert = change("insert", { id: 4, v: "c" }, { order: "4" });
    await (await openSink(db)).send(...swap);
    const sink = await openSink(db);
    await sink.send(insert);
    await sink.send(...swap, insert);
    expect(await db.query(ALL)).toEqual(["1|b", "2|a", "4|c"]);
  });

  it("skips repeated events in the batch that has the snapshot", async () => {
    const db = await createDatabase(server, TABLE);
    const snapshot = ["a", "b"].map((v, i) =>
      change("insert", { id: i + 1, v }, { position: undefined, order: `0${i}` }),
    );
    const orderedMove = (from: number, id: number, order: string) =>
      change("update", { id }, { previousKey: `{"id":${from}}`, unchanged: ["v"], order });
    const events = [orderedMove(1, 3, "1"), orderedMove(2, 1, "2"), orderedMove(3, 2, "3")];
    events.push(change("insert", { id: 4, v: "c" }, { order: "4" }));
    await (await openSink(db)).send(...snapshot, ...events, ...events);
    expect(await db.query(ALL)).toEqual(["1|b", "2|a", "4|c"]);
  });

  it("skips the last of several repeated events in a table without a key", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int, v text)");
    const events = [1, 2].map((id) => change("insert", { id, v: "a" }, { key: undefined, order: `${id}` }));
    await (await openSink(db, { columns: "auto", apply_changes: true })).send(...events, ...events);
    expect(await db.query(ALL)).toEqual(["1|a", "2|a"]);
  });

  describe("in a table without a key", () => {
    const KEYLESS = "CREATE TABLE t (id int, v text)";
    const APPLY = { columns: "auto", apply_changes: true };
    const ofRow = (operation: ChangeOperation, row: Record<string, unknown>, order: string, more: object = {}) =>
      change(operation, row, { key: JSON.stringify(row), isRowKey: true, order, ...more });

    it("skips a repeat of only the last event", async () => {
      const db = await createDatabase(server, KEYLESS);
      const [first, second] = [ofRow("insert", { id: 1, v: "a" }, "1"), ofRow("insert", { id: 1, v: "a" }, "2")];
      const removal = ofRow("delete", { id: 1, v: "a" }, "3");
      const sink = await openSink(db, APPLY);
      await sink.send(first, first, second);
      await sink.send(second);
      expect(await db.query(ALL)).toEqual(["1|a", "1|a"]);
      await sink.send(removal);
      await sink.send(removal);
      expect(await db.query(ALL)).toEqual(["1|a"]);
    });

    it("skips snapshot rows after a restart, unless a truncate precedes them", async () => {
      const db = await createDatabase(server, KEYLESS);
      const row = (order: string) => ofRow("insert", { id: 1, v: "a" }, order, { position: undefined });
      const events = [row("1"), row("1"), ofRow("insert", { id: 2, v: "b" }, "2")];
      await (await openSink(db, APPLY)).send(...events.slice(0, 1));
      await (await openSink(db, APPLY)).send(...events);
      await (await openSink(db, APPLY)).send(...events);
      expect(await db.query(ALL)).toEqual(["1|a", "1|a", "2|b"]);

      const snapshot = [change("truncate", {}, { position: undefined, order: "3" }), row("3")];
      const sink = await openSink(db, APPLY);
      await sink.send(...snapshot);
      await sink.send(...snapshot);
      expect(await db.query(ALL)).toEqual(["1|a"]);
    });

    it("applies equal events of Debezium, whose positions may be equal too", async () => {
      const db = await createDatabase(server, KEYLESS);
      const event = change("insert", { id: 1, v: "a" }, { key: undefined, order: "1" });
      const decoded = event.with({ metadata: { "debezium.source": "{}" } });
      await (await openSink(db, APPLY)).send(decoded, decoded);
      expect(await db.query(ALL)).toEqual(["1|a", "1|a"]);
    });

    it("rejects an update or delete whose old row it cannot find", async () => {
      const db = await createDatabase(server, KEYLESS, "INSERT INTO t VALUES (1, 'a')");
      const sink = await openSink(db, APPLY);
      const missing = ofRow("update", { id: 2, v: "b" }, "1", { previousKey: '{"id":2,"v":"a"}' });
      const rewritten = ofRow("update", { id: 1, v: "b" }, "2", { previousKey: '{"id":1,"v":"a"}' });
      expect(await sink.send(missing)).toEqual([rejected("no row")]);
      expect(await sink.send(rewritten.with({ payload: '{"id":1,"v":"B"}' }))).toEqual([rejected("old values")]);
      expect(await sink.send(ofRow("delete", { id: 2, v: "a" }, "3"))).toEqual([rejected("no row")]);
      expect(await db.query(ALL)).toEqual(["1|a"]);
    });
  });

  it.each([false, true])("reapplies an event that had overtaken an earlier one (with orders: %s)", async (hasOrder) => {
    const db = await createDatabase(server, TABLE);
    const first = change("insert", { id: 1, v: "a" }, hasOrder ? { order: "1" } : {});
    const second = change("update", { id: 1, v: "b" }, hasOrder ? { order: "2" } : {});
    await (await openSink(db)).send(second);
    const sink = await openSink(db);
    await sink.send(first);
    await sink.send(second);
    expect(await db.query(ALL)).toEqual(["1|b"]);
  });

  it("converges despite a secondary unique constraint when events have no position", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE)");
    const events = [
      [1, 1],
      [2, 2],
      [1, 3],
      [2, 1],
      [1, 2],
    ].map(([id, v]) => change("update", { id, v }, { position: undefined }));
    const sink = await openSink(db);
    await sink.send(...events);
    expect(await sink.send(...events)).toEqual(events.map(() => "ok"));
    expect(await sink.send('{"id":3,"v":1}')).toEqual([rejected()]);
    expect(await db.query(ALL)).toEqual(["1|2", "2|1"]);
    expect(await sink.send(change("insert", { id: 3, v: 1 }))).toEqual([rejected("may have both rows")]);
    expect(await db.query(ALL)).toEqual(["1|2", "2|1"]);
  });
}
