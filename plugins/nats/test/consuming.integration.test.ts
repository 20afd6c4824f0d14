import { createBridge, createRegistry } from "@mqb/core";
import { type Disposition, Message, nack, reply, systemClock } from "@mqb/core/plugin";
import { Session } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, eventually, FaultProxy, fakePlugin, within } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { durableName } from "../src/subjects.ts";
import { Endpoints, receive, receivesNothing } from "./endpoints.ts";
import { RawClient } from "./raw-client.ts";
import { addressOf, freshName, NATS_URL, urlOf, withServer } from "./servers.ts";
import { createConsumer } from "./system.ts";
import { TestStream } from "./test-stream.ts";

const url = NATS_URL;
/** Longer than any test, so that a test fails if it depends on such a timeout. */
const HOUR_MS = 3_600_000;
const ack = (): Disposition => ({ type: "ack" });

const range = (count: number): string[] => Array.from({ length: count }, (_, n) => `${n}`);

await withServer("nats", url, () => {
  describe("an input from a stream", () => {
    it("extends ack_wait for delivered and prefetched messages", async () => {
      await using fixture = await TestStream.with(4);
      await createConsumer(url, fixture.stream, fixture.subject, 10_000);
      await using endpoints = new Endpoints();
      await using others = new Endpoints();
      const consumer = await endpoints.input({ ...fixture.config, shared: false });
      const { deliveries } = await receive(consumer, 3, undefined, 1);
      const other = await others.input(fixture.config);
      expect(await receivesNothing(other, 11_500)).toBe(true);
      for (const delivery of deliveries) await delivery.commit();
      expect((await receive(consumer, 1, ack)).texts).toEqual(["3"]);
      expect((await fixture.consumer()).num_redelivered).toBe(0);
    });

    it("works with a prefetch_count below the batch size", async () => {
      await using fixture = await TestStream.with(50);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input({ ...fixture.config, prefetch_count: 5 });
      const { texts } = await receive(consumer, 50, ack, 100);
      expect(texts).toEqual(range(50));
      expect((await fixture.consumer()).config["max_ack_pending"]).toBe(5);
    });

    it("does not wait for a few pending messages that it may not receive", async () => {
      await using fixture = await TestStream.with(0);
      // The timers of this clock never fire.
      await using endpoints = new Endpoints({ clock: { ...systemClock, timer: () => () => {} } });
      await fixture.publish(["held"]);
      const consumer = await endpoints.input({ ...fixture.config, prefetch_count: 2 });
      const next = `$JS.API.CONSUMER.MSG.NEXT.${fixture.stream}.${durableName(fixture.stream, fixture.subject)}`;
      await fixture.client.request({ subject: next, payload: "1" });
      await fixture.publish(range(5));
      const signal = AbortSignal.timeout(10_000);
      expect((await consumer.receive(10, signal)).batch.length).toBe(1);
      expect(signal.aborted).toBe(false);
    });

    it("keeps the settings of an existing consumer", async () => {
      await using fixture = await TestStream.with(1);
      await createConsumer(url, fixture.stream, fixture.subject, 7000);
      await using endpoints = new Endpoints();
      await endpoints.input(fixture.config);
      expect((await fixture.consumer()).config["ack_wait"]).toBe(7e9);
      await endpoints.input({ ...fixture.config, prefetch_count: 9, deliver_policy: "all" });
      expect((await fixture.consumer()).config).toMatchObject({ ack_wait: 7e9, max_ack_pending: 9 });
      await expect(endpoints.input({ ...fixture.config, deliver_policy: "new" })).rejects.toMatchObject({
        code: "MQB_INVALID_CONFIG",
        kind: "config",
        message: expect.stringContaining("deliver_policy"),
      });
    });

    it.each([{ max_expires: 2e9 }, { max_bytes: 1024 * 1024 }, { max_batch: 2 }])(
      "reads a durable consumer that permits only %j at once",
      async (limits) => {
        await using fixture = await TestStream.with(5);
        const { stream, subject } = fixture;
        const name = durableName(stream, subject);
        await fixture.client.api(`CONSUMER.CREATE.${stream}.${name}.${subject}`, {
          stream_name: stream,
          config: {
            durable_name: name,
            deliver_policy: "all",
            ack_policy: "explicit",
            filter_subject: subject,
            ...limits,
          },
        });
        await using endpoints = new Endpoints();
        expect((await receive(await endpoints.input(fixture.config), 5, ack)).texts).toEqual(range(5));
      },
    );

    it("rejects a subject that the stream does not capture", async () => {
      await using fixture = await TestStream.with(0);
      await using endpoints = new Endpoints();
      await expect(endpoints.input({ ...fixture.config, subject: "elsewhere.a" })).rejects.toMatchObject({
        code: "MQB_INVALID_CONFIG",
        kind: "config",
      });
    });

    it("delivers the next message while a failing one is redelivered", async () => {
      await using fixture = await TestStream.with(0);
      await fixture.publish(["bad", "good"]);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input(fixture.config);
      const [first] = (await receive(consumer, 1, undefined, 1)).deliveries;
      // The server applies requests and nacks concurrently, and prefers redeliveries. A route's backoff lets the request for the
      // next message go first; without one, the nack can overtake it.
      await eventually(
        () => consumer.status?.().details?.["unacknowledged"] === 2,
        "the next message to be prefetched",
      );
      await first!.commit([nack(new Error("always"))]);
      const { texts } = await receive(consumer, 3, (text) => (text === "bad" ? nack(new Error("always")) : ack()), 1);
      expect([first!.batch.at(0).text(), ...texts]).toEqual(["bad", "good", "bad", "bad"]);
    });

    it("rejects a commit after close", async () => {
      await using fixture = await TestStream.with(3);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input(fixture.config);
      const { deliveries } = await receive(consumer, 3);
      await consumer.close();
      await expect(deliveries[0]!.commit()).rejects.toMatchObject({ kind: "connection" });
      const again = await endpoints.input(fixture.config);
      expect((await receive(again, 3, ack)).texts.sort()).toEqual(["0", "1", "2"]);
    });

    it("gets its unacked messages back before ack_wait after a disconnect", async () => {
      await using fixture = await TestStream.with(5);
      await createConsumer(url, fixture.stream, fixture.subject, HOUR_MS);
      await using proxy = await FaultProxy.to(addressOf(url));
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input({ ...fixture.config, url: urlOf(proxy.address) });
      const { deliveries } = await receive(consumer, 5);
      proxy.disconnect();
      await eventually(() => consumer.status?.().healthy === false, "the loss to be noticed");
      await expect(deliveries[0]!.commit()).rejects.toMatchObject({ code: "MQB_CONNECTION_LOST", kind: "connection" });
      await consumer.close();
      await eventually(async () => (await fixture.consumer()).num_waiting === 0, "the server to notice it, too");
      const again = await endpoints.input(fixture.config);
      const { texts } = await receive(again, 5, ack);
      expect(texts.sort()).toEqual(range(5));
    });

    it("reports a deleted consumer, and creates it again only after a restart", async () => {
      await using fixture = await TestStream.with(2);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input(fixture.config);
      await receive(consumer, 2, ack);
      const waiting = consumer.receive(10, AbortSignal.timeout(60_000));
      waiting.catch(() => {});
      await fixture.client.api(`CONSUMER.DELETE.${fixture.stream}.${durableName(fixture.stream, fixture.subject)}`);
      await expect(waiting).rejects.toMatchObject({ code: "MQB_NOT_FOUND", kind: "connection" });
      expect(consumer.status?.()).toMatchObject({ healthy: false });
      await expect(endpoints.input(fixture.config)).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
      const again = await endpoints.input(fixture.config, { session: new Session() });
      await fixture.publish(["2"]);
      expect((await receive(again, 3, ack)).texts).toContain("2");
    });

    it("with subscriber_mode resumes after its consumer is deleted", async () => {
      await using fixture = await TestStream.with(5);
      await using endpoints = new Endpoints();
      const config = { ...fixture.config, subscriber_mode: true };
      const consumer = await endpoints.input(config);
      await receive(consumer, 3, ack, 1);
      const { consumer: name } = consumer.status!().details as { consumer: string };
      await consumer.close();
      await fixture.client.api(`CONSUMER.DELETE.${fixture.stream}.${name}`);
      await fixture.publish(["5"]);
      const again = await endpoints.input(config);
      const { texts } = await receive(again, 3, ack);
      expect(texts.sort()).toEqual(["3", "4", "5"]);
    });

    it("with subscriber_mode and deliver_policy new misses nothing before the first read", async () => {
      await using fixture = await TestStream.with(2);
      await using endpoints = new Endpoints();
      const config = { ...fixture.config, subscriber_mode: true, deliver_policy: "new" as const };
      const consumer = await endpoints.input(config);
      await fixture.publish(["2"]);
      await consumer.close();
      await fixture.publish(["3"]);
      const again = await endpoints.input(config);
      expect((await receive(again, 2, ack)).texts).toEqual(["2", "3"]);
    });

    it("adds source metadata that a publisher cannot forge", async () => {
      await using fixture = await TestStream.with(0);
      await fixture.publish(
        ["a"],
        [
          ["mqb.src.nats_subject", "forged"],
          ["k", "v"],
        ],
      );
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input({ ...fixture.config, source_metadata: true });
      const { deliveries } = await receive(consumer, 1);
      expect([...deliveries[0]!.batch.at(0).metadata].sort()).toEqual([
        ["k", "v"],
        ["mqb.src.nats_stream_sequence", "1"],
        ["mqb.src.nats_subject", fixture.subject],
      ]);
    });

    it("does not reply to system subjects or wildcards", async () => {
      await using fixture = await TestStream.with(0);
      const orders = await fixture.client.collect(`${fixture.stream}x.reply`);
      await fixture.publish(["evil"], [["reply_to", `$JS.API.STREAM.DELETE.${fixture.stream}`]]);
      await fixture.publish(["wild"], [["reply_to", "a.>"]]);
      await fixture.publish(["good"], [["reply_to", `${fixture.stream}x.reply`]]);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input(fixture.config);
      await receive(consumer, 3, () => reply(new Message("answer", new Map([["kind", "x"]]))));
      await eventually(() => orders.length === 1, "the reply");
      expect(orders[0]!.payload.toString()).toBe("answer");
      expect(orders[0]!.headers!.toString()).toContain("kind: x");
      expect((await fixture.consumer()).num_ack_pending).toBe(0);
      expect(consumer.status?.().details).toMatchObject({ failedReplies: 2 });
    });
  });

  describe("a route from a stream", () => {
    const bridge = (sink: CollectingPublisher, options: { drainIdleMs?: number } = {}) =>
      createBridge({
        ...options,
        registry: createRegistry([plugin, standard, fakePlugin({ sink: { publisher: () => sink } })]),
      });

    it("nacks prefetched messages and acks sent ones when it stops", async () => {
      await using fixture = await TestStream.with(2000);
      const [first, second] = [new CollectingPublisher(), new CollectingPublisher()];
      const route = bridge(first).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: { ...fixture.config, prefetch_count: 500 } },
        output: { sink: {} },
        batch_size: 20,
      });
      await route.start();
      await first.collected(300);
      await route.stop({ graceMs: 60_000 });
      const sent = first.messages.map((message) => message.text());
      // Exactly the unsent messages remain.
      const { num_pending: waiting, num_ack_pending: unacked } = await fixture.consumer();
      expect(waiting + unacked).toBe(2000 - sent.length);
      const rest = bridge(second).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: fixture.config },
        output: { sink: {} },
        exit_on_empty: true,
      });
      await rest.start();
      const { outcome } = await within(rest.done, "the drain");
      expect(outcome).toBe("completed");
      const later = second.messages.map((message) => message.text());
      expect(new Set([...sent, ...later]).size).toBe(2000);
      expect(later.filter((text) => sent.includes(text))).toEqual([]);
    });

    it("passes more failing messages than a batch and its prefetch hold", async () => {
      await using fixture = await TestStream.with(0);
      await fixture.publish(["bad", "bad", "bad", "good"]);
      const sink = new CollectingPublisher();
      sink.failWhen((message) => (message.text() === "bad" ? new Error("always") : undefined));
      const route = bridge(sink).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: fixture.config },
        output: { sink: {} },
        batch_size: 1,
      });
      await route.start();
      await sink.collected(1);
      await route.stop({ graceMs: 0 });
      expect(sink.messages.map((message) => message.text())).toEqual(["good"]);
    });

    it("drains a stream to its end without waiting for the idle timeout", async () => {
      await using fixture = await TestStream.with(10);
      const sink = new CollectingPublisher();
      const route = bridge(sink, { drainIdleMs: HOUR_MS }).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: fixture.config },
        output: { sink: {} },
        exit_on_empty: true,
      });
      await route.start();
      await route.done;
      expect(sink.messages).toHaveLength(10);
    });
  });

  describe("core NATS inputs", () => {
    it("share messages in a queue group, and receive all with subscriber_mode", async () => {
      await using client = await RawClient.to(url);
      await using endpoints = new Endpoints();
      const subject = freshName();
      const config = { url, stream: "group", subject, no_jetstream: true };
      // Separate sessions, as in separate routes.
      const [a, b] = [
        await endpoints.input(config, { session: new Session() }),
        await endpoints.input(config, { session: new Session() }),
      ];
      const all = await endpoints.input({ ...config, subscriber_mode: true }, { session: new Session() });
      for (let n = 0; n < 40; n++) client.publish({ subject, payload: `${n}` });
      expect((await receive(all, 40)).texts).toEqual(range(40));
      const shared: string[] = [];
      await eventually(async () => {
        for (const consumer of [a, b]) {
          const { batch } = await consumer.receive(100, AbortSignal.timeout(20));
          for (const message of batch) shared.push(message.text());
        }
        return shared.length >= 40;
      }, "every message");
      expect(shared.sort((x, y) => Number(x) - Number(y))).toEqual(range(40));
    });

    it("drop and count messages when the buffer is full", async () => {
      await using client = await RawClient.to(url);
      await using endpoints = new Endpoints();
      const subject = freshName();
      const consumer = await endpoints.input({ url, stream: "s", subject, no_jetstream: true, prefetch_count: 10 });
      for (let n = 0; n < 25; n++) client.publish({ subject, payload: `${n}` });
      await client.flush();
      await eventually(() => consumer.status?.().details?.["dropped"] === 15, "the drops");
      expect(endpoints.context.accounting.get("dropped")).toBe(15);
      expect((await receive(consumer, 10)).texts).toEqual(range(10));
      expect(consumer.status?.().pending).toBe(0);
    });
  });
});
