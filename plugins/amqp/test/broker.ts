import { randomBytes } from "node:crypto";
import { type AMQPChannel, AMQPClient, type AMQPMessage } from "@cloudamqp/amqp-client";
import {
  createBridge,
  createRegistry,
  type Message,
  type Outcome,
  type Route,
  type RouteConfig,
  type RouteRunOptions,
} from "@mqb/core";
import { batchOf, systemClock } from "@mqb/core/plugin";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { type Address, CollectingPublisher, fakeContext, fakePlugin, recordingLogger } from "@mqb/testkit";
import { expect, onTestFinished } from "vitest";
import { temporaryBaseDir } from "../../../scripts/testing/base-dir.ts";
import plugin from "../src/index.ts";

export const BROKER_URL = process.env["MQB_TEST_RABBITMQ_URL"] ?? "amqp://mqb:test-password@127.0.0.1:25672";
export const SPARE_URL = process.env["MQB_TEST_RABBITMQ_SPARE_URL"] ?? "amqp://mqb:test-password@127.0.0.1:25675";
/** `max_message_size` of the test servers. */
export const MAX_MESSAGE_BYTES = 2 * 1024 * 1024;

export function uniqueName(prefix = "t"): string {
  return prefix + randomBytes(6).toString("hex");
}

export function addressOf(url: string): Address {
  const { hostname, port } = new URL(url);
  return { host: hostname, port: Number(port) };
}

export function urlAt({ host, port }: Address, scheme = "amqp"): string {
  return `${scheme}://mqb:test-password@${host}:${port}`;
}

/** Runs operations with a client that shares no code with the connector. */
export async function withChannel<T>(use: (channel: AMQPChannel) => Promise<T>, url = BROKER_URL): Promise<T> {
  const client = new AMQPClient(url);
  await client.connect();
  try {
    const channel = await client.channel();
    await channel.confirmSelect();
    return await use(channel);
  } finally {
    await client.close();
  }
}

/** Returns an unused name. Its queue and exchange are deleted after the test. */
export function temporaryName(prefix?: string): string {
  const name = uniqueName(prefix);
  onTestFinished(() =>
    withChannel(async (channel) => {
      await channel.queueDelete(name);
      await channel.exchangeDelete(name);
    }),
  );
  return name;
}

export async function createQueue(args = {}, bodies: readonly string[] = [], prefix?: string): Promise<string> {
  const queue = temporaryName(prefix);
  await withChannel(async (channel) => {
    await channel.queueDeclare(queue, { durable: true }, args);
    for (const body of bodies) await channel.basicPublish("", queue, body, { deliveryMode: 2 });
  });
  return queue;
}

/** Removes and returns the messages of a queue. */
export function takeAll(queue: string, url = BROKER_URL): Promise<AMQPMessage[]> {
  return withChannel(async (channel) => {
    const messages: AMQPMessage[] = [];
    for (let one = await channel.basicGet(queue); one; one = await channel.basicGet(queue)) messages.push(one);
    return messages;
  }, url);
}

export async function takeBodies(queue: string, url = BROKER_URL): Promise<(string | null)[]> {
  return (await takeAll(queue, url)).map((message) => message.bodyToString());
}

export const endpoint = plugin.endpoints!["amqp"]!;

export function parse(config: object): unknown {
  const result = endpoint.schema["~standard"].validate({ url: BROKER_URL, ...config });
  if (!("value" in result)) throw new Error(JSON.stringify(result));
  return result.value;
}

/** Opens an output that is closed after the test. */
export async function openOutput(config: object) {
  const context = fakeContext({ side: "output", path: "output", clock: systemClock });
  const publisher = await endpoint.output!.open(parse(config), context);
  onTestFinished(() => publisher.close());
  const send = async (...messages: Message[]): Promise<readonly Outcome[]> =>
    (await publisher.send(batchOf(messages), context.signal)) ?? messages.map(() => ({ type: "accepted" }));
  return { publisher, send, log: context.log };
}

/** Creates a route that is stopped after the test. The endpoint `collect` writes to `sink`. */
export function createRoute(config: object, baseDir = temporaryBaseDir(), run?: RouteRunOptions) {
  const sink = new CollectingPublisher();
  const log = recordingLogger();
  const registry = createRegistry([plugin, standard, file, fakePlugin({ collect: { publisher: sink } })]);
  const bridge = createBridge({ registry, log, baseDir });
  onTestFinished(async () => void (await bridge.stop({ graceMs: 0 })));
  const route: Route = bridge.route(
    "r",
    {
      output: { collect: {} },
      startup_timeout_ms: 60_000,
      ...config,
    } as object as RouteConfig,
    run,
  );
  return { route, sink, log };
}

export function amqp(config: object): { amqp: object } {
  return { amqp: { url: BROKER_URL, ...config } };
}

/** Runs a route to the end of its input and returns the collected messages. */
export async function drain(config: object, run?: RouteRunOptions): Promise<Message[]> {
  const { route, sink } = createRoute({ exit_on_empty: true, ...config }, undefined, run);
  await route.start();
  const { outcome, error } = await route.done;
  if (outcome !== "completed") throw error;
  return sink.messages;
}

/** Raises the delivery count of the first message of a quorum queue. */
export async function returnFirst(queue: string, times: number): Promise<void> {
  for (let returns = 0; returns < times; returns++) {
    await withChannel(async (channel) => {
      await channel.prefetch(1);
      await new Promise((resolve, reject) => void channel.basicConsume(queue, { noAck: false }, resolve).catch(reject));
    });
    const state = () => withChannel((channel) => channel.queueDeclare(queue, { passive: true }));
    await expect.poll(state).toMatchObject({ consumerCount: 0 });
  }
}
