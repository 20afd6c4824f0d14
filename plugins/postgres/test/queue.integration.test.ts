import { createBridge, createRegistry } from "@mqb/core";
import { eventually, FakeClock, texts } from "@mqb/testkit";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());

const rows = (query: string) => sql(query, database.url);
const never = new AbortController().signal;

function open(table: string, clock?: FakeClock) {
  const bridge = createBridge({ registry: createRegistry([plugin]), ...(clock && { clock }) });
  return bridge.openConsumer({ sqlx: { url: database.url, table, delete_after_read: true, polling_interval_ms: 5 } });
}

async function filled(table: string): Promise<void> {
  await rows(
    `CREATE TABLE ${table} (id bigserial PRIMARY KEY, payload bytea NOT NULL, locked_until timestamptz);
     INSERT INTO ${table} (payload) VALUES ('a'), ('b')`,
  );
}

describe("a lease of rows", () => {
  it("that has expired cannot be acked or nacked by its former owner", async () => {
    await filled("late");
    const clock = new FakeClock();
    const [slow, quick] = [await open("late", clock), await open("late")];
    const slept = await slow.receive(10, never);
    await rows("UPDATE late SET locked_until = now() - interval '1 second'");
    const taken = await quick.receive(10, never);
    expect([texts(slept.batch), texts(taken.batch)]).toEqual([
      ["a", "b"],
      ["a", "b"],
    ]);
    const held = () => rows("SELECT id, locked_until FROM late ORDER BY id");
    const before = await held();
    // The former owner cannot renew it either.
    await clock.advance(20_000);
    await slept.commit([{ type: "ack" }, { type: "nack" }]);
    expect(await held()).toEqual(before);
    await taken.commit();
    expect(await held()).toEqual([]);
    await Promise.all([slow.close(), quick.close()]);
  });

  it("is renewed every 20 s while in flight, and released immediately by a nack", async () => {
    await filled("long");
    const clock = new FakeClock();
    const consumer = await open("long", clock);
    const delivery = await consumer.receive(10, never);
    const until = async () => (await rows("SELECT DISTINCT locked_until FROM long")).flat();
    const first = await until();
    await clock.advance(20_000);
    await eventually(async () => (await until())[0] !== first[0], "a longer lease");
    await delivery.commit([{ type: "nack" }, { type: "ack" }]);
    expect(await rows("SELECT id, locked_until FROM long")).toEqual([["1", null]]);
    await consumer.close();
  });
});

it.each([
  ["no column for leases", "id bigserial, payload bytea", "MQB_SQL_NO_COLUMN", "locked_until"],
  ["no payload", "id bigserial, locked_until timestamptz", "MQB_SQL_NO_COLUMN", "payload"],
  ["an id that is not an integer", "id uuid, payload bytea, locked_until timestamptz", "MQB_SQL_STATEMENT", "uuid"],
])("a table with %s is rejected as a queue at startup", async (_, columns, code, name) => {
  await rows(`DROP TABLE IF EXISTS none; CREATE TABLE none (${columns})`);
  await expect(open("none")).rejects.toMatchObject({ code, kind: "config", message: expect.stringContaining(name) });
});
