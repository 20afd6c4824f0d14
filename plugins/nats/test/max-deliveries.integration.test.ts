import { createBridge, createRegistry } from "@mqb/core";
import { errors, NACK, nack } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, eventually, fakePlugin, recordingLogger } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { durableName } from "../src/subjects.ts";
import { Endpoints, receive } from "./endpoints.ts";
import { NATS_URL, withServer } from "./servers.ts";
import { TestStream } from "./test-stream.ts";

/** A route whose sink always fails the first message. */
function failing(nats: object, middlewares: readonly object[]) {
  const sink = new CollectingPublisher();
  sink.failWhen((message) => (message.text() === "0" ? new Error("not this one") : undefined));
  const log = recordingLogger();
  const registry = createRegistry([plugin, standard, fakePlugin({ sink: { publisher: () => sink } })]);
  const config = {
    input: { nats },
    output: { sink: {}, middlewares },
    max_attempts: 2,
    startup_timeout_ms: 60_000,
  };
  return { sink, log, route: createBridge({ registry, log }).route("r", config) };
}

await withServer("nats", NATS_URL, () => {
  describe("max_deliveries", () => {
    it.each([
      ["that always fails", {}, []],
      ["whose retries are exhausted", {}, [{ retry: { max_attempts: 3, initial_interval_ms: 1 } }]],
      ["of a subscriber", { subscriber_mode: true }, []],
    ])("terminates, logs and counts a message %s, and delivers the next one", async (_, more, middlewares) => {
      await using fixture = await TestStream.with(2);
      const advisories = await fixture.client.collect(`$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.${fixture.stream}.*`);
      const { route, sink, log } = failing({ ...fixture.config, ...more, max_deliveries: 2 }, middlewares);
      await route.start();
      await eventually(() => route.status().accounting.dropped > 0, "the drop");
      await route.stop();
      expect(sink.messages.map((message) => message.text())).toEqual(["1"]);
      expect(route.status().accounting).toMatchObject({
        received: 4,
        delivered: 1,
        nacked: 2,
        dropped: 1,
        inFlight: 0,
      });
      expect(JSON.stringify(log.entries)).toMatch(/dropped [^"]*message 1 of the stream [^"]*not this one/);
      await eventually(() => advisories.length > 0, "the advisory of the server");
      expect(advisories.map(({ payload }) => JSON.parse(String(payload)))).toMatchObject([
        { stream_seq: 1, deliveries: 2 },
      ]);
    });

    it.each([
      ["lost connection", nack(errors.CONNECTION_LOST({ target: "the sink", reason: "cut" }))],
      ["not attempted", NACK],
    ])("does not count a nack (%s)", async (_, disposition) => {
      await using fixture = await TestStream.with(1);
      await using endpoints = new Endpoints();
      const consumer = await endpoints.input({ ...fixture.config, max_deliveries: 1 });
      await receive(consumer, 1, () => disposition);
      expect(endpoints.context.accounting.get("dropped")).toBe(0);
      await receive(consumer, 1, () => nack(new Error("no")));
      await eventually(async () => (await fixture.consumer()).num_ack_pending === 0, "the end of the message");
    });

    it.each([
      ["lost connections", errors.CONNECTION_LOST({ target: "the sink" })],
      ["throttling", errors.THROTTLED({ target: "the sink" })],
    ])("is not consumed by %s of the sink", async (_, outage) => {
      await using fixture = await TestStream.with(1);
      const sink = new CollectingPublisher();
      const failures = [outage, outage, new Error("once")];
      sink.failWhen(() => failures.shift());
      const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
      const route = createBridge({ registry, log: recordingLogger() }).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: { ...fixture.config, max_deliveries: 2 } },
        output: { sink: {} },
        reconnect_interval_ms: 1,
        max_attempts: 1,
      });
      await route.start();
      await eventually(() => sink.messages.length + route.status().accounting.dropped > 0, "an outcome");
      await route.stop();
      expect(route.status().accounting).toMatchObject({ delivered: 1, dropped: 0 });
    });

    it("does not count retries that a stop interrupts", async () => {
      await using fixture = await TestStream.with(1);
      const retry = { max_attempts: 3, initial_interval_ms: 60_000, max_interval_ms: 60_000 };
      const { route, sink } = failing({ ...fixture.config, max_deliveries: 1 }, [{ retry }]);
      await route.start();
      await eventually(() => sink.sends.length > 0, "the first attempt");
      await route.stop({ graceMs: 1 });
      expect(route.status().accounting).toMatchObject({ nacked: 1, dropped: 0 });
      await using endpoints = new Endpoints();
      expect((await receive(await endpoints.input(fixture.config), 1)).texts).toEqual(["0"]);
    });

    it.each([
      ["a transient failure", new Error("busy")],
      ["a lost connection", errors.CONNECTION_LOST({ target: "the sink", reason: "cut" })],
    ])("is not needed to keep a message through %s at the consumer's max_deliver", async (_, error) => {
      await using fixture = await TestStream.with(2);
      const name = durableName(fixture.stream, fixture.subject);
      const config = { ack_policy: "explicit", filter_subject: fixture.subject, max_deliver: 1, ack_wait: 30e9 };
      await fixture.client.api(`CONSUMER.DURABLE.CREATE.${fixture.stream}.${name}`, {
        stream_name: fixture.stream,
        config: { durable_name: name, ...config },
      });
      const sink = new CollectingPublisher();
      let failures = 2;
      sink.failWhen((message) => (message.text() === "0" && failures-- > 0 ? error : undefined));
      const registry = createRegistry([plugin, fakePlugin({ sink: { publisher: () => sink } })]);
      const route = createBridge({ registry, log: recordingLogger() }).route("r", {
        startup_timeout_ms: 60_000,
        input: { nats: fixture.config },
        output: { sink: {} },
        max_attempts: 1,
        reconnect_interval_ms: 10,
      });
      await route.start();
      await eventually(() => sink.messages.length === 2, "both messages");
      await route.stop();
      expect(new Set(sink.messages.map((message) => message.text()))).toEqual(new Set(["0", "1"]));
    });

    it("is rejected for a consumer with a lower max_deliver", async () => {
      await using fixture = await TestStream.with(0);
      const name = durableName(fixture.stream, fixture.subject);
      await fixture.client.api(`CONSUMER.DURABLE.CREATE.${fixture.stream}.${name}`, {
        stream_name: fixture.stream,
        config: { durable_name: name, ack_policy: "explicit", filter_subject: fixture.subject, max_deliver: 2 },
      });
      await using endpoints = new Endpoints();
      await endpoints.input({ ...fixture.config, max_deliveries: 2 });
      const opening = endpoints.input({ ...fixture.config, max_deliveries: 3 });
      await expect(opening).rejects.toMatchObject({
        kind: "config",
        message: expect.stringContaining("max_deliver 2"),
      });
    });
  });
});
