// The process that handler.mjs measures. It exits at the last message, because kafkajs takes seconds to disconnect.
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const WARM_UP_ROUNDS = 5;
const TEXT = "x".repeat(174);

const { tool, url, topic, count, waitMs, overlappingSends, resultFile } = JSON.parse(process.argv[2]);
const groupId = `bench-${randomUUID()}`;

// Both producers wait for all in-sync replicas, which is their default.
const TOOLS = {
  async mqb() {
    const { createBridge } = await import("../packages/bridge/dist/index.js");
    const { default: kafka } = await import("../plugins/kafka/dist/index.js");
    const bridge = createBridge({ plugins: [kafka] });
    const from = `kafka://${url}/${topic}?group_id=${groupId}`;
    const target = `kafka://${url}/${topic}?key=id`;
    return {
      consume: (handler) => bridge.route("bench", { from, handler, concurrency: waitMs ? 64 : 1 }).start(),
      send: (order) => bridge.send(target, order),
    };
  },

  async kafkajs() {
    const { kafka } = await import("./brokers/kafka.mjs");
    const producer = kafka.producer();
    if (overlappingSends) await producer.connect();
    return {
      async consume(eachMessage) {
        const consumer = kafka.consumer({ groupId });
        await consumer.connect();
        await consumer.subscribe({ topic, fromBeginning: true });
        await consumer.run({ eachMessage, partitionsConsumedConcurrently: waitMs ? 3 : 1 });
      },
      send: (order) => producer.send({ topic, messages: [{ key: order.id, value: JSON.stringify(order) }] }),
    };
  },
};

/** Returns a function that writes the times since this call, and exits. */
function startTimer() {
  const began = performance.now();
  const usageBefore = process.cpuUsage();
  return () => {
    const { user, system } = process.cpuUsage(usageBefore);
    writeFileSync(resultFile, JSON.stringify({ wall: (performance.now() - began) / 1000, cpu: (user + system) / 1e6 }));
    process.exit(0);
  };
}

async function measureHandler({ consume }) {
  let remaining = count;
  let finish;
  await consume(async () => {
    finish ??= startTimer();
    if (waitMs) await sleep(waitMs);
    remaining -= 1;
    if (remaining === 0) finish();
  });
}

async function measureSends({ send }) {
  const orders = Array.from({ length: overlappingSends }, (_, index) => ({ id: `key-${index}`, text: TEXT }));
  const sendAll = () => Promise.all(orders.map(send));
  for (let round = 0; round < WARM_UP_ROUNDS; round++) await sendAll();

  const finish = startTimer();
  for (let sent = 0; sent < count; sent += orders.length) await sendAll();
  finish();
}

// Any other end means that messages are missing.
process.exitCode = 1;

const client = await TOOLS[tool]();
await (overlappingSends ? measureSends(client) : measureHandler(client));
