// Runs one route once in one tool, and checks what it wrote.
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { MQ_BRIDGE } from "../paths.mjs";
import { measure, routeCommand, start } from "../process.mjs";
import { FILTER } from "./cases.mjs";
import { Digest, traffic } from "./traffic.mjs";

const POLL_INTERVAL_MS = 50;
const PEER_BATCH_SIZE = 1024;

/** Yields the records that a route must write, each with the length of its event's line. */
function* expectedRecords({ expect = (event) => event, keepsLastVersion }, { size, count }) {
  const events = traffic(size, count);
  const written = keepsLastVersion ? new Map(events.map((event) => [event.id, event])).values() : events;
  for (const { id, fields, json } of written) {
    const record = expect({ id, ...fields });
    if (record) yield { record, json };
  }
}

/** Returns the size of a route's output, and its checksums on demand. */
export function expectedOutput(route, load) {
  const expected = { count: 0, bytes: 0, sample: undefined };
  for (const { record, json } of expectedRecords(route, load)) {
    expected.count += 1;
    expected.bytes += route.steps ? 0 : Buffer.byteLength(json) + 1;
    expected.sample ??= record;
  }

  let digest;
  expected.digest = () => {
    if (digest) return digest;
    digest = new Digest(load.count);
    for (const { record } of expectedRecords(route, load)) digest.add(record);
    return digest;
  };
  return expected;
}

/** mq-bridge has no `edit`, so its mapping lists the fields that remain. */
function peerRoute({ steps }, { input }, { output }, { sample }, concurrency) {
  const options = { batch_size: PEER_BATCH_SIZE, concurrency };
  if (!steps) return { input, output, ...options };

  const remaining = Object.fromEntries(Object.keys(sample).map((field) => [field, `$.${field}`]));
  const transform = steps.at(-1).transform ?? { mapping: remaining };
  return {
    input: { ...input, middlewares: [{ filter: FILTER }] },
    output: { ...output, middlewares: [{ transform }] },
    ...options,
  };
}

async function runUntilComplete(argv, cwd, reading, isComplete) {
  const bridge = start(argv, { cwd });
  try {
    await reading.ready?.(bridge);
    const before = reading.ready ? bridge.usage() : { wall: 0, cpu: 0 };
    await reading.send?.();
    while (!(await isComplete())) {
      bridge.assertRunning();
      await sleep(POLL_INTERVAL_MS);
    }
    const { wall, cpu, rss } = bridge.usage();
    return { wall: wall - before.wall, cpu: cpu - before.cpu, rss };
  } finally {
    await bridge.stop();
  }
}

/** In a table, the order of the writes decides which version remains, so only the count can be checked without it. */
async function check(target, { route, load, expected }, keepsOrder) {
  const actual = new Digest(load.count);
  await target.read((record) => actual.add(record));

  const wanted = expected.digest();
  if (actual.count !== wanted.count) throw new Error(`it wrote ${actual.count} records instead of ${wanted.count}`);
  if (route.keepsLastVersion && !keepsOrder) return;
  if (actual.records !== wanted.records) throw new Error("it wrote other records than expected");
  if (keepsOrder && actual.order !== wanted.order) throw new Error("it changed the order of a key's records");
}

/**
 * Returns `{ wall, cpu, rss }`, and throws if the output is wrong.
 * @param job `{ route, load, source, expected }`
 * @param tool `{ bridge, concurrency, needsCheck, keepsOrder }`, where `bridge` is the command line that starts it, and
 *   `needsCheck({ wall, isDrain })` says whether to read the output back.
 */
export async function runRoute(job, { bridge, concurrency, needsCheck, keepsOrder }) {
  const { route, load, source, expected } = job;
  const folder = mkdtempSync(join(load.folder, "run-"));
  const reading = await source.open();
  const target = await route.target({ ...load, folder });
  try {
    const config =
      bridge === MQ_BRIDGE
        ? peerRoute(route, reading, target, expected, concurrency)
        : { from: reading.from, steps: route.steps, to: target.to };
    if (!target.isComplete) config.exit_on_empty = true;
    const argv = routeCommand(bridge, join(folder, "mqb.yaml"), "orders", config);

    const usage = target.isComplete
      ? await runUntilComplete(argv, folder, reading, () => target.isComplete(expected))
      : await measure(argv, { cwd: folder });
    if (needsCheck?.({ ...usage, isDrain: !target.isComplete })) await check(target, job, keepsOrder);
    return usage;
  } finally {
    await Promise.all([target.remove(), reading.close?.()]);
    rmSync(folder, { recursive: true });
  }
}
