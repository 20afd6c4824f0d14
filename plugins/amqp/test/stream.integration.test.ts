import { Message } from "@mqb/sdk";
import { FaultProxy, TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { addressOf, amqp, BROKER_URL, createQueue, createRoute, drain, takeAll, urlAt, withChannel } from "./broker.ts";

const STREAM = { "x-queue-type": "stream" };

describe.each([{}, { stream_offset: "first" }])("a route from a stream queue with %o", (options) => {
  it("continues after its last message when it reconnects", async () => {
    const queue = await createQueue(STREAM);
    await using proxy = await FaultProxy.to(addressOf(BROKER_URL));
    const input = amqp({ url: urlAt(proxy.address), queue, ...options });
    const { route, sink } = createRoute({ input, reconnect_interval_ms: 1000 });
    const publish = (body: string) => withChannel((channel) => channel.basicPublish("", queue, body));
    await route.start();
    await publish("before");
    await expect.poll(() => route.status().accounting.delivered).toBe(1);

    proxy.stall();
    await publish("during");
    proxy.disconnect();
    proxy.resume();

    await expect.poll(() => sink.messages.map((message) => message.text())).toEqual(["before", "during"]);
    await route.stop();
  });

  it("replies to each request", async () => {
    const [queue, replyTo] = [await createQueue(STREAM), await createQueue()];
    const handler = (request: Message): Message => new Message(request.text().toUpperCase());
    const config = { input: amqp({ queue, ...options }), output: { response: {} }, handler };
    const { route } = createRoute(config);
    await route.start();

    await withChannel(async (channel) => {
      await Promise.all([..."abc"].map((id) => channel.basicPublish("", queue, id, { replyTo, correlationId: id })));
    });
    await expect.poll(() => route.status().accounting.replied).toBe(3);
    await route.stop();

    const replies = (await takeAll(replyTo)).map((one) => `${one.properties.correlationId}: ${one.bodyToString()}`);
    expect(replies.sort()).toEqual(["a: A", "b: B", "c: C"]);
  });
});

it.each([{ earlier: [] }, { earlier: ["old"] }])(
  "resumes a reader that stopped before its first message, after $earlier",
  async ({ earlier }) => {
    await using dir = await TempDir.create();
    const queue = await createQueue(STREAM, earlier);
    const input = amqp({ queue, cursor_id: "c", checkpoint_store: `file://${dir.file("c.json")}` });
    const { route } = createRoute({ input });
    await route.start();
    await route.stop();

    await withChannel((channel) => channel.basicPublish("", queue, "new"));

    const { route: restarted, sink } = createRoute({ input });
    await restarted.start();
    await expect.poll(() => sink.messages.map((message) => message.text())).toEqual(["new"]);
    await restarted.stop();
    expect(await drain({ input })).toEqual([]);
  },
);

it("counts the unread offsets that retention removed, once", async () => {
  await using dir = await TempDir.create();
  const queue = await createQueue({ ...STREAM, "x-stream-max-segment-size-bytes": 1000, "x-max-length-bytes": 3000 }, [
    "read",
  ]);
  const input = amqp({
    queue,
    stream_offset: "first",
    cursor_id: "c",
    checkpoint_store: `file://${dir.file("c.json")}`,
  });
  const run = async () => {
    const { route } = createRoute({ input, exit_on_empty: true });
    await route.start();
    return (await route.done).accounting;
  };
  expect(await run()).toMatchObject({ delivered: 1, dropped: 0 });

  await withChannel(async (channel) => {
    for (let n = 0; n < 20; n++) await channel.basicPublish("", queue, "x".repeat(1000));
  });
  await expect
    .poll(async () => (await drain({ input: amqp({ queue, stream_offset: "first" }) })).length)
    .toBeLessThan(10);

  // The broker's own entries have offsets too, so the gap is larger than the number of messages in it.
  const kept = await drain({ input: amqp({ queue, stream_offset: "first" }) });
  const oldest = Number(kept[0]!.metadata.get("x-stream-offset"));
  expect(oldest).toBeGreaterThan(20 - kept.length);
  expect(await run()).toMatchObject({ delivered: kept.length, dropped: oldest - 1 });
  expect(await run()).toMatchObject({ received: 0 });
});
