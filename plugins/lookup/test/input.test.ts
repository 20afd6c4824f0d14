import { type Consumer, codeOf, failed, kindOf, MqbError, NACK } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { isPending, ScriptedConsumer, texts, turns } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { lookupSchema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { batch, CONFIG, contextWith, FakeEndpoint, lines, never, type TestConfig } from "./setup.ts";

async function opened(remote: FakeEndpoint, config: Partial<TestConfig> = {}) {
  const context = contextWith({ remote });
  const source = new ScriptedConsumer();
  const settings = lookupSchema.parse({ ...CONFIG, ...config });
  const counted: Consumer = {
    async receive(max, signal) {
      const delivery = await source.receive(max, signal);
      context.accounting.receive(delivery.batch.length);
      return delivery;
    },
    close: () => source.close(),
  };
  const consumer = await plugin.middlewares!["lookup"]!.input!(counted, settings, context);
  return { context, source, consumer };
}

const bad = (kind: "permanent" | "retryable" | "config") =>
  new FakeEndpoint((request) => {
    if (!request.text().includes('"bad"')) return '"x"';
    return failed(new MqbError("MQB_TEST", kind, "the query cannot be run"));
  });

describe("a lookup on an input", () => {
  it("enriches what is received, and passes dispositions on by position", async () => {
    const { source, consumer } = await opened(new FakeEndpoint((request) => request.text()));
    source.push(lines('{"n":0}', '{"n":1}'));
    const delivery = await consumer.receive(10, never);
    expect(texts(delivery.batch)).toEqual(['{"n":0,"user":{"n":0}}', '{"n":1,"user":{"n":1}}']);
    expect(delivery.batch.unsafeSlab?.terminator?.toString()).toBe("\n");
    await delivery.commit([NACK, { type: "ack" }]);
    expect(source.commits[0]!.dispositions!.map(({ type }) => type)).toEqual(["nack", "ack"]);
  });

  it("rejects permanent failures and continues with the rest", async () => {
    const { context, source, consumer } = await opened(bad("permanent"));
    source.push(batch('{"n":0}', '{"bad":1}', "plain", '{"n":3}'));
    const delivery = await consumer.receive(10, never);
    expect(texts(delivery.batch)).toEqual(['{"n":0,"user":"x"}', '{"n":3,"user":"x"}']);
    await delivery.commit([NACK, NACK]);
    expect(source.commits[0]!.dispositions!.map(({ type }) => type)).toEqual(["nack", "reject", "reject", "nack"]);
    expect(context.accounting.snapshot()).toMatchObject({ received: 4, rejected: 2, inFlight: 2 });
  });

  it("does not treat a fully dropped batch as the end of input", async () => {
    const { source, consumer } = await opened(bad("permanent"));
    source.push(batch('{"bad":1}'));
    const delivery = await consumer.receive(10, never);
    expect(delivery.batch.length).toBe(0);
    await delivery.commit();
    expect(source.commits).toHaveLength(1);
  });

  it("counts messages removed by on_missing as filtered", async () => {
    const { context, source, consumer } = await opened(new FakeEndpoint(() => ""), { on_missing: "drop" });
    source.push(batch("{}", "{}"));
    await consumer.receive(10, never);
    expect(context.accounting.snapshot()).toMatchObject({ received: 2, filtered: 2, inFlight: 0 });
  });

  it.each([
    ["retryable", "connection", "MQB_UNAVAILABLE"],
    ["config", "config", "MQB_INVALID_CONFIG"],
  ] as const)("a failure of kind %s nacks the whole batch and is a %s error of the source", async (kind, as, code) => {
    const { source, consumer } = await opened(bad(kind));
    source.push(batch('{"n":0}', '{"bad":1}'));
    const error: unknown = await consumer.receive(10, never).catch((thrown: unknown) => thrown);
    expect([codeOf(error), kindOf(error, "end")]).toEqual([code, as]);
    expect(source.commits).toEqual([]);
  });

  it("returns received messages after an abort as soon as they are ready", async () => {
    const remote = new FakeEndpoint(() => "1");
    remote.hold();
    const { source, consumer } = await opened(remote);
    source.push(batch("{}"));
    const stop = new AbortController();
    const receiving = consumer.receive(10, stop.signal);
    await remote.sent(1);
    stop.abort();
    expect(await isPending(receiving)).toBe(true);
    remote.release();
    expect(texts((await receiving).batch)).toEqual(['{"user":1}']);
  });

  it("does not count as idle while it waits for responses", async () => {
    const remote = new FakeEndpoint(() => "1");
    remote.hold();
    const { context, source, consumer } = await opened(remote);
    source.push(batch("{}"));
    const stop = new AbortController();
    const receiving = consumer.receive(10, stop.signal);
    await remote.sent(1);
    stop.abort();
    await context.clock.advance(500);
    const notYet = await receiving;
    expect(notYet.batch.length).toBe(0);
    await notYet.commit();
    expect(source.commits).toEqual([]);
    const next = consumer.receive(10, never);
    await turns();
    remote.release();
    expect(texts((await next).batch)).toEqual(['{"user":1}']);
    expect(source.requested).toHaveLength(1);
    expect(context.clock.pending).toBe(0);
  });

  it("stops waiting when it is closed, and closes the endpoint", async () => {
    const remote = new FakeEndpoint(() => "1");
    remote.hold();
    const { source, consumer } = await opened(remote);
    source.push(batch("{}"));
    const receiving = consumer.receive(10, never);
    await remote.sent(1);
    await consumer.close();
    await expect(receiving).rejects.toMatchObject({ code: "MQB_UNAVAILABLE" });
    expect([remote.closes, source.closes]).toEqual([1, 1]);
    expect(source.commits).toEqual([]);
  });
});
