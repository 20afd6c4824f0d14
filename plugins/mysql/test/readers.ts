import { TempDir } from "@mqb/testkit";
import { afterAll, beforeAll, expect, it } from "vitest";
import { columnTexts } from "../../../packages/sql/test/endpoints.ts";
import { openCapture } from "./cdc/capture.ts";
import { describedTypes, lookUp, read, readEveryWay, send } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";

const ROWS = 4;
/** The values of each type, as SQL. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  "tinyint(1)": ["1", "-128"],
  "tinyint(3) zerofill": ["5", "0"],
  smallint: ["-32768"],
  "mediumint unsigned": ["16777215"],
  mediumint: ["-8388608"],
  "int(5) zerofill": ["42", "0", "4294967295"],
  "bigint unsigned": ["18446744073709551615"],
  "decimal(65,30)": ["-12345678901234567890123456789012345.678901234567890123456789012345", "0"],
  "decimal(6,2) zerofill": ["1.5", "0.5"],
  float: ["0.1", "1234567.9", "3.4028234e38", "1e-45"],
  "float(7,3)": ["1.1"],
  double: ["0.1", "100", "1e300", "5e-324"],
  "double(30,2)": ["1.1", "123456789012345678"],
  "bit(1)": ["1", "0"],
  "bit(12)": ["49", "4095"],
  "bit(64)": ["18446744073709551615", "0x27225c00"],
  "char(5)": ["'ab '", "''"],
  "varchar(20)": [String.raw`'a\t"\\\0 é🚀 '`, "'null'"],
  "text charset latin1": ["'é€'"],
  "char(3) charset utf16": ["'🚀 '"],
  "varchar(3) charset cp1251": ["'я'"],
  "varchar(3) collate utf8mb4_bin": ["'a '"],
  "binary(4)": ["x'ff00'", "''"],
  "varbinary(4)": ["x'00ff'", "''"],
  blob: ["REPEAT(x'ff', 300)"],
  date: ["'0000-00-00'", "'2024-00-15'", "'9999-12-31'"],
  time: ["'-838:59:59'"],
  "time(3)": ["'-00:00:00.5'"],
  datetime: ["'2024-01-02 03:04:05'", "'0000-00-00'", "'2024-01-00'"],
  "datetime(6)": ["'2024-01-02 03:04:05.678901'"],
  "timestamp(3) null": ["'2024-01-02 03:04:05.5'", "0"],
  year: ["2024", "0"],
  json: [`'{"b": 1,  "a":[1.50,null,1e300,12345678901234567890]}'`, `'"é"'`, "'null'"],
  "enum('a','\"é')": ["'\"é'", "'invalid'"],
  "enum('a') charset binary": ["'a'"],
  "set('a','é') charset latin1": ["'é,a'", "''"],
  point: ["POINT(1.5, -2)"],
  uuid: ["'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a00'", "'6ccd780c-baba-1026-9564-5b8c656024db'"],
  inet6: ["'::ffff:1.2.3.4'", "'fe80::'", "'1:0:2:3:4:5:0:7'", "'::2'"],
};

/** Tests that all readers of a server give the same JSON for the same value. */
export function testReaders(server: string, isMariaDb: boolean): void {
  const types = Object.keys(VALUES).filter((type) => isMariaDb || !["uuid", "inet6"].includes(type));
  let db: Awaited<ReturnType<typeof freshDatabase>>;
  const run = (statements: string) => sql(`SET sql_mode = ''; ${statements}`, db.url);
  beforeAll(async () => {
    db = await freshDatabase(server);
    const rows = Array.from(
      { length: ROWS },
      (_, i) => `(${i + 1}, ${types.map((type) => VALUES[type]![i] ?? "NULL")})`,
    );
    await run(`CREATE TABLE t (id int PRIMARY KEY, ${types.map((type) => `\`${type}\` ${type}`)});
      INSERT INTO t VALUES ${rows}; CREATE TABLE changed LIKE t`);
  });
  afterAll(() => db.drop());

  async function commonForms(options: Readonly<Record<string, unknown>>): Promise<Record<string, string[]>> {
    await using dir = await TempDir.create();
    const base = { url: db.url, ...options };
    const readers = await readEveryWay(base, "t");
    await run("DELETE FROM changed");
    const position = { cursor_id: "c", checkpoint_store: dir.file("position.json") };
    const capture = await openCapture({ ...base, ...position, consume: "capture_all" });
    try {
      readers["snapshot"] = (await capture.take(ROWS)).map((message) => message.text());
      const changes = capture.take(ROWS);
      await run("INSERT INTO changed SELECT * FROM t ORDER BY id");
      readers["changes"] = (await changes).map((message) => message.text());
    } finally {
      await capture.close();
    }
    const forms = columnTexts(readers["scan"]!, types);
    for (const [reader, rows] of Object.entries(readers)) expect.soft(columnTexts(rows, types), reader).toEqual(forms);
    return forms;
  }

  it("gives a value the same JSON in every reader", async () => {
    expect(await commonForms({})).toMatchObject({
      float: ["0.1", "1234567.9", "3.4028235e+38", "1e-45"],
      "tinyint(3) zerofill": ['"5"', '"0"', "null", "null"],
      "int(5) zerofill": ["42", "0", "4294967295", "null"],
      "decimal(6,2) zerofill": ['"1.50"', '"0.50"', "null", "null"],
      "bit(12)": [String.raw`"\u00001"`, String.raw`"\u000fÿ"`, "null", "null"],
      year: ['"2024"', '"0000"', "null", "null"],
      "text charset latin1": ['"é€"', "null", "null", "null"],
    });
  });

  it("applies timestamps: rfc3339 in every reader, except to zero dates", async () => {
    expect(await commonForms({ timestamps: "rfc3339" })).toMatchObject({
      datetime: ['"2024-01-02T03:04:05.000000"', '"0000-00-00 00:00:00"', '"2024-01-00 00:00:00"', "null"],
      "timestamp(3) null": ['"2024-01-02T03:04:05.500000Z"', '"0000-00-00 00:00:00.000"', "null", "null"],
    });
  });

  it("pages by a timestamp in RFC 3339", async () => {
    await run(`CREATE TABLE times (at timestamp(3) PRIMARY KEY);
      INSERT INTO times VALUES ('2024-01-01'), ('2024-01-02'), ('2024-01-03'), ('2024-01-04')`);
    const rows = await read({ url: db.url, table: "times", cursor_column: "at", timestamps: "rfc3339" }, 1);
    await run("DROP TABLE times");
    expect(rows).toEqual([1, 2, 3, 4].map((day) => `{"at":"2024-01-0${day}T00:00:00.000000Z"}`));
  });

  it("writes the JSON of a FLOAT back to the same value", async () => {
    const rows = await read({ url: db.url, query: "SELECT id, `float` FROM t" });
    await run("DELETE FROM changed");
    expect(await send({ url: db.url, table: "changed", columns: "auto" }, rows)).toEqual(new Map());
    expect(await run("SELECT count(*) FROM t JOIN changed USING (id, `float`)")).toEqual([["4"]]);
  });

  it.runIf(isMariaDb)("returns every digit of a FLOAT from a lookup that writes", async () => {
    await run("DELETE FROM changed");
    const query = "INSERT INTO changed SELECT * FROM t WHERE id = ${payload:id} RETURNING *";
    const rows = await lookUp({ url: db.url, table: "t", lookup_query: query }, ROWS);
    expect(rows).toEqual(await read({ url: db.url, table: "t" }));
  });

  it("describes the same kinds of types in tables and queries", async () => {
    const kinds = async (source: object) =>
      Object.entries(await describedTypes({ url: db.url, ...source })).map(([name, { kind }]) => [name, kind]);
    expect(await kinds({ query: "SELECT * FROM t" })).toEqual(await kinds({ table: "t" }));
  });
}
