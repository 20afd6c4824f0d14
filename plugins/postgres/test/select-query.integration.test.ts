import { createBridge, createRegistry } from "@mqb/core";
import { ACK, nack } from "@mqb/core/plugin";
import { CollectingPublisher, eventually, fakePlugin, texts } from "@mqb/testkit";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { freshDatabase, sql } from "./server.ts";

const FAILED = nack(new Error("failed"));

let database: Awaited<ReturnType<typeof freshDatabase>>;
beforeAll(async () => {
  database = await freshDatabase();
});
afterAll(() => database.drop());
beforeEach(async () => {
  await rows(`DROP TABLE IF EXISTS jobs; CREATE TABLE jobs (id bigserial, payload bytea, locked_until timestamptz);
    INSERT INTO jobs (payload) SELECT n::text::bytea FROM generate_series(1, 30) AS n`);
});

const READS = "SELECT payload, id FROM jobs WHERE id > 1 ORDER BY id LIMIT $1";
const LEASES = `WITH picked AS (SELECT id FROM jobs WHERE id > 1 AND locked_until IS NULL ORDER BY id LIMIT $1 FOR UPDATE SKIP LOCKED)
  UPDATE jobs SET locked_until = clock_timestamp() + interval '1 hour' WHERE id IN (TABLE picked) RETURNING`;

const never = new AbortController().signal;
const rows = async (query: string) => (await sql(query, database.url)).flat();
const leased = () => rows("SELECT id FROM jobs WHERE locked_until IS NOT NULL ORDER BY id");
const input = (select: string, remove: boolean) => ({
  sqlx: { url: database.url, table: "jobs", select_query: select, delete_after_read: remove },
});

async function open(select: string, remove = false) {
  const consumer = await createBridge({ registry: createRegistry([plugin]) }).openConsumer(input(select, remove));
  onTestFinished(() => consumer.close());
  return consumer;
}

describe("a select_query", () => {
  it.each([
    ["only reads", READS],
    ["returns a text payload", "SELECT id::int, id::text AS payload FROM jobs WHERE id > 1 LIMIT $1; -- all but one"],
    ["leases", `${LEASES} id, payload`],
  ])("that %s delivers each row once, and redelivers a nacked one", async (_, select) => {
    const sink = new CollectingPublisher();
    sink.rejectNext(new Error("not now"));
    const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: sink } })]);
    const options = { exit_on_empty: true, batch_size: 4, concurrency: 4 };
    const route = createBridge({ registry }).route("r", {
      startup_timeout_ms: 60_000,
      input: input(select, true),
      output: { sink: {} },
      ...options,
    });
    await route.start();
    expect((await route.done).outcome).toBe("completed");
    const numbers = sink.messages.map((message) => Number(message.text())).sort((a, b) => a - b);
    expect(numbers).toEqual(Array.from({ length: 29 }, (_, n) => n + 2));
    expect(await rows("SELECT id FROM jobs")).toEqual(["1"]);
  });

  it("does not deliver a row in flight again, and closing ends the wait", async () => {
    const consumer = await open(READS);
    expect(texts((await consumer.receive(2, never)).batch)).toEqual(["2", "3"]);
    expect(texts((await consumer.receive(3, never)).batch)).toEqual(["4"]);
    const waiting = consumer.receive(3, never);
    await consumer.close();
    expect((await waiting).batch.length).toBe(0);
  });

  it("does not deliver a row again that a pending ack will delete", async () => {
    const consumer = await open(
      "SELECT id, id || ' ' || clock_timestamp() AS payload FROM jobs ORDER BY id LIMIT $1",
      true,
    );
    await consumer.receive(1, never);
    expect(texts((await consumer.receive(2, never)).batch)).toEqual([expect.stringMatching(/^2 /)]);
  });

  it("keeps polling while rows are in flight, and releases those that it leased again", async () => {
    const consumer = await open(`${LEASES.replace("locked_until IS NULL", "id > 29")} id, payload`);
    const first = await consumer.receive(5, never);
    const lease = async () => (await rows("SELECT locked_until::text FROM jobs WHERE id = 30"))[0];
    const before = await lease();
    const second = consumer.receive(5, never);
    await eventually(async () => (await lease()) !== before, "another poll");
    await rows("INSERT INTO jobs (payload) VALUES ('late')");
    expect(texts((await second).batch)).toEqual(["late"]);
    await first.commit([FAILED]);
    expect(await leased()).toEqual(["31"]);
  });

  it("releases its own leases on a nack or close, but not on an ack", async () => {
    const consumer = await open(`${LEASES} id, payload`);
    const acked = await consumer.receive(1, never);
    const nacked = await consumer.receive(2, never);
    await consumer.receive(1, never);
    await rows("UPDATE jobs SET locked_until = now() + interval '1 day' WHERE id = 4");
    await acked.commit([ACK]);
    await nacked.commit([FAILED, FAILED]);
    expect(await leased()).toEqual(["2", "4", "5"]);
    await consumer.close();
    expect(await leased()).toEqual(["2", "4"]);
  });

  it.each([
    ["id", "no column payload"],
    ["payload", "no column id"],
    ["id::text, payload", "not an integer"],
    ["NULL::int AS id, payload", "not an integer"],
    ["id, paylod", "paylod"],
    ["id, payload, $2", "no other parameter"],
  ])("that returns %s is rejected and rolled back", async (columns, words) => {
    const reading = open(`${LEASES} ${columns}`).then((consumer) => consumer.receive(5, never));
    await expect(reading).rejects.toMatchObject({ kind: "config", message: expect.stringContaining(words) });
    expect(await leased()).toEqual([]);
  });
});
