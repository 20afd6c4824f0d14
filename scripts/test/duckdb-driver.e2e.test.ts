import { readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { AUTHOR_PACKAGES, ThirdPartyApp } from "./third-party-app.ts";

/** Runs statements with DuckDB's own client, and prints the rows of the last one. */
const CLIENT = `
import { DuckDBInstance } from "@duckdb/node-api";
const connection = await (await DuckDBInstance.create("test.duckdb")).connect();
console.log(JSON.stringify((await connection.runAndReadAll(process.argv[2])).getRowsJson()));
`;

const APPLICATION = `
import assert from "node:assert";
import { createBridge, createRegistry } from "@mqb/core";
import sqlite from "@mqb/sqlite";
import duckdb from "mqb-plugin-duckdb";

const registry = createRegistry([duckdb, sqlite]);
assert(registry.endpoint("sqlx").definition.aliases.includes("sqlite"));

const route = createBridge({ registry }).route("back", {
  exit_on_empty: true,
  input: { sqlite: { url: "sqlite://test.db", table: "typed" } },
  output: { sqlx: { url: "duckdb://test.duckdb", table: "returned", columns: "auto" } },
});
await route.start();
await route.done;
`;

const TYPED_TABLE = String.raw`
CREATE TABLE typed (id BIGINT PRIMARY KEY, big UBIGINT, amount DECIMAL(38,10), share DECIMAL(2,2), ratio DOUBLE, flag BOOLEAN,
  day DATE, clock TIME, wall TIMESTAMP, instant TIMESTAMPTZ, bytes BLOB, "a ""note""?" VARCHAR, uid UUID, doc JSON);
INSERT INTO typed VALUES
  (9223372036854775807, 18446744073709551615, '1234567890123456789012345678.0123456789', -0.5, '0.30000000000000004', true, '2024-02-29',
    '23:59:59.999999', '2024-02-29 01:02:03.000004', '2024-02-29 01:02:03.123456+05:30', '\x00\xFF\x5C', 'é😀"\' || chr(10),
    '0190a0b0-1111-7222-8333-444455556666', '{"n":9007199254740993}'),
  (-9007199254740993, 0, 0, 0, '-inf', false, '0001-01-01', '00:00:00', '1969-12-31 23:59:59.5', '1970-01-01 00:00:00Z', '', '', NULL, '"1"');
INSERT INTO typed (id) VALUES (0)`;

const table = (name: string): string => `duckdb://test.duckdb?table=${name}`;

describe("the DuckDB driver of the examples", () => {
  let driver: ThirdPartyApp;
  let user: ThirdPartyApp;

  async function sql(statements: string): Promise<unknown[][]> {
    const { code, output } = await user.node("client.mjs", statements);
    if (code !== 0) throw new Error(output);
    return JSON.parse(output);
  }

  async function copy(...args: string[]): Promise<string> {
    const { code, output } = await user.mqb("copy", ...args);
    if (code !== 0) throw new Error(output);
    return output;
  }

  function copyRows(rows: readonly object[], ...args: string[]): Promise<string> {
    user.write("rows.jsonl", rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
    return copy("rows.jsonl", ...args);
  }

  const typesOf = async (from: string) => (await sql(`DESCRIBE FROM ${from}`)).map(([, type]) => type);
  const rowsOf = (from: string) => sql(`SELECT CAST(COLUMNS(*) AS VARCHAR) FROM ${from} AS t ORDER BY t.id`);

  beforeAll(async () => {
    [driver, user] = [new ThirdPartyApp(), new ThirdPartyApp()];
    const packages = `${AUTHOR_PACKAGES} @mqb/sql`;
    await driver.followGuide("sql-driver.md");
    await driver.install(`--no-save ${packages}`);
    await driver.sh("npm pack");
    await user.sh("npm init -y");
    await user.install(`${packages} "${driver.folder}"/*.tgz`);

    user.write("client.mjs", CLIENT);
    await sql(TYPED_TABLE);
    return () => {
      for (const project of [driver, user]) project[Symbol.dispose]();
    };
  }, 600_000);

  it("has under 300 lines, and imports only stable entries", () => {
    const files = readdirSync(join(driver.folder, "src"));
    const source = files.map((file) => driver.read(`src/${file}`)).join("");

    expect(source.split("\n").length).toBeLessThan(300);
    expect(new Set(source.match(/@mqb\/[\w/]+/g))).toEqual(new Set(["@mqb/sdk", "@mqb/sdk/tables", "@mqb/sql"]));
  });

  it("passes the conformance suite", async () => {
    expect(await driver.sh("npm test")).toMatch(/pass [1-9]\d+/);
  }, 600_000);

  it("keeps types and values to and from Parquet, and between its own tables", async () => {
    await copy(table("typed"), "typed.parquet");
    await sql("COPY typed TO 'original.parquet'");
    await copy("original.parquet", table("imported"));
    await copy(table("typed"), table("copied"));

    const [types, rows] = [await typesOf("typed"), await rowsOf("typed")];
    for (const from of ["'typed.parquet'", "imported", "copied"]) {
      expect(await typesOf(from), from).toEqual(types);
      expect(await rowsOf(from), from).toEqual(rows);
    }
  });

  it("reads a query, and fails if that fails after its first rows", async () => {
    await copy("duckdb://test.duckdb?query=select id, share, bytes from typed where flag", "query.jsonl");
    expect(user.read("query.jsonl")).toBe('{"id":9223372036854775807,"share":"-0.50","bytes":"00ff5c"}\n');

    const failing = "select if(i < 300000, i, error('late')) as n from range(400000) t(i)";
    await expect(copy(`duckdb://test.duckdb?query=${failing}`, "failed.jsonl")).rejects.toThrow("Error: late");
  });

  it("infers the types of a CSV file, and widens them for a late value", async () => {
    const lines = Array.from({ length: 12_000 }, (_, id) => `${id},01234,TRUE,2024-01-02,${id},7\n`);
    user.write("late.csv", `id,zip,flag,day,amount,code\n${lines.join("")}12000,00501,,,10.4,n/a\n`);

    expect(await copy("late.csv", table("late"))).toContain("changed the column code");

    expect(await typesOf("late")).toEqual([
      "BIGINT",
      "VARCHAR",
      "BOOLEAN",
      "DATE",
      expect.stringMatching(/^DECIMAL|^DOUBLE/),
      "VARCHAR",
    ]);
    expect(await sql("SELECT count(*) FROM late")).toEqual([["12001"]]);
    expect(await sql("SELECT zip, flag, amount::DOUBLE, code FROM late WHERE id IN (5, 12000) ORDER BY id")).toEqual([
      ["01234", true, 5, "7"],
      ["00501", null, 10.4, "n/a"],
    ]);
  });

  it("upserts, and the last version of a key wins however it is spelled", async () => {
    await copyRows([{ id: 1, name: "old", kept: "a" }], table("users&key=id"));
    const versions = [1, 2, "1", "2"].map((id, version) => ({ id, name: `v${version}` }));
    await copyRows(versions, table("users&key=id"));
    const partlyNew = [2, 3].map((id) => ({ id, name: "new" }));
    await copyRows(partlyNew, table("users&on_conflict=skip"));

    expect(await rowsOf("users")).toEqual([
      ["1", "v2", "a"],
      ["2", "v3", null],
      ["3", "new", null],
    ]);
  });

  it("replaces all rows or none with --overwrite", async () => {
    await copyRows([{ id: 1 }, { id: 2 }], table("stock&key=id"), "--overwrite");
    await sql("ALTER TABLE stock ADD unit VARCHAR DEFAULT 'kg'");
    await copyRows([{ id: 2 }, { id: 3 }], table("stock"), "--overwrite");
    // DuckDB itself would round the second id.
    await expect(copyRows([{ id: 4 }, { id: 5.5 }], table("stock"), "--overwrite")).rejects.toThrow(
      "column id cannot store",
    );

    expect(await rowsOf("stock")).toEqual([
      ["2", "kg"],
      ["3", "kg"],
    ]);
    expect(await sql("SELECT table_name FROM duckdb_tables() WHERE table_name LIKE 'mqb_load%'")).toEqual([]);
  });

  it("resumes a copy, although it has no state store", async () => {
    const args = [table("events&cursor_column=id"), table("archive"), "--resume"];
    await sql("CREATE TABLE events AS SELECT 9 AS id");
    await copy(...args);
    await sql("INSERT INTO events VALUES (10)");
    await copy(...args);

    expect(await rowsOf("archive")).toEqual([["9"], ["10"]]);
  });

  it("widens an inferred column after a restart", async () => {
    const args = ["sizes.csv?mode=group_subscribe&group_id=test", table("sizes"), "--drain", "--consume"];
    user.write("sizes.csv", "id,size\n1,7\n");
    await copy(...args);
    await user.sh("echo 2,XL >> sizes.csv");
    await copy(...args);

    expect(await rowsOf("sizes")).toEqual([
      ["1", "7"],
      ["2", "XL"],
    ]);
  });

  it.each([
    [`${table("typed")}&outbox_order=id`, "out.jsonl"],
    [`${table("typed")}&delete_after_read=true`, "out.jsonl"],
    [`${table("typed")}&cursor_column=id`, `${table("once")}&exactly_once=true`],
    ["duckdb://test.duckdb?tables=typed", "duckdb://other.duckdb"],
  ])("names the feature that it lacks for %s to %s", async (source, target) => {
    await expect(copy(source, target)).rejects.toThrow("is not supported by the duckdb driver");
  });

  it("works next to a built-in driver, in the CLI and in an application", async () => {
    await user.install("@mqb/sqlite");
    await copy(table("typed"), "sqlite://test.db?table=typed");

    await sql("CREATE TABLE returned AS FROM typed LIMIT 0");
    user.write("application.mjs", APPLICATION);
    await user.sh("node application.mjs");

    expect(await rowsOf("returned")).toEqual(await rowsOf("typed"));
  }, 300_000);
});
