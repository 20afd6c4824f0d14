import { writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { createShell } from "../shell.ts";
import { createSinks, type Sink, type Stored } from "./sinks.ts";

const HEADER = "id;price;units;born;seen;version\n";
const CLEAN = `${HEADER}1;9.50;1234;2026-01-31;2026-01-31T14:30:00;1.10.26\n2;1120.25;980;2026-02-01;2026-02-01T09:05:00;1.2.3\n`;
const LOCAL = `${HEADER}1;9,50;1.234;31.01.2026;31.01.2026 14:30;1.10.26\n2;1.120,25;980;01.02.2026;01.02.2026 09:05;1.2.3\n`;
const SINKS = await createSinks();
const TABLES = SINKS.filter(({ name, storesDocuments }) => !storesDocuments && !name.includes("Parquet"));

/** Copies the files into one new target, in separate runs. */
async function load(sink: Sink, ...files: string[]): Promise<Stored & { logs: string[] }> {
  const { dir, succeed } = await createShell();
  const { uri, read } = sink.open(dir.path);
  const logs: string[] = [];
  for (const text of files) {
    writeFileSync(dir.file("in.csv"), text);
    logs.push((await succeed(`mqb copy in.csv '${uri}'`)).stderr);
  }

  const { types, rows } = await read();
  // MongoDB generates an `_id`.
  return {
    types,
    rows: rows.map(({ _id, ...row }) => row).toSorted((a, b) => Number(a["id"]) - Number(b["id"])),
    logs,
  };
}

it.each(SINKS)("gives $name the same types and values as the clean file", async (sink) => {
  const [{ types, rows }, local] = [await load(sink, CLEAN), await load(sink, LOCAL)];
  expect(types).toMatchObject({ price: "number", units: sink.substitutes?.integer ?? "integer", version: "text" });
  expect(local).toMatchObject({ types, rows });
});

describe.each(TABLES)("$name", (sink) => {
  it("stores the same values in the table that now exists", async () => {
    const { types, rows } = await load(sink, CLEAN, CLEAN);
    expect(await load(sink, LOCAL, LOCAL)).toMatchObject({ types, rows });
  });

  it("keeps the cells of an existing text column", async () => {
    const { rows } = await load(
      sink,
      "id;price;units;born\n1;free;5;unknown\n",
      "id;price;units;born\n2;1.000.000;1.234;01.02.2026\n",
    );
    expect(rows[1]).toEqual({ id: "2", price: "1.000.000", units: "1234", born: "01.02.2026" });
  });

  it("creates no table from a file without rows", async () => {
    const { types, logs } = await load(sink, "id,amount\n", "id,amount\n1,9.5\n2,120.5\n");
    expect(logs[0]).toContain("because there are no rows to infer its column types from");
    expect(types).toEqual({ id: "integer", amount: "number" });
  });
});
