// The process that handler.mjs measures. It exits at the last message, because kafkajs takes seconds to disconnect.
import { randomUUID } from "node:crypto";

const [tool, url, topic, count] = process.argv.slice(2);
const groupId = `bench-${randomUUID()}`;
let remaining = Number(count);

async function handler() {
  remaining -= 1;
  if (remaining === 0) process.exit(0);
}

// Any other end means that messages are missing.
process.exitCode = 1;

if (tool === "mqb") {
  const { createBridge, createRegistry } = await import("../packages/core/dist/index.js");
  const { default: kafka } = await import("../plugins/kafka/dist/index.js");
  const { default: standard } = await import("../plugins/standard/dist/index.js");
  const bridge = createBridge({ registry: createRegistry([kafka, standard]) });
  await bridge.route("bench", { input: { kafka: { url, topic, group_id: groupId } } }, { handler }).start();
} else {
  const { kafka } = await import("./brokers/kafka.mjs");
  const consumer = kafka.consumer({ groupId });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: handler });
}
