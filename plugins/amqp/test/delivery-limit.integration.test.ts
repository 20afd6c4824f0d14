import { errors } from "@mqb/sdk";
import { eventually } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { amqp, createQueue, createRoute, returnFirst, takeBodies, withChannel } from "./broker.ts";

const BODIES = ["a", "b", "c", "d", "e"];
const QUORUM = { "x-queue-type": "quorum", "x-delivery-limit": 2 };
const target = "the sink";

describe("a quorum queue with a delivery limit of 2", () => {
  it("drops a message that a consumer requeues three times", async () => {
    const queue = await createQueue(QUORUM, ["a", "b"]);
    const received: (string | null)[] = [];
    await withChannel(async (channel) => {
      await channel.prefetch(1);
      await channel.basicConsume(queue, { noAck: false }, async (message) => {
        received.push(message.bodyToString());
        await (received.at(-1) === "a" ? message.nack(true) : message.ack());
      });
      await eventually(() => received.includes("b"), "the second message", 30_000);
    });
    expect(received).toEqual(["a", "a", "a", "b"]);
  });

  it.each([
    ["retryable", errors.THROTTLED({ target })],
    ["connection", errors.UNAVAILABLE({ target })],
  ])("loses nothing while the sink fails with %s errors", async (kind, error) => {
    const queue = await createQueue(QUORUM, BODIES);
    const input = amqp({ queue, source_metadata: true });
    const { route, sink } = createRoute({ input, reconnect_interval_ms: 1 });
    let attempts = 0;
    sink.failWhen((message) => {
      if (message.text() === "a") attempts += 1;
      return attempts <= 6 ? error : undefined;
    });
    await route.start();
    await sink.collected(BODIES.length);
    await route.stop();
    if (kind === "connection") expect(route.status().reconnects).toBeGreaterThanOrEqual(6);
    expect(sink.messages.map((message) => message.text()).sort()).toEqual(BODIES);
    expect(sink.messages.map(({ metadata }) => metadata.get("mqb.src.amqp_redelivered"))).not.toContain("true");
    expect(await takeBodies(queue)).toEqual([]);
  });

  it("dead-letters a message that keeps failing, and delivers each other one once", async () => {
    const dead = await createQueue();
    const queue = await createQueue(
      { ...QUORUM, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead },
      BODIES,
    );
    const { route, sink, log } = createRoute({ input: amqp({ queue }) });
    sink.failWhen((message) => (message.text() === "b" ? new Error("HTTP 500") : undefined));
    await route.start();

    await expect.poll(() => takeBodies(dead)).toEqual(["b"]);
    await sink.collected(4);
    expect(sink.messages.map((message) => message.text()).sort()).toEqual(["a", "c", "d", "e"]);
    expect(log.at("warn")).toContainEqual(expect.stringMatching(/3e23e8160039 is requeued after 3 deliveries/));
  });

  it.each([{}, { "x-single-active-consumer": true }])(
    "keeps the neighbors of a message that stops every run %j",
    async (args) => {
      const queue = await createQueue({ ...QUORUM, ...args }, BODIES);
      for (let run = 0; run < 3; run++) {
        const { route, sink } = createRoute({ input: amqp({ queue }), on_error: "fail" }, undefined, {
          letterFile: false,
        });
        sink.failWhen(() => errors.REJECTED({ target }));
        await route.start();
        await route.done;
      }

      const { route, sink } = createRoute({ input: amqp({ queue }) });
      await route.start();
      await expect.poll(() => sink.messages.map((message) => message.text())).toEqual(BODIES.slice(1));
    },
  );

  it("does not consume again after a consumer timeout until the sink has recovered", async () => {
    const queue = await createQueue({ ...QUORUM, "x-consumer-timeout": 200 }, BODIES);
    const { route, sink, log } = createRoute({ input: amqp({ queue }), reconnect_interval_ms: 1 });
    const state = () => withChannel((channel) => channel.queueDeclare(queue, { passive: true }));
    sink.failWhen(() => errors.UNAVAILABLE({ target }));
    await route.start();
    await eventually(
      () => log.entries.some(({ message }) => message.includes("consumer_timeout")),
      "a timeout",
      30_000,
    );
    await sink.sent(sink.sends.length + 2);
    await expect.poll(state).toMatchObject({ messageCount: BODIES.length, consumerCount: 0 });
    sink.failWhen(undefined);
    await expect.poll(state).toMatchObject({ messageCount: 0, consumerCount: 1 });
    await expect.poll(() => new Set(sink.messages.map((message) => message.text()))).toEqual(new Set(BODIES));
  });
});

describe("a message that keeps failing near the default delivery limit", () => {
  async function startFailing(queueArguments: Record<string, string>) {
    const queue = await createQueue({ "x-queue-type": "quorum", ...queueArguments }, ["a"]);
    await returnFirst(queue, 19);
    const { route, sink, log } = createRoute({ input: amqp({ queue }), max_attempts: 2 });
    sink.failWhen(() => new Error("HTTP 500"));
    await route.start();
    return { sink, log };
  }

  it("is held if the queue would discard it", async () => {
    const { sink, log } = await startFailing({});
    await sink.sent(5);
    sink.failWhen(() => undefined);

    await sink.collected(1);
    await expect.poll(() => log.at("warn")).toContainEqual(expect.stringContaining("is now retried from memory"));
  });

  it("reaches the queue's dead-letter exchange", async () => {
    const dead = await createQueue();
    await startFailing({ "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead });

    await expect.poll(() => takeBodies(dead)).toEqual(["a"]);
  });
});
