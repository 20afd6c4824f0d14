// node bench/latency.mjs [--seconds N]: the time from a producer's call until the bridge has written the message to a
// named pipe, at a fixed rate. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import { openSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import kafka from "./brokers/kafka.mjs";
import nats from "./brokers/nats.mjs";
import { compare, parseFlags, print } from "./compare.mjs";
import { here, MQ_BRIDGE, scratchFolder } from "./paths.mjs";
import { withClient } from "./postgres.mjs";
import { percentile, routeCommand, start } from "./process.mjs";

const MESSAGES_PER_MS = 1;
/** Counted from the first message that arrives. */
const WARM_UP_MS = 2000;
const TIMEOUT_MS = 30_000;
const NOTE = "x".repeat(160);

const flags = parseFlags({ seconds: { type: "string", default: "5" } });
const count = Number(flags.seconds) * 1000 * MESSAGES_PER_MS;
const scratch = scratchFolder();
const pipe = join(scratch, "out.pipe");
const results = [];

/** Each function passes a new source to `use`: its `input`, and `produce`, which publishes batches of message ids. */
const SOURCES = {
  Kafka: (use) => withBroker(kafka, use),
  NATS: (use) => withBroker(nats, use),
  "PostgreSQL CDC": withChangeStream,
};
const LOOPS = { Kafka: "kafka", NATS: "nats" };

for (const [title, withSource] of Object.entries(SOURCES)) {
  if (!flags.match.test(title)) continue;
  const route = (bridge) => (source) => {
    const config = { input: source.input, output: { file: { path: pipe, format: "raw" } } };
    return measureLatency(source, routeCommand(bridge, join(scratch, "route.yaml"), source.name, config));
  };
  const loop = (source) =>
    measureLatency(source, [process.execPath, here("brokers.mjs"), LOOPS[title], "--loop=read", source.name, pipe]);
  const tools = {
    mqb: (mqb) => withSource(route(mqb)),
    ...(LOOPS[title] && { "plain loop": () => withSource(loop) }),
    "mq-bridge": () => withSource(route(MQ_BRIDGE)),
  };
  results.push(await compare({ title: `${title} latency`, count, target: { p99: 10 }, rankBy: "p99", tools }, flags));
}
print(results, flags);

/** The producer does not wait for the bridge, so a stall delays every message that is sent during it. */
async function measureLatency({ produce }, argv) {
  rmSync(pipe, { force: true });
  execFileSync("mkfifo", [pipe]);
  const output = new Socket({ fd: openSync(pipe, "r+"), writable: false });
  const sentAt = [];
  const latencies = new Map();
  let warmAt = Number.POSITIVE_INFINITY;
  let firstMeasured = Number.POSITIVE_INFINITY;
  let before;
  createInterface(output).on("line", (line) => {
    const now = performance.now();
    const { id } = JSON.parse(line);
    warmAt = Math.min(warmAt, now + WARM_UP_MS);
    if (id >= firstMeasured && id < firstMeasured + count && !latencies.has(id)) latencies.set(id, now - sentAt[id]);
  });
  const bridge = start(argv);
  async function* paced() {
    const began = performance.now();
    while (latencies.size < count) {
      bridge.assertRunning();
      const now = performance.now();
      if (now - began > TIMEOUT_MS + count / MESSAGES_PER_MS)
        throw new Error(`${argv.join(" ")} delivered ${latencies.size} of ${count} messages`);
      if (now >= warmAt && !before) {
        before = bridge.usage();
        firstMeasured = sentAt.length;
      }
      const ids = [];
      while (sentAt.length < (now - began) * MESSAGES_PER_MS) ids.push(sentAt.push(now) - 1);
      if (ids.length > 0) yield ids;
      else await sleep(1);
    }
  }
  try {
    await produce(paced());
    const { wall, cpu, rss } = bridge.usage();
    const [p50, p99] = [0.5, 0.99].map((fraction) => percentile(fraction, [...latencies.values()]));
    return { wall: wall - before.wall, cpu: cpu - before.cpu, rss, p50, p99 };
  } finally {
    await bridge.stop();
    output.destroy();
  }
}

async function withBroker(adapter, use) {
  const name = `latency${process.pid}x${Date.now()}`;
  const { input } = await adapter.create(name);
  async function* payloads(batches) {
    for await (const ids of batches) yield ids.map((id) => Buffer.from(JSON.stringify({ id, note: NOTE })));
  }
  try {
    return await use({ name, input, produce: (batches) => adapter.write(name, payloads(batches)) });
  } finally {
    await adapter.remove(name);
  }
}

function withChangeStream(use) {
  return withClient(async (url, client) => {
    const name = `latency_${process.pid}`;
    await client.query(`CREATE TABLE t (id int PRIMARY KEY, note text); CREATE PUBLICATION ${name} FOR TABLE t`);
    await client.query("SELECT pg_create_logical_replication_slot($1, 'pgoutput')", [name]);
    async function produce(batches) {
      for await (const ids of batches) await client.query("INSERT INTO t SELECT unnest($1::int[]), $2", [ids, NOTE]);
    }
    return await use({ name, input: { postgres_cdc: { url, publication: name, slot_name: name } }, produce });
  });
}
