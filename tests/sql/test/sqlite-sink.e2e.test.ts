import { createBridge } from "@mqb/core";
import { batchOf, Message } from "@mqb/sdk";
import { recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { testCursor } from "./cursor-suite.ts";
import { createDatabase, drain, openSink, registry } from "./databases.ts";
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

it.each([
  ["text", "'ff'", "x'ff'"],
  ["real", "1.5", "x'ff'"],
  ["", "'ff'", "x'ff'"],
  ["blob", "x'ff'", "'ff'"],
])(
  "a cursor counts values whose storage class a copy of a '%s' column would change",
  async (type, clear, ambiguous) => {
    const { url } = await createDatabase(
      "sqlite",
      `CREATE TABLE t (id integer PRIMARY KEY, v ${type})`,
      `INSERT INTO t (v) VALUES (${clear}), ('text'), (${ambiguous})`,
    );
    const log = recordingLogger();
    const consumer = await createBridge({ registry, log }).openConsumer({
      sqlx: { url, table: "t", cursor_column: "id" },
    });
    onTestFinished(() => consumer.close());
    const { batch } = await consumer.receive(10, new AbortController().signal);
    expect([...batch][2]?.text()).toBe('{"id":3,"v":"ff"}');
    expect(consumer.status?.().details).toMatchObject({ ambiguous_values: 1 });
    expect(log.at("warn")).toContainEqual(expect.stringContaining("column v holds"));
  },
);

it.each([
  "SELECT id, v FROM t WHERE id = ${payload:id}",
  "UPDATE t SET id = id WHERE id = ${payload:id} RETURNING id, v",
])("a lookup keeps invalid UTF-8: %s", async (lookup_query) => {
  const db = await createDatabase("sqlite", TABLE, "INSERT INTO t VALUES (1, CAST(x'4dfc6c' AS text))");
  const publisher = await createBridge({ registry }).openPublisher({ sqlx: { url: db.url, table: "t", lookup_query } });
  onTestFinished(() => publisher.close());
  const [outcome] = (await publisher.send(batchOf([new Message('{"id":1}')]), new AbortController().signal)) ?? [];
  expect(outcome && "message" in outcome && Buffer.from(outcome.message.payload).toString("latin1")).toBe(
    '{"id":1,"v":"Mül"}',
  );
});

it("a lookup that writes rejects an expression with invalid UTF-8, and undoes its write", async () => {
  const db = await createDatabase("sqlite", TABLE, "INSERT INTO t VALUES (1, CAST(x'4dfc6c' AS text))");
  const sink = await openSink(db, { lookup_query: "UPDATE t SET id = 2 WHERE id = ${payload:id} RETURNING v || '!'" });
  expect(await sink.send('{"id":1}')).toEqual([expect.stringMatching(/^permanent.*U\+FFFD/)]);
  expect(await db.query("SELECT id FROM t")).toEqual(["1"]);
});
