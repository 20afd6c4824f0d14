import { Message } from "@mqb/core";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import {
  amqp,
  createQueue,
  createRoute,
  drain,
  openOutput,
  takeAll,
  takeBodies,
  temporaryName,
  withChannel,
} from "./broker.ts";

const ACCEPTED = { type: "accepted" };
const failure = (kind: string, text: string) => ({
  type: "failed",
  error: { kind, message: expect.stringContaining(text) },
});

async function createExchange(queue: string, bindingKey: string): Promise<string> {
  const exchange = temporaryName();
  await withChannel(async (channel) => {
    await channel.exchangeDeclare(exchange, "topic");
    await channel.queueBind(queue, exchange, bindingKey);
  });
  return exchange;
}

describe("routing", () => {
  it("reports a constant routing key without a binding as an environment fault", async () => {
    const exchange = await createExchange(await createQueue(), "bound");
    const { send } = await openOutput({ exchange, routing_key: "unbound" });
    const unroutable = failure("connection", 'no queue receives the routing key "unbound"');
    expect(await send(new Message("a"), new Message("b"))).toMatchObject([unroutable, unroutable]);
  });

  it("rejects only the message whose own routing key is unroutable, even if ids are equal", async () => {
    const queue = await createQueue();
    const { send } = await openOutput({ exchange: await createExchange(queue, "eu.*"), routing_key: "${payload:to}" });
    const { id } = new Message("");
    const outcomes = await send(
      ...["eu.1", "us.1", "eu.2"].map((to) => new Message(JSON.stringify({ to }), undefined, id)),
    );
    expect(outcomes).toMatchObject([ACCEPTED, failure("permanent", '"us.1"'), ACCEPTED]);
    expect((await takeAll(queue)).map(({ routingKey }) => routingKey)).toEqual(["eu.1", "eu.2"]);
  });

  it("preserves the order of a concurrent route", async () => {
    const [from, to] = [await createQueue(), await createQueue()];
    const bodies = Array.from({ length: 1000 }, (_, i) => String(i));
    await (await openOutput({ queue: from })).send(...bodies.map((body) => new Message(body)));
    const input = amqp({ queue: from, prefetch_count: 1000 });
    const { route } = createRoute({
      input,
      output: amqp({ queue: to }),
      concurrency: 4,
      batch_size: 50,
      exit_on_empty: true,
    });
    await route.start();
    await route.done;
    expect(await takeBodies(to)).toEqual(bodies);
  });

  it("creates a missing exchange with its queue and binding", async () => {
    const [queue, exchange] = [temporaryName(), temporaryName()];
    const { send } = await openOutput({ queue, exchange });
    expect(await send(new Message("a"))).toEqual([ACCEPTED]);
    expect(await takeBodies(queue)).toEqual(["a"]);
  });

  it("binds an input's queue with its routing key", async () => {
    const [queue, exchange] = [temporaryName(), temporaryName()];
    const { route, sink } = createRoute({ input: amqp({ queue, exchange, routing_key: "eu.#" }) });
    await route.start();
    await withChannel(async (channel) => {
      for (const key of ["us.1", "eu.1"]) await channel.basicPublish(exchange, key, key);
    });
    await sink.collected(1);
    expect(sink.messages[0]?.text()).toBe("eu.1");
  });

  it("a drain to a broadcast without subscribers leaves its messages at the source", async () => {
    const queue = await createQueue({}, ["a"]);
    const output = amqp({ queue: temporaryName(), subscribe_mode: true });
    await expect(drain({ input: amqp({ queue }), output, reconnect_interval_ms: 10 })).rejects.toThrow("no subscriber");
    await expect.poll(() => takeBodies(queue)).toEqual(["a"]);
  });

  it("broadcasts to every subscriber", async () => {
    const config = { queue: temporaryName(), subscribe_mode: true };
    const { send } = await openOutput(config);
    expect(await send(new Message("unheard"))).toEqual([ACCEPTED]);
    const subscribers = [createRoute({ input: amqp(config) }), createRoute({ input: amqp(config) })];
    for (const { route } of subscribers) await route.start();
    await send(new Message("a"));
    for (const { sink } of subscribers) {
      await sink.collected(1);
      expect(sink.messages[0]?.text()).toBe("a");
    }
  });
});

describe("existing queues", () => {
  it.each([
    { "x-max-priority": 5, "x-message-ttl": 600_000 },
    { "x-queue-type": "quorum", "x-dead-letter-exchange": "dead", "x-single-active-consumer": true },
  ])("are used without redeclaring: %j", async (args) => {
    const queue = await createQueue(args);
    await (await openOutput({ queue })).send(new Message("a"));
    expect((await drain({ input: amqp({ queue }) })).map((message) => message.text())).toEqual(["a"]);
  });

  it("apply backpressure with a retryable error when they are full", async () => {
    const queue = await createQueue({ "x-max-length": 1, "x-overflow": "reject-publish" }, ["a"]);
    const { send } = await openOutput({ queue });
    expect(await send(new Message("b"))).toMatchObject([failure("retryable", "nacked")]);
  });

  it.each([
    { name: "one unacknowledged message with prefetch_count: 1", type: "classic", prefetch_count: 1, ready: 4 },
    { name: "prefetch_count messages", type: "classic", prefetch_count: 2, ready: 3 },
    { name: "the first message of a backlog and prefetch_count others", type: "quorum", prefetch_count: 2, ready: 2 },
  ])("deliver at most $name", async ({ type, prefetch_count, ready }) => {
    const queue = await createQueue({ "x-queue-type": type }, ["a", "b", "c", "d", "e"]);
    const { route, sink } = createRoute({ input: amqp({ queue, prefetch_count }) });
    sink.stall();
    await route.start();
    const state = () => withChannel((channel) => channel.queueDeclare(queue, { passive: true }));
    await expect.poll(state).toMatchObject({ messageCount: ready });
  });
});

describe("delayed_ack", () => {
  it("reports an unconfirmed batch and fails the next one", async () => {
    const exchange = await createExchange(await createQueue(), "bound");
    const { send, log } = await openOutput({ exchange, routing_key: "unbound", delayed_ack: true });
    expect(await send(new Message("a"))).toEqual([ACCEPTED]);
    expect(await send(new Message("b"))).toMatchObject([failure("connection", "no queue receives")]);
    expect(log.entries).toMatchObject([{ level: "error", message: expect.stringContaining("did not confirm 1") }]);
  });
});

describe("request_reply", () => {
  it("pairs replies from another client with their requests, in any order", async () => {
    const queue = await createQueue();
    const { send } = await openOutput({ queue, request_reply: true });
    const request = (body: string) => new Message(body).with({ metadata: { correlation_id: "same" } });
    const sending = send(request("a"), request("b"));
    await withChannel(async (channel) => {
      const requests: Awaited<ReturnType<typeof takeAll>> = [];
      await channel.basicConsume(queue, { noAck: true }, (message) => void requests.unshift(message));
      await eventually(() => requests.length === 2, "the requests", 30_000);
      for (const one of requests) {
        const { replyTo, correlationId } = one.properties;
        await channel.basicPublish("", replyTo!, `re ${one.bodyToString()}`, { correlationId: correlationId! });
      }
    });
    const replies = (await sending).map((outcome) => (outcome.type === "replied" ? outcome.message : undefined));
    expect(replies.map((reply) => [reply?.text(), reply?.metadata.get("correlation_id")])).toEqual([
      ["re a", "same"],
      ["re b", "same"],
    ]);
  });

  it("gets replies with metadata from a route", async () => {
    const queue = await createQueue();
    const { route, sink } = createRoute({ input: amqp({ queue }) });
    sink.replyWith((message) => new Message(`re ${message.text()}`).with({ metadata: { kind: "answer" } }));
    await route.start();
    const [outcome] = await (await openOutput({ queue, request_reply: true })).send(new Message("a"));
    const reply = outcome?.type === "replied" ? outcome.message : undefined;
    expect([reply?.text(), reply?.metadata.get("kind")]).toEqual(["re a", "answer"]);
  });

  it("does not drop a request that gets no reply", async () => {
    const { send } = await openOutput({ queue: await createQueue(), request_reply: true, request_timeout_ms: 20 });
    expect(await send(new Message("a"))).toMatchObject([failure("retryable", "no reply within 20 ms")]);
  });
});
