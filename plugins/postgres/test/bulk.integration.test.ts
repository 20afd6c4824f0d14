import { Message } from "@mqb/core/plugin";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { send } from "./endpoints.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const values = async (query: string) => (await sql(query, database.url)).flat();
const PAYLOADS = Array.from({ length: 300 }, (_, n) => Buffer.alloc(n, n - 1));
const HEX = PAYLOADS.map((payload) => payload.toString("hex"));
const sendAll = (table: string) =>
  send(
    { url: database.url, table },
    PAYLOADS.map((payload) => new Message(payload)),
  );
const stored = (table: string) => values(`SELECT encode(payload, 'hex') FROM ${table} ORDER BY id`);

describe("many payloads", () => {
  it("are written unchanged and in order by one COPY", async () => {
    await values("CREATE TABLE plain (id serial, payload bytea, how text DEFAULT left(current_query(), 4))");
    expect(await sendAll("plain")).toEqual(new Map());
    expect(await stored("plain")).toEqual(HEX);
    expect(await values("SELECT DISTINCT how FROM plain")).toEqual(["COPY"]);
  });

  it("are written except for a rejected one, even if it fails only at commit", async () => {
    await values(
      "CREATE TABLE late (id serial, payload bytea UNIQUE INITIALLY DEFERRED); INSERT INTO late (payload) VALUES ('')",
    );
    expect([...(await sendAll("late")).keys()]).toEqual([0]);
    expect(await stored("late")).toEqual(HEX);
  });

  it.each([
    ["view", "CREATE VIEW by_view AS SELECT * FROM behind_view"],
    [
      "rule",
      "CREATE TABLE by_rule (payload bytea); CREATE RULE r AS ON INSERT TO by_rule DO INSTEAD INSERT INTO behind_rule (payload) VALUES (NEW.payload)",
    ],
  ])("honor a %s, which COPY would bypass", async (name, definition) => {
    await values(`CREATE TABLE behind_${name} (id serial, payload bytea); ${definition}`);
    expect(await sendAll(`by_${name}`)).toEqual(new Map());
    expect(await stored(`behind_${name}`)).toEqual(HEX);
  });
});

it("unmapped fields are kept if the record has a field named like extra_column", async () => {
  await values("CREATE TABLE extras (id int, rest jsonb)");
  const options = { url: database.url, table: "extras", columns: "auto", extra_column: "rest" };
  await send(options, ['{"id":1,"rest":{"a":1},"b":2}']);
  expect(await values("SELECT rest::text FROM extras")).toEqual(['{"a": 1, "b": 2}']);
});

it.each([true, false])("a value is parsed as its column's type; bulk_copy: %s", async (bulk) => {
  const table = `modified_${bulk}`;
  await values(
    `CREATE TABLE ${table} (m interval minute, "d's" interval day, i interval, b bit(3), c char(3), v varchar(2))`,
  );
  const options = { url: database.url, table, columns: "auto", bulk_copy: bulk };
  const record = { m: 5, "d's": "30", i: null, b: "101", c: "abc", v: "ab" };
  const failed = await send(
    options,
    [record, { ...record, v: "abc" }].map((item) => JSON.stringify(item)),
  );
  expect([...failed.keys()]).toEqual([1]);
  expect(await values(`SELECT t::text FROM ${table} t`)).toEqual(['(00:05:00,"30 days",,101,abc,ab)']);
});

it.each(["text", "varchar", "json", "jsonb"])("a payload in a column of %s is its text", async (type) => {
  const table = `payload_${type}`;
  await values(`CREATE TABLE ${table} (payload ${type})`);
  const text = '{"a": "é\\n"}';
  const failed = await send({ url: database.url, table }, [new Message(Buffer.from([0x22, 0xff, 0x22])), text]);
  expect([...failed]).toEqual([[0, expect.stringContaining("MQB_REJECTED")]]);
  expect(await values(`SELECT payload::text FROM ${table}`)).toEqual([text]);
});

it("money in the format of another locale is rejected", async () => {
  await values("CREATE TABLE prices (n serial, m money)");
  const amounts = ["$ 12,50", "$ 1.234,50", "1.234,500", "12,5", ",5", "$1.505", "$1,234.50", "1,234", "12.5", 7];
  const records = amounts.map((m) => JSON.stringify({ m }));
  const failed = await send({ url: database.url, table: "prices", columns: "auto" }, records);
  expect([...failed.keys()]).toEqual([0, 1, 2, 3, 4, 5]);
  expect(failed.get(0)).toContain("INEXACT");
  expect(await values("SELECT m::numeric::text FROM prices ORDER BY n")).toEqual([
    "1234.50",
    "1234.00",
    "12.50",
    "7.00",
  ]);
});

it("an XML fragment is written whatever the database's xmloption is", async () => {
  await using other = await freshDatabase().then((created) => ({ ...created, [Symbol.asyncDispose]: created.drop }));
  const name = new URL(other.url).pathname.slice(1);
  await sql(`CREATE TABLE fragments (x xml); ALTER DATABASE ${name} SET xmloption = document`, other.url);
  expect(await send({ url: other.url, table: "fragments", columns: "auto" }, ['{"x":"a<b/>"}'])).toEqual(new Map());
});
