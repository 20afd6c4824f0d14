import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import type { Handler } from "@mqb/core";
import { eventually } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { createDatabase, createTopic } from "./lake.ts";
import { newBridge, tempDir } from "./support.ts";

const DEADLINE_MS = 120_000;
/** The nightly run has the full size and default settings. */
const IS_FULL = Boolean(process.env["MQB_TEST_NIGHTLY"]);
const POISON = 5;

const range = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const ascending = (numbers: readonly number[]): number[] => numbers.toSorted((a, b) => a - b);

it("a slow handler sees each record once through three restarts and a second replica, and the last values win", async () => {
  const [count, keys] = [IS_FULL ? 1000 : 120, 10];
  const [topic, { url, client }] = [await createTopic(), await createDatabase()];
  await client.query("CREATE TABLE latest (id int PRIMARY KEY, version int)");
  await topic.produce(range(count).map((version) => ({ id: version % keys, version })));
  const config = {
    input: { kafka: { ...topic.input, consumer_options: IS_FULL ? [] : [["heartbeat.interval.ms", "100"]] } },
    output: { sqlx: { url, table: "latest", columns: "auto", key: "id" } },
  };

  const handled: number[] = [];
  /** Resolves when the new replica has handled some records. */
  async function startReplica() {
    let calls = 0;
    const handler: Handler = async (message) => {
      calls += 1;
      handled.push((message.json() as { version: number }).version);
      await pause(50);
      return message;
    };
    const route = newBridge().route("r", { ...config, handler: { run: handler, deterministic: true } });
    await route.start();
    await eventually(() => calls >= count / 25 || handled.length >= count, "some calls", DEADLINE_MS);
    return route;
  }

  for (let restart = 0; restart < 3; restart++) await (await startReplica()).stop();
  const replicas = [await startReplica(), await startReplica()];
  await expect.poll(topic.committed, { timeout: DEADLINE_MS }).toBe(count);
  await expect.poll(() => replicas[0]!.status().input?.details?.["rebalances"]).toBeGreaterThan(0);
  await Promise.all(replicas.map((route) => route.stop()));

  expect(ascending(handled)).toEqual(range(count));
  const { rows } = await client.query("SELECT id, version FROM latest ORDER BY id");
  expect(rows).toEqual(range(keys).map((id) => ({ id, version: count - keys + id })));
});

/** A topic of 800 records, and an API that responds with 500 to the record `POISON`. */
async function poisonedTopic() {
  const topic = await createTopic();
  const ids = range(800);
  await topic.produce(ids.map((id) => ({ id })));

  const accepted: number[] = [];
  const respond = async (request: IncomingMessage, response: ServerResponse) => {
    const { id } = (await json(request)) as { id: number };
    // A slow response makes later batches finish during an attempt.
    if (id === POISON) await pause(100);
    else accepted.push(id);
    response.writeHead(id === POISON ? 500 : 200).end();
  };
  const server = createServer((request, response) => void respond(request, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;

  const config = { input: { kafka: topic.input }, output: { http: { url: `http://127.0.0.1:${port}/` } } };
  return { topic, config, server, port, accepted, others: ids.filter((id) => id !== POISON) };
}

it("a record that always gets HTTP 500 repeats no other, and holds back only its own partition", async () => {
  const { topic, config, accepted, others } = await poisonedTopic();
  const route = newBridge().route("r", IS_FULL ? config : { ...config, batch_size: 50 });
  await route.start();

  await expect.poll(topic.committed).toBe(others.filter((id) => id < POISON || id % 3 !== POISON % 3).length);
  await expect.poll(() => new Set(accepted).size).toBe(others.length);
  await expect.poll(() => route.status().retries).toBeGreaterThanOrEqual(5);
  expect(route.status()).toMatchObject({ healthy: false, error: expect.stringContaining("offset 1 of partition 2") });
  expect(ascending(accepted)).toEqual(others);
});

it("with dead_letter, an outage of the API makes no letter, and that record makes one", async () => {
  const { topic, config, server, port, accepted, others } = await poisonedTopic();
  const path = (await tempDir()).file("letters.jsonl");
  const maxAttempts = IS_FULL ? 10 : 2;
  await once(server.close(), "close");
  const dead_letter = { file: { path, format: "raw" } };
  const route = newBridge().route("r", { ...config, dead_letter, max_attempts: maxAttempts });
  await route.start();

  await eventually(() => !route.status().healthy, "the outage", DEADLINE_MS);
  // Longer than the backoffs of all attempts together.
  await pause(IS_FULL ? 30_000 : 200);
  expect([route.status().accounting.deadLettered, await topic.committed()]).toEqual([0, 0]);

  await once(server.listen(port, "127.0.0.1"), "listening");
  await expect.poll(topic.committed).toBe(others.length + 1);
  const letters = (await readFile(path, "utf8")).trimEnd().split("\n");
  expect(letters).toEqual([expect.stringContaining("offset 1 of partition 2")]);
  expect(ascending(accepted)).toEqual(others);
});
