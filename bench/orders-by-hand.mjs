// The program that orders.mjs compares mqb with: kafkajs and pg, with one write for each fetched batch. It runs until it is killed.
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { kafka } from "./brokers/kafka.mjs";

const COLUMNS = ["id", "customer", "status", "quantity", "total", "created_at", "note"];
const UPSERT = `
  INSERT INTO orders (${COLUMNS})
  SELECT * FROM unnest($1::bigint[], $2::text[], $3::text[], $4::integer[], $5::numeric[], $6::timestamptz[], $7::text[])
  ON CONFLICT (id) DO UPDATE SET ${COLUMNS.slice(1).map((column) => `${column} = EXCLUDED.${column}`)}`;

const { topic, database } = JSON.parse(process.argv[2]);
const pg = createRequire(new URL("../plugins/postgres/package.json", import.meta.url))("pg");
const client = await new pg.Client(database).connect();

async function write(paid) {
  // One statement cannot update a row twice, so only the last valid version of an id is sent.
  const latest = new Map();
  for (const order of paid) if (Number.isInteger(order.quantity)) latest.set(order.id, order);

  const orders = [...latest.values()];
  const arrays = COLUMNS.map((column) => orders.map((order) => order[column]));
  await client.query(UPSERT, arrays);
}

const consumer = kafka.consumer({ groupId: randomUUID() });
await consumer.connect();
await consumer.subscribe({ topic, fromBeginning: true });
await consumer.run({
  async eachBatch({ batch }) {
    const orders = batch.messages.map(({ value }) => JSON.parse(value));
    await write(orders.filter(({ status }) => status === "paid"));
  },
});
