// node bench/brokers.mjs NAME [--messages N] [--runs N] [--stall-seconds N] [--only mqb,loop] [--direction write] [--profile]
// Measures a broker connector through the adapter bench/brokers/NAME.mjs.
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { here, MQ_BRIDGE, MQB, PYTHON } from "./paths.mjs";
import { measure, medianBy, routeCommand, start } from "./process.mjs";
import { printProfile, profile } from "./profile.mjs";

/**
 * The default export of an adapter. `name` is a unique queue, topic or stream name.
 * @typedef {object} Adapter
 * @property {number} messages  Default message count. One transfer should take about three seconds.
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

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    messages: { type: "string" },
    runs: { type: "string", default: "3" },
    "stall-seconds": { type: "string", default: "8" },
    only: { type: "string", default: "mqb,loop,mq-bridge" },
    direction: { type: "string" },
    profile: { type: "boolean" },
    json: { type: "boolean" },
    // Internal: runs the plain loop in a child process, so that every contender pays for its startup.
    loop: { type: "string" },
  },
});
const [broker, ...loopArguments] = positionals;
const brokers = fs.readdirSync(here("brokers")).map((file) => file.replace(".mjs", ""));
if (!brokers.includes(broker)) {
  console.error(`usage: node bench/brokers.mjs ${brokers.join("|")} [--messages N] [--runs N] [--stall-seconds N]`);
  process.exit(2);
}
/** @type {Adapter} */
const adapter = (await import(`./brokers/${broker}.mjs`)).default;
const total = Number(flags.messages ?? adapter.messages);

if (flags.loop) await runLoop(flags.loop, ...loopArguments);
else await main();

async function main() {
  const folder = fs.mkdtempSync(join(tmpdir(), "mqb-bench-"));
  process.on("exit", () => fs.rmSync(folder, { recursive: true, force: true }));
  const [source, sink, pipe] = ["in.jsonl", "out.jsonl", "stalled.pipe"].map((name) => join(folder, name));
  const lines = Buffer.alloc(total * LINE_BYTES);
  for (let id = 0; id < total; id++) lines.latin1Write(lineOf(id), id * LINE_BYTES);
  fs.writeFileSync(source, lines);

  const contenders = flags.only.split(",").filter((name) => name !== "mq-bridge" || fs.existsSync(PYTHON));
  const directions = flags.direction === "write" ? ["write"] : ["write", "read"];
  const transfer = { write: (command) => write(command, source), read: (command) => read(command, sink) };
  const samples = new Map(contenders.map((contender) => [contender, { write: [], read: [] }]));
  for (let run = 0; run < Number(flags.runs); run++) {
    for (const [contender, lists] of samples) {
      await withDestination(async (destination) => {
        for (const direction of directions) {
          const command = (path) => commandLine(contender, direction, destination, path);
          lists[direction].push(await transfer[direction](command));
        }
      }).catch((error) => {
        if (contender !== "mq-bridge") throw error;
        console.error(error.message);
        samples.delete(contender);
      });
    }
  }

  const result = { messages: total };
  for (const direction of directions) {
    const tools = [...samples].map(([tool, lists]) => ({ tool, ...medianBy("wall", lists[direction]) }));
    result[direction] = { tools };
  }
  if (flags.profile) {
    await withDestination(async (destination) => {
      for (const direction of directions) {
        result[direction].profile = await profile((mqb) =>
          transfer[direction]((path) => commandLine("mqb", direction, destination, path, mqb)),
        );
      }
    });
  }
  if (Number(flags["stall-seconds"]) > 0) result.stalledRss = await withDestination((to) => stall(to, source, pipe));
  if (flags.json) console.log(JSON.stringify(result));
  else print(result, directions);
}

function print(result, directions) {
  const mebibytes = (bytes) => Math.round(bytes / 2 ** 20);
  for (const direction of directions) {
    console.log(`${broker} ${direction}: ${total} messages of ${LINE_BYTES - 1} bytes, median of ${flags.runs}`);
    const { tools, profile: entries = [] } = result[direction];
    for (const { tool, wall, cpu, rss } of tools) {
      console.log(`  ${tool.padEnd(10)} ${wall.toFixed(2)} s, CPU ${cpu.toFixed(2)} s, ${mebibytes(rss)} MiB`);
    }
    printProfile(entries);
  }
  if (result.stalledRss) console.log(`Peak memory with a stalled sink: ${mebibytes(result.stalledRss)} MiB`);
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

function write(command, source) {
  return measure(command(source));
}

/** Reads everything back and verifies it. The clock stops at the last byte: a drain would add its idle timeout. */
async function read(command, sink) {
  fs.writeFileSync(sink, "");
  const argv = command(sink);
  const reader = start(argv);
  while (fs.statSync(sink).size < total * LINE_BYTES) {
    reader.assertRunning();
    await sleep(10);
  }
  const usage = reader.usage();
  await reader.kill(argv.includes("--cpu-prof") ? "SIGTERM" : "SIGKILL");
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
