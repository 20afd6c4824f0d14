import { mkdirSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { postgresDatabase } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const pg = await postgresDatabase();

it("names split for an array of rows", async () => {
  const { dir, run, succeed } = await createShell({ PG: pg.url });
  writeFileSync(dir.file("events.jsonl"), '[{"id":1},{"id":2}]\n');
  expect((await run('mqb copy events.jsonl "$PG?table=events"')).stderr).toContain("append '|split' to the target");
  await succeed('mqb copy events.jsonl "$PG?table=events|split"');
  expect(await pg.run("SELECT id FROM events")).toHaveLength(2);
});

it("leads from each local convention to its option", async () => {
  const { dir, run, succeed } = await createShell({ PG: pg.url });
  await pg.run("CREATE TABLE invoices (day date, total numeric(9,2), at timestamptz, n integer)");
  const rows = ["03/04/2024;1;;", "2024-04-03;1,234;;", "2024-04-03;2;1712100000123;", "2024-04-03;3;;NULL"];
  const hints = [
    "?csv.date_format=DD/MM/YYYY or ?csv.date_format=MM/DD/YYYY",
    "?csv.thousands=, or ?csv.decimal=,",
    "?csv.epoch.at=ms",
    "?csv.null_values=NULL",
  ];
  for (const [index, row] of rows.entries())
    writeFileSync(dir.file(`invoices${index}.csv`), `day;total;at;n\n${row}\n`);
  const copy = (source: string) => `mqb copy '${source}' "$PG?table=invoices"`;
  const failures = await Promise.all(rows.map((_, index) => run(copy(`invoices${index}.csv`))));
  expect(failures.map(({ stderr }) => stderr)).toEqual(hints.map((hint) => expect.stringContaining(hint)));
  await succeed(copy(`invoices*.csv?${hints.map((hint) => hint.slice(1).split(" ")[0]).join("&")}`));
  expect(await pg.run("SELECT 1 FROM invoices WHERE day = '2024-04-03' AND n IS NULL")).toHaveLength(4);
  expect(await pg.run("SELECT 1 FROM invoices WHERE total = 1234 OR at = '2024-04-02 23:20:00.123Z'")).toHaveLength(2);
});

it("reads the records of JSON files that wrap them, unless split does", async () => {
  const { dir, succeed } = await createShell();
  mkdirSync(dir.file("logs"));
  for (const name of ["a", "b"])
    writeFileSync(dir.file(`logs/${name}.json.gz`), gzipSync('{ "Records": [ {"id":1}, {"id":2} ] }'));
  const results = await Promise.all([
    succeed("mqb copy logs/ '-?format=csv'"),
    succeed("mqb copy logs/ '-?format=csv|split?path=Records'"),
    succeed(`printf '{\\n"data":[{"id":1},{"id":2},{"id":1},{"id":2}]}' | mqb copy - '-?format=csv'`),
  ]);
  for (const { lines } of results) expect(lines).toEqual(["id", "1", "2", "1", "2"]);
});

it.each([
  [`orders.csv '${serverUrl("CLICKHOUSE")}?table=orders'`, "use clickhouse://"],
  [`'${serverUrl("CLICKHOUSE")}?table=orders' -`, "use clickhouse://"],
  [`orders.csv '${serverUrl("MEILISEARCH")}/orders?api_key=k'`, "needs its own scheme, which `mqb list` shows"],
  [`'${serverUrl("MEILISEARCH")}/orders?api_key=k' -`, "needs its own scheme, which `mqb list` shows"],
  [
    `orders.csv 'meilisearch://${new URL(serverUrl("MEILISEARCH")).host}/unkeyed?api_key=${process.env["MQB_TEST_MEILISEARCH_KEY"]}&primary_key=id'`,
    'has the fields "sku", "name"',
  ],
])("gives a remedy, case %#", async (endpoints, remedy) => {
  const { dir, run } = await createShell();
  writeFileSync(dir.file("orders.csv"), "sku,name\n1,tea\n");
  const { code, stderr } = await run(`mqb copy ${endpoints}`);
  expect([code, stderr]).toEqual([1, expect.stringContaining(remedy)]);
});

it("requires a sparse field only in the first run of an incremental copy", async () => {
  const { dir, run, succeed } = await createShell({ PG: pg.url });
  await pg.run(`CREATE TABLE sparse (id int PRIMARY KEY, doc jsonb); INSERT INTO sparse VALUES (1, '{"coupon":"a"}')`);
  const copy = (field: string) =>
    `mqb copy "$PG?table=sparse&cursor_column=id" ${field}.jsonl --resume --drain --fields id,doc.${field}`;
  const [, unknown] = await Promise.all([succeed(copy("coupon")), run(copy("voucher"))]);
  expect(unknown).toMatchObject({ code: 1, stderr: expect.stringContaining('"doc.voucher"') });
  await pg.run(`INSERT INTO sparse VALUES (2, '{"coupons":1}')`);
  await succeed(copy("coupon"));
  expect(await dir.read("coupon.jsonl")).toBe('{"id":1,"doc":{"coupon":"a"}}\n{"id":2,"doc":{"coupon":null}}\n');
});
