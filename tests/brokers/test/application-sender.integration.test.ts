import { createBridge, type Message, SendBatchError, silentLogger, type Target } from "@mqb/bridge";
import { FaultProxy } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { amqp, kafka, type Link, mqtt, nats, redis } from "./brokers.ts";
import { PLUGINS } from "./routes.ts";

const NEVER_FULL = { buffer: { max_messages: 1000, max_delay_ms: 3_600_000 } };
const LIMITER = { limiter: { messages_per_second: 2000 } };
const BROKERS = Object.entries({ amqp, kafka, nats });

const numbers = (count: number): string[] => Array.from({ length: count }, (_, n) => `${n}`);

function openBridge() {
  const bridge = createBridge({ plugins: PLUGINS, log: silentLogger });
  onTestFinished(async () => void (await bridge.stop()));
  return bridge;
}

/** Returns the endpoints of a channel with a proxy in front of the broker. */
async function behindProxy({ input, output }: Link) {
  const [{ url }] = Object.values(output) as [{ url: string }];
  const port = Number(/:(\d+)(?:\/|$)/.exec(url)?.[1]);

  // Kafka advertises its own host and port, to which a client would then connect directly.
  const advertised = (at: number) => `127.0.0.1\0\0${String.fromCharCode(at >> 8, at & 255)}`;
  const rewrite = (bytes: Buffer, own: { port: number }) =>
    Buffer.from(bytes.toString("latin1").replaceAll(advertised(port), advertised(own.port)), "latin1");
  const proxy = await FaultProxy.to({ host: "127.0.0.1", port }, { rewrite });
  onTestFinished(() => proxy.close());

  const proxied = (endpoint: object) =>
    JSON.parse(JSON.stringify(endpoint).replace(`:${port}`, `:${proxy.address.port}`));
  return { proxy, input: proxied(input), output: proxied(output) };
}

describe.each(BROKERS)("sends to %s", (type, broker) => {
  it.each([
    [200, []],
    [30, [NEVER_FULL, LIMITER]],
  ])("deliver the %i messages that are pending at stop, without a warning (%j)", async (count, middlewares) => {
    const warn = vi.spyOn(process, "emitWarning");
    const channel = await broker.open(onTestFinished);
    const bridge = openBridge();
    const target = { ...channel.output, middlewares } as Target;

    const { signal } = new AbortController();
    let accepted = 0;
    const sends = numbers(count).map((text) => bridge.send(target, text, { signal }).then(() => accepted++));
    await bridge.stop({ graceMs: 60_000 });

    expect(accepted).toBe(count);
    await Promise.all(sends);
    expect(warn.mock.calls.join()).not.toContain("MaxListeners");
    expect(await channel.read(count)).toHaveLength(count);
  });

  it("reject while the broker is down, and each one that resolves arrives", async () => {
    const { proxy, input, output } = await behindProxy(await broker.open(onTestFinished));
    await proxy.refuse();

    const bridge = openBridge();
    const received = new Set<string>();
    const handler = (message: Message) => void received.add(message.text());
    const config = { input, handler, startup_timeout_ms: 0, reconnect_interval_ms: 50 };
    const route = bridge.route("r", config, { unreachable: "keep" });
    expect(await route.start()).toBe("connecting");
    await expect(bridge.send(output, "early")).rejects.toMatchObject({
      message: expect.stringContaining(`cannot send to ${type} "t`),
      outage: "unreachable",
      cause: { kind: "connection" },
    });

    await proxy.accept();
    await expect.poll(() => route.state).toBe("running");
    await bridge.send(output, "first");
    await expect.poll(() => route.status().accounting).toMatchObject({ received: 1, inFlight: 0 });

    const accepted: string[] = [];
    const send = (text: string) => bridge.send(output, text).then(() => accepted.push(text));
    const interrupted = Promise.allSettled(numbers(20).map(send));
    proxy.disconnect();
    await interrupted;
    await send("last");
    await expect.poll(() => accepted.filter((text) => !received.has(text))).toEqual([]);
  });
});

it.each([...BROKERS, ...Object.entries({ mqtt, redis })])(
  "sends to %s replace a connection that was closed while idle",
  async (_, broker) => {
    const channel = await broker.open(onTestFinished);
    const { proxy, output } = await behindProxy(channel);
    const bridge = openBridge();
    await bridge.send(output, "first");

    proxy.disconnect();
    // A client of the same process notices that within a few turns of the event loop.
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);

    await Promise.all(numbers(10).map((text) => bridge.send(output, text)));
    expect(await channel.read(11)).toHaveLength(11);
  },
);

it.each([
  [[], [1, 299]],
  [[{ buffer: { max_messages: 100, max_delay_ms: 3_600_000 } }], [100, 100, 100]],
])("overlapping sends to RabbitMQ share their round trips, and keep their order (%j)", async (own, expected) => {
  const channel = await amqp.open(onTestFinished);
  const { output } = await behindProxy(channel);
  const bridge = openBridge();
  const writes: number[] = [];
  bridge.registerMiddleware("count", () => ({
    onSend(messages) {
      writes.push(messages.length);
      return messages;
    },
  }));

  const target = { ...output, middlewares: [{ count: {} }, ...own] };
  await Promise.all(numbers(300).map((text) => bridge.send(target, text)));
  expect(writes).toEqual(expected);
  expect((await channel.read(300)).map(({ body }) => body)).toEqual(numbers(300));
});

it("a record that is too large for Kafka fails its own send or batch, and no other", async () => {
  const channel = await kafka.open(onTestFinished);
  const bridge = openBridge();
  const target = channel.output as Target;
  const bodies = ["small", Buffer.alloc(4 * 2 ** 20), "small"];
  const cause = { code: "MQB_MESSAGE_TOO_LARGE" };

  const error = await bridge.sendBatch(target, bodies).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(SendBatchError);
  expect(error).toMatchObject({
    kind: "permanent",
    message: expect.stringContaining('1 of 3 messages failed: cannot send to kafka "t'),
    cause,
    outcomes: [{ type: "accepted" }, { type: "failed" }, { type: "accepted" }],
  });

  const results = await Promise.allSettled(bodies.map((body) => bridge.send(target, body)));
  expect(results).toMatchObject([{ status: "fulfilled" }, { reason: { cause } }, { status: "fulfilled" }]);
  expect(await channel.read(4)).toHaveLength(4);
});
