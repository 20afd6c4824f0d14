import { beforeEach, expect, it, vi } from "vitest";
import * as topology from "../src/topology.ts";
import { amqp, createQueue, createRoute, drain, withChannel } from "./broker.ts";

// The test server is recent, so this is the only difference from a broker that does not name the type of a queue.
beforeEach(() => {
  vi.spyOn(topology, "queueType").mockResolvedValue("unknown");
});

it("fails at the first message of a stream queue", async () => {
  const queue = await createQueue({ "x-queue-type": "stream" });
  const { route, sink } = createRoute({ input: amqp({ queue }) });
  await route.start();

  await withChannel((channel) => channel.basicPublish("", queue, "a"));

  const { outcome, error } = await route.done;
  expect(outcome).toBe("failed");
  expect(String(error)).toContain("reading a stream queue requires RabbitMQ 3.10.8");
  expect(sink.messages).toEqual([]);
});

it.each([
  { headers: {}, options: {} },
  { headers: { "x-stream-offset": 7 }, options: { arguments: { "x-queue-type": "classic" } } },
])("reads a classic queue with the headers $headers and $options", async ({ headers, options }) => {
  const queue = await createQueue();
  await withChannel((channel) => channel.basicPublish("", queue, "a", { headers }));

  expect(await drain({ input: amqp({ queue, ...options }) })).toHaveLength(1);
});

it("ignores a sender's offset header after a message without one", async () => {
  const queue = await createQueue();
  await withChannel(async (channel) => {
    await channel.basicPublish("", queue, "a");
    await channel.basicPublish("", queue, "b", { headers: { "x-stream-offset": 7 } });
  });

  expect(await drain({ input: amqp({ queue }) })).toHaveLength(2);
});

it("passes a first message with a sender's offset header after a restart", async () => {
  const queue = await createQueue();
  const { route } = createRoute({ input: amqp({ queue }) });
  await route.start();
  await withChannel((channel) => channel.basicPublish("", queue, "a", { headers: { "x-stream-offset": 7 } }));
  expect((await route.done).outcome).toBe("failed");

  const restarted = createRoute({ input: amqp({ queue }) });
  await restarted.route.start();
  await expect.poll(() => restarted.sink.messages).toHaveLength(1);
  await restarted.route.stop();
});
