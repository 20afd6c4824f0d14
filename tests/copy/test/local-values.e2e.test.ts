import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { expect, it } from "vitest";
import { createShell } from "./shell.ts";

const ORDERS = "id;price;units;day\n1;9,50;1.234;31.01.2026\n2;120,00;980;01.02.2026\n";
const ROWS = [
  [1, 9.5, 1234, "2026-01-31"],
  [2, 120, 980, "2026-02-01"],
];
const TABLE = "sqlite://o.db?table=t";

async function setUp(text = ORDERS) {
  const shell = await createShell();
  writeFileSync(shell.dir.file("in.csv"), text);
  const query = (sql = "SELECT * FROM t"): unknown[][] => {
    using database = new DatabaseSync(shell.dir.file("o.db"));
    return database.prepare(sql).all().map(Object.values);
  };
  return { ...shell, query };
}

it("logs the convention, and gives the same values when it replaces the table's rows", async () => {
  const { succeed, query } = await setUp();
  const { stderr } = await succeed(`mqb copy in.csv '${TABLE}'`);
  expect(stderr).toContain('"price", "units" as numbers with a decimal comma');
  await succeed(`mqb copy in.csv '${TABLE}' --overwrite`);
  expect(query()).toEqual(ROWS);
});

it("keeps the cells of an existing text column, also under a new name, and counts them as evidence", async () => {
  const { succeed, query } = await setUp("price;units;day\n9,50;1.234;01.02.2026\n");
  query("CREATE TABLE t (cost TEXT, units REAL, day TEXT)");
  await succeed(`mqb copy in.csv '${TABLE}|edit?rename.price=cost'`);
  expect(query()).toEqual([["9,50", 1234, "01.02.2026"]]);
});

it("creates no table from a file with two readings", async () => {
  const { run, query } = await setUp("id;units\n1;980\n2;1.234\n");
  const { code, stderr } = await run(`mqb copy in.csv '${TABLE}' --batch-size 1`);
  expect([code, stderr]).toEqual([1, expect.stringContaining("?csv.decimal=. or ?csv.thousands=.")]);
  expect(query("SELECT name FROM sqlite_schema WHERE name = 't'")).toEqual([]);
});

it("keeps the cells for a target without types, but stops a filter that would misread them", async () => {
  const { run, succeed } = await setUp();
  const { lines } = await succeed("mqb copy in.csv - --filter 'id < 2'");
  expect(lines).toEqual(['{"id":"1","price":"9,50","units":"1.234","day":"31.01.2026"}']);

  for (const steps of ["- --filter 'units > 1000'", "'-|edit?rename.units=n|filter?expression=n > 1000'"]) {
    const { code, stderr } = await run(`mqb copy in.csv ${steps}`);
    expect([code, stderr]).toEqual([1, expect.stringContaining("?csv.thousands=.")]);
  }
});

it("filters by the converted numbers on the way to a table", async () => {
  const { succeed, query } = await setUp();
  await succeed(`mqb copy in.csv '${TABLE}' --filter 'units > 1000'`);
  expect(query()).toEqual([ROWS[0]]);
});

it("leaves a column to a step that parses it", async () => {
  const { succeed, query } = await setUp("day;price\n01.02.2026;1.234,50\n");
  const day = "compute.day=parseDate(day, 'DD.MM.YYYY').format('YYYY-MM-DD')";
  const price = "compute.price=number(replace(replace(price, '.', ''), ',', '.'))";
  await succeed(`mqb copy in.csv "${TABLE}|edit?${day}&${price}"`);
  expect(query()).toEqual([["2026-02-01", 1234.5]]);
});

it("reads each file of a folder in its own convention", async () => {
  const { dir, succeed, query } = await setUp();
  mkdirSync(dir.file("in"));
  writeFileSync(dir.file("in/a.csv"), ORDERS);
  writeFileSync(dir.file("in/b.csv"), 'id,price,units,day\n3,9.5,"1,234",1/31/2026\n4,1.234,5,2/1/2026\n');
  await succeed(`mqb copy in/ '${TABLE}'`);
  expect(query()).toEqual([...ROWS, [3, 9.5, 1234, "2026-01-31"], [4, 1.234, 5, "2026-02-01"]]);
});

it("reads the rest of a file as it read the start", async () => {
  const { dir, succeed, query } = await setUp();
  const copy = `mqb copy 'in.csv?mode=group_subscribe&group_id=g' '${TABLE}' --drain`;
  await succeed(copy);
  appendFileSync(dir.file("in.csv"), "3;7;2.500;03.04.2026\n");
  await succeed(copy);
  expect(query()).toEqual([...ROWS, [3, 7, 2500, "2026-04-03"]]);
});

it.each([
  ["id;v\n1;1,1\n2;1,10\n", "", ["1,1", "1,10"]],
  ['id,v\n1,"38,40"\n2,36\n', "", ["38,40", "36"]],
  ["id;v\n1;9,50\n2;1,2\n", "&key=v", ["9,50", "1,2"]],
  ["id;v\n1;1.234.567\n", "&key=v", [1_234_567]],
])("converts the cells of %j%s only for a number column", async (text, options, expected) => {
  const { succeed, query } = await setUp(text);
  await succeed(`mqb copy in.csv '${TABLE}${options}'`);
  expect(query("SELECT v FROM t ORDER BY id").flat()).toEqual(expected);
});

it("converts standard input", async () => {
  const { succeed, query } = await setUp();
  await succeed(`cat in.csv | mqb copy '-?format=csv' '${TABLE}'`);
  expect(query()).toEqual(ROWS);
});

it("keeps a column that the schema of Parquet declares as a string", async () => {
  const { succeed } = await setUp();
  await succeed("mqb copy in.csv 'o.parquet?schema.price=string'");
  const { lines } = await succeed("mqb copy o.parquet -");
  expect(lines[0]).toBe('{"id":1,"price":"9,50","units":1234,"day":"2026-01-31"}');
});

it.each([
  "transform?schema.type=object&schema.properties.units.type=number",
  "aggregate?key=all&into=total&fields.sum=sum(units)",
])("stops before %s misreads a number", async (step) => {
  const { run } = await setUp();
  const { code, stderr } = await run(`mqb copy in.csv '-|${step}'`);
  expect([code, stderr]).toEqual([1, expect.stringContaining("?csv.thousands=.")]);
});

it("hashes a column as it is written", async () => {
  const { succeed, query } = await setUp();
  const step = "edit?hash=day&hash_key=0123456789abcdef";
  await succeed(`mqb copy in.csv '${TABLE}|${step}'`);
  const { lines } = await succeed(`mqb copy in.csv '-|${step}'`);
  expect(query("SELECT day FROM t")).toEqual(lines.map((line) => [(JSON.parse(line) as { day: string }).day]));
});

it("continues a file in a single-byte encoding", async () => {
  const { dir, succeed, query } = await setUp();
  writeFileSync(dir.file("in.csv"), "größe;units\n1\u00a0234,5;1\n", "latin1");
  const copy = `mqb copy 'in.csv?csv.encoding=latin1&mode=group_subscribe&group_id=g' '${TABLE}' --drain`;
  await succeed(copy);
  appendFileSync(dir.file("in.csv"), "2;1.234\n");
  await succeed(copy);
  expect(query()).toEqual([
    [1234.5, 1],
    [2, 1234],
  ]);
});
