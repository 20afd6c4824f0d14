// Replays runs that were recorded with mq-bridge. Deliberate differences are in docs/compatibility.md.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import file from "@mqb/file";
import { Message } from "@mqb/sdk";
import { type CollectingPublisher, FaultProxy, TempDir } from "@mqb/testkit";
import type { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const AUTH_URL = process.env["MQB_TEST_REDIS_AUTH_URL"] ?? "redis://:test-password@127.0.0.1:26380";
const POLL = { timeout: 30_000 };
const admin = await adminClient(REDIS_URL);
const authAdmin = await adminClient(AUTH_URL);

interface Operation {
  readonly op: string;
  readonly as?: string;
  readonly args: [command: string, ...args: string[]];
  readonly stream: string;
  readonly n: number;
}

interface Group {
  pending: number;
  consumers: { name: string; pending: number }[];
}

interface Vector {
  name: string;
  config: { input: Record<string, object>; output: Record<string, object>; startup_timeout_ms?: number };
  input: string;
  before: Operation[];
  during: Operation[];
  after: Operation[];
  exitCode: number;
  results: {
    commands?: string[];
    entries?: { fields: [name: string, value: unknown][] }[];
    groups?: { groups: Group[] };
    keys?: string[];
  };
  lines: { message_id: string; payload: string }[];
}

/** Adjusts a recording to mqb's deliberate differences, and to the plugins that this package can load. */
type Adjustment = (vector: Vector, sink: CollectingPublisher) => void;

/** `mq_bridge.message_id` is written too, because the documentation names that field. */
const addDocumentedId: Adjustment = ({ results }) => {
  results.commands &&= results.commands.map((one) =>
    one.replace(/"mqb_message_id" ("\w+")/, '$& "mq_bridge.message_id" $1'),
  );
  for (const { fields } of results.entries ?? []) fields.splice(2, 0, ["mq_bridge.message_id", fields[1]![1]]);
};

const ADJUSTMENTS: Record<string, Adjustment> = {
  506: addDocumentedId,
  507: addDocumentedId,
  509: addDocumentedId,
  513({ results }) {
    // A new group starts at the oldest entry, and gets a counter by which trimmed entries are noticed.
    results.commands = results
      .commands!.filter((one) => !one.startsWith('"XLEN"'))
      .map((one) => one.replace('"$"', '"0"'));
    Object.assign(results.groups!.groups[0]!, { entries_read: 0 });
  },
  514({ results }) {
    // A subscriber reads after the id of the newest entry instead of `$`, so that a reconnect skips nothing.
    results.commands = results.commands!.filter((one) => !one.endsWith('"$"'));
  },
  515({ config }) {
    // `MQB_SOURCE_METADATA` is deprecated and not read; the endpoint option replaces it.
    Object.assign(config.input["redis_streams"]!, { source_metadata: true });
    // The test renders the template of the `static` output, which belongs to another plugin.
    config.output = { collect: {} };
  },
  517({ results }) {
    // An existing group is not created again: XGROUP CREATE fails on a full server or without permission.
    results.commands = results.commands!.filter((one) => !one.startsWith('"XGROUP"'));
  },
  518({ results, lines }) {
    // The consumer's own pending entries are redelivered at startup, which preserves the order.
    lines.push({ message_id: "<UUID7>", payload: "mine" });
    Object.assign(results.groups!.groups[0]!, { pending: 0, consumers: [{ name: "me", pending: 0 }] });
  },
  521({ config }) {
    config.startup_timeout_ms = 500;
  },
  522({ config }) {
    config.startup_timeout_ms = 2000;
  },
  525({ config, results }, sink) {
    // A consumer with a generated name is deleted when it closes, because the name is never used again.
    results.groups!.groups[0]!.consumers = [];
    // Replaces the `response` output of another plugin.
    config.output = { collect: {} };
    sink.replyWith((message) => new Message(message.payload, message.metadata));
  },
  546({ config }, sink) {
    // Replaces the `random_panic` middleware of another plugin: the second send fails.
    config.output = { collect: {} };
    let sends = 0;
    sink.failWhen(() => (++sends === 2 ? new Error("injected timeout") : undefined));
  },
};

/** The cause of each recorded startup failure. */
const FAILURES: Record<string, RegExp> = { 519: /WRONGTYPE/, 521: /ECONNREFUSED/, 522: /WRONGPASS/ };

function parseLines<T>(text: string): T[] {
  return text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
}

function pairs<T>(flat: T[]): [T, T][] {
  return flat.flatMap((one, i): [T, T][] => (i % 2 === 0 ? [[one, flat[i + 1]!]] : []));
}

/** Masks generated values and orders the options of a read, whose order has no meaning. */
function normalize(command: string): string {
  return command
    .replace(/mq-bridge-[0-9a-f]{32}/, "mq-bridge-<HEX-UUID7>")
    .replace(/("COUNT" "\d+") ("BLOCK" "\d+")/, "$2 $1")
    .replace(/("mqb_message_id" "\w+")(.*)( "mq_bridge.message_id" "\w+")/, "$1$3$2")
    .replace(/"\d+-\d+"$/, "<STREAMIDS>");
}

async function describeEntries(client: Redis, stream: string): Promise<object[]> {
  const rank = (name: string) => Number(!/^(?:payload|mqb_message_id|mq_bridge\.message_id)$/.test(name));
  return (await client.xrange(stream, "-", "+")).map(([, fields]) => ({
    fields: pairs(fields)
      .sort(([a], [b]) => rank(a) - rank(b))
      .map(([name, value]) => [name, name === "payload" ? { b64: btoa(value) } : value]),
  }));
}

async function describeGroups(stream: string): Promise<object> {
  const info = async (...args: string[]) =>
    ((await admin.call("XINFO", args)) as string[][]).map((one) => Object.fromEntries(pairs(one)));
  const groups = (await info("GROUPS", stream)).map(async (group) => ({
    name: group["name"],
    pending: group["pending"],
    entries_read: group["entries-read"],
    lag: group["lag"],
    last_is_end: null,
    consumers: (await info("CONSUMERS", stream, group["name"]!)).map(({ name, pending }) => ({ name, pending })),
  }));
  return { length: await admin.xlen(stream), groups: await Promise.all(groups) };
}

const recorded = parseLines<Vector>(readFileSync(new URL("vectors/runs.jsonl", import.meta.url), "utf8"));

it.each(recorded.map((one) => [one.name, one] as const))("%s", async (name, original) => {
  const id = name.slice(0, 3);
  const prefix = uniqueName();
  const server = new URL(REDIS_URL);
  const auth = new URL(AUTH_URL);
  await using dir = await TempDir.create();
  await using proxy = await FaultProxy.to({ host: server.hostname, port: Number(server.port) });
  if (id === "521") await proxy.refuse();
  const vector = JSON.parse(
    JSON.stringify(original)
      .replace(/\b[vs]5\d\d|(?<=")r(?=")/g, `${prefix}$&`)
      .replace("127.0.0.1:26380", auth.host)
      .replace(/@REDIS@|127\.0\.0\.1:19995/, `127.0.0.1:${proxy.address.port}`)
      .replace("s3cret", auth.password)
      .replace(/(?<="path":)"(\w+\.jsonl)"/g, (_, path: string) => JSON.stringify(join(dir.path, path))),
  ) as Vector;
  onTestFinished(async () => {
    for (const client of [admin, authAdmin]) for (const key of await client.keys(`${prefix}*`)) await client.del(key);
  });
  const { bridge, sink } = testBridge(file);
  ADJUSTMENTS[id]?.(vector, sink);
  await dir.write("input.jsonl", vector.input);
  const route = bridge.route(`${prefix}r`, { reconnect_interval_ms: 20, ...(vector.config as object) } as never);
  const { results } = vector;
  const commands: string[] = [];

  async function monitor(): Promise<void> {
    const client = await admin.monitor();
    onTestFinished(() => client.disconnect());
    client.on("monitor", (_time: string, [command, ...args]: string[]) => {
      const text = [command!.toUpperCase(), ...args].map((one) => `"${one}"`).join(" ");
      if (text.includes(prefix)) commands.push(normalize(text));
    });
  }

  async function expectCommands(): Promise<void> {
    await admin.echo(prefix);
    await expect.poll(() => commands, POLL).toContain(`"ECHO" "${prefix}"`);
    const writes = (all: string[]) => all.filter((one) => one.startsWith('"XADD"'));
    // A reader also inspects its group and pending entries, and the number of reads varies.
    if (vector.input) expect(writes(commands)).toEqual(results.commands);
    else expect(commands).toEqual(expect.arrayContaining(results.commands!));
  }

  async function perform({ op, as, args, stream, n }: Operation, isRunning = false): Promise<void> {
    if (op === "redis.monitor") await monitor();
    else if (op === "redis.monitored") await expectCommands();
    else if (op === "redis.xrange") expect(await describeEntries(admin, stream)).toEqual(results.entries);
    else if (op === "redis.groups") expect(await describeGroups(stream)).toEqual(results.groups);
    else if (op === "redis.cmd" && as === "keys") expect(await admin.keys(`${prefix}*`)).toEqual(results.keys);
    else if (op === "redis.cmd") await admin.call(...args);
    else if (op === "stop") await route.stop();
    // The server is shared, so a restart is replayed as the loss of all connections.
    else if (op === "service") proxy.disconnect();
    else if (op === "wait_lines") {
      await expect.poll(() => route.status().accounting.delivered, POLL).toBeGreaterThanOrEqual(n);
      // An ack that is in transit when the connection is lost causes a redelivery.
      const pending = async () => (await admin.xpending(`${prefix}v527`, `mq-bridge-${prefix}v527`))[0];
      if (id === "527") await expect.poll(pending, POLL).toBe(0);
    } else if (op !== "sleep") throw new Error(`unknown operation ${op}`);
    // The recording slept until the route had sent a blocking read, or had answered a message.
    else if (isRunning && results.commands) await expect.poll(() => commands.join(), POLL).toContain('"BLOCK"');
    else if (isRunning && id === "525") await sink.collected(1);
  }

  for (const operation of vector.before) await perform(operation);
  const startError = await route.start().then(
    () => undefined,
    (error: unknown) => error,
  );
  expect(inspect(startError, { depth: 5 })).toMatch(vector.exitCode === 0 ? /^undefined$/ : FAILURES[id]!);
  for (const operation of vector.during) await perform(operation, true);
  if (!startError) expect((await route.done).outcome).toBe(vector.during.length > 0 ? "stopped" : "completed");
  for (const operation of vector.after) await perform(operation);

  const expected = vector.lines.map(({ payload }) => payload);
  if (id === "515") {
    const render = (message: Message) => {
      const value = (key: string) => `${key}=${message.metadata.get(`mqb.src.${key}`) ?? ""}`;
      return JSON.stringify(`${message.text()} | ${value("redis_stream_id")} | ${value("redis_stream")}`);
    };
    expect(sink.messages.map(render)).toEqual(expected);
  } else if (id === "546") {
    expect(sink.sends).toHaveLength(4);
    expect(sink.messages.map((message) => message.text())).toEqual(expected);
  } else {
    const path = join(dir.path, "out.jsonl");
    // The id is derived from the entry instead of generated, because deduplication needs stable ids.
    const lines = expected.map((payload) => ({ message_id: expect.stringMatching(/^[0-9a-f-]{36}$/), payload }));
    expect(parseLines(existsSync(path) ? readFileSync(path, "utf8") : "")).toEqual(lines);
  }
  if (id === "523") expect(await authAdmin.xlen(`${prefix}s523`)).toBe(3);
});
