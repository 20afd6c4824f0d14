import { batchOf, type Consumer, type Delivery, type InputCapabilities, Message, MqbError } from "@mqb/core/plugin";
import { type FakeContext, ScriptedConsumer, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import type { AggregateConfig } from "../src/index.ts";
import { aggregateAll, batchFrom, byK, contextWith, definition, never, openOutput, storeOf } from "./setup.ts";

const sum = { fields: { s: "sum(v)" } };
const good = (v: number) => `{"k":1,"v":${v}}`;
const bad = ['{"k":1,"v":"x"}', '{"k":1}', "plain", '{"v":1}', "[1]", '{"k":1,"v":1', Buffer.from([0x22, 0xff])];

interface Input {
  readonly source: ScriptedConsumer;
  readonly consumer: Consumer;
  readonly context: FakeContext;
  receive(): Promise<Delivery>;
}

async function input(
  config: AggregateConfig,
  below: Partial<InputCapabilities> = {},
  draining = false,
): Promise<Input> {
  const source = new ScriptedConsumer();
  const context = contextWith({
    below: { bounded: false, orderedCommit: false, ...below },
    drain: draining ? {} : undefined,
  });
  const counting: Consumer = {
    async receive(max, signal) {
      const delivery = await source.receive(max, signal);
      context.accounting.receive(delivery.batch.length);
      return delivery;
    },
    close: () => source.close(),
  };
  const consumer = await definition.input!(counting, config, context);
  return { source, consumer, context, receive: () => context.clock.runUntil(consumer.receive(100, never)) };
}

describe("a message that cannot be aggregated", () => {
  it.each(bad)("changes no state and fails alone: %s", async (payload) => {
    const { publisher, sink } = await openOutput({ ...byK, ...sum });
    const batch = batchOf([good(1), payload, good(2)].map((one) => new Message(one)));
    const outcomes = await publisher.send(batch, never);
    expect(outcomes?.map(({ type }) => type)).toEqual(["accepted", "failed", "accepted"]);
    expect(outcomes![1]).toMatchObject({ error: { code: "MQB_AGGREGATE_INVALID_MESSAGE", kind: "permanent" } });
    expect(texts(sink.messages)).toEqual(['{"k":1,"v":1,"a":{"s":1.0}}', '{"k":1,"v":2,"a":{"s":3.0}}']);
  });

  it("names the field but never a value", async () => {
    const secrets = ['{"k":1,"v":"hunter2"}', '{"k":"hunter2","w":1}', '"hunter2"'];
    const failures = await aggregateAll({ ...byK, fields: { s: "sum(v)" } }, secrets);
    expect(failures).toEqual([
      "aggregate cannot process the message: the field v is missing or not a number",
      "aggregate cannot process the message: the field v is missing or not a number",
      "aggregate cannot process the message: the payload is not a JSON object",
    ]);
  });

  it("changes no state of its other entries", async () => {
    const entries = [
      { key: "${payload:k}", into: "a", fields: { n: "count" } },
      { key: "${payload:k}", into: "b", expression: "number(v) + 1" },
    ];
    const rows = ['{"k":1,"v":1}', '{"k":1,"v":{}}', '{"k":1,"v":2}'];
    expect(await aggregateAll({ consistency: "single_writer", entries }, rows)).toEqual([
      '{"k":1,"v":1,"a":{"n":1},"b":2}',
      expect.stringContaining("the expression fails"),
      '{"k":1,"v":2,"a":{"n":2},"b":3}',
    ]);
  });

  it("whose output cannot be computed changes no state either", async () => {
    const config = { ...byK, expression: "(state ?? 0) + 1", output: "state + number(v)" };
    expect(await aggregateAll(config, ['{"k":1,"v":1}', '{"k":1,"v":[]}', '{"k":1,"v":1}'])).toEqual([
      '{"k":1,"v":1,"a":2}',
      expect.stringContaining("the expression fails"),
      '{"k":1,"v":1,"a":3}',
    ]);
  });
});

describe("on_error: skip", () => {
  it("skips entries that cannot be computed, records that in the metadata, and passes the message on", async () => {
    const { publisher, sink, context } = await openOutput({
      consistency: "single_writer",
      on_error: "skip",
      entries: [
        { key: "${payload:k}", into: "a", fields: { s: "sum(v)" } },
        { key: "${payload:site}", into: "f.b", fields: { n: "count" } },
      ],
    });
    const rows = ['{"k":1,"v":1,"site":1}', '{"k":1,"v":"x","site":1}', '{"k":1,"v":2}', "plain"];
    expect(await publisher.send(batchFrom(rows), never)).toBeUndefined();
    expect(sink.messages.map((message) => [message.text(), message.metadata.get("mqb.aggregate.skipped")])).toEqual([
      ['{"k":1,"v":1,"site":1,"a":{"s":1.0},"f":{"b":{"n":1}}}', undefined],
      ['{"k":1,"v":"x","site":1,"f":{"b":{"n":2}}}', "a"],
      ['{"k":1,"v":2,"a":{"s":3.0}}', "f.b"],
      ["plain", "a,f.b"],
    ]);
    const levels = context.log.entries.map(({ level }) => level);
    expect(levels).toEqual(["warn", "debug", "debug", "debug"]);
  });
});

describe("on an input", () => {
  it("drop rejects and counts it as rejected", async () => {
    const { source, receive, context } = await input({ ...byK, ...sum });
    source.push(batchFrom([good(1), '{"k":1}', good(2)])).push(batchFrom(["plain"]));
    const delivery = await receive();
    expect(texts(delivery.batch)).toEqual(['{"k":1,"v":1,"a":{"s":1.0}}', '{"k":1,"v":2,"a":{"s":3.0}}']);
    await delivery.commit();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "reject", "ack"]);
    const emptied = await receive();
    expect(emptied).toMatchObject({ batch: { length: 0 } });
    await emptied.commit();
    expect(context.accounting.snapshot()).toMatchObject({ received: 4, rejected: 2, inFlight: 2 });
  });

  it("fail nacks it and keeps the route's dispositions for the others", async () => {
    const { source, receive, context } = await input({ ...byK, ...sum, on_error: "fail" }, { redelivery: "durable" });
    source.push(batchFrom([good(1), '{"k":1}', good(2)]));
    const delivery = await receive();
    const error = new Error("busy");
    await delivery.commit([{ type: "ack" }, { type: "nack", error }]);
    const dispositions = source.commits[0]!.dispositions!;
    expect(dispositions.map(({ type }) => type)).toEqual(["ack", "nack", "nack"]);
    expect(dispositions[1]).toMatchObject({ error: { code: "MQB_AGGREGATE_INVALID_MESSAGE" } });
    expect(dispositions[2]).toMatchObject({ error });
    expect(context.accounting.snapshot()).toMatchObject({ received: 3, nacked: 1, inFlight: 2 });
  });

  it("fail stops before it if the source would reread it forever, and counts nothing after it", async () => {
    const below = { redelivery: "durable", bounded: true, orderedCommit: true } as const;
    const config = { ...byK, ...sum, on_error: "fail" as const };
    const { source, receive, context } = await input(config, below);
    source.push(batchFrom([good(1), '{"k":1}', good(2)]));
    await (await receive()).commit();
    expect(source.commits[0]!.dispositions?.map(({ type }) => type)).toEqual(["ack", "nack", "nack"]);
    await expect(receive()).rejects.toMatchObject({ cause: { code: "MQB_AGGREGATE_INVALID_MESSAGE" } });
    const reopened = await definition.input!(new ScriptedConsumer().push(batchFrom([good(2)])), config, context);
    expect(texts((await reopened.receive(10, never)).batch)).toEqual(['{"k":1,"v":2,"a":{"s":3.0}}']);
  });

  it("fail backs off while only nacked messages arrive, and is unhealthy", async () => {
    const { source, consumer, receive, context } = await input(
      { ...byK, ...sum, on_error: "fail" },
      { redelivery: "durable" },
    );
    const times: number[] = [];
    for (let n = 0; n < 12; n++) {
      source.push(batchFrom(["plain"]));
      await (await receive()).commit();
      times.push(context.clock.monotonic());
    }
    const delays = times.slice(1).map((time, n) => time - times[n]!);
    expect(delays).toEqual([10, 20, 40, 80, 160, 320, 640, 1000, 1000, 1000, 1000]);
    expect(consumer.status!().healthy).toBe(false);
    source.push(batchFrom([good(1)]));
    await (await receive()).commit();
    const before = context.clock.monotonic();
    source.push(batchFrom([good(1)]));
    await receive();
    expect(context.clock.monotonic()).toBe(before);
    expect(consumer.status!().healthy).toBe(true);
  });

  it("fail ends a drain that makes no progress", async () => {
    const config = { ...byK, ...sum, on_error: "fail" as const };
    const { source, receive } = await input(config, { redelivery: "durable" }, true);
    for (let n = 0; n < 10; n++) {
      source.push(batchFrom(["plain"]));
      await (await receive()).commit();
    }
    await expect(receive()).rejects.toMatchObject({ code: "MQB_AGGREGATE_NO_PROGRESS", kind: "permanent" });
  });

  it("fail counts concurrent deliveries as one attempt of a drain", async () => {
    const config = { ...byK, ...sum, on_error: "fail" as const };
    const { source, receive, context } = await input(config, { redelivery: "durable" }, true);
    const deliveries: Delivery[] = [];
    for (let n = 0; n < 12; n++) {
      source.push(batchFrom(["plain"]));
      deliveries.push(await receive());
    }
    for (const delivery of deliveries) await delivery.commit();
    source.push(batchFrom([good(1)]));
    expect((await receive()).batch.length).toBe(1);
    expect(context.clock.monotonic()).toBe(10);
  });

  it("a backoff ends on abort and on close", async () => {
    const { source, consumer } = await input({ ...byK, ...sum, on_error: "fail" }, { redelivery: "durable" });
    source.push(batchFrom(["plain"]));
    await (await consumer.receive(10, never)).commit();
    const stop = new AbortController();
    const first = consumer.receive(10, stop.signal);
    stop.abort();
    expect((await first).batch.length).toBe(0);
    const second = consumer.receive(10, never);
    await consumer.close();
    expect((await second).batch.length).toBe(0);
  });
});

describe("the store of an input", () => {
  const shared: AggregateConfig = { ...byK, ...sum, consistency: "shared", store: "memory:" };

  it("that is unreachable nacks the whole batch", async () => {
    const { source, receive, context } = await input(shared, { redelivery: "durable" });
    const store = storeOf(context);
    store.fail(new MqbError("MQB_TEST_GONE", "connection", "the store is gone"));
    source.push(batchFrom([good(1), good(2)]));
    const delivery = await receive();
    expect(delivery).toMatchObject({ batch: { length: 0 } });
    await delivery.commit();
    expect(source.commits[0]!.dispositions!.map(({ type }) => type)).toEqual(["nack", "nack"]);
    expect(context.accounting.snapshot()).toMatchObject({ received: 2, nacked: 2, inFlight: 0 });
    store.fail(undefined);
    source.push(batchFrom([good(1)]));
    expect(texts((await receive()).batch)).toEqual(['{"k":1,"v":1,"a":{"s":1.0}}']);
    expect(context.clock.monotonic()).toBe(10);
  });

  it("that is unreachable is left to the route in a drain", async () => {
    const { source, receive, context } = await input(shared, { redelivery: "durable" }, true);
    storeOf(context).fail(new Error("gone"));
    source.push(batchFrom([good(1)]));
    await expect(receive()).rejects.toMatchObject({ code: "MQB_UNAVAILABLE", kind: "connection" });
  });

  it("that holds a state of other fields ends the route", async () => {
    const { source, receive, context } = await input(shared, { redelivery: "durable" });
    await (await context.openStore("memory:")).putMany([
      { key: "mqb_aggregate_test/a:1", value: Buffer.from("[1.0,2.0]") },
    ]);
    source.push(batchFrom([good(1)]));
    await expect(receive()).rejects.toMatchObject({ code: "MQB_AGGREGATE_STATE", kind: "config" });
  });
});
