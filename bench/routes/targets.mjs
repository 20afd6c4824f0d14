// The targets of the routes. Each function takes a scratch folder, and returns a new and empty `Target` for one run.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createReadStream, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { gunzipSync } from "node:zlib";
import kafkaAdapter, { countRecords, kafka, readValues } from "../brokers/kafka.mjs";
import objectStore, { objects } from "../brokers/object-store.mjs";
import redis, { connectRedis } from "../brokers/redis.mjs";
import { here, PYTHON } from "../paths.mjs";
import { openDatabase } from "../postgres.mjs";
import { uniqueName } from "./sources.mjs";

/**
 * @typedef {object} Target
 * @property {string | object} to  The endpoint in mqb's short form.
 * @property {object} output  The same in mq-bridge's syntax.
 * @property {(expected: { count: number, bytes: number }) => Promise<boolean> | boolean} [isComplete]  Without it, the route
 *   runs as a drain.
 * @property {(add: (record: object) => void) => Promise<void> | void} read  Passes on what was written, in order.
 * @property {() => Promise<void> | void} remove
 */

const API_DELAY_MS = 5;
/** mq-bridge's default is 20. */
const PEER_REQUESTS = 256;
const COLUMNS = {
  small: 'id bigint PRIMARY KEY, status text, amount float8, qty integer, "user" jsonb',
  large: "reference text, created_at text, currency text, is_gift boolean, items jsonb, note text, context jsonb",
};
const ROWS_PER_FETCH = 10_000;

/** @param {string} [key] The field that mqb uses as the key, for a source that has none. */
export const toKafka = (key) => async () => {
  const topic = uniqueName();
  const { url } = (await kafkaAdapter.create(topic)).output.kafka;
  const admin = kafka.admin();
  await admin.connect();

  return {
    to: `kafka://${url}/${topic}${key ? `?partition_key=${key}` : ""}`,
    // Only mq-bridge compresses by default.
    output: { kafka: { url, topic, producer_options: [["compression.type", "none"]] } },
    isComplete: async ({ count }) => (await countRecords(topic, admin)) >= count,
    read: (add) => readValues(topic, (value) => add(JSON.parse(value))),
    remove: () => Promise.all([admin.disconnect(), kafkaAdapter.remove(topic)]),
  };
};

export async function toTable({ size }) {
  const { url, client, remove } = await openDatabase();
  await client.query(`CREATE TABLE orders (${COLUMNS.small}${size === "large" ? `, ${COLUMNS.large}` : ""})`);

  return {
    to: { uri: url, table: "orders", key: "id" },
    output: { sqlx: { url, table: "orders", columns: "auto", key: "id" } },
    async read(add) {
      await client.query("BEGIN; DECLARE stored CURSOR FOR SELECT row_to_json(orders) AS record FROM orders");
      for (let rows; rows?.length !== 0; ) {
        ({ rows } = await client.query(`FETCH ${ROWS_PER_FETCH} FROM stored`));
        for (const { record } of rows) add(record);
      }
    },
    remove,
  };
}

/** A request takes effect when it is answered. */
export async function toApi() {
  const bodies = [];
  const server = createServer((request, response) => {
    const chunks = [];
    const respond = () => {
      bodies.push(chunks);
      response.end();
    };
    request.on("data", (chunk) => chunks.push(chunk)).on("end", () => setTimeout(respond, API_DELAY_MS));
  });
  await once(server.listen({ host: "127.0.0.1", port: 0, backlog: 2048 }), "listening");
  const url = `http://127.0.0.1:${server.address().port}/in`;

  return {
    to: url,
    output: { http: { url, batch_concurrency: PEER_REQUESTS } },
    isComplete: ({ count }) => bodies.length >= count,
    read(add) {
      for (const chunks of bodies) add(JSON.parse(Buffer.concat(chunks)));
    },
    remove: () => server.close().closeAllConnections(),
  };
}

/** mqb writes a field for each member, and lists those that are not strings. mq-bridge writes the payload as one field. */
function recordOfEntry(list) {
  const pairs = Array.from({ length: list.length / 2 }, (_, at) => list.slice(2 * at, 2 * at + 2));
  const { payload, "mqb.json_fields": jsonFields, ...record } = Object.fromEntries(pairs);
  if (payload) return JSON.parse(payload);

  for (const name of JSON.parse(jsonFields)) record[name] = JSON.parse(record[name]);
  return record;
}

export async function toRedis() {
  const stream = uniqueName();
  const { output } = await redis.create(stream);
  const client = connectRedis();

  return {
    to: `${output.redis_streams.url}?stream=${stream}`,
    output,
    isComplete: async ({ count }) => (await client.xlen(stream)) >= count,
    async read(add) {
      for (let after = "-"; ; ) {
        const entries = await client.xrange(stream, after, "+", "COUNT", ROWS_PER_FETCH);
        if (entries.length === 0) return;
        for (const [, list] of entries) add(recordOfEntry(list));
        after = `(${entries.at(-1)[0]}`;
      }
    },
    remove: () => Promise.all([client.quit(), redis.remove(stream)]),
  };
}

async function readLines(path, add) {
  for await (const line of createInterface(createReadStream(path))) add(JSON.parse(line));
}

export function toFile({ folder }) {
  const path = join(folder, `${uniqueName()}.jsonl`);
  return {
    to: path,
    output: { file: { path, format: "raw" } },
    isComplete: ({ bytes }) => statSync(path, { throwIfNoEntry: false })?.size >= bytes,
    read: (add) => readLines(path, add),
    remove: () => rmSync(path, { force: true }),
  };
}

async function toBucket(query, options, readObjects) {
  const name = uniqueName();
  const { object_store } = (await objectStore.create(name)).output;
  return {
    to: `${object_store.url}/?${query}`,
    output: { object_store: { ...object_store, ...options } },
    read: (add) => readObjects(objects(name), add),
    remove: () => objectStore.remove(name),
  };
}

export function toGzipObjects() {
  return toBucket("format=jsonl&compression=gzip", { compression: "gzip" }, async (stored, add) => {
    for await (const bytes of stored) {
      const lines = gunzipSync(bytes);
      for (let start = 0, end; (end = lines.indexOf(10, start)) >= 0; start = end + 1)
        add(JSON.parse(lines.toString("utf8", start, end)));
    }
  });
}

/** DuckDB reads the objects. mqb stores `created_at` as a timestamp, and mq-bridge as text. */
export function toParquetObjects({ folder }) {
  return toBucket("format=parquet", { format: "parquet" }, async (stored, add) => {
    const files = mkdtempSync(join(folder, "objects-"));
    let count = 0;
    for await (const bytes of stored) writeFileSync(join(files, `${`${count++}`.padStart(6, "0")}.parquet`), bytes);

    const lines = join(files, "rows.jsonl");
    const rows = `read_parquet('${files}/*.parquet', union_by_name = true)`;
    execFileSync(PYTHON, [here("peers/duck.py"), `COPY (FROM ${rows}) TO '${lines}'`]);
    await readLines(lines, (row) => {
      if (row.created_at) row.created_at = new Date(row.created_at).toISOString();
      add(row);
    });
    rmSync(files, { recursive: true });
  });
}
