// The program that orders.mjs compares mqb with: kafkajs and pg, with one write for each fetched batch. It runs until it is killed.
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { kafka } from "./brokers/kafka.mjs";

const COLUMNS = ["id", "customer", "status", "quantity", "total", "created_at", "note"];
const UPSERT = `
  INSERT INTO orders (${COLUMNS})
  SELECT * FROM unnest($1::bigint[], $2::text[], $3::text[], $4::integer[], $5::numeric[], $6::timestamptz[], $7::text[])
  ON CONFLICT (id) DO UPDATE SET ${COLUMNS.slice(1).map((column) => `${column} = EXCLUDED.${column}`)}`;

const { topic, database, target } = JSON.parse(process.argv[2]);

async function tableWriter() {
  const pg = createRequire(new URL("../plugins/postgres/package.json", import.meta.url))("pg");
  const client = await new pg.Client(database).connect();
  return async (records) => {
    // One statement cannot update a row twice, so only the last valid version of an id is sent.
    const latest = new Map();
    for (const { order } of records) if (Number.isInteger(order.quantity)) latest.set(order.id, order);

    const orders = [...latest.values()];
    const arrays = COLUMNS.map((column) => orders.map((order) => order[column]));
    await client.query(UPSERT, arrays);
  };
}

async function topicWriter() {
  const producer = kafka.producer();
  await producer.connect();
  return async (records) => {
    const messages = records.map(({ key, order: { note: _, ...order } }) => ({ key, value: JSON.stringify(order) }));
    await producer.send({ topic: target, messages });
  };
}

const write = await (database ? tableWriter() : topicWriter());
const consumer = kafka.consumer({ groupId: randomUUID() });
await consumer.connect();
await consumer.subscribe({ topic, fromBeginning: true });
await consumer.run({
  async eachBatch({ batch }) {
    const records = batch.messages.map(({ key, value }) => ({ key, order: JSON.parse(value) }));
    await write(records.filter(({ order }) => order.status === "paid"));
  },
});
