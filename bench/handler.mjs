// node bench/handler.mjs [--messages N]: Kafka into an empty asynchronous handler, against `eachMessage` of kafkajs.
// See compare.mjs for the other options.
import { randomUUID } from "node:crypto";
import adapter from "./brokers/kafka.mjs";
import { compare, parseFlags, print } from "./compare.mjs";
import { here } from "./paths.mjs";
import { measure } from "./process.mjs";

const BATCH_SIZE = 1024;
const PAYLOAD = Buffer.from(JSON.stringify({ text: "x".repeat(188) }));

const flags = parseFlags({ messages: { type: "string", default: "2000000" } });
const count = Number(flags.messages);
const topic = `bench-${randomUUID()}`;

function* batches() {
  for (let sent = 0; sent < count; sent += BATCH_SIZE) yield Array(Math.min(BATCH_SIZE, count - sent)).fill(PAYLOAD);
}

const { input } = await adapter.create(topic);
try {
  await adapter.write(topic, batches());

  // `compare` passes the command line of the CLI. Only its options for Node.js apply to a library.
  const consume = (tool) => (cli) =>
    measure([...cli.slice(0, -1), here("handler-consumer.mjs"), tool, input.kafka.url, topic, `${count}`]);
  const comparison = {
    title: "Kafka → empty handler",
    count,
    target: { tool: "kafkajs", ratio: 1 },
    tools: { mqb: consume("mqb"), kafkajs: consume("kafkajs") },
  };
  print([await compare(comparison, flags)], flags);
} finally {
  await adapter.remove(topic);
}
