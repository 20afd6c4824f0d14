// node bench/brokers.mjs NAME [--messages N] [--stall-seconds N] [--only mqb,loop] [--direction write]
// Measures a connector through the adapter bench/brokers/NAME.mjs. See compare.mjs for the other options.
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseFlags, print } from "./compare.mjs";
import { here, MQ_BRIDGE, MQB, scratchFolder } from "./paths.mjs";
import { measure, medianBy, routeCommand, start } from "./process.mjs";
import { profile } from "./profile.mjs";
import { missedTargets } from "./report.mjs";

/**
 * The default export of an adapter. `name` is a unique queue, topic or stream name.
 * @typedef {object} Adapter
 * @property {number} messages  Default message count. One transfer should take mqb at least ten times as long as its startup.
 * @property {(name: string) => Promise<{ input: object, output: object }>} create  Creates an empty destination that
 *   retains messages until they are read. Returns endpoint configurations that both mqb and mq-bridge accept.
 * @property {(name: string) => Promise<void>} remove
 * @property {(name: string, batches: Iterable<Buffer[]>) => Promise<void>} write  The plain loop: connects, publishes
 *   each batch with the connector's guarantees, and disconnects.
 * @property {(name: string, store: (payloads: Buffer[]) => void) => Promise<void>} read  The plain loop: passes
 *   payloads to `store` and then acknowledges them, until the process is killed.
 */

const BATCH_SIZE = 1024;
const LINE_BYTES = 200;
const NEWLINE = Buffer.from("\n");

const flags = parseFlags({
  messages: { type: "string" },
  "stall-seconds": { type: "string", default: "4" },
  only: { type: "string", default: "mqb,loop,mq-bridge" },
  direction: { type: "string" },
  // Internal: runs the plain loop in a child process, so that every contender pays for its startup.
  loop: { type: "string" },
});
const [broker, ...loopArguments] = flags.positionals;
const brokers = fs.readdirSync(here("brokers")).map((file) => file.replace(".mjs", ""));
if (!brokers.includes(broker)) {
  console.error(`usage: node bench/brokers.mjs ${brokers.join("|")}`);
  process.exit(2);
}
/** @type {Adapter} */
const adapter = (await import(`./brokers/${broker}.mjs`)).default;
const total = Number(flags.messages ?? adapter.messages);

if (flags.loop) await runLoop(flags.loop, ...loopArguments);
else await main();

async function main() {
  const folder = scratchFolder();
  const [source, single, sink, pipe] = ["in", "single", "out", "pipe"].map((name) => join(folder, name));
  const lines = Buffer.alloc(total * LINE_BYTES);
  for (let id = 0; id < total; id++) lines.write(lineOf(id), id * LINE_BYTES);
  fs.writeFileSync(source, lines);
  fs.writeFileSync(single, lineOf(0));

  const directions = flags.direction === "write" ? ["write"] : ["write", "read"];
  const transfer = (contender, direction, destination, mqb) =>
    direction === "write"
      ? measure(commandLine(contender, direction, destination, source, mqb))
      : read(commandLine(contender, direction, destination, sink, mqb), sink);
  const samples = new Map(flags.only.split(",").map((contender) => [contender, { write: [], read: [] }]));
  const startups = [];
  for (let run = 0; run < flags.runs; run++) {
    for (const [contender, lists] of samples) {
      await withDestination(async (to) => {
        for (const direction of directions) lists[direction].push(await transfer(contender, direction, to));
      }).catch((error) => {
        if (contender !== "mq-bridge") throw error;
        console.error(`${broker}: omitting mq-bridge: ${error.message}`);
        samples.delete(contender);
      });
    }
    startups.push(await withDestination((to) => measure(commandLine("mqb", "write", to, single))));
  }

  const results = directions.map((direction) => ({
    title: `${broker} ${direction}`,
    count: total,
    target: { tool: "plain loop", ratio: 0.8 },
    startup: medianBy("wall", startups).wall,
    tools: [...samples].map(([contender, lists]) => ({
      tool: contender === "loop" ? "plain loop" : contender,
      ...medianBy("wall", lists[direction]),
    })),
  }));
  if (Number(flags["stall-seconds"]) > 0) {
    results.at(-1).stalledRss = await withDestination((to) => stall(to, source, pipe));
  }
  if (flags.profile || (flags.json && results.some((result) => missedTargets(result).length > 0))) {
    await withDestination(async (to) => {
      for (const [index, direction] of directions.entries()) {
        results[index].profile = await profile((mqb) => transfer("mqb", direction, to, mqb));
      }
    });
  }
  console.error(`${broker}: startup took ${results[0].startup.toFixed(2)} s`);
  print(results, flags);
}

async function withDestination(use) {
  const name = `bench${process.pid}x${Date.now()}`;
  const endpoints = await adapter.create(name);
  try {
    return await use({ name, ...endpoints });
  } finally {
    await adapter.remove(name);
  }
}

/** Reads everything back and verifies it. The clock stops at the last byte: a drain would add its idle timeout. */
async function read(argv, sink) {
  fs.writeFileSync(sink, "");
  const reader = start(argv);
  while (fs.statSync(sink).size < total * LINE_BYTES) {
    reader.assertRunning();
    await sleep(10);
  }
  const usage = reader.usage();
  await reader.stop();
  if (!hasEveryLineOnce(fs.readFileSync(sink))) throw new Error(`${argv.join(" ")} read other lines than were written`);
  return usage;
}

function lineOf(id) {
  return `${`{"id":${id},"note":"`.padEnd(LINE_BYTES - 3, "x")}"}\n`;
}

function hasEveryLineOnce(bytes) {
  const seen = new Uint8Array(total);
  for (let offset = 0; offset < bytes.length; offset += LINE_BYTES) {
    const line = bytes.toString("latin1", offset, offset + LINE_BYTES);
    const id = Number.parseInt(line.slice('{"id":'.length), 10);
    if (seen[id] !== 0 || line !== lineOf(id)) return false;
    seen[id] = 1;
  }
  return !seen.includes(0);
}

/** Runs mqb into a pipe that is never read while the plain loop keeps publishing, and returns its peak memory. */
async function stall(destination, source, pipe) {
  execFileSync("mkfifo", [pipe]);
  const held = fs.openSync(pipe, "r+");
  const [batch] = batchesOf(source);
  const reader = start(commandLine("mqb", "read", destination, pipe));
  function* live() {
    while (reader.seconds() < Number(flags["stall-seconds"])) yield batch;
  }
  try {
    await adapter.write(destination.name, live());
    return reader.usage().rss;
  } finally {
    await reader.kill();
    fs.closeSync(held);
  }
}

function commandLine(contender, direction, { name, input, output }, path, mqb = MQB) {
  if (contender === "loop") return [process.execPath, here("brokers.mjs"), broker, "--loop", direction, name, path];
  const file = { file: { path, format: "raw" } };
  const route = direction === "write" ? { input: file, output, exit_on_empty: true } : { input, output: file };
  return routeCommand(contender === "mqb" ? mqb : MQ_BRIDGE, `${path}.yaml`, name, route);
}

function runLoop(direction, name, path) {
  if (direction === "write") return adapter.write(name, batchesOf(path));
  const file = fs.openSync(path, "a");
  return adapter.read(name, (payloads) => {
    fs.writeSync(file, Buffer.concat(payloads.flatMap((payload) => [payload, NEWLINE])));
  });
}

/** Reads the file one batch at a time, as mqb does. */
function* batchesOf(path) {
  const file = fs.openSync(path);
  for (;;) {
    const bytes = Buffer.allocUnsafe(BATCH_SIZE * LINE_BYTES);
    const length = fs.readSync(file, bytes) / LINE_BYTES;
    if (length === 0) return fs.closeSync(file);
    yield Array.from({ length }, (_, index) => bytes.subarray(index * LINE_BYTES, (index + 1) * LINE_BYTES - 1));
  }
}
