import { createBridge, createRegistry, type Handler } from "@mqb/core";
import mysqlPlugin from "@mqb/mysql";
import postgresPlugin from "@mqb/postgres";
import { type Consumer, errors, Message } from "@mqb/sdk";
import sqlitePlugin from "@mqb/sqlite";
import { CollectingPublisher, fakePlugin, recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, type Database, isPostgres, registry, type Server } from "./databases.ts";

export const OUTBOX = "CREATE TABLE outbox (id integer PRIMARY KEY, payload text)";

const inputOf = ({ url }: Database, options: object = {}) => ({
  sqlx: { url, table: "outbox", outbox_order: "id", polling_interval_ms: 5, value_format: "standard", ...options },
});

export const insert = (...ids: number[]) => `INSERT INTO outbox VALUES ${ids.map((id) => `(${id}, '${id}')`)}`;
export const remaining = (db: Database) => db.query("SELECT id FROM outbox ORDER BY id");

export async function open(db: Database, options?: object, log = recordingLogger()): Promise<Consumer> {
  const consumer = await createBridge({ registry, log }).openConsumer(inputOf(db, options));
  onTestFinished(() => consumer.close());
  return consumer;
}

export async function receive(consumer: Consumer, max = 100) {
  const { batch, commit } = await consumer.receive(max, new AbortController().signal);
  const messages = Array.from({ length: batch.length }, (_, index) => Message.in(batch, index));
  return { commit, messages, ids: messages.map(({ id }) => id), texts: messages.map((message) => message.text()) };
}

/** A route to a sink that, like Kafka, accepts concurrent batches and needs no order by itself. */
export function relay(
  db: Database,
  options: object = {},
  { name = "relay", handler }: { name?: string; handler?: Handler } = {},
) {
  const sink = new CollectingPublisher();
  const target = fakePlugin({ sink: { publisher: sink, output: { ordered: false } } });
  const bridge = createBridge({ registry: createRegistry([postgresPlugin, mysqlPlugin, sqlitePlugin, target]) });
  onTestFinished(async () => void (await bridge.stop()));

  const config = { input: inputOf(db), output: { sink: {} }, reconnect_interval_ms: 20, startup_timeout_ms: 60_000 };
  const route = bridge.route(name, { ...config, ...options, ...(handler && { handler }) });
  return { route, sink, texts: () => sink.messages.map((message) => message.text()) };
}

export function testOutbox(server: Server): void {
  const isMysql = server !== "sqlite" && !isPostgres(server);
  const quoted = (sql: string) => (isMysql ? sql.replaceAll('"', "`") : sql);
  const binary = isPostgres(server) ? "bytea" : isMysql ? "varbinary(16)" : "blob";
  const bytes = (hex: string) => (isPostgres(server) ? `'\\x${hex}'` : `X'${hex}'`);

  it.skipIf(server === "sqlite")("neither waits for an open transaction nor misses its rows", async () => {
    const db = await createDatabase(server, OUTBOX, insert(2, 4, 6));
    const consumer = await open(db);

    for (const sql of ["BEGIN", insert(1, 3, 7)]) await db.query(sql);
    const first = await receive(consumer, 2);
    await first.commit();
    const held = await receive(consumer);
    for (const sql of ["COMMIT", "BEGIN", insert(5), "ROLLBACK"]) await db.query(sql);
    const late = await receive(consumer);
    await held.commit();

    expect([first.texts, held.texts, late.texts]).toEqual([["2", "4"], ["6"], ["1", "3", "7"]]);
    expect(await remaining(db)).toEqual(["1", "3", "7"]);
  });

  it("deletes exactly the acked rows, with a composite key and equal or NULL order values", async () => {
    const row = (n: number, time: string) => `('o''é?', ${bytes("00ff")}, 900719925474099${n}, ${time}, '${n}')`;
    const db = await createDatabase(
      server,
      quoted(`CREATE TABLE "OutboxEvent" (s char(9), b ${binary}, "eventId" bigint, "createdAt" date, payload text,
        PRIMARY KEY (s, b, "eventId"))`),
      quoted(
        `INSERT INTO "OutboxEvent" VALUES ${[3, 2].map((n) => row(n, "'2024-01-02'"))}, ${row(4, "'2024-01-01'")}`,
      ),
    );
    const log = recordingLogger();
    const consumer = await open(db, { table: "OutboxEvent", outbox_order: "createdAt" }, log);
    const payloads = () => db.query(quoted('SELECT payload FROM "OutboxEvent"'));

    const first = await receive(consumer, 2);
    await first.commit();
    expect([first.texts, await payloads()]).toEqual([["4", "2"], ["3"]]);

    await db.query(quoted(`INSERT INTO "OutboxEvent" VALUES ${row(5, "NULL")}`));
    const rest = await receive(consumer);
    await rest.commit();
    expect([rest.texts.sort(), await payloads()]).toEqual([["3", "5"], []]);
    expect(JSON.stringify(log.entries)).toContain("rows with an equal createdAt");
  });

  it("delivers the payload unchanged and the other columns as metadata", async () => {
    const uuid = "0b0e8f3c-5a52-4b0c-9d0e-3f6f1c2a7b11";
    const db = await createDatabase(
      server,
      quoted(
        `CREATE TABLE outbox (id bigint PRIMARY KEY, payload ${binary}, b ${binary}, f float, "mqb.kafka.key" text)`,
      ),
      `INSERT INTO outbox VALUES (9007199254740993, ${bytes("00ff")}, ${bytes("fe")}, 0.1, 'é"'), (1, NULL, NULL, NULL, '')`,
      `CREATE TABLE debezium (id ${server.startsWith("mysql") ? "char(36)" : "uuid"} PRIMARY KEY, aggregateid text,
        payload ${isPostgres(server) ? "jsonb" : "json"})`,
      `INSERT INTO debezium VALUES ('${uuid}', 'o-1', '{"n": 9007199254740993}')`,
      "CREATE TABLE plain (id int PRIMARY KEY, note text)",
      "INSERT INTO plain VALUES (1, NULL)",
    );
    const take = async (table: string) => {
      const { messages, commit } = await receive(await open(db, { table }));
      await commit();
      expect(await db.query(`SELECT id FROM ${table}`)).toEqual([]);
      return messages.map(({ payload, metadata }) => [
        Buffer.from(payload).toString("latin1"),
        Object.fromEntries(metadata),
      ]);
    };

    expect(await take("outbox")).toEqual([
      ["", { id: "1", "sender.mqb.kafka.key": "" }],
      ["\x00\xff", { id: "9007199254740993", b: "fe", f: "0.1", "sender.mqb.kafka.key": 'é"' }],
    ]);
    expect(await take("debezium")).toEqual([['{"n": 9007199254740993}', { id: uuid, aggregateid: "o-1" }]]);
    expect(await take("plain")).toEqual([['{"id":1,"note":null}', { id: "1" }]]);
  });

  it("keeps an id across a restart, and gives another to an equal row that is new or in another database", async () => {
    const db = await createDatabase(server, OUTBOX, insert(1, 2));
    const crashed = await open(db);
    const [first, unacked] = [await receive(crashed, 1), await receive(crashed, 1)];
    await first.commit();
    await crashed.close();

    const consumer = await open(db);
    const repeated = await receive(consumer);
    expect(repeated.ids).toEqual(unacked.ids);
    await repeated.commit();

    await db.query(insert(1));
    const reused = await receive(consumer);
    const other = await receive(await open(await createDatabase(server, OUTBOX, insert(1))));
    expect(new Set([first, reused, other].flatMap(({ ids }) => ids)).size).toBe(3);
  });

  it("does not delete a row that has replaced the delivered one", async () => {
    const db = await createDatabase(server, OUTBOX, insert(1, 2));
    const consumer = await open(db);
    const stale = await receive(consumer);
    for (const sql of ["DELETE FROM outbox WHERE id = 2", "INSERT INTO outbox VALUES (2, 'new')"]) await db.query(sql);

    await stale.commit();
    expect(await remaining(db)).toEqual(["2"]);
    expect((await receive(consumer)).texts).toEqual(["new"]);
  });

  it("refuses a table whose deletions would affect other rows", async () => {
    const table = (name: string, parent: string, action: string) =>
      `CREATE TABLE ${name} (id integer PRIMARY KEY, ref integer, FOREIGN KEY (ref) REFERENCES ${parent} (id) ON DELETE ${action})`;
    const db = await createDatabase(
      server,
      table("chain", "chain", "CASCADE"),
      OUTBOX,
      table("child", "outbox", "SET NULL"),
      table("grandchild", "child", "RESTRICT"),
    );

    await expect(open(db, { table: "chain" })).rejects.toThrow("chain references it with ON DELETE CASCADE");
    await expect(open(db)).rejects.toThrow("child references it with ON DELETE SET NULL");
    await expect(open(db, { peek: true })).resolves.toBeDefined();
    await expect(open(db, { table: "child" })).resolves.toBeDefined();
  });

  it("lets no batch overtake a failed one, and follows a migration", async () => {
    const ids = Array.from({ length: 12 }, (_, index) => index + 1);
    const db = await createDatabase(server, OUTBOX, insert(...ids));
    const { route, sink, texts } = relay(db, { concurrency: 4, batch_size: 2 });
    sink.rejectNext(errors.THROTTLED({ target: "the sink", reason: "busy" }));
    sink.rejectNext(errors.UNAVAILABLE({ target: "the sink", reason: "down" }));
    await route.start();
    await expect.poll(() => remaining(db)).toEqual([]);
    expect(texts()).toEqual(ids.map(String));

    for (const sql of ["ALTER TABLE outbox ADD kind text", "INSERT INTO outbox VALUES (13, '', 'new')"])
      await db.query(sql);
    await sink.collected(13);
    expect(sink.messages[12]?.metadata.get("kind")).toBe("new");
  });

  it("has one relay at a time, reports its backlog, and can be previewed meanwhile", async () => {
    const db = await createDatabase(server, OUTBOX, insert(1, 2));
    const [leader, standby] = [relay(db), relay(db, {}, { name: "replica" })];
    leader.sink.stall();
    expect([await leader.route.start(), await standby.route.start()]).toEqual(["running", "standby"]);
    await leader.route.measureLag();
    expect(leader.route.status().lag).toMatchObject({ messages: 2 });

    const preview = await receive(await open(db, { peek: true }));
    await preview.commit();
    expect(await remaining(db)).toEqual(["1", "2"]);

    leader.sink.release();
    await leader.sink.collected(2);
    await leader.route.stop();
    await db.query(insert(3));
    await standby.sink.collected(1);
    expect([preview.texts, leader.texts(), standby.texts()]).toEqual([["1", "2"], ["1", "2"], ["3"]]);
  });
}
