import { createBridge, createRegistry } from "@mqb/core";
import { ACK, errors } from "@mqb/sdk";
import { CollectingPublisher, eventually, fakePlugin, recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { durableName } from "../src/subjects.ts";
import { Endpoints, receive } from "./endpoints.ts";
import { freshName, NATS_URL, withServer } from "./servers.ts";
import { TestStream } from "./test-stream.ts";

const HOUR_NANOS = 3600e9;
const range = (count: number) => Array.from({ length: count }, (_, n) => `${n}`);
const logOf = ({ context }: Endpoints) => JSON.stringify(context.log.entries);

async function createConsumer({ client, stream, subject }: TestStream, settings: object): Promise<void> {
  const name = durableName(stream, subject);
  await client.api(`CONSUMER.DURABLE.CREATE.${stream}.${name}`, {
    stream_name: stream,
    config: { durable_name: name, ack_policy: "explicit", filter_subject: subject, ...settings },
  });
}

/** Requests messages like a reader that dies before it acknowledges them. */
async function abandon({ client, stream, subject }: TestStream, batch: number): Promise<unknown[]> {
  const reply = freshName();
  const received = await client.collect(reply);
  const api = `$JS.API.CONSUMER.MSG.NEXT.${stream}.${durableName(stream, subject)}`;
  client.publish({ subject: api, payload: JSON.stringify({ batch }), reply });
  return received;
}

await withServer("nats", NATS_URL, () => {
  describe("a consumer that keeps an order", () => {
    it.each([false, true])("delivers the messages of a dead reader first (drain: %s)", async (draining) => {
      await using fixture = await TestStream.with(300);
      await createConsumer(fixture, { ack_wait: 1.5e9 });
      const lost = await abandon(fixture, 100);
      await eventually(() => lost.length === 100, "the first deliveries");

      await using endpoints = new Endpoints({
        keepsOrder: true,
        drain: draining ? { endsAtBacklog: true } : undefined,
      });
      expect((await receive(await endpoints.input(fixture.config), 300, () => ACK)).texts).toEqual(range(300));
      expect(logOf(endpoints)).not.toContain("another reader");
    });

    it("waits for a message that is lost in transit while it is connected", async () => {
      await using fixture = await TestStream.with(0);
      await createConsumer(fixture, { ack_wait: 1.5e9 });
      await abandon(fixture, 1);
      await eventually(async () => (await fixture.consumer()).num_waiting === 1, "the dead reader's request");

      await using endpoints = new Endpoints({ keepsOrder: true });
      const receiving = receive(await endpoints.input(fixture.config), 3, () => ACK);
      await eventually(async () => (await fixture.consumer()).num_waiting === 2, "both requests");
      await fixture.publish(range(3));
      expect((await receiving).texts).toEqual(range(3));
    });

    it("does not wait for ack_wait after a graceful stop", async () => {
      await using fixture = await TestStream.with(300);
      await createConsumer(fixture, { ack_wait: HOUR_NANOS });
      for (const count of [100, 10, 300]) {
        await using endpoints = new Endpoints({ keepsOrder: true });
        const { texts } = await receive(await endpoints.input(fixture.config), count, undefined, 10);
        expect(texts.slice(0, count)).toEqual(range(count));
      }
    });

    it("warns and continues if two readers wait for each other", async () => {
      await using fixture = await TestStream.with(0);
      await createConsumer(fixture, { ack_wait: HOUR_NANOS });
      await using first = new Endpoints({ keepsOrder: true });
      await using second = new Endpoints({ keepsOrder: true });
      const consumers = [await first.input(fixture.config), await second.input(fixture.config)];
      const receiving = Promise.all(consumers.map((consumer) => receive(consumer, 5, () => ACK)));
      await eventually(async () => (await fixture.consumer()).num_waiting === 2, "both requests");

      await fixture.publish(range(10));
      expect((await receiving).flatMap(({ texts }) => texts).sort()).toEqual(range(10));
      expect(logOf(first) + logOf(second)).toContain("the order does not hold");
    });

    it("rejects max_deliveries", async () => {
      await using fixture = await TestStream.with(0);
      await using endpoints = new Endpoints({ keepsOrder: true });
      await expect(endpoints.input({ ...fixture.config, max_deliveries: 2 })).rejects.toMatchObject({
        kind: "config",
        hint: expect.stringContaining("max_attempts"),
      });
    });
  });

  it.each([undefined, "is serial"])("restarts at one message use up no max_deliver (order: %s)", async (keepsOrder) => {
    await using fixture = await TestStream.with(20);
    await createConsumer(fixture, { max_deliver: 2 });

    async function run(isBroken: boolean) {
      const sink = new CollectingPublisher();
      const errorOf = (text: string) => errors[text === "0" ? "REJECTED" : "NOT_ATTEMPTED"]({ target: "the sink" });
      if (isBroken) sink.failWhen((message) => errorOf(message.text()));
      const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: sink, output: { keepsOrder } } })]);
      const route = createBridge({ registry, log: recordingLogger() }).route("r", {
        input: { nats: fixture.config },
        output: { sink: {} },
        on_error: "fail",
        exit_on_empty: true,
        startup_timeout_ms: 60_000,
      });
      await route.start();
      return { outcome: (await route.done).outcome, texts: sink.messages.map((message) => message.text()) };
    }

    for (let restart = 0; restart < 4; restart++) expect((await run(true)).outcome).toBe("failed");
    expect(await run(false)).toEqual({ outcome: "completed", texts: range(20) });
    await eventually(async () => (await fixture.consumer()).num_ack_pending === 0, "all acks");
  });
});
