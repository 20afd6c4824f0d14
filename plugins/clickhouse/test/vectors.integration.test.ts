/** Runs recorded from mq-bridge. The expectations differ only where mq-bridge loses data. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { sql, testBridge, URL_MAIN, uniqueName } from "./servers.ts";

const ROOT = join(import.meta.dirname, "vectors");
const lines = (path: string) => (existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : []);
const payloads = (path: string) => lines(path).map((line) => (JSON.parse(line) as { payload: string }).payload);

it.each(readdirSync(ROOT))("%s", async (name) => {
  await using dir = await TempDir.create();
  const recorded = (file: string) => join(ROOT, name, file);
  const database = uniqueName();
  await sql(`CREATE DATABASE ${database}`);
  onTestFinished(async () => void (await sql(`DROP DATABASE ${database} SYNC`)));
  for (const statement of lines(recorded("before.ch.sql"))) await sql(statement.replace("vec.", `${database}.`));
  let config = readFileSync(recorded("config.yaml"), "utf8")
    .replace(/\bvec\b/g, database)
    .replace("@CH@", URL_MAIN)
    .replace("@W@/cp.json", dir.file("cp.json"))
    .replace("in.jsonl", recorded("in.jsonl"))
    .replace(/(?:out|dlq)\.jsonl/g, (file) => dir.file(file));
  const drain = async () => testBridge().drain((parse(config) as { r: object }).r);
  let table = lines(recorded("expected.dump.ch.txt"));
  // mq-bridge stores the text of a token that is only a part of a value.
  if (name.startsWith("741")) {
    await expect(drain()).rejects.toThrow('the value of "n" is not a single token');
    config = config.replace("x-${payload:id}", "x");
    table = table.map((row) => row.replace("x-${payload:id}", "x"));
  }
  expect(await drain()).toMatchObject({ outcome: "completed" });

  let out = lines(recorded("expected.out.jsonl"));
  const dlq = payloads(recorded("expected.dlq.jsonl"));
  // mq-bridge rounds Int128, reads NaN and infinity as null, and replaces bytes that are not UTF-8.
  if (name.startsWith("745"))
    out = [
      out[0]!
        .replace("1.7014118346046923e+38", `${2n ** 127n - 1n}`)
        .replace('null,"fi":null', '"NaN","fi":"Infinity"')
        .replace(/"bin":".*"/, '"bin":"ff00"'),
    ];
  // mq-bridge stores a row of defaults if no field has a column.
  if (name.startsWith("743")) {
    dlq.push('{"zzz":1}');
    table = table.filter((row) => !row.startsWith('{"id":0,'));
  }
  // mq-bridge repeats this row forever.
  if (name.startsWith("771")) out = [String.raw`{"k":"a\\b"}`];

  expect(payloads(dir.file("dlq.jsonl"))).toEqual(dlq);
  if (name.includes("-out-")) {
    // mq-bridge removes the spaces from an object that is stored as a string.
    const rows = await sql(`SELECT * FROM ${database}.t ORDER BY id FORMAT JSONEachRow`);
    expect(rows.map((row) => row.replace(", ", ","))).toEqual(table);
  } else if (name.startsWith("747")) {
    const parseAll = (texts: string[]) => texts.map((line) => JSON.parse(line) as object);
    expect(parseAll(lines(dir.file("out.jsonl")))).toMatchObject(parseAll(out));
  } else expect(lines(dir.file("out.jsonl"))).toEqual(out);
  if (name.startsWith("746")) {
    const stored = (JSON.parse(readFileSync(dir.file("cp.json"), "utf8")) as Record<string, string>)[
      `${database}_t:c1`
    ];
    expect(JSON.parse(stored!)).toMatchObject({ source: `clickhouse:${database}.t:k`, value: "str:é" });
  }
});
