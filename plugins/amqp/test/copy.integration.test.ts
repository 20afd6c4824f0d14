import type { Message } from "@mqb/sdk";
import { eventually, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  amqp,
  BROKER_URL,
  createQueue,
  createRoute,
  drain,
  takeAll,
  takeBodies,
  temporaryName,
  withChannel,
} from "./broker.ts";

const BODIES = ["a", "b", "c", "d", "e"];
const QUORUM = { "x-queue-type": "quorum" };
const STREAM = { "x-queue-type": "stream" };

async function read(config: object, route: object = {}, limit?: number): Promise<string[]> {
  const options = { input: amqp(config), drain_end: "backlog", ...route };
  return (await drain(options, limit === undefined ? {} : { limit })).map((message) => message.text());
}

function publish(queue: string, ...bodies: string[]): Promise<void> {
  return withChannel(async (channel) => {
    await Promise.all(bodies.map((body) => channel.basicPublish("", queue, body)));
  });
}

/** Returns the arguments that send a queue's dead letters to a new queue. */
async function deadLettering() {
  const dead = await createQueue();
  return { dead, args: { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead } };
}

describe("a peek", () => {
  it("leaves a classic queue in order, 25 times", async () => {
    const queue = await createQueue({}, BODIES);
    for (let i = 0; i < 25; i++) expect(await read({ queue, peek: true }, { batch_size: 2 })).toEqual(BODIES);
    const remaining = await takeAll(queue);
    expect(remaining.map((one) => [one.bodyToString(), one.redelivered])).toEqual(BODIES.map((body) => [body, true]));
  });

  it("neither loses nor dead-letters a message of a quorum queue in 25 attempts", async () => {
    const { dead, args } = await deadLettering();
    const queue = await createQueue({ ...QUORUM, ...args }, BODIES);
    for (let i = 0; i < 25; i++)
      await expect(read({ queue, peek: true })).rejects.toMatchObject({
        kind: "config",
        message: expect.stringContaining("it is a quorum queue"),
      });
    const remaining = await takeAll(queue);
    expect(remaining.map((one) => [one.bodyToString(), one.redelivered])).toEqual(BODIES.map((body) => [body, false]));
    expect(await takeBodies(dead)).toEqual([]);
  });

  it.each([
    ["auto-delete", true, {}],
    ["a single active consumer", false, { "x-single-active-consumer": true }],
    ["a TTL, at its length limit", false, { "x-message-ttl": 600_000, "x-max-length": BODIES.length }],
    ["priorities", false, { "x-max-priority": 3 }],
  ])("keeps the messages of a queue with %s", async (_, autoDelete, own) => {
    const { dead, args } = await deadLettering();
    const queue = temporaryName();
    await withChannel((channel) => channel.queueDeclare(queue, { durable: true, autoDelete }, { ...own, ...args }));
    await publish(queue, ...BODIES);
    expect(await read({ queue, peek: true })).toEqual(BODIES);
    expect(await takeBodies(queue)).toEqual(BODIES);
    expect(await takeBodies(dead)).toEqual([]);
  });

  it("needs only the read permission", async () => {
    const queue = await createQueue({}, BODIES, "allowed");
    expect(await read({ queue, peek: true, username: "restricted" })).toEqual(BODIES);
  });

  it("explains an exclusive queue", () =>
    withChannel(async (channel) => {
      const { name: queue } = await channel.queueDeclare("", { exclusive: true });
      const { route, log } = createRoute({ input: amqp({ queue, peek: true }), exit_on_empty: true });
      const starting = expect(route.start()).rejects.toMatchObject({ code: "MQB_CORE_STOPPED" });

      await log.logged("warn", /exclusive to another connection/);
      await route.stop();
      await starting;
    }));

  it("rejects a queue above peek_limit before reading, unless the route has a limit", async () => {
    const queue = await createQueue({}, BODIES);
    const config = { queue, peek: true, peek_limit: 3 };
    await expect(read(config)).rejects.toThrow("it has 5 messages, and a peek holds at most 3");
    await expect(read({ ...config, peek_last: 1 }, {}, 1)).rejects.toThrow("at most 3");
    expect(await read(config, {}, 2)).toEqual(["a", "b"]);
    expect((await takeAll(queue)).map(({ redelivered }) => redelivered)).toEqual([true, true, false, false, false]);
  });

  it.each([
    [2, ["d", "e"]],
    [9, BODIES],
  ])("reads the last %i messages", async (peek_last, expected) => {
    for (const args of [{}, STREAM])
      expect(await read({ queue: await createQueue(args, BODIES), peek: true, peek_last })).toEqual(expected);
  });

  it("does not follow a classic queue", async () => {
    const { route } = createRoute({ input: amqp({ queue: await createQueue({}, BODIES), peek: true }) });
    await expect(route.start()).rejects.toThrow("cannot follow a classic queue");
  });
});

it("does not count a delivery for the messages beyond a route's limit", async () => {
  const queue = await createQueue({ ...QUORUM, "x-delivery-limit": 1 }, BODIES);
  for (const body of ["a", "b", "c"]) expect(await read({ queue }, {}, 1)).toEqual([body]);
  expect(await takeBodies(queue)).toEqual(["d", "e"]);
});

it.each([
  ["classic", {}],
  ["quorum", QUORUM],
  ["stream", STREAM],
])("ends the drain of a %s queue at its backlog while a producer continues", async (type, args) => {
  const queue = await createQueue(args);
  const sent = Array.from({ length: 300 }, (_, i) => String(i));
  await publish(queue, ...sent);
  let isDone = false;
  const producing = withChannel(async (channel) => {
    while (!isDone) await channel.basicPublish("", queue, sent[sent.push(String(sent.length)) - 1]!);
  });
  const copied = await read({ queue, stream_offset: "first", prefetch_count: 20 }).finally(() => (isDone = true));
  await producing;
  expect(copied.length).toBeGreaterThanOrEqual(300);
  expect(copied).toEqual(sent.slice(0, copied.length));
  if (type !== "stream") expect(await takeBodies(queue)).toEqual(sent.slice(copied.length));
});

it("drains the whole backlog of a priority queue although newer messages overtake it", async () => {
  const queue = await createQueue({ "x-max-priority": 3 }, BODIES);
  const input = amqp({ queue, prefetch_count: 1 });
  const urgent = [..."123456"];
  const handler = async (message: Message): Promise<Message> => {
    const body = urgent.pop();
    if (body) await withChannel((channel) => channel.basicPublish("", queue, body, { priority: 2 }));
    return message;
  };
  const copied = await drain({ input, drain_end: "backlog", handler });
  expect(copied.map((message) => message.text())).toEqual(expect.arrayContaining(BODIES));
});

describe("a stream queue", () => {
  it("starts at stream_offset", async () => {
    const queue = await createQueue(STREAM, BODIES);
    const starts = {
      first: BODIES,
      3: ["d", "e"],
      99: [],
      last: ["e"],
      next: [],
      "1h": BODIES,
      "15min": BODIES,
      "2999-01-01": [],
      "2999-01-01 12:00:00+00": [],
      "1969-01-01T12:00": BODIES,
    };
    const results = Object.keys(starts).map(async (start) => [start, await read({ queue, stream_offset: start })]);
    expect(Object.fromEntries(await Promise.all(results))).toEqual(starts);
  });

  it("ends a drain if it is empty", async () => {
    expect(await read({ queue: await createQueue(STREAM), stream_offset: "first" })).toEqual([]);
  });

  it("follows, and delivers a message again after a failure of the sink", async () => {
    const queue = await createQueue(STREAM, BODIES);
    const input = amqp({ queue, peek: true, peek_last: 2 });
    const { route, sink } = createRoute({ input, batch_size: 1, reconnect_interval_ms: 1 });
    let failures = 2;
    sink.failWhen((message) => (message.text() === "e" && failures-- > 0 ? new Error("busy") : undefined));
    await route.start();
    await sink.collected(2);
    await publish(queue, "f");
    await eventually(() => sink.messages.length >= 3, "the new message", 30_000);
    expect(sink.messages.map((message) => message.text())).toEqual(["d", "e", "f"]);
  });

  it("resumes from a checkpoint, and rejects that of a deleted stream", async () => {
    const dir = await TempDir.create();
    onTestFinished(() => dir[Symbol.asyncDispose]());
    const queue = await createQueue(STREAM, BODIES);
    const config = { queue, stream_offset: "first", cursor_id: "c", checkpoint_store: `file://${dir.path}/c.json` };
    expect(await read(config)).toEqual(BODIES);
    await publish(queue, "f");
    expect(await read(config)).toEqual(["f"]);
    await withChannel(async (channel) => {
      await channel.queueDelete(queue);
      await channel.queueDeclare(queue, { durable: true }, STREAM);
      await channel.basicPublish("", queue, "x");
    });
    await expect(read(config)).rejects.toThrow("created again");
  });

  it("is required for an offset", async () => {
    const queue = await createQueue({}, BODIES);
    await expect(read({ queue, stream_offset: 3 })).rejects.toThrow("requires a stream queue");
    expect(await takeBodies(queue)).toEqual(BODIES);
  });
});

it("creates a queue with arguments, which a URI gives as strings", async () => {
  const queue = temporaryName();
  const args = { ...QUORUM, "x-max-length": 7, "x-single-active-consumer": true, "x-dead-letter-exchange": "1" };
  const strings = Object.fromEntries(Object.entries(args).map(([name, value]) => [name, String(value)]));
  await drain({ input: amqp({ queue: await createQueue() }), output: amqp({ queue, arguments: strings }) });
  // The broker rejects a declaration whose arguments differ.
  await withChannel((channel) => channel.queueDeclare(queue, { passive: true }));
  await withChannel((channel) => channel.queueDeclare(queue, { durable: true }, args));
});

it("connects to the next host, and reports the error of the one that responds", async () => {
  const queue = await createQueue({}, BODIES);
  const url = BROKER_URL.replace("@", "@127.0.0.1:1,");
  await expect(read({ url, queue, password: "wrong" })).rejects.toMatchObject({ code: "MQB_AUTH_FAILED" });
  expect(await read({ url, queue })).toEqual(BODIES);
});
