import { describe, expect, it } from "vitest";
import { amqp, BINARY, kafka, mqtt, nats, redis, sqs, sqsFifo } from "./brokers.ts";
import { setup, withOptions } from "./routes.ts";

const numbers = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const plain = (value: string, headers: Record<string, string> = {}) => ({
  key: null,
  value: Buffer.from(value),
  headers,
});

describe("a NATS output", () => {
  const orders = numbers(10).map((n) => ({ data: `order ${n}`, headers: { "Nats-Msg-Id": [`order-${n}`] } }));

  it.for([false, true])("stores a copy within one stream (deduplicate: %s)", async (deduplicate, context) => {
    const { defer, start, settled } = setup(context);
    const stream = await nats.open(defer);
    await stream.write(orders);
    await settled(await start(stream.input, withOptions(stream.at("done").output, { deduplicate })), 10);
    expect((await stream.at("done").read(10)).map(({ data }) => data)).toEqual(orders.map(({ data }) => data));
  });

  it.for([false, true])(
    "lets a repeated Nats-Msg-Id discard only with deduplicate (%s)",
    async (deduplicate, context) => {
      const { log, defer, start, settled } = setup(context);
      const [from, to] = [await redis.open(defer), await nats.open(defer)];
      await from.write(
        numbers(3).map((n) => [
          ["payload", `${n}`],
          ["Nats-Msg-Id", "same"],
        ]),
      );
      const counters = await settled(await start(from.input, withOptions(to.output, { deduplicate })), 3);
      const stored = deduplicate ? 1 : 3;
      expect(await to.read(3)).toHaveLength(stored);
      expect(counters).toMatchObject({ delivered: stored, deduplicated: 3 - stored });
      expect(log.text().includes("as a duplicate")).toBe(deduplicate);
    },
  );

  it("does not send a sender's commands to the server", async (context) => {
    const { defer, start, settled } = setup(context);
    const [from, to] = [await redis.open(defer), await nats.open(defer)];
    const commands = [
      "Nats-Rollup",
      "Nats-TTL",
      "Nats-Schedule",
      "Nats-Batch-Id",
      "Nats-Expected-Stream",
      "KV-Operation",
    ];
    await from.write(
      commands.map((name) => [
        ["payload", ""],
        [name, "all"],
      ]),
    );
    await settled(await start(from.input, to.output), commands.length);
    const stored = await to.read(commands.length);
    expect(stored.map(({ headers }) => Object.keys(headers))).toEqual(commands.map(() => ["mqb.packed_metadata"]));
  });
});

describe("an MQTT output", () => {
  it("does not wrap a Kafka record for MQTT 3.1.1, and warns once", async (context) => {
    const { log, defer, start } = setup(context);
    const [from, to] = [await kafka.open(defer), await mqtt.open(defer)];
    await from.write([plain("ON"), { ...plain("OFF", { "mq_bridge.message_id": "1" }), key: Buffer.from("lamp") }]);
    await start(from.input, withOptions(to.output, { protocol: "v3" }));
    expect((await to.read(2)).map(({ payload }) => payload)).toEqual(["ON", "OFF"]);
    expect(log.at("warn")).toEqual([expect.stringContaining("mqb.kafka.")]);
  });

  it("neither wraps nor unwraps with format: raw", async (context) => {
    const { defer, start } = setup(context);
    const [from, hop, to] = [await redis.open(defer), await mqtt.open(defer), await mqtt.open(defer)];
    const envelope = '{"message_id":"0190aaaa-0000-7000-8000-000000000001","payload":"inner"}';
    const raw = { protocol: "v3", format: "raw" };
    await from.write([
      [
        ["payload", envelope],
        ["user", "header"],
      ],
    ]);
    await start(withOptions(hop.input, raw), to.output);
    await start(from.input, withOptions(hop.output, raw));
    expect(await to.read(1)).toMatchObject([{ payload: envelope }]);
  });

  it.for([false, true])("sets a sender's expiry only with preserve_expiration (%s)", async (preserve, context) => {
    const { defer, start } = setup(context);
    const [from, to] = [await redis.open(defer), await mqtt.open(defer)];
    await from.write([
      [
        ["payload", "x"],
        ["mqb.mqtt.message_expiry", "600"],
      ],
    ]);
    await start(from.input, withOptions(to.output, { preserve_expiration: preserve || undefined }));
    expect((await to.read(1))[0]!.properties.messageExpiryInterval !== undefined).toBe(preserve);
  });
});

describe("an AMQP output", () => {
  it("keeps the bytes of properties and header names that are not UTF-8", async (context) => {
    const { defer, start } = setup(context);
    const [from, to] = [await amqp.open(defer), await amqp.open(defer)];
    const names = ["contentType", "contentEncoding", "correlationId", "replyTo", "messageId", "type", "appId"];
    const properties = { ...Object.fromEntries(names.map((name) => [name, BINARY])), headers: { [BINARY]: "v" } };
    // With replacement characters, the second one exceeds the 255 bytes of a property.
    const records = [properties, { correlationId: BINARY.repeat(63) }].map((one) => ({ body: "x", properties: one }));
    await from.write(records);
    await start(from.input, to.output);
    expect(await to.read(2)).toMatchObject(records);
  });

  it("does not let the sender of another system expire a message", async (context) => {
    const { log, defer, start, settled } = setup(context);
    const [from, to] = [await redis.open(defer), await amqp.open(defer)];
    await from.write([
      [
        ["payload", "expired"],
        ["amqp_expiration", "0"],
      ],
      [["payload", "last"]],
    ]);
    await settled(await start(from.input, to.output), 2);
    expect((await to.read(1)).map(({ body }) => body)).toEqual(["expired", "last"]);
    expect(log.at("warn")).toEqual([expect.stringContaining("preserve_expiration")]);
  });
});

describe("a Kafka output", () => {
  it("writes a null value only for an empty payload", async (context) => {
    const { defer, start } = setup(context);
    const [from, to] = [await redis.open(defer), await kafka.open(defer)];
    await from.write(
      ["data", ""].map((payload) => [
        ["payload", payload],
        ["mqb.kafka.tombstone", "true"],
      ]),
    );
    await start(from.input, to.output);
    expect((await to.read(2)).map(({ value }) => value)).toEqual([Buffer.from("data"), null]);
  });

  it("keeps a tombstone from Kafka null when the output compresses payloads", async (context) => {
    const { defer, start } = setup(context);
    const [from, to] = [await kafka.open(defer), await kafka.open(defer)];
    await from.write([{ key: Buffer.from("k"), value: null }]);
    await start(from.input, { ...to.output, middlewares: [{ compression: { algorithm: "gzip" } }] });
    expect(await to.read(1)).toMatchObject([{ value: null }]);
  });

  it("ignores a sender's timestamp in the future, which would suspend retention or be rejected", async (context) => {
    const { defer, start, settled } = setup(context);
    const [from, to] = [await redis.open(defer), await kafka.open(defer)];
    await from.write([
      [
        ["payload", "x"],
        ["mqb.kafka.timestamp", "4102444800000"],
      ],
    ]);
    expect(await settled(await start(from.input, to.output), 1)).toMatchObject({ delivered: 1 });
    expect((await to.read(1))[0]!.timestamp).not.toBe("4102444800000");
  });
});

describe("an SQS output", () => {
  it.for([
    { headers: 9, warnings: 0 },
    { headers: 10, warnings: 1 },
    { headers: 12, warnings: 1 },
  ])("accepts a Kafka record with $headers headers", async ({ headers, warnings }, context) => {
    const { log, defer, start, settled } = setup(context);
    const [from, to] = [await kafka.open(defer), await sqs.open(defer)];
    const record = plain("x", Object.fromEntries(numbers(headers).map((n) => [`h${n}`, "v"])));
    await from.write([record, record]);
    expect(await settled(await start(from.input, to.output), 2)).toMatchObject({ delivered: 2 });
    const names = Object.keys((await to.read(2))[0]!.attributes).sort();
    expect(names).toEqual([...numbers(9).map((n) => `h${n}`), headers === 10 ? "h9" : "mqb.packed_metadata"]);
    expect(log.at("warn")).toHaveLength(warnings);
  });

  it("counts a message that a FIFO queue discards as deduplicated", async (context) => {
    const { log, defer, start, settled } = setup(context);
    const [from, to] = [await redis.open(defer), await sqsFifo.open(defer)];
    await from.write(
      ["a", "b", "a"].map((payload) => [
        ["payload", "x"],
        ["order", payload],
      ]),
    );
    const output = withOptions(to.output, { message_deduplication_id: "${metadata:order}" });
    expect(await settled(await start(from.input, output), 3)).toMatchObject({ delivered: 2, deduplicated: 1 });
    expect(log.text()).toContain("as a duplicate");
  });
});

describe("Redis", () => {
  it("delivers every field of an entry with format: fields", async (context) => {
    const { defer, start } = setup(context);
    const [from, to] = [await redis.open(defer), await mqtt.open(defer)];
    await from.write([
      [
        ["payload", "7"],
        ["unit", "kg"],
      ],
    ]);
    await start(withOptions(from.input, { format: "fields" }), to.output);
    expect(await to.read(1)).toMatchObject([{ payload: '{"payload":"7","unit":"kg"}' }]);
  });

  it("does not let a sender's metadata change or reject a payload", async (context) => {
    const { defer, start, settled } = setup(context);
    const [from, to] = [await nats.open(defer), await redis.open(defer)];
    const records = [
      { data: '{"a":"1","a":"2"}', headers: { "mqb.redis.fields_as_payload": ["true"] } },
      { data: "[]", headers: { "mqb.redis.fields_as_payload": ["true"] } },
      { data: "x", headers: { "mqb.redis.extra_fields": ["not JSON"] } },
    ];
    await from.write(records);
    await settled(await start(from.input, to.output), 3);
    expect((await to.read(3)).map((fields) => new Map(fields).get("payload"))).toEqual(records.map(({ data }) => data));
  });
});
