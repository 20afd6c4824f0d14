import { createBridge } from "@mqb/core";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { mirrorUri, runCli, WAIT_FOR_SLOT } from "./cli.ts";
import { copy, createDatabase, openSink, registry, uri } from "./databases.ts";
import { ALL } from "./sink-suite.ts";

const CLAMP = { invalid_dates: "clamp", invalid_times: "clamp", nul_characters: "remove" };
const SET_NULL = { invalid_dates: "set_null", invalid_times: "set_null", nul_characters: "replace" };
const COLUMNS = ["id", "d", "at", "tm", "s", "j", "a", "ds"];
const TABLE =
  "CREATE TABLE t (id int PRIMARY KEY, d date, at timestamp, tm time, s varchar(7), j jsonb, a text[], ds date[])";
const INSERT = `INSERT INTO t (${COLUMNS.join(", ")}) VALUES (${COLUMNS.map((name) => `\${payload:${name}}`).join(", ")})`;
const ROWS = [
  {
    id: 1,
    d: "0000-00-00",
    at: "2024-00-10 08:00:00",
    tm: "25:30:00",
    s: "a\0b",
    j: { "k\0": ["\0", "\\u0000"] },
    a: ["\0x"],
    ds: ["2023-02-30", "2023-01-01"],
  },
  { id: 2, d: "infinity", at: "2024-02-29 00:00:00", tm: "-00:00:01", s: "\\u0000", j: {}, a: [], ds: [] },
  { id: 3, d: "0044-03-15 BC", at: null, tm: "24:00:00", s: "", j: null, a: null, ds: null },
].map((row) => JSON.stringify(row));
const UNCHANGED = "3|0044-03-15 BC|NULL|24:00:00||NULL|NULL|NULL";

describe("values that PostgreSQL cannot store", () => {
  it.each([
    { columns: "auto" },
    { columns: "auto", bulk_copy: true },
    { columns: "auto", key: "id" },
    { insert_query: INSERT },
  ])("are rejected with the name of the option, or converted and counted: %j", async (path) => {
    const db = await createDatabase("postgres", TABLE);
    const strict = await openSink(db, path);
    const records = [
      { d: "2024-01-00" },
      { tm: "838:59:59" },
      { s: "\0" },
      { j: ["\0"] },
      { a: ["\0"] },
      { d: "never" },
    ];
    expect(await strict.send(...records.map((record) => JSON.stringify({ id: 1, ...record })))).toEqual([
      expect.stringMatching(/^permanent: column d of \S+ t cannot store .* set invalid_dates/),
      expect.stringMatching(/^permanent: column tm of \S+ t cannot store .* set invalid_times/),
      ...["s", "j", "a"].map((name) => expect.stringMatching(`^permanent: column ${name} of .* set nul_characters`)),
      expect.stringMatching(/^permanent: (?!.*invalid_dates)/),
    ]);

    const clamping = await openSink(db, { ...path, ...CLAMP });
    // The invalid row makes the sink write the others again, without its bulk writer.
    expect(await clamping.send(...ROWS, '{"id":"x"}')).toEqual(["ok", "ok", "ok", expect.stringMatching(/^permanent/)]);
    expect(clamping.details()).toMatchObject({ converted_values: 2 });
    expect(await db.query(ALL)).toEqual([
      '1|0001-01-01|2024-01-10 08:00:00|24:00:00|ab|{"k": ["", "\\\\u0000"]}|{x}|{2023-02-28,2023-01-01}',
      "2|infinity|2024-02-29 00:00:00|00:00:00|\\u0000|{}|{}|{}",
      UNCHANGED,
    ]);

    await db.query("TRUNCATE t");
    await (await openSink(db, { ...path, ...SET_NULL })).send(...ROWS);
    expect(await db.query(ALL)).toEqual([
      '1|NULL|NULL|NULL|a\ufffdb|{"k\ufffd": ["\ufffd", "\\\\u0000"]}|{\ufffdx}|{NULL,2023-01-01}',
      "2|infinity|2024-02-29 00:00:00|NULL|\\u0000|{}|{}|{}",
      UNCHANGED,
    ]);
  });

  it("are converted in extra_column, but not to NULL in a required column", async () => {
    const db = await createDatabase("postgres", "CREATE TABLE t (id date NOT NULL, rest jsonb)");
    const sink = await openSink(db, { columns: "auto", extra_column: "rest", ...SET_NULL });
    expect(await sink.send('{"id":"2024-01-01","x":"\\u0000"}', '{"id":"0000-00-00"}')).toEqual([
      "ok",
      expect.stringContaining("use clamp"),
    ]);
    expect(await db.query(ALL)).toEqual(['2024-01-01|{"x": "\ufffd"}']);
  });

  it("stop a mirror until they are converted, also in keys and in deletes without a key, and verify as equal", async () => {
    await using dir = await TempDir.create();
    const values = `('2024-00-10', '25:30:00', CONCAT('a', CHAR(0)), '["\\\\u0000"]', 0)`;
    const source = await createDatabase(
      "mariadb",
      "CREATE TABLE keyed (d date PRIMARY KEY, tm time NOT NULL, s text, j json, b bit(1))",
      "CREATE TABLE keyless (d date, tm time NOT NULL, s text, j json, b bit(1))",
      `INSERT INTO keyed VALUES ${values}, ('0000-00-00', '-01:00:00', '', NULL, 1)`,
      `INSERT INTO keyless VALUES ${values}, ${values}`,
    );
    const target = await createDatabase("postgres");
    const converting = `${target.url}?invalid_dates=clamp&invalid_times=set_null&nul_characters=remove`;
    const mirror = (to: string) => runCli(dir.path, "copy", mirrorUri(source), to, "--drain", WAIT_FOR_SLOT);
    expect(await mirror(target.url)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/column d of .*key(?:ed|less) cannot store.*invalid_dates/),
    });
    expect(await mirror(converting)).toMatchObject({ code: 0 });
    await source.query("DELETE FROM keyless LIMIT 1");
    await source.query("DELETE FROM keyed WHERE b = 1");
    await source.query("UPDATE keyed SET d = '2024-05-00'");
    expect(await mirror(converting)).toMatchObject({ code: 0, stderr: expect.not.stringContaining("again") });
    expect(await target.query(`SELECT * FROM ${source.name}.keyed`)).toEqual(['2024-05-01|NULL|a|[""]|f']);
    expect(await target.query(`SELECT * FROM ${source.name}.keyless`)).toEqual(['2024-01-10|NULL|a|[""]|f']);
    const verify = (to: string) => runCli(dir.path, "verify", `${source.url}?tables=${source.name}.*`, to);
    expect(await Promise.all([verify(converting), verify(target.url)])).toMatchObject([{ code: 0 }, { code: 1 }]);
  });
});

it("converts the dates that MySQL cannot store, and creates nullable columns for set_null", async () => {
  const source = await createDatabase(
    "postgres",
    "CREATE TABLE s (id int PRIMARY KEY, d date NOT NULL, at timestamptz NOT NULL)",
    `INSERT INTO s VALUES (1, 'infinity', '-infinity'), (2, '0044-03-15 BC', '0044-03-15 12:00 BC'),
      (3, '10000-01-01', '10000-01-01'), (4, '0001-01-01', '9999-12-31')`,
  );
  const target = await createDatabase("mariadb");
  await copy(uri(source, "s"), `${uri(target, "t")}&invalid_dates=clamp`);
  await copy(uri(source, "s"), `${uri(target, "nulls")}&invalid_dates=set_null`);
  const unchanged = "4|0001-01-01|9999-12-31 00:00:00.000000";
  expect(await target.query(ALL)).toEqual([
    "1|9999-12-31|0001-01-01 00:00:00.000000",
    "2|0001-01-01|0001-01-01 00:00:00.000000",
    "3|9999-12-31|9999-12-31 23:59:59.000000",
    unchanged,
  ]);
  expect(await target.query("SELECT * FROM nulls")).toEqual(["1|NULL|NULL", "2|NULL|NULL", "3|NULL|NULL", unchanged]);
  const strict = await openSink(target, { columns: "auto" });
  const records = [
    { d: "infinity" },
    { d: "0044-03-15 BC" },
    { at: "0044-03-15 12:00:00+00 BC" },
    { at: "10000-01-01 00:00:00+00" },
  ];
  expect(
    await strict.send(
      ...records.map((record) => JSON.stringify({ id: 5, d: "2024-01-01", at: "2024-01-01", ...record })),
    ),
  ).toEqual(records.map(() => expect.stringContaining("set invalid_dates")));
});

it("rejects a conversion if the columns of the values are unknown", async () => {
  const opening = createBridge({ registry }).openPublisher({
    sqlx: { url: "sqlite::memory:", table: "t", nul_characters: "remove" },
  });
  await expect(opening).rejects.toThrow("nul_characters needs columns: auto");
});
