import { randomUUID } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import mongodb from "@mqb/mongodb";
import postgres from "@mqb/postgres";
import { integer, pick, randomFrom, recordingLogger, TempDir } from "@mqb/testkit";
import { Decimal128, MongoClient, ObjectId } from "mongodb";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { lockServer } from "../../../../scripts/testing/server-control.ts";

const MONGODB_URL = process.env["MQB_TEST_MONGODB_SPARE_URL"]!;
const POSTGRES_URL = process.env["MQB_TEST_POSTGRES_URL"]!;
const POLL = { timeout: 60_000 };
const TIMEOUT_MS = 240_000;

const spare = lockServer("mongodb-spare");

/** Creates a database on both servers, and a bridge. */
async function setUp() {
  const name = `mqb_test_${randomUUID().slice(-12)}`;
  const admin = new pg.Client(POSTGRES_URL);
  await admin.connect();
  await admin.query(`CREATE DATABASE ${name}`);
  const url = new URL(`/${name}`, POSTGRES_URL).href;
  const sql = new pg.Client(url);
  await sql.connect();
  const client = await MongoClient.connect(MONGODB_URL, { w: "majority", serverSelectionTimeoutMS: 120_000 });
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const registry = createRegistry([mongodb, postgres]);
  const bridge = createBridge({ registry, log: recordingLogger(), baseDir: dir.path });
  onTestFinished(async () => {
    await bridge.stop();
    const activeSlots = "SELECT 1 FROM pg_replication_slots WHERE active AND database = $1";
    await expect.poll(async () => (await admin.query(activeSlots, [name])).rowCount, POLL).toBe(0);
    await sql.end();
    await admin.query(`DROP DATABASE ${name} WITH (FORCE)`);
    await admin.end();
    await client.db(name).dropDatabase();
    await client.close();
  }, POLL.timeout);
  const start = async (config: object) => {
    const route = bridge.route(randomUUID(), { reconnect_interval_ms: 50, startup_timeout_ms: 60_000, ...config });
    await route.start();
    return route;
  };
  return { name, url, sql, db: client.db(name), start, mongo: { url: MONGODB_URL, database: name } };
}

it("mirrors MongoDB to PostgreSQL during concurrent writes and a server restart", { timeout: TIMEOUT_MS }, async () => {
  const { url, sql, db, start, mongo } = await setUp();
  const random = randomFrom(1);
  const ids = Array.from({ length: 600 }, (_, i) => (i % 2 ? new ObjectId() : `key-${i}`));
  const fields = () => ({
    n: 2n ** 62n + BigInt(integer(random, 0, 1e6)),
    price: new Decimal128(`12345678901234567890.${integer(random, 100, 999)}`),
    at: new Date(integer(random, 0, 1e9) * 1001),
  });
  const source = db.collection<{ _id: string | ObjectId } & ReturnType<typeof fields>>("t");
  await source.insertMany(ids.slice(0, 400).map((_id) => ({ _id, ...fields() })));
  await sql.query("CREATE TABLE t (_id text PRIMARY KEY, n bigint, price numeric, at timestamptz)");
  let writes = 0;
  let lastWrite = Number.POSITIVE_INFINITY;
  const writer = (async () => {
    for (; writes < lastWrite; writes++) {
      const filter = { _id: pick(random, ids) };
      const write = pick(random, [
        () => source.deleteOne(filter),
        () => source.replaceOne(filter, fields(), { upsert: true }),
        () => source.updateOne(filter, { $set: fields() }, { upsert: true }),
      ]);
      // A write may be interrupted by the restart. Either result is valid.
      await write().catch(() => {});
    }
  })();
  onTestFinished(() => void (lastWrite = 0));
  const route = await start({
    input: { mongodb: { ...mongo, collection: "t", consume: "capture_all", cursor_id: "c", json_mode: "plain" } },
    output: { sqlx: { url, table: "t", columns: "auto", key: "_id" } },
    batch_size: 10,
  });
  await expect.poll(() => route.status().accounting.delivered, POLL).toBeGreaterThan(50);
  await spare.restart();
  lastWrite = writes + 300;
  await writer;

  const line = (row: { _id: unknown; n: unknown; price: unknown; at: Date }) =>
    [row._id, row.n, row.price, row.at.toISOString()].map(String).join(" ");
  const expected = (await source.find({}, { useBigInt64: true }).toArray()).map(line).sort();
  expect(expected.length).toBeGreaterThan(100);
  await expect.poll(async () => (await sql.query("SELECT * FROM t")).rows.map(line).sort(), POLL).toEqual(expected);
  expect(route.status().accounting.dropped).toBe(0);
});

it("mirrors PostgreSQL to MongoDB at any batch size", { timeout: TIMEOUT_MS }, async () => {
  const { name, url, sql, db, start, mongo } = await setUp();
  const random = randomFrom(2);
  await sql.query(`
    CREATE TABLE t (tenant text, id int, n bigint, big text, PRIMARY KEY (id));
    ALTER TABLE t ALTER big SET STORAGE EXTERNAL;
    CREATE PUBLICATION p FOR TABLE t;
    INSERT INTO t SELECT 'a', i, 9007199254740993, repeat('x', 3000) FROM generate_series(1, 10) i`);
  const sizes = [1, 7, 1000];
  const routes = [];
  for (const size of sizes) {
    const input = { postgres_cdc: { url, publication: "p", slot_name: `${name}_${size}`, consume: "capture_all" } };
    const output = { mongodb: { ...mongo, collection: `t${size}`, format: "raw", apply_changes: true } };
    routes.push(await start({ input, output, batch_size: size, concurrency: 4 }));
  }
  const expectEqual = async () => {
    const { rows } = await sql.query("SELECT * FROM t ORDER BY id");
    const expected = rows.map((row) => ({ ...row, _id: row.id, n: `${row.n}` }));
    expect(expected).not.toEqual([]);
    for (const size of sizes) {
      const documents = () => db.collection(`t${size}`).find({}, { useBigInt64: true }).sort("_id").toArray();
      await expect
        .poll(async () => (await documents()).map((one) => ({ ...one, n: `${one["n"]}` })), POLL)
        .toEqual(expected);
    }
  };
  await expectEqual();
  for (const first of ["SELECT 1", "TRUNCATE t"]) {
    const statements = Array.from({ length: 100 }, () => {
      const [id, other, n] = [integer(random, 1, 12), integer(random, 1, 12), integer(random, 0, 1e6)];
      const insert = `INSERT INTO t VALUES ('a', ${id}, ${n}, repeat('${n}', ${pick(random, [1, 900])})) ON CONFLICT DO NOTHING`;
      return pick(random, [
        insert,
        insert,
        `UPDATE t SET n = ${pick(random, ["NULL", `9007199254740993 + ${n}`])} WHERE id = ${id}`,
        `UPDATE t SET id = ${other} WHERE id = ${id} AND NOT EXISTS (SELECT FROM t WHERE id = ${other})`,
        `DELETE FROM t WHERE id = ${id}`,
      ]);
    });
    await sql.query([first, ...statements].join(";"));
    await expectEqual();
  }
  for (const route of routes) expect(route.status().accounting.dropped).toBe(0);
});
