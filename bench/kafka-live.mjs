// Per-partition lag under a live producer: three partitions, a sink that takes 10 ms per batch, default route settings.
// The transactional case measures the whole path: topic -> transactional route -> topic -> slow sink.
// Usage: pnpm build; scripts/services up kafka; node bench/kafka-live.mjs [SECONDS_PER_CASE]
// Exits with 1 if a message is missing, duplicated or more than one second late.
import { fork } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { createBridge, createRegistry } from "../packages/core/dist/index.js";
import { fakePlugin } from "../packages/testkit/dist/index.js";
import kafka from "../plugins/kafka/dist/index.js";

const { Kafka, logLevel } = createRequire(new URL("../plugins/kafka/package.json", import.meta.url))("kafkajs");
const url = process.env.MQB_TEST_KAFKA_URL ?? "127.0.0.1:28092";
const SECONDS = Number(process.argv[2] ?? 13);
const PARTITIONS = 3;
const client = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING });

if (process.argv[3]) await produce(process.argv[3], Number(process.argv[4]));
else {
  console.log("| route | messages/s | received | p99 lag by partition (ms) | max lag by partition (ms) |");
  console.log("| --- | --- | --- | --- | --- |");
  for (const transactional of [false, true]) for (const rate of [300, 5000]) await measure(rate, transactional);
}

/** Runs in its own process. Each record carries the time it was due, so a slow producer counts as lag. */
async function produce(topic, rate) {
  const producer = client.producer({ idempotent: true });
  await producer.connect();
  const began = Date.now();
  for (let sent = 0; sent < rate * SECONDS; await sleep(1)) {
    const messages = [];
    for (const due = rate * Math.min(SECONDS, (Date.now() - began) / 1000); sent < due; sent++) {
      const partition = sent % PARTITIONS;
      const value = JSON.stringify({ partition, at: began + (1000 * sent) / rate, padding: "x".repeat(150) });
      messages.push({ partition, key: `${sent}`, value });
    }
    if (messages.length > 0) await producer.send({ topic, messages });
  }
  await producer.disconnect();
}

async function measure(rate, transactional) {
  const topics = Array.from({ length: transactional ? 2 : 1 }, () => `live-${randomUUID()}`);
  const admin = client.admin();
  await admin.connect();
  await admin.createTopics({
    topics: topics.map((topic) => ({ topic, numPartitions: PARTITIONS })),
    waitForLeaders: false,
  });
  await until(() => admin.fetchTopicMetadata({ topics }).catch(() => false));

  const lags = Array.from({ length: PARTITIONS }, () => []);
  const sink = {
    async send(batch) {
      await sleep(10);
      for (const message of batch) {
        const { partition, at } = JSON.parse(message.text());
        lags[partition].push(Math.round(Date.now() - at));
      }
    },
    async close() {},
  };
  const bridge = createBridge({ registry: createRegistry([kafka, fakePlugin({ sink: { publisher: () => sink } })]) });
  const routes = topics.map((topic, n) =>
    bridge.route(topic, {
      input: { kafka: { url, topic, group_id: topic } },
      output: topics[n + 1] ? { kafka: { url, topic: topics[n + 1], transactional_id: topic } } : { sink: {} },
    }),
  );
  for (const route of routes) await route.start();
  await until(() => routes.every((route) => route.status().input.pending === 0));
  await once(fork(process.argv[1], [SECONDS, topics[0], rate]), "exit");
  await until(() => lags.flat().length >= rate * SECONDS);
  for (const route of routes) await route.stop();
  await admin.deleteTopics({ topics });
  await admin.disconnect();

  const quantile = (q) => lags.map((values) => values.sort((a, b) => a - b)[Math.ceil(q * values.length) - 1]);
  const received = lags.flat().length;
  const cells = [transactional ? "transactional" : "plain", rate, `${received} of ${rate * SECONDS}`];
  console.log(`| ${[...cells, quantile(0.99).join(", "), quantile(1).join(", ")].join(" | ")} |`);
  if (received !== rate * SECONDS || Math.max(...quantile(1)) >= 1000) process.exitCode = 1;
}

async function until(condition) {
  for (const deadline = Date.now() + 10_000; Date.now() < deadline && !(await condition()); ) await sleep(50);
}
