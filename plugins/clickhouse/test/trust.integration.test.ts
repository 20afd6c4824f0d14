import { writeFile } from "node:fs/promises";
import { Message } from "@mqb/sdk";
import { TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createTable, openOutput, sql, testBridge, URL_MAIN as url } from "./servers.ts";

const rejected = (text: string) => expect.stringMatching(new RegExp(`^permanent: .*${text}`, "s"));
const event = (operation: string, payload: string) =>
  new Message(payload, new Map([["mqb.change.operation", operation]]));

it("applies a change event from another input only with apply_changes", async () => {
  const table = await createTable(
    "id UInt8, _version UInt128, _deleted UInt8",
    "ReplacingMergeTree(_version, _deleted) ORDER BY id",
  );
  const ids = () => sql(`SELECT id FROM ${table} FINAL ORDER BY id`);
  const truncate = event("truncate", '{"id":2}');
  expect(await (await openOutput({ table }))('{"id":1}', truncate)).toEqual(["ok", rejected("apply_changes")]);
  expect(await ids()).toEqual(["1"]);
  await (await openOutput({ table, apply_changes: false }))(truncate);
  expect(await ids()).toEqual(["1", "2"]);
  await (await openOutput({ table, apply_changes: true }))(truncate);
  expect(await ids()).toEqual([]);
});

it("ignores change metadata with columns", async () => {
  const send = await openOutput({ table: await createTable("id UInt8"), columns: { id: "${payload:id}" } });
  expect(await send(event("malformed", '{"id":1}'))).toEqual(["ok"]);
});

it("keeps a table template within its database", async () => {
  const table = await createTable("t String");
  const send = await openOutput({ table: "${payload:t}" });
  expect(await send(`{"t":"default.${table}"}`, `{"t":"${table}"}`)).toEqual([rejected("dot"), "ok"]);
});

it("rejects only the rows with unusable field names", async () => {
  const table = await createTable("id UInt8, doc JSON");
  const rows = ['{"a\\u0000b":1}', '{"":1}', '{"_part":1}', '{"doc":{"a.b":1,"a":{"b":2}}}', '{"id":1}'];
  const failures = [rejected("a\\\\u0000b"), rejected('""'), rejected("_part"), rejected("a\\.b")];
  expect(await (await openOutput({ table }))(...rows)).toEqual([...failures, "ok"]);
  const lenient = await openOutput({ table, url: `${url}?input_format_skip_unknown_fields=1` });
  expect(await lenient('{"a\\ud800":1}', '{"id":2}')).toEqual([expect.stringMatching(/^(?:ok|permanent)/), "ok"]);
});

it("writes nothing after an invalid row under on_error: fail", async () => {
  await using dir = await TempDir.create();
  const table = await createTable("id UInt8");
  await writeFile(dir.file("in"), '{"id":1}\n{"id":300}\n{"id":3}\n');
  const input = { file: { path: dir.file("in"), format: "raw" } };
  const { outcome } = await testBridge().drain({ input, output: { clickhouse: { url, table } }, on_error: "fail" });
  expect([outcome, await sql(`SELECT id FROM ${table}`)]).toEqual(["failed", ["1"]]);
});
