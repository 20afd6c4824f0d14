import { mkdir, writeFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { runCli } from "./cli.ts";
import { createDatabase } from "./databases.ts";

/** Runs `mqb copy` and returns its standard output. Rejects with its log if it fails. */
async function copy(dir: TempDir, source: string, target: string): Promise<string> {
  const { code, stdout, stderr } = await runCli(dir.path, "copy", source, target);
  if (code !== 0) throw new Error(stderr);
  return stdout;
}

it("loads a CSV file into a new table, exports it to Parquet and queries it", async () => {
  await using dir = await TempDir.create();
  const { url, query } = await createDatabase("postgres");
  await writeFile(dir.file("orders.csv"), "id,zip,amount,placed\n1,01234,1.50,2031-04-05T06:07:08Z\n2,99999,,\n");
  const types = (table: string) =>
    query(
      `SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = '${table}'::regclass AND attnum > 0 ORDER BY attnum`,
    );

  await copy(dir, "orders.csv", `${url}?table=orders`);
  expect(await types("orders")).toEqual(["bigint", "text", "numeric", "timestamp with time zone"]);

  await copy(dir, `${url}?table=orders`, "orders.parquet");
  await copy(dir, "orders.parquet", `${url}?table=restored`);
  expect(await types("restored")).toEqual(["bigint", "text", "numeric(38,2)", "timestamp with time zone"]);
  expect(await query("SELECT * FROM restored ORDER BY id")).toEqual([
    "1|01234|1.50|2031-04-05 06:07:08+00",
    "2|99999|NULL|NULL",
  ]);

  expect(await copy(dir, `${url}?query=select count(*) from orders`, "-")).toBe('{"count":2}\n');

  await writeFile(dir.file("bad.csv"), "id,amount\n3,1\n4,many\n");
  await expect(copy(dir, "bad.csv", `${url}?table=orders`)).rejects.toThrow(/record 2 of bad\.csv.*amount/);

  await writeFile(dir.file("codes.csv"), "id\n007\n");
  await expect(copy(dir, "codes.csv", `${url}?table=orders`)).rejects.toThrow(
    /column id .*leading zero.*columns=auto/s,
  );
});

it("fails the copy of a table if the target stays unwritable", async () => {
  await using dir = await TempDir.create();
  const { url } = await createDatabase("postgres", "CREATE TABLE a AS SELECT 1 AS id", "CREATE TABLE b (id int)");
  const readOnly = `${url}?table=b&options=-c default_transaction_read_only%3Don`;
  await expect(copy(dir, `${url}?table=a`, readOnly)).rejects.toThrow(/copy failed after 0 rows.*read-only/);
});

it("copies a MySQL table with its types and primary key", async () => {
  await using dir = await TempDir.create();
  const source = await createDatabase(
    "mariadb",
    "CREATE TABLE film (film_id smallint unsigned PRIMARY KEY, title varchar(128) NOT NULL, year year, rate decimal(4,2), rating enum('G','PG'), features set('a','b'), views bigint unsigned, flags bit(9))",
    "INSERT INTO film VALUES (65535, 'Alien', 1979, 4.99, 'PG', 'a,b', 18446744073709551615, 256)",
  );
  const target = await createDatabase("postgres");
  await copy(dir, `${source.url}?table=film`, `${target.url}?table=film`);
  expect(await target.query("SELECT * FROM film")).toEqual([
    "65535|Alien|1979|4.99|PG|a,b|18446744073709551615|\\x0100",
  ]);
  expect(await target.query("SELECT pg_typeof(film_id), pg_typeof(rate) FROM film")).toEqual(["integer|numeric"]);
  expect(await target.query("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'film_pkey'")).toEqual(
    ["PRIMARY KEY (film_id)"],
  );
});

it("loads compressed CSV files into a new SQLite database", async () => {
  await using dir = await TempDir.create();
  await mkdir(dir.file("exports"));
  await writeFile(dir.file("exports/a.csv.gz"), gzipSync("id,amount\n1,2.5\n"));
  await writeFile(dir.file("exports/b.csv.gz"), gzipSync("id,amount,note\n2,0.25,late\n"));
  await copy(dir, "exports/*.csv.gz", "sqlite://shop.db?table=orders");
  expect(await copy(dir, "sqlite://shop.db?query=select * from orders order by id", "-")).toBe(
    '{"id":1,"amount":2.5,"note":null}\n{"id":2,"amount":0.25,"note":"late"}\n',
  );
});
