// node bench/totals.mjs [--messages N] [--runs N] [--match TITLE]: the cost of `window` and `aggregate`.
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { batchOf, Message, systemClock } from "../packages/core/dist/plugin.js";
import { fakeContext } from "../packages/testkit/dist/index.js";
import postgres from "../plugins/postgres/dist/index.js";
import sqlite from "../plugins/sqlite/dist/index.js";
import windowPlugin from "../plugins/window/dist/index.js";
import adapter, { kafka } from "./brokers/kafka.mjs";
import { parseFlags } from "./compare.mjs";
import { MQB, scratchFolder } from "./paths.mjs";
import { withClient } from "./postgres.mjs";
import { measure, medianBy, routeCommand } from "./process.mjs";

const KEYS = 1000;
const MINUTE = 60_000;
const DAY_MINUTES = 1440;
const START = Date.UTC(2026, 0, 1);
const WINDOW = { every: "1m", time: "at", key: "sensor", fields: { n: "count", total: "sum(reading)" } };
/** Each calls `use` with the URL of an empty database. */
const STORES = {
  SQLite: (use) => use(`sqlite:${join(newFolder(), "windows.db")}`),
  PostgreSQL: (use) => withClient((url) => use(url)),
};

const flags = parseFlags({ messages: { type: "string", default: "3000000" } });
const scratch = scratchFolder();
const newFolder = () => mkdtempSync(join(scratch, "run-"));

function reading(index, time) {
  const fields = { sensor: `sensor-${(index * 7) % KEYS}`, reading: ((index * 37) % 10_000) / 100, unit: "celsius" };
  return JSON.stringify({ id: index, at: new Date(time).toISOString(), ...fields });
}

async function median(run) {
  const samples = [];
  for (let round = 0; round < flags.runs; round++) samples.push(await run());
  return medianBy("wall", samples);
}

/** Drains a route in a new folder, and returns its usage and the lines of `out.jsonl`. */
async function drain(route, files = {}) {
  const cwd = newFolder();
  for (const [name, content] of Object.entries(files)) writeFileSync(join(cwd, name), content);
  const settings = { ...route, to: "out.jsonl", dead_letter: "late.jsonl", exit_on_empty: true };
  const usage = await measure(routeCommand(MQB, join(cwd, "mqb.yaml"), "totals", settings), { cwd });
  return { ...usage, lines: readFileSync(join(cwd, "out.jsonl"), "utf8").trim().split("\n") };
}

/** Each of the sensors sends once a second. The time includes the start of the process, and sending the rows. */
async function fromKafka() {
  const count = Number(flags.messages);
  const topic = `bench-${randomUUID()}`;
  const { input } = await adapter.create(topic);
  const producer = kafka.producer();
  await producer.connect();
  for (let sent = 0; sent < count; sent += KEYS) {
    const messageAt = (_, n) => ({ partition: n % 3, value: reading(sent + n, START + sent + n) });
    await producer.send({ topic, messages: Array.from({ length: Math.min(KEYS, count - sent) }, messageAt) });
  }
  await producer.disconnect();

  for (const [name, withStore] of Object.entries(STORES)) {
    const { wall, rss } = await median(() =>
      withStore(async (store) => {
        const from = `kafka://${input.kafka.url}/${topic}?group_id=${randomUUID()}`;
        const result = await drain({ from, steps: [{ window: { ...WINDOW, store } }] });
        const counted = result.lines.reduce((sum, line) => sum + JSON.parse(line).n, 0);
        if (counted !== count) throw new Error(`window counted ${counted} of ${count} messages`);
        return result;
      }),
    );
    const rate = Math.round(count / wall).toLocaleString("en-US");
    console.log(`Kafka, ${name}: ${rate} messages/s (target 100,000), ${Math.round(rss / 1024 ** 2)} MiB (target 250)`);
  }
  await adapter.remove(topic);
}

/** Runs a route on a clock that jumps. `minute(n)` passes n batches of all keys, and returns the milliseconds per batch. */
async function simulatedRoute(store) {
  let skipped = 0;
  const clock = { ...systemClock, now: () => START + skipped, monotonic: () => systemClock.monotonic() + skipped };
  const context = fakeContext({ clock, plugins: [sqlite, postgres] });
  const probe = { measure: async () => ({ messages: 0 }), close: async () => {} };
  let acked = 0;
  let sent = 0;
  let batch;
  const source = { receive: async () => ({ batch, commit: async () => void acked++ }), close: async () => {} };
  const settings = { ...WINDOW, grace: "30s", keep: "24h", store };
  const { input } = windowPlugin.middlewares.window;
  const step = await input(source, settings, { ...context, openBacklog: async () => probe });

  return {
    async minute(batches) {
      batch = batchOf(Array.from({ length: KEYS }, (_, index) => new Message(reading(index, clock.now()))));
      const [began, first] = [performance.now(), acked];
      for (let n = 1; n <= batches; n++) {
        while (acked < first + n) {
          const delivery = await step.receive(KEYS, context.signal);
          sent += delivery.batch.length;
          await delivery.commit();
        }
        skipped += MINUTE / batches;
      }
      return (performance.now() - began) / batches;
    },
    sent: () => sent,
    close: () => step.close(),
  };
}

/** After a day, the table has 1.44 million rows, and each minute also sends and deletes a thousand. */
async function afterADay() {
  for (const [name, withStore] of Object.entries(STORES)) {
    const firstMinute = () =>
      withStore(async (store) => {
        const route = await simulatedRoute(store);
        const wall = await route.minute(60);
        await route.close();
        return { wall };
      });
    // The compiler needs a warm-up.
    await firstMinute();

    await withStore(async (store) => {
      const route = await simulatedRoute(store);
      for (let minute = 0; minute < DAY_MINUTES + 5; minute++) await route.minute(4);
      if (route.sent() < DAY_MINUTES * KEYS) throw new Error(`window sent only ${route.sent()} rows`);
      const late = await median(async () => ({ wall: await route.minute(60) }));
      await route.close();

      const first = await median(firstMinute);
      const times = `${first.wall.toFixed(1)} ms in the first minute, ${late.wall.toFixed(1)} ms after a day`;
      console.log(`A batch, ${name}: ${times}, ratio ${(late.wall / first.wall).toFixed(2)} (target 1.5)`);
    });
  }
}

async function manyKeys() {
  const aggregate = { key: ["k"], into: "s", fields: { n: "count", t: "sum(x)" } };
  const results = [];
  for (const count of [100_000, 1_000_000]) {
    const input = Array.from({ length: count }, (_, index) => `{"k":"customer-${index}","x":${index % 100}}\n`).join(
      "",
    );
    const result = await median(() => drain({ from: "in.jsonl", steps: [{ aggregate }] }, { "in.jsonl": input }));
    if (result.lines.length !== count) throw new Error(`aggregate wrote ${result.lines.length} of ${count} messages`);
    console.log(`aggregate, ${count} keys: ${result.wall.toFixed(2)} s, ${Math.round(result.rss / 1024 ** 2)} MiB`);
    results.push(result.wall);
  }
  console.log(`aggregate: ratio ${(results[1] / results[0]).toFixed(1)} (target 12)`);
}

for (const [title, run] of Object.entries({ Kafka: fromKafka, day: afterADay, aggregate: manyKeys }))
  if (flags.match.test(title)) await run();
