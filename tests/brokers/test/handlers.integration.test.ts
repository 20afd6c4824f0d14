import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createBridge, type Message, openReceiver } from "@mqb/bridge";
import { eventually, recordingLogger, runProcess, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Defer, kafka, type Link, nats, redis, sqsFifo } from "./brokers.ts";
import ship from "./fixtures/ship.ts";
import { PLUGINS } from "./routes.ts";

const WAIT = { timeout: 60_000 };
const STATES = ["created", "paid", "shipped"];

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
const record = (key: string | Buffer | null, value: string) => ({
  key: key === null ? null : Buffer.from(key),
  value: Buffer.from(value),
});

/** Cleanups run in reverse order, so a route stops before its topic or queue is deleted. */
const defer: Defer = (cleanup) => onTestFinished(cleanup);

function newBridge() {
  const bridge = createBridge({ plugins: PLUGINS, log: recordingLogger() });
  defer(async () => void (await bridge.stop({ graceMs: 0 })));
  return bridge;
}

async function start({ input }: Link, options: object): Promise<void> {
  const route = { from: input, startup_timeout_ms: 60_000, ...options };
  await newBridge()
    .route("test", route as never)
    .start();
}

/** A handler that throws at the first `paid`, and the messages that have taken effect. */
function failingOnce() {
  const effects: string[] = [];
  let hasFailed = false;
  const handler = (message: Message): void => {
    if (message.text() === "paid" && !hasFailed) {
      hasFailed = true;
      throw new Error("busy");
    }
    effects.push(message.text());
  };
  return { handler, effects };
}

/** `hold` waits until `size` calls have overlapped once, and then briefly, so that a further call would be noticed. */
function overlap(size: number) {
  let running = 0;
  let peak = 0;
  async function hold(): Promise<void> {
    peak = Math.max(peak, ++running);
    await eventually(() => peak >= size, `${size} overlapping calls`, WAIT.timeout);
    await pause(10);
    running -= 1;
  }
  return { hold, peak: () => peak };
}

describe("the source's key", () => {
  it.each([
    ["text", "order-1"],
    ["binary", Buffer.of(0, 255)],
  ])("keeps a %s key of Kafka in order after an exception", async (_, key) => {
    const topic = await kafka.open(defer);
    await topic.write(STATES.map((state) => record(key, state)));
    const { handler, effects } = failingOnce();

    await start(topic, { handler });
    await expect.poll(() => effects, WAIT).toHaveLength(STATES.length);
    expect(effects).toEqual(STATES);
  });

  it.each([1, 4])("keeps a FIFO group of SQS in order after an exception, with concurrency %i", async (concurrency) => {
    const queue = await sqsFifo.open(defer);
    await queue.write(STATES.map((body) => ({ body, attributes: {}, group: "order-1" })));
    const { handler, effects } = failingOnce();

    await start(queue, { handler, concurrency });
    await expect.poll(() => effects, WAIT).toHaveLength(STATES.length);
    expect(effects).toEqual(STATES);
  });

  it("lets the calls of different Kafka keys overlap, but not those of one key", async () => {
    const topic = await kafka.open(defer);
    await topic.write(range(20).flatMap((key) => [record(`${key}`, "old"), record(`${key}`, "new")]));
    const { hold, peak } = overlap(8);
    const stored: [key: string | undefined, version: string][] = [];
    const handler = async (message: Message): Promise<void> => {
      if (message.text() === "old") await hold();
      stored.push([message.metadata.get("mqb.kafka.key"), message.text()]);
    };

    await start(topic, { handler, concurrency: 8 });
    await expect.poll(() => stored, WAIT).toHaveLength(40);
    expect([...new Map(stored).values()]).toEqual(range(20).map(() => "new"));
    expect(peak()).toBe(8);
  });

  it("does not make Kafka records without a key wait for each other", async () => {
    const topic = await kafka.open(defer);
    await topic.write(range(8).map((n) => record(null, `${n}`)));
    const { hold, peak } = overlap(8);

    await start(topic, { handler: hold, concurrency: 8 });
    await expect.poll(peak, WAIT).toBe(8);
  });
});

describe("concurrency", () => {
  it("handles the messages that JetStream delivers during a slow call", async () => {
    const stream = await nats.open(defer);
    const calls: string[] = [];
    const handler = async (message: Message): Promise<void> => {
      calls.push(message.text());
      if (message.text() === "slow") await new Promise(() => {});
    };
    await start(stream, { handler, concurrency: 16 });

    // Each message arrives in its own batch, so there are more batches than `concurrency`.
    for (const data of ["slow", ...range(40).map(String)]) {
      await stream.write([{ data, headers: {} }]);
      await eventually(() => calls.includes(data), `the call for ${data}`, WAIT.timeout);
    }
    expect(calls).toHaveLength(41);
  });

  it("is the number of overlapping calls for the backlog of a Redis stream", async () => {
    const stream = await redis.open(defer);
    await stream.write(range(100).map((n) => [["payload", `${n}`]]));
    const { hold, peak } = overlap(16);
    let finished = 0;
    const handler = async (): Promise<void> => {
      await hold();
      finished += 1;
    };

    await start(stream, { handler, concurrency: 16 });
    await expect.poll(() => finished, WAIT).toBe(100);
    expect(peak()).toBe(16);
  });
});

it("makes a dead letter of invalid JSON after one call", async () => {
  const stream = await redis.open(defer);
  await stream.write([[["payload", "not json"]]]);
  const handler = vi.fn((message: Message) => void message.json());
  const dead_letter = { memory: { topic: "letters" } };
  const bridge = newBridge();

  // The short form would read the entry's fields as a JSON object.
  await bridge.route("test", { input: stream.input, handler, dead_letter } as never).start();
  await using letters = await openReceiver(bridge, dead_letter);
  const [letter] = (await letters.receive())!.messages;
  expect(letter?.text()).toBe("not json");
  expect([...letter!.metadata.values()]).toContain("MQB_CORE_NOT_JSON");
  expect(handler).toHaveBeenCalledOnce();
});

describe("2,000 Kafka records with 50 keys, failing calls and a slow one", () => {
  const orders = range(2000).map((n) => ({ key: `k${n % 50}`, n }));

  async function setUp() {
    const dir = await TempDir.create();
    defer(() => dir[Symbol.asyncDispose]());
    const topic = await kafka.open(defer);
    await topic.write(orders.map((order) => record(order.key, JSON.stringify(order))));
    const file = await dir.write("shipped.txt", "");

    async function expectShippedInOrder(): Promise<void> {
      const read = async () => (await dir.read("shipped.txt")).split("\n").slice(0, -1);
      await expect.poll(async () => (await read()).length, WAIT).toBe(orders.length);

      const shipped = await read();
      expect(shipped.indexOf("k5 5"), "orders that shipped during the slow call").toBeGreaterThanOrEqual(1500);
      // The sort is stable, so it keeps the order within each key.
      const byKey = (lines: string[]) => lines.sort((a, b) => a.split(" ")[0]!.localeCompare(b.split(" ")[0]!));
      expect(byKey(shipped)).toEqual(byKey(orders.map(({ key, n }) => `${key} ${n}`)));
    }
    return { dir, topic, file, expectShippedInOrder };
  }

  it("take effect in the order of each key", async () => {
    const { topic, file, expectShippedInOrder } = await setUp();
    vi.stubEnv("SHIPPED_FILE", file);
    defer(() => void vi.unstubAllEnvs());

    await start(topic, { handler: ship, concurrency: 16 });
    await expectShippedInOrder();
  });

  it("take effect in the same way if a YAML file names the handler", async () => {
    const { dir, topic, file, expectShippedInOrder } = await setUp();
    const route = { from: topic.input, handler: pathOf("fixtures/ship.ts"), concurrency: 16 };
    await dir.write("mqb.yaml", JSON.stringify({ routes: { ship: { ...route, startup_timeout_ms: 60_000 } } }));

    const args = [pathOf("../../../apps/cli/dist/mqb.cjs"), "run", "--plugin", pathOf("../../../plugins/kafka")];
    await using _running = runProcess({ args, cwd: dir.path, env: { HOME: dir.path, SHIPPED_FILE: file } });
    await expectShippedInOrder();
  });
});

it("a kafkajs consumer without codecs reads what was sent to a kafka:// target", async () => {
  const topic = await kafka.open(defer);
  const { url, topic: name } = topic.output["kafka"] as { url: string; topic: string };
  // A batch stays uncompressed anyway unless compression makes it smaller.
  const values = range(50).map((n) => `${n}`.repeat(100));

  await newBridge().sendBatch(`kafka://${url}/${name}`, values);
  expect((await topic.read(values.length)).map(({ value }) => `${value}`)).toEqual(values);
});
