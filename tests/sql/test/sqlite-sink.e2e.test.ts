import { expect, it } from "vitest";
import { testCursor } from "./cursor-suite.ts";
import { createDatabase, drain, openSink } from "./databases.ts";
import { change, TABLE, testSink } from "./sink-suite.ts";

testSink("sqlite");
testCursor("sqlite");

it("prunes the journal of applied changes", async () => {
  const db = await createDatabase("sqlite", TABLE);
  await (await openSink(db)).send(change("insert", { id: 1 }));
  await db.query(
    "INSERT INTO mqb_applied_changes SELECT sink, 200000, writer, last_change, digests FROM mqb_applied_changes",
  );
  await (await openSink(db)).send(change("insert", { id: 2 }));
  expect(await db.query("SELECT seq FROM mqb_applied_changes ORDER BY seq")).toEqual(["200000", "200001"]);
});

it.each([
  ["cursor", { cursor_column: "id" }, (text: string) => `{"id":1,"payload":"${text}","locked_until":null}`],
  ["queue", { delete_after_read: true }, (text: string) => text],
])("a %s keeps the bytes of text that is not UTF-8", async (_, options, payloadOf) => {
  const source = await createDatabase(
    "sqlite",
    "CREATE TABLE t (id integer PRIMARY KEY, payload text, locked_until text)",
    "INSERT INTO t (payload) VALUES (CAST(x'4dfc6c' AS text))",
  );
  const target = await createDatabase("sqlite", "CREATE TABLE t (payload blob)");
  await drain({
    input: { sqlx: { url: source.url, table: "t", ...options } },
    output: { sqlx: { url: target.url, table: "t" } },
  });
  const expected = Buffer.from(payloadOf("Mül"), "latin1").toString("hex");
  expect(await target.query("SELECT lower(hex(payload)) FROM t")).toEqual([expected]);
});
