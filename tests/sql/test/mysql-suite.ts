import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { testCursor } from "./cursor-suite.ts";
import { cdcInput, createDatabase, drain, openSink, type Server } from "./databases.ts";
import { ALL, change, ENVIRONMENT_FAULT, INSERT, rejected, TABLE, testSink } from "./sink-suite.ts";

/** The behavior that MariaDB and all MySQL versions share. */
export function testMysql(server: Server): void {
  testSink(server);
  testCursor(server);

  it.each([
    ["utf8mb4_general_ci", [expect.stringContaining("ignores case")]],
    ["utf8mb4_bin", []],
  ])("warns if a key with the collation %s would merge mirrored rows", async (collation, warnings) => {
    const table = `CREATE TABLE t (id varchar(9) COLLATE ${collation} PRIMARY KEY)`;
    const sink = await openSink(await createDatabase(server, table));
    await sink.send(change("insert", { id: "a" }));
    expect(sink.warnings()).toEqual(warnings);
  });

  it("rejects a change whose key a case-insensitive collation would merge with another key", async () => {
    const database = await createDatabase(
      server,
      "CREATE TABLE t (id varchar(9) COLLATE utf8mb4_general_ci PRIMARY KEY, v int)",
    );
    const sink = await openSink(database);
    const insert = (id: string, v: number) => change("insert", { id, v });
    const merged = expect.stringMatching(/^permanent: .*collation/);
    expect(await sink.send(insert("a", 1), insert("A", 2), insert("b", 3))).toEqual(["ok", merged, "ok"]);
    expect(await sink.send(insert("B", 4), change("delete", { id: "A" }))).toEqual([merged, "ok"]);
    expect(await database.query("SELECT id, v FROM t ORDER BY id")).toEqual(["a|1", "b|3"]);
  });

  it.each(["float(5,2)", "double(5,2)"])("reports numbers that %s rounds to its scale", async (type) => {
    const sink = await openSink(await createDatabase(server, `CREATE TABLE t (id int PRIMARY KEY, v ${type})`));
    await sink.send('{"id":1,"v":1.24}', '{"id":2,"v":1.239}');
    expect(sink.details()).toMatchObject({ rounded_values: 1 });
  });

  it.each([
    ["binary(2)", undefined, "00ff", "ff"],
    ["binary(2)", INSERT, "ff", "f"],
    ["char(3)", undefined, " a", "a "],
    ["char(3)", undefined, "a  ", "a "],
  ])("rejects values that %s would pad or trim: %j", async (type, options, exact, coerced) => {
    const sink = await openSink(
      await createDatabase(server, `CREATE TABLE t (id int PRIMARY KEY, v ${type})`),
      options,
    );
    const results = await sink.send(JSON.stringify({ id: 1, v: exact }), JSON.stringify({ id: 2, v: coerced }));
    expect(results).toEqual(["ok", rejected("column v")]);
  });

  it("rejects a year that the server would expand", async () => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v year)");
    const values = [2031, 0, "0000", 31, "31", "0", 2031.5];
    const results = await (await openSink(db)).send(...values.map((v, id) => JSON.stringify({ id, v })));
    expect(results).toEqual(values.map((_, i) => (i < 3 ? "ok" : rejected("four-digit"))));
    expect(await db.query(ALL)).toEqual(["0|2031", "1|0000", "2|0000"]);
  });

  it.each([undefined, INSERT])("writes a number or boolean to an enum as its label: %j", async (options) => {
    const db = await createDatabase(server, "CREATE TABLE t (id int PRIMARY KEY, v enum('0', '1', 'true', 'other'))");
    const sink = await openSink(db, options);
    const results = await sink.send(...["1", "true", "4", '"4"'].map((v, id) => `{"id":${id},"v":${v}}`));
    expect(results).toEqual(["ok", "ok", rejected("labels"), rejected("labels")]);
    expect(await db.query(ALL)).toEqual(["0|1", "1|true"]);
  });

  it.each([
    { columns: "auto" },
    { columns: "auto", key: "v" },
    { insert_query: "INSERT INTO t (v) VALUES (${payload:v})" },
  ])("does not blame the message for an exhausted AUTO_INCREMENT column: %j", async (options) => {
    const db = await createDatabase(
      server,
      "CREATE TABLE t (id tinyint AUTO_INCREMENT PRIMARY KEY, v int UNIQUE)",
      "INSERT INTO t VALUES (127, 1)",
    );
    expect(await (await openSink(db, options)).send('{"v":2}')).toEqual([ENVIRONMENT_FAULT]);
    expect(await (await openSink(db, { columns: "auto" })).send('{"id":127,"v":3}')).toEqual([rejected()]);
    expect(await db.query(ALL)).toEqual(["127|1"]);
  });

  it("mysql_cdc refuses to start exactly if the server does not log cascaded deletes", async () => {
    await using dir = await TempDir.create();
    const source = await createDatabase(
      server,
      "CREATE TABLE parent (id int PRIMARY KEY)",
      "CREATE TABLE t (id int PRIMARY KEY, v int, FOREIGN KEY (v) REFERENCES parent (id) ON DELETE CASCADE)",
      "INSERT INTO parent VALUES (1)",
      "INSERT INTO t VALUES (1, 1)",
    );
    const target = await createDatabase("sqlite", TABLE);
    const input = cdcInput(source, dir);
    const route = { input, output: { sqlx: { url: target.url, table: "t", columns: "auto", key: "id" } } };
    if (server !== "mysql9") return await expect(drain(route)).rejects.toThrow(`all changes of ${source.name}.t of`);

    await drain(route);
    await source.query("DELETE FROM parent");
    await drain(route);
    expect(await target.query(ALL)).toEqual([]);
  });
}
