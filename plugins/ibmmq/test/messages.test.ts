import { ACK, hashId, Message, NACK, reject } from "@mqb/sdk";
import { messages, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createPlugin } from "../src/connector.ts";
import { toMqMessage } from "../src/convert.ts";
import { MQC, QueueManager } from "./double.ts";
import { openSink, openSource } from "./endpoints.ts";

function setup() {
  const manager = new QueueManager();
  return { manager, plugin: createPlugin(manager.startHelper), ...manager.define() };
}

it("rejects properties that are not Base64", () => {
  const metadata = new Map([["mqb.src.ibmmq_rfh2", "RFH?"]]);
  expect(() => toMqMessage(Buffer.from("x"), metadata)).toThrow("mqb.src.ibmmq_rfh2 is not Base64");
});

it("retries only the nacked message, and backs out its batch at the close", async () => {
  const { plugin, name, queue } = setup();
  await (await openSink(plugin, { queue: name })).send(["a", "b", "c"].map((text) => new Message(text)));
  const { receive, consumer } = await openSource(plugin, { queue: name });
  const [first, second] = [await receive(2), await receive(2)];
  await second.commit();
  await first.commit([ACK, NACK]);
  const again = await receive();
  expect(texts(again.batch)).toEqual(["b"]);
  expect(again.batch.metadata(0).get("mqb.src.ibmmq_backout_count") ?? "0").toBe("0");
  await consumer.close();
  expect(queue.messages).toHaveLength(2);
});

it("moves a dropped message to the backout queue in the same unit of work, or discards it if there is none", async () => {
  const { plugin, name, queue, manager } = setup();
  const backout = manager.define();
  const rejected = reject(new Error("invalid"));
  await (await openSink(plugin, { queue: name })).send(["a", "b", "c"].map((text) => new Message(text)));
  const { receive } = await openSource(plugin, { queue: name });
  await (await receive(1)).commit([rejected]);
  queue.backoutQueue = backout.name;
  await (await receive(2)).commit([rejected, NACK]);
  expect(backout.queue.messages).toEqual([]);
  await (await receive(2)).commit([ACK]);
  expect(backout.queue.messages.map(({ data }) => String(data))).toEqual(["b"]);
  expect(queue.messages).toEqual([]);
});

it("receives a message above max_message_size", async () => {
  const { plugin, name, queue } = setup();
  queue.messages.push({ descriptor: {}, data: Buffer.alloc(100_000, "x") });
  const { receive } = await openSource(plugin, { queue: name, max_message_size: 10 });
  expect(texts((await receive()).batch)).toEqual(["x".repeat(100_000)]);
});

it("commits the messages that fit into the queue, and warns about omitted metadata", async () => {
  const { plugin, name, queue } = setup();
  queue.maxDepth = 2;
  const { send, publisher, log } = await openSink(plugin, { queue: name });
  const full = { type: "failed", error: { code: "MQB_THROTTLED" } };
  expect(await send(messages(4, { metadata: true }))).toMatchObject([
    { type: "accepted" },
    { type: "accepted" },
    full,
    full,
  ]);
  expect(queue.messages).toHaveLength(2);
  expect(publisher.status!().capacity).toBe(2);
  expect(log.at("warn")).toHaveLength(1);
});

it.each([
  ["LE", 546],
  ["BE", 273],
] as const)(
  "separates %s properties from the payload, and restores them and the descriptor",
  async (order, Encoding) => {
    const { manager, plugin, name, queue } = setup();
    const header = Buffer.from(`RFH ${"\0".repeat(16)}MQSTR   ${"\0".repeat(12)}<usr><k>v</k></usr> `, "latin1");
    header[`writeUInt32${order}`](header.length, 8);
    const ids = { MsgId: Buffer.alloc(24, 0xfe), CorrelId: Buffer.alloc(24, 7) };
    const descriptor = {
      ...ids,
      Format: "MQHRF2",
      Encoding,
      CodedCharSetId: 1208,
      ReplyToQ: "REPLIES",
      Persistence: 0,
    };
    const original = { descriptor, data: Buffer.concat([header, Buffer.from("body")]) };
    queue.messages.push(original);
    const { batch } = await (await openSource(plugin, { queue: name })).receive();
    expect([batch.at(0).text(), batch.id(0)]).toEqual(["body", hashId(ids.MsgId)]);
    const copy = manager.define();
    await (await openSink(plugin, { queue: copy.name })).send([...batch]);
    expect(copy.queue.messages).toEqual([original]);
  },
);

it("publishes to a templated topic, and redelivers a nacked publication", async () => {
  const { plugin } = setup();
  const { receive } = await openSource(plugin, { topic: "prices/eur" });
  const { send } = await openSink(plugin, { topic: "prices/${metadata:currency}" });
  await send(["usd", "eur"].map((currency) => new Message(currency, new Map([["currency", currency]]))));
  await (await receive()).commit([NACK]);
  expect(texts((await receive()).batch)).toEqual(["eur"]);
});

it("works without the authority to inquire", async () => {
  const { plugin, name, queue } = setup();
  queue.allowsInquire = false;
  const { send, publisher } = await openSink(plugin, { queue: name });
  expect(await send(messages(1))).toBeUndefined();
  expect(publisher.status!()).not.toHaveProperty("capacity");

  const { receive, log } = await openSource(plugin, { queue: name });
  expect(log.text()).toContain("cannot be inquired, so it gets no rejected messages");
  await (await receive()).commit();
  expect(queue.messages).toEqual([]);
});

it("passes the addresses, credentials and TLS settings to the client", async () => {
  const { manager, plugin, name } = setup();
  const tls = {
    required: true,
    cipher_spec: "ANY",
    key_repository: "/keys/key",
    cert_password: "p",
    accept_invalid_certs: true,
  };
  const config = { url: "a:1414, b(1415)", queue: name, username: "app", password: "wrong-password", tls };
  await expect(openSink(plugin, config)).rejects.toMatchObject({ code: "MQB_AUTH_FAILED" });
  expect(manager.connectOptions).toMatchObject([
    {
      ClientConn: { ConnectionName: "a(1414),b(1415)", ChannelName: "APP.SVRCONN", SSLCipherSpec: "ANY" },
      SecurityParms: { UserId: "app" },
      SSLConfig: {
        KeyRepository: "/keys/key",
        KeyRepoPassword: "p",
        CertificateValPolicy: MQC.MQ_CERT_VAL_POLICY_NONE,
      },
    },
  ]);
});

it("browses each message once with peek, and leaves the queue unchanged", async () => {
  const { plugin, name, queue } = setup();
  const bodies = ["a", "x".repeat(100), "c"];
  await (await openSink(plugin, { queue: name })).send(bodies.map((text) => new Message(text)));
  const before = structuredClone(queue.messages);
  const config = { queue: name, peek: true, max_message_size: 10, wait_timeout_ms: 1 };
  const { receive, consumer } = await openSource(plugin, config, true);
  const [first, second] = [await receive(2), await receive(2)];
  expect([...texts(first.batch), ...texts(second.batch)]).toEqual(bodies);
  await first.commit([ACK, reject(new Error("invalid"))]);
  await second.commit();
  await expect(receive()).rejects.toMatchObject({ kind: "end" });
  await consumer.close();
  expect(structuredClone(queue.messages)).toEqual(before);
});
