import { idFromText, Message } from "@mqb/core";
import { connect, type Options } from "amqplib";
import { describe, expect, it } from "vitest";
import { rawHeaders, retainRawHeaders } from "../src/raw-headers.ts";
import {
  amqp,
  BROKER_URL,
  createQueue,
  drain,
  MAX_MESSAGE_BYTES,
  openOutput,
  takeAll,
  takeBodies,
  withChannel,
} from "./broker.ts";

const typed = (type: string, value: unknown) => ({ "!": type, value });
const withMetadata = (body: string, metadata: Record<string, string>) => new Message(body).with({ metadata });

/** amqplib, unlike the independent client, can write every type. */
async function publishAndCopy(options: Options.Publish) {
  const [original, from, to] = [await createQueue(), await createQueue(), await createQueue()];
  const connection = await connect(BROKER_URL);
  try {
    retainRawHeaders(connection);
    const channel = await connection.createConfirmChannel();
    for (const queue of [original, from]) channel.sendToQueue(queue, Buffer.from("x"), options);
    await channel.waitForConfirms();
    await drain({ input: amqp({ queue: from }), output: amqp({ queue: to }) });
    const headersOf = async (queue: string) => {
      const message = await channel.get(queue, { noAck: true });
      return message && rawHeaders(message.properties).toString("latin1");
    };
    return { original: await headersOf(original), copy: await headersOf(to) };
  } finally {
    await connection.close();
  }
}

describe("a copy between queues", () => {
  it("preserves the bytes of typed headers", async () => {
    const headers = {
      ["__proto__"]: "own",
      array: ["a", typed("int32", 1), [null]],
      bytes: Buffer.from([0, 255, 128]),
      correlation_id: typed("int16", 7),
      decimal: typed("decimal", { places: 3, digits: 50 }),
      double: typed("double", -0),
      false: false,
      float: typed("float", 0.1),
      int64: typed("int64", "-9223372036854775807"),
      int8: typed("int8", -5),
      table: typed("object", { "!": "not a type", id: typed("int64", "9007199254740993") }),
      timestamp: typed("timestamp", 1_700_000_000),
      uint32: typed("uint32", 4_000_000_000),
      void: null,
    };
    const { original, copy } = await publishAndCopy({ headers, contentType: "a/b", contentEncoding: "c" });
    expect(original).toContain("int64l\x80\0\0\0\0\0\0\x01");
    expect(copy).toBe(original);
  });

  it("preserves the properties that another client set", async () => {
    const [from, to] = [await createQueue(), await createQueue()];
    const properties = {
      contentType: "application/json",
      contentEncoding: "gzip",
      headers: { kind: "order" },
      deliveryMode: 2,
      priority: 3,
      correlationId: "c-1",
      replyTo: "replies",
      expiration: "600000",
      messageId: "order-77",
      timestamp: new Date(1_700_000_000_000),
      type: "created",
      userId: "mqb",
      appId: "shop",
    };
    await withChannel((channel) => channel.basicPublish("", from, "x", properties));
    await drain({ input: amqp({ queue: from }), output: amqp({ queue: to }) });
    expect((await takeAll(to)).map((message) => message.properties)).toEqual([properties]);
  });

  it("does not route a message back to a queue in its CC header", async () => {
    const [first, from, to] = [await createQueue(), await createQueue(), await createQueue()];
    await withChannel((channel) => channel.basicPublish("", first, "x", { headers: { CC: [from] } }));
    await drain({ input: amqp({ queue: from }), output: amqp({ queue: to }) });
    expect((await takeAll(to)).map(({ properties }) => properties.headers)).toEqual([
      { "mqb.packed_metadata": expect.stringContaining(from) },
    ]);
  });
});

describe("the input", () => {
  it("does not let a header choose the routing key of an output with keep_routing_key", async () => {
    const [from, to, other] = [await createQueue(), await createQueue(), await createQueue()];
    await withChannel((channel) => channel.basicPublish("", from, "x", { headers: { "mqb.amqp.routing_key": other } }));
    await drain({ input: amqp({ queue: from }), output: amqp({ queue: to, keep_routing_key: true }) });
    expect([await takeBodies(to), await takeBodies(other)]).toEqual([["x"], []]);
  });

  it("derives ids from message_id, and gives messages with an empty one distinct ids", async () => {
    const queue = await createQueue();
    await withChannel(async (channel) => {
      for (const messageId of ["order-77", "", ""]) await channel.basicPublish("", queue, "x", { messageId });
    });
    const ids = (await drain({ input: amqp({ queue }) })).map(({ id }) => id);
    expect(ids[0]).toBe(idFromText("order-77"));
    expect(new Set(ids).size).toBe(3);
  });
});

describe("the output", () => {
  it("writes metadata as string headers if the broker would reject it as a property or typed header", async () => {
    const queue = await createQueue();
    const headers = {
      amqp_user_id: "another user",
      amqp_expiration: "-1",
      amqp_priority: "256",
      amqp_message_id: "not this message",
      correlation_id: "c".repeat(256),
      count: "128",
    };
    const { send } = await openOutput({ queue });
    await send(withMetadata("x", { ...headers, BCC: "q", amqp_header_types: '{"count":"int8"}' }));
    expect((await takeAll(queue))[0]?.properties.headers).toEqual({
      ...headers,
      "mqb.packed_metadata": '[["BCC","q"]]',
    });
  });

  it("packs a metadata key above 255 bytes, which an input restores", async () => {
    const queue = await createQueue();
    const key = "k".repeat(256);
    await (await openOutput({ queue })).send(withMetadata("x", { [key]: "v" }));
    expect((await drain({ input: amqp({ queue }) }))[0]!.metadata.get(key)).toBe("v");
  });

  it("fails only oversized messages, and publishes those of all concurrent batches once", async () => {
    const queue = await createQueue();
    const { send } = await openOutput({ queue });
    const large = new Message(Buffer.alloc(MAX_MESSAGE_BYTES + 1));
    const largeHeaders = withMetadata("x", { text: "v".repeat(70_000) });
    const [a, b, c, d] = ["a", "b", "c", "d"].map((body) => new Message(body));
    const [outcomes] = await Promise.all([send(a!, large, b!, largeHeaders, large, c!), send(d!)]);
    const tooLarge = { type: "failed", error: { code: "MQB_MESSAGE_TOO_LARGE", kind: "permanent" } };
    const accepted = { type: "accepted" };
    expect(outcomes).toMatchObject([accepted, tooLarge, accepted, tooLarge, tooLarge, accepted]);
    expect((await takeBodies(queue)).sort()).toEqual(["a", "b", "c", "d"]);
  });
});

it("gives consecutive messages their own headers and header types", async () => {
  const queue = await createQueue();
  const { send } = await openOutput({ queue });
  const asInteger = { n: "2", amqp_header_types: '{"n":"int32"}' };
  const metadata = [{ n: "1" }, { n: "1" }, { n: "2" }, asInteger, { n: "2" }, { m: "2" }, {}];
  await send(...metadata.map((pairs) => withMetadata("x", pairs)));
  const headers = (await takeAll(queue)).map(({ properties }) => properties.headers ?? {});
  expect(headers).toEqual([{ n: "1" }, { n: "1" }, { n: "2" }, { n: 2 }, { n: "2" }, { m: "2" }, {}]);
});
