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
