// node bench/brokers.mjs NAME [--messages N] [--runs N] [--stall-seconds N]
// Measures a broker connector through the adapter bench/brokers/NAME.mjs.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { CLI, here, PYTHON } from "./paths.mjs";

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
const TRANSFER_TIMEOUT_MS = 60_000;
const NEWLINE = Buffer.from("\n");

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    messages: { type: "string" },
    runs: { type: "string", default: "3" },
    "stall-seconds": { type: "string", default: "8" },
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
  const source = join(folder, "in.jsonl");
  const line = (id) => `${`{"id":${id},"note":"`.padEnd(LINE_BYTES - 3, "x")}"}\n`;
  fs.writeFileSync(source, Array.from({ length: total }, (_, id) => line(id)).join(""));

  const samples = { mqb: [], loop: [], "mq-bridge": [] };
  let peerFailure = fs.existsSync(PYTHON) ? undefined : "not installed (bench/peers/install.sh)";
  for (let run = 0; run < Number(flags.runs); run++) {
    const measure = async (contender) =>
      samples[contender].push(
        await withDestination((to) => roundTrip(contender, to, source, join(folder, "out.jsonl"))),
      );
    await measure("mqb");
    await measure("loop");
    if (!peerFailure) await measure("mq-bridge").catch((error) => (peerFailure = error.message));
  }

  const rates = (direction) =>
    Object.fromEntries(
      Object.entries(samples).map(([name, list]) => [name, median(list.map((one) => Math.round(one[direction])))]),
    );
  const { peakMiB: stalledMiB } = await withDestination((to) => stall(to, source, join(folder, "stalled.pipe")));
  const result = { write: rates("write"), read: rates("read") };
  if (peerFailure) console.error(`mq-bridge: ${peerFailure}`);
  if (flags.json) return console.log(JSON.stringify({ ...result, stalledMiB }));
  console.log(`${broker}: ${total} messages of ${LINE_BYTES - 1} bytes, messages/s, median of ${flags.runs}`);
  console.table(result);
  console.log(`Peak memory with a stalled sink: ${stalledMiB} MiB`);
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

/** Writes the file to the broker, reads it back, verifies every line, and returns both rates. */
async function roundTrip(contender, destination, source, sink) {
  const writer = start(contender, "write", destination, source);
  if ((await writer.exited)[0] !== 0) throw writer.failure();
  const write = total / writer.seconds();

  // The clock stops at the last byte: a drain would add its idle timeout.
  fs.writeFileSync(sink, "");
  const reader = start(contender, "read", destination, sink);
  while (fs.statSync(sink).size < total * LINE_BYTES) {
    if (!reader.running()) throw reader.failure();
    await sleep(10);
  }
  const read = total / reader.seconds();
  await reader.kill();

  const sorted = (path) => fs.readFileSync(path, "latin1").split("\n").sort().join("\n");
  if (sorted(sink) !== sorted(source)) throw new Error(`${contender}: the lines read differ from the lines written`);
  return { write, read };
}

/** Runs mqb into a pipe that is never read while the plain loop keeps publishing. */
async function stall(destination, source, pipe) {
  execFileSync("mkfifo", [pipe]);
  const held = fs.openSync(pipe, "r+");
  const reader = start("mqb", "read", destination, pipe);
  const [batch] = batchesOf(source);
  function* live() {
    while (reader.seconds() < Number(flags["stall-seconds"])) yield batch;
  }
  try {
    await adapter.write(destination.name, live());
    if (!reader.running()) throw reader.failure();
    const status = fs.readFileSync(`/proc/${reader.pid}/status`, "utf8");
    return { peakMiB: Math.round(Number(/^VmHWM:\s+(\d+) kB/m.exec(status)[1]) / 1024) };
  } finally {
    await reader.kill();
    fs.closeSync(held);
  }
}

function start(contender, direction, destination, path) {
  const [program, ...args] = commandLine(contender, direction, destination, path);
  const began = performance.now();
  const child = spawn(program, args, { timeout: TRANSFER_TIMEOUT_MS, killSignal: "SIGKILL" });
  const exited = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => (output = (output + text).slice(-2000)));
  return {
    pid: child.pid,
    exited,
    seconds: () => (performance.now() - began) / 1000,
    running: () => child.exitCode === null && child.signalCode === null,
    failure: () => new Error(`${contender} ${direction} exited with ${child.exitCode ?? child.signalCode}\n${output}`),
    kill() {
      child.kill("SIGKILL");
      return exited;
    },
  };
}

function commandLine(contender, direction, { name, input, output }, path) {
  if (contender === "loop") return [process.execPath, here("brokers.mjs"), broker, "--loop", direction, name, path];
  const file = { file: { path, format: "raw" } };
  const route = direction === "write" ? { input: file, output, exit_on_empty: true } : { input, output: file };
  const config = `${path}.yaml`;
  fs.writeFileSync(config, JSON.stringify(contender === "mqb" ? { routes: { [name]: route } } : { [name]: route }));
  return contender === "mqb"
    ? [process.execPath, CLI, "--config", config, "--no-ui", "--no-metrics"]
    : [PYTHON, here("peers/mq_bridge_route.py"), config, name];
}

function runLoop(direction, name, path) {
  if (direction === "write") return adapter.write(name, batchesOf(path));
  const file = fs.openSync(path, "a");
  return adapter.read(name, (payloads) => {
    fs.writeSync(file, Buffer.concat(payloads.flatMap((payload) => [payload, NEWLINE])));
  });
}

function* batchesOf(path) {
  const bytes = fs.readFileSync(path);
  for (let offset = 0; offset < bytes.length; ) {
    const batch = [];
    for (; batch.length < BATCH_SIZE && offset < bytes.length; offset += LINE_BYTES) {
      batch.push(bytes.subarray(offset, offset + LINE_BYTES - 1));
    }
    yield batch;
  }
}

function median(numbers) {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1];
}
