// How a route from Kafka tells bad messages from a target that is down.
import { readFile } from "node:fs/promises";
import type { Handler } from "@mqb/core";
import { httpStub } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createDatabase, createTopic } from "./lake.ts";
import { newBridge, tempDir } from "./support.ts";

const WAIT = { timeout: 180_000 };
/** The nightly run has the default number of attempts. */
const IS_FULL = Boolean(process.env["MQB_TEST_NIGHTLY"]);

const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

/** Starts a route that reads the topic and has a `dead_letter`. */
async function start(topic: { readonly input: object }, options: object) {
  const path = (await tempDir()).file("letters.jsonl");
  const config = { input: { kafka: topic.input }, dead_letter: { file: { path } }, startup_timeout_ms: 60_000 };
  const route = newBridge().route<unknown>("r", { ...config, ...options });
  await route.start();

  async function letters(): Promise<{ id: number; attempts: string }[]> {
    const lines = (await readFile(path, "utf8")).trimEnd().split("\n");
    return lines
      .map((line) => JSON.parse(line))
      .map(({ payload, metadata }) => ({ id: JSON.parse(payload).id, attempts: metadata["mqb.dlq.attempts"] }));
  }
  return { route, letters };
}

/** Starts an API whose status depends on the id in the path. */
async function reportsApi(statusOf: (id: number) => number) {
  const accepted: number[] = [];
  const stub = await httpStub(({ path }) => {
    const id = Number(path.split("/").at(-1));
    const status = statusOf(id);
    if (status === 200) accepted.push(id);
    return { status };
  });
  return { ...stub, accepted, output: { http: { url: `${stub.url}/reports/\${payload:id}` } } };
}

it("ten adjacent records that make the handler throw become dead letters, and the 90 others rows", async () => {
  const [topic, { url, client }] = [await createTopic(), await createDatabase()];
  await client.query("CREATE TABLE orders (id int PRIMARY KEY, customer text)");
  const isBad = (id: number): boolean => id >= 10 && id < 20;
  const orders = range(100).map((id) => ({ id, customer: isBad(id) ? null : `c${id}` }));
  await topic.produceRecords(orders.map((order) => ({ key: order.customer ?? "bad", value: JSON.stringify(order) })));

  const handler: Handler = (message) => {
    const { id, customer } = message.json() as { id: number; customer: string };
    return JSON.stringify({ id, customer: customer.toUpperCase() });
  };
  const output = { sqlx: { url, table: "orders", columns: "auto", key: "id" } };
  const attempts = IS_FULL ? 10 : 3;
  const { route, letters } = await start(topic, {
    handler,
    output,
    concurrency: 16,
    ...(!IS_FULL && { max_attempts: attempts }),
  });
  await expect.poll(topic.committed, WAIT).toBe(100);

  const { rows } = await client.query("SELECT id, customer FROM orders ORDER BY id");
  expect(rows).toEqual(range(100).flatMap((id) => (isBad(id) ? [] : { id, customer: `C${id}` })));
  expect(await letters()).toEqual(range(100).flatMap((id) => (isBad(id) ? { id, attempts: `${attempts}` } : [])));
  expect(route.status().healthy).toBe(true);
});

it.each([{ max_attempts: 3 }, { retry: ["50ms", "100ms"] }])(
  "a record that alone gets HTTP 504 becomes a dead letter, with %j",
  async (options) => {
    const topic = await createTopic();
    await using api = await reportsApi((id) => (id === 0 ? 504 : 200));
    const { route, letters } = await start(topic, { output: api.output, ...options });

    // Only successes between its attempts show that the API is up, so records keep arriving.
    let count = 0;
    async function produceAndCountLetters(): Promise<number> {
      await topic.produceRecords([{ value: JSON.stringify({ id: count++ }) }]);
      return route.status().accounting.deadLettered;
    }
    await expect.poll(produceAndCountLetters, WAIT).toBe(1);
    await expect.poll(topic.committed, WAIT).toBe(count);

    expect(await letters()).toMatchObject([{ id: 0 }]);
    expect(api.accepted.toSorted((a, b) => a - b)).toEqual(range(count).slice(1));
  },
);

it.each([
  { status: 503, options: { max_attempts: 2 } },
  { status: 503, options: { retry: ["10ms"] } },
  { status: 504, options: { max_attempts: 2 } },
  { status: 504, options: { retry: ["10ms"] } },
])("HTTP $status for all records makes no dead letter, with $options", async ({ status, options }) => {
  const topic = await createTopic();
  await topic.produce(range(200).map((id) => ({ id })));
  let isDown = true;
  const failures = new Map<number, number>();
  await using api = await reportsApi((id) => {
    if (!isDown) return 200;
    failures.set(id, (failures.get(id) ?? 0) + 1);
    return status;
  });
  const { route } = await start(topic, { output: api.output, ...options });

  await expect.poll(() => Math.max(...failures.values()), WAIT).toBeGreaterThanOrEqual(5);
  expect([route.status().healthy, await topic.committed()]).toEqual([false, 0]);

  isDown = false;
  await expect.poll(topic.committed, WAIT).toBe(200);
  await expect.poll(() => route.status().accounting).toMatchObject({ replied: 200, deadLettered: 0 });
  expect(api.accepted.toSorted((a, b) => a - b)).toEqual(range(200));
});
