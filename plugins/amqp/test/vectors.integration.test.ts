// Replays runs that were recorded with mq-bridge. Deliberate differences are in docs/compatibility.md.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { AMQPMessage } from "@cloudamqp/amqp-client";
import { FaultProxy, TempDir } from "@mqb/testkit";
import { type ConfirmChannel, connect } from "amqplib";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { addressOf, BROKER_URL, createRoute, takeAll, uniqueName, withChannel } from "./broker.ts";

const VECTORS = fileURLToPath(new URL("vectors", import.meta.url));
const POLL = { timeout: 30_000 };

type RecordedHeader = [name: string, tag: string, value: unknown];

interface Operation {
  readonly op: string;
  readonly as?: string;
  readonly queue: string;
  readonly exchange?: string;
  readonly routing_key?: string;
  readonly type: string;
  readonly durable?: boolean;
  readonly arguments?: object;
  readonly body: string | { b64?: string; fill?: string; len?: number };
  readonly properties?: Record<string, unknown>;
  readonly headers?: RecordedHeader[];
  readonly n: number;
}

interface Vector {
  readonly before: Operation[];
  readonly during: Operation[];
  readonly after: Operation[];
  readonly observed: { readonly exit_code: number };
}

interface Topology {
  readonly queues: { name: string; durable: boolean; exclusive: boolean; arguments: object }[];
  readonly exchanges: { name: string; type: string; durable: boolean }[];
}

interface Line {
  message_id: string;
  payload?: string;
  metadata?: Record<string, string>;
}

/** Adjusts the recorded results to mqb's deliberate differences. */
interface Difference {
  readonly succeeds?: true;
  /** Results that are not compared. */
  readonly omit?: readonly string[];
  readonly results?: Record<string, unknown>;
  lines?(lines: Line[]): void;
  messages?(messages: { properties: { message_id?: string; headers: Record<string, unknown> } }[]): void;
}

const DIFFERENCES: Record<string, Difference> = {
  // `amqp_message_id` is restored as the property.
  451: {
    messages(messages) {
      const { properties } = messages.at(-1)!;
      delete properties.headers["amqp_message_id"];
      properties.message_id = "orig";
    },
  },
  // An output does not create an unbound queue in addition to an existing exchange.
  453: { omit: ["topology", "own_queue"] },
  // A missing exchange is created.
  454: { succeeds: true },
  // Existing queues are not redeclared.
  459: { succeeds: true, results: { messages: [expect.anything(), expect.anything(), expect.anything()] } },
  475: {
    succeeds: true,
    results: { queue: { ready: 0, consumers: 0 } },
    lines: (lines) => lines.push({ message_id: "<UUID7>", payload: "x" }),
  },
  462: {
    lines(lines) {
      const line = (payload: string) => lines.find((one) => one.payload === payload)!;
      // No header or property is skipped.
      Object.assign(line("typed headers").metadata!, {
        bytes: "AP+A",
        bin_str: "AP+A",
        dec: "123.45",
        void: "",
        arr: '[["string","a"],["int32","1"]]',
        tab: '{"k":["string","v"]}',
        amqp_header_types: expect.stringContaining('"i64":"int64"'),
      });
      Object.assign(line("all props").metadata!, {
        amqp_content_type: "application/json",
        amqp_content_encoding: "gzip",
        amqp_priority: "3",
        amqp_expiration: "600000",
        amqp_timestamp: "1700000000",
        amqp_type: "ty",
        amqp_user_id: "mqb",
        amqp_app_id: "app",
      });
      // A header does not replace a property.
      const { correlation_id, reply_to, ...others } = line("header vs props").metadata!;
      const renamed = { "amqp_header.correlation_id": correlation_id!, "amqp_header.reply_to": reply_to! };
      line("header vs props").metadata = { ...others, ...renamed, correlation_id: "prop" };
      line("empty id").message_id = "<UUID7>";
    },
  },
  // A reply also carries its id and metadata.
  538: {
    results: {
      messages: [
        expect.objectContaining({
          properties: {
            correlation_id: "c1",
            message_id: expect.any(String),
            headers: { kind: { type: "S", value: "answer" } },
          },
          body: { b64: "ImZpeGVkIg==" },
        }),
      ],
    },
  },
};

const TYPES = {
  t: "boolean",
  b: "int8",
  B: "uint8",
  s: "int16",
  u: "uint16",
  I: "int32",
  i: "uint32",
  l: "int64",
  f: "float",
  d: "double",
  T: "timestamp",
};

function toField(tag: string, value: unknown): unknown {
  if (tag === "A") return (value as [string, unknown][]).map((item) => toField(...item));
  if (tag === "F") return toTable(value as RecordedHeader[]);
  if (tag === "D") return { "!": "decimal", value: { places: (value as number[])[0], digits: (value as number[])[1] } };
  if (tag in TYPES) return { "!": TYPES[tag as keyof typeof TYPES], value };
  return value && typeof value === "object" ? toBytes(value) : value;
}

function toTable(headers: RecordedHeader[]): object {
  return Object.fromEntries(headers.map(([name, tag, value]) => [name, toField(tag, value)]));
}

function toBytes(body: Operation["body"]): Buffer {
  if (typeof body === "string") return Buffer.from(body);
  return body.fill ? Buffer.alloc(body.len!, body.fill) : Buffer.from(body.b64!, "base64");
}

function renameKeys(object: object, rename: (key: string) => string): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [rename(key), value]));
}

function describeMessage({ exchange, routingKey, redelivered, properties, body }: AMQPMessage): object {
  const { headers = {}, ...others } = properties;
  // mq-bridge does not write the `mqb.dlq.*` details.
  const fields = Object.entries(headers)
    .filter(([name]) => !name.startsWith("mqb.dlq."))
    .map(([name, value]) => [name, { type: typeof value === "string" ? "S" : "?", value }]);
  const bytes = Buffer.from((body as Uint8Array | null) ?? []);
  return {
    exchange,
    routing_key: routingKey,
    redelivered,
    properties: {
      ...renameKeys(others, (key) => key.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`)),
      ...(fields.length > 0 && { headers: Object.fromEntries(fields) }),
    },
    body:
      bytes.length > 4096
        ? { len: bytes.length, sha256: createHash("sha256").update(bytes).digest("hex") }
        : { b64: bytes.toString("base64") },
  };
}

/** Turns masks into matchers, and treats an empty header table as none. */
function unmask<T>(value: T): T {
  if (typeof value === "string") return /^<[A-Z0-9]+>$/.test(value) ? expect.any(String) : value;
  if (Array.isArray(value)) return value.map(unmask) as T;
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).filter(
    ([key, one]) => key !== "headers" || Object.keys(one as object).length > 0,
  );
  return Object.fromEntries(entries.map(([key, one]) => [key, unmask(one)])) as T;
}

/** A declaration fails unless it is equivalent to what exists. */
async function expectTopology(channel: ConfirmChannel, { queues, exchanges }: Topology): Promise<void> {
  for (const { name, exclusive, ...options } of queues) {
    if (exclusive) continue;
    await channel.checkQueue(name);
    await channel.assertQueue(name, options);
  }
  for (const { name, type, durable } of exchanges) {
    await channel.checkExchange(name);
    await channel.assertExchange(name, type, { durable });
  }
}

it.each(readdirSync(VECTORS))("%s", async (name) => {
  const prefix = uniqueName();
  const names = new Set<string>();
  const read = (file: string): string => {
    const path = join(VECTORS, name, file);
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    const renamed = text.replace(/(?<=[" =])v\d{3}[\w.]*/g, (match) => {
      names.add(prefix + match);
      return prefix + match;
    });
    return file === "config.yaml" || file === "vector.json"
      ? renamed.replace(/\bsvc\b/g, "mqb").replaceAll("s3cret", "test-password")
      : renamed;
  };
  const difference = DIFFERENCES[name.slice(0, 3)] ?? {};
  const vector = JSON.parse(read("vector.json")) as Vector;
  const expected: Record<string, unknown> = {
    ...unmask(JSON.parse(read("expected.json") || "{}")),
    ...difference.results,
  };
  difference.messages?.(expected["messages"] as never);
  onTestFinished(() =>
    withChannel(async (channel) => {
      for (const one of names) await channel.queueDelete(one).then(() => channel.exchangeDelete(one));
    }),
  );
  await using dir = await TempDir.create();
  await using proxy = await FaultProxy.to(addressOf(BROKER_URL));
  await dir.write("input.jsonl", read("input.jsonl"));
  const connection = await connect(BROKER_URL, { noDelay: true });
  onTestFinished(() => connection.close());
  const channel = await connection.createConfirmChannel();
  const { r } = parse(read("config.yaml").replaceAll("@AMQP@", `127.0.0.1:${proxy.address.port}`));
  const timeouts = { reconnect_interval_ms: 5, ...(name.includes("no-server") && { startup_timeout_ms: 100 }) };
  const { route } = createRoute({ ...r, ...timeouts }, dir.path);
  const linesOf = (text: string): Line[] => text.split("\n").flatMap((line) => (line ? [JSON.parse(line)] : []));
  const output = (file: string): string =>
    existsSync(join(dir.path, file)) ? readFileSync(join(dir.path, file), "utf8") : "";

  async function perform(operation: Operation): Promise<void> {
    const { op, as = "", queue, exchange = "", routing_key: key = "" } = operation;
    if (difference.omit?.includes(as)) return;
    if (op === "amqp.declare")
      await channel.assertQueue(queue, { durable: operation.durable ?? true, arguments: operation.arguments });
    else if (op === "amqp.exchange") await channel.assertExchange(exchange, operation.type);
    else if (op === "amqp.bind") await channel.bindQueue(queue, exchange, key);
    else if (op === "amqp.state") await expectTopology(channel, expected[as] as Topology);
    else if (op === "amqp.get") expect((await takeAll(queue)).map(describeMessage)).toEqual(expected[as]);
    else if (op === "amqp.close_connections") proxy.disconnect();
    else if (op === "stop" || op === "kill") await route.stop();
    else if (op === "wait_lines")
      await expect.poll(() => route.status().accounting.delivered, POLL).toBeGreaterThanOrEqual(operation.n);
    else if (op === "amqp.counts") {
      const counts = () =>
        channel.checkQueue(queue).then((ok) => ({ ready: ok.messageCount, consumers: ok.consumerCount }));
      await expect.poll(counts, POLL).toEqual(expected[as]);
    } else if (op === "amqp.publish") {
      const options = renameKeys(operation.properties ?? {}, (one) =>
        one.replace(/_(.)/, (_, letter: string) => letter.toUpperCase()),
      );
      channel.publish(exchange, key, toBytes(operation.body), {
        ...options,
        headers: toTable(operation.headers ?? []),
      });
      await channel.waitForConfirms();
    } else if (op === "sleep") {
      // The recording waited for the route to settle the messages that were published before.
      const published = vector.before.filter((one) => one.op === "amqp.publish");
      const settled = () => route.status().accounting.delivered + route.status().accounting.replied;
      await expect.poll(settled, POLL).toBeGreaterThanOrEqual(published.length);
      if (route.status().state === "running") await expect.poll(() => route.status().accounting.inFlight, POLL).toBe(0);
    }
  }

  for (const operation of vector.before) await perform(operation);
  const started = await route.start().then(
    () => true,
    () => false,
  );
  for (const operation of vector.during) await perform(operation);
  const failed = !started || (await route.done).outcome === "failed";
  expect(failed).toBe(vector.observed.exit_code === 1 && !difference.succeeds);
  for (const operation of vector.after) await perform(operation);

  const lines = linesOf(read("expected.out.jsonl"));
  difference.lines?.(lines);
  // An ack that is in transit when the connection is lost causes a redelivery.
  const actual = linesOf(output("out.jsonl")).filter(
    (line, i, all) => !name.includes("reconnect") || line.payload !== all[i - 1]?.payload,
  );
  expect(actual).toEqual(unmask(lines));
  expect(output("out.csv")).toBe(read("expected.out.csv"));
});
