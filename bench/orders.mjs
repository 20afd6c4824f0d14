// node bench/orders.mjs [--orders N]: a route from Kafka to PostgreSQL, with invalid orders against a hand-written
// program, and with a stored `retry` against itself without. See compare.mjs for the other options.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import adapter, { kafka } from "./brokers/kafka.mjs";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, MQB, scratchFolder } from "./paths.mjs";
import { withClient } from "./postgres.mjs";
import { measure as measureToEnd, routeCommand, start } from "./process.mjs";

const BATCH_SIZE = 1024;
const PARTITIONS = 3;
const POLL_INTERVAL_MS = 20;
/** Their ids are above those of all other orders. */
const WAITING = { count: 500_000, firstId: 1_000_000_000 };
const FILTER = "status == 'paid'";
const TABLE = `CREATE TABLE orders (
  id bigint PRIMARY KEY, customer text, status text, quantity integer, total numeric(12, 2), created_at timestamptz, note text)`;

const flags = parseFlags({ orders: { type: "string", default: "300000" } });
const count = Number(flags.orders);
const folder = scratchFolder();
const config = join(folder, "mqb.yaml");
const deadLetters = join(folder, "rejected.jsonl");

const JOBS = [
  { title: "Kafka → PostgreSQL, 1 in 1,000 is invalid", ratio: 0.8, invalidEvery: 1000 },
  ...["SQLite", "PostgreSQL"].flatMap((store) => [
    { title: `retry in ${store}, nothing waits`, ratio: 0.85, store },
    { title: `retry in ${store}, 500,000 wait`, ratio: 0.5, store, isFilled: true },
  ]),
];

/** The last order of each partition is always paid and valid, so that its row marks the end of a run. */
function orderAt(index, { invalidEvery }) {
  const isLast = index >= count - PARTITIONS;
  const isInvalid = !isLast && index % invalidEvery === 500;
  return {
    id: index,
    customer: `customer-${index % 5000}`,
    status: !isLast && index % 7 === 3 ? "open" : "paid",
    quantity: isInvalid ? "several" : (index % 9) + 1,
    total: ((index * 37) % 100_000) / 100,
    created_at: new Date(Date.UTC(2026, 0, 1) + index * 1000).toISOString(),
    note: `order ${index}, to be left at the door`,
  };
}

async function fill(topic, orders) {
  const producer = kafka.producer();
  await producer.connect();
  for (let sent = 0; sent < orders.length; sent += BATCH_SIZE) {
    const messages = orders.slice(sent, sent + BATCH_SIZE).map((order) => ({
      key: String(order.id),
      partition: order.id % PARTITIONS,
      value: JSON.stringify(order),
    }));
    await producer.send({ topic, messages });
  }
  await producer.disconnect();
}

/** Runs a command until `isDone`, and then lets it finish its last batch. */
async function runUntil(argv, isDone) {
  const program = start(argv, { cwd: folder });
  while (!(await isDone())) {
    program.assertRunning();
    await sleep(POLL_INTERVAL_MS);
  }
  const usage = program.usage();
  await program.kill("SIGTERM");
  return usage;
}

function byHand(job) {
  return [process.execPath, here("orders-by-hand.mjs"), JSON.stringify(job)];
}

/** Returns a function that throws unless it always gets the same result. */
function sameResults(title) {
  let first;
  return (tool, result) => {
    first ??= { tool, result };
    if (result !== first.result)
      throw new Error(`${title}: ${tool} wrote ${result}, but ${first.tool} ${first.result}`);
  };
}

function toTable({ title, source: { url, topic }, orders, retry }) {
  const check = sameResults(title);
  const invalid = orders.filter(({ status, quantity }) => status === "paid" && typeof quantity === "string").length;

  const measure = (tool, commandFor) =>
    withClient(async (database, client) => {
      const queryValue = async (text) => (await client.query({ text, rowMode: "array" })).rows[0][0];
      await client.query(TABLE);

      const lastRows = `SELECT count(*) = ${PARTITIONS} FROM orders WHERE id >= ${count - PARTITIONS}`;
      const usage = await runUntil(commandFor(database), () => queryValue(lastRows));
      check(
        tool,
        await queryValue("SELECT count(*) || ' rows ' || md5(string_agg(o::text, '' ORDER BY id)) FROM orders o"),
      );
      return usage;
    });

  async function mqb(cli, name, options) {
    rmSync(deadLetters, { force: true });
    const usage = await measure("mqb", (database) =>
      routeCommand(cli, config, name, {
        from: `kafka://${url}/${topic}?group_id=${randomUUID()}`,
        steps: [{ filter: FILTER }],
        to: { uri: database, table: "orders", key: "id" },
        dead_letter: deadLetters,
        ...options,
      }),
    );

    const rejected = existsSync(deadLetters) ? readFileSync(deadLetters, "utf8").split("\n").length - 1 : 0;
    if (rejected !== invalid) throw new Error(`${title}: mqb wrote ${rejected} dead letters instead of ${invalid}`);
    return usage;
  }

  const plain = (cli) => mqb(cli, "paid_orders");
  if (retry) return { mqb: (cli) => mqb(cli, topic, { retry }), "without retry": plain };
  return { mqb: plain, "by hand": () => measure("by hand", (database) => byHand({ topic, database })) };
}

/** Has a route store `WAITING.count` orders, for each of which its handler fails once, and reports what that takes. */
async function fillStore(name, retry) {
  const topic = `bench-${randomUUID()}`;
  const { input } = await adapter.create(topic);
  const orderWithId = (_, index) => ({ ...orderAt(index, {}), id: WAITING.firstId + index });
  await fill(topic, Array.from({ length: WAITING.count }, orderWithId));

  writeFileSync(join(folder, "fail.mjs"), 'export default () => { throw new Error("not yet"); };');
  const from = `kafka://${input.kafka.url}/${topic}?group_id=${randomUUID()}`;
  const command = routeCommand(MQB, config, name, { from, handler: "./fail.mjs", retry, exit_on_empty: true });
  const { wall, rss } = await measureToEnd(command, { cwd: folder });
  console.error(`Storing ${WAITING.count} messages took ${wall.toFixed(1)} s and ${Math.round(rss / 1024 ** 2)} MiB`);
  await adapter.remove(topic);
}

/** Calls `use` with the `retry` of a job, whose store is new. */
function withRetry(store, use) {
  const retryIn = (url) => use({ after: ["1h"], key: "id", store: url });
  if (store === "PostgreSQL") return withClient(retryIn);
  return store ? retryIn(`sqlite:${join(folder, `${randomUUID()}.db`)}`) : use(undefined);
}

async function runJob({ title, ratio, store, isFilled, ...traffic }) {
  const topic = `bench-${randomUUID()}`;
  const { input } = await adapter.create(topic);
  try {
    const orders = Array.from({ length: count }, (_, index) => orderAt(index, traffic));
    await fill(topic, orders);
    return await withRetry(store, async (retry) => {
      if (isFilled) await fillStore(topic, retry);
      const tools = toTable({ title, source: input.kafka, orders, retry });
      const target = { tool: retry ? "without retry" : "by hand", ratio, mebibytes: 250 };
      return await compare({ title, count, target, tools }, flags);
    });
  } finally {
    await adapter.remove(topic);
  }
}

const comparisons = [];
for (const job of JOBS.filter(({ title }) => flags.match.test(title))) comparisons.push(await runJob(job));
print(comparisons, flags);
