// node bench/handler.mjs [--messages N] [--rounds N]: a service on Kafka, written with mqb and with kafkajs.
// See compare.mjs for the other options.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import adapter, { kafka } from "./brokers/kafka.mjs";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, scratchFolder } from "./paths.mjs";
import { measure } from "./process.mjs";

const BATCH_SIZE = 1024;
const KEYS = 1000;
const OVERLAPPING_SENDS = 500;
const PAYLOAD = Buffer.from(JSON.stringify({ text: "x".repeat(188) }));

const flags = parseFlags({
  messages: { type: "string", default: "2000000" },
  rounds: { type: "string", default: "40" },
});
const messages = Number(flags.messages);
const resultFile = join(scratchFolder(), "result.json");

/** `kafkajsCount` shortens a run that would take minutes. Its times are then scaled to `count`. */
const JOBS = [
  { title: "Kafka → empty handler", ratio: 1, count: messages },
  {
    title: "Kafka → handler that waits 5 ms",
    ratio: 10,
    count: Math.min(messages, 60_000),
    kafkajsCount: Math.min(messages, 3000),
    waitMs: 5,
  },
  {
    title: `${OVERLAPPING_SENDS} overlapping sends → Kafka`,
    ratio: 1,
    count: Number(flags.rounds) * OVERLAPPING_SENDS,
    overlappingSends: OVERLAPPING_SENDS,
  },
];

async function fill(topic, count) {
  const producer = kafka.producer();
  await producer.connect();
  for (let sent = 0; sent < count; sent += BATCH_SIZE) {
    const length = Math.min(BATCH_SIZE, count - sent);
    const records = Array.from({ length }, (_, index) => ({ key: `key-${(sent + index) % KEYS}`, value: PAYLOAD }));
    await producer.send({ topic, messages: records });
  }
  await producer.disconnect();
}

async function runJob({ title, ratio, count, kafkajsCount = count, ...work }) {
  const topic = `bench-${randomUUID()}`;
  const { input } = await adapter.create(topic);

  // `compare` passes the command line of the CLI. Only its options for Node.js apply to a library.
  const run = (tool, toolCount) => async (cli) => {
    const job = { ...work, tool, url: input.kafka.url, topic, count: toolCount, resultFile };
    const { rss } = await measure([...cli.slice(0, -1), here("handler-consumer.mjs"), JSON.stringify(job)]);
    const { wall, cpu } = JSON.parse(readFileSync(resultFile, "utf8"));
    const scale = count / toolCount;
    return { wall: wall * scale, cpu: cpu * scale, rss };
  };

  try {
    if (!work.overlappingSends) await fill(topic, count);
    const tools = { mqb: run("mqb", count), kafkajs: run("kafkajs", kafkajsCount) };
    return await compare({ title, count, target: { tool: "kafkajs", ratio, mebibytes: 250 }, tools }, flags);
  } finally {
    await adapter.remove(topic);
  }
}

const comparisons = [];
for (const job of JOBS.filter(({ title }) => flags.match.test(title))) comparisons.push(await runJob(job));
print(comparisons, flags);
