import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { runCli } from "./cli.ts";

const run = promisify(execFile);

const READ = `
import duckdb, pyarrow.parquet as pq
duckdb.sql("SET TimeZone = 'UTC'")
print(duckdb.sql("""SELECT price, cast(placed AS text), total, address.zip FROM 'lake/*.parquet' ORDER BY id""").fetchall())
print(duckdb.sql("SELECT note, address.floor FROM read_parquet('lake/*.parquet', union_by_name = true) ORDER BY id").fetchall())
print(pq.read_table("lake").sort_by("id")["price"].to_pylist())
`;

it("DuckDB and pyarrow read the Parquet files of several runs as one table", async () => {
  await using dir = await TempDir.create();
  const lake = "lake/?format=parquet&schema.placed=timestamp&schema.total=decimal(10,2)&schema.address.zip=string";
  const copy = async (...rows: string[]) => {
    await dir.write("in.jsonl", `${rows.join("\n")}\n`);
    return await runCli(dir.path, "copy", "in.jsonl", lake, "--batch-size", "1");
  };
  const first = await copy(
    '{"id":1,"price":10,"note":null,"placed":"2024-01-02T05:04:05+02:00","total":"1.5","address":{"zip":10115}}',
    '{"id":2,"price":10.4}',
  );
  expect(first).toMatchObject({ code: 0 });
  const second = await copy('{"id":3,"price":7,"note":5,"address":{"floor":2}}', '{"id":4,"price":"free"}');
  expect(second).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("_mqb_rescued") as string,
  });

  const given = process.env["MQB_TEST_PYTHON"];
  const python = given ?? dir.file("venv/bin/python");
  if (!given) {
    await run("python3", ["-m", "venv", dir.file("venv")]);
    await run(python, ["-m", "pip", "install", "--quiet", "duckdb", "pyarrow"]);
  }
  const { stdout } = await run(python, ["-c", READ], { cwd: dir.path });
  expect(stdout.trim().split("\n")).toEqual([
    "[(10.0, '2024-01-02 03:04:05+00', Decimal('1.50'), '10115'), (10.4, None, None, None), (7.0, None, None, None), (None, None, None, None)]",
    "[(None, None), (None, None), (5, 2), (None, None)]",
    "[10.0, 10.4, 7.0, None]",
  ]);
});
