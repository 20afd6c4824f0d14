import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, freePort } from "@mqb/testkit";
import { AckPolicy, DeliverPolicy } from "nats";
import { claim, type Lab, OUT, through } from "../lab.ts";
import { kafka, mqtt, nats, rabbitmq, redis, variable } from "../servers.ts";

/** KafkaJS cannot read lz4. */
const UNCOMPRESSED = { producer_options: [["compression.type", "none"]] };
const ENVELOPES = { file: { path: "out" } };

const withConsumerOption = (name: string, value: string) => async (lab: Lab) => {
  const { endpoint } = await kafka(lab, [{ value: "a" }]);
  return lab.read(endpoint({ group_id: lab.name, consumer_options: [[name, value]] }));
};

export const brokers = [
  claim(
    "kafka: cooperative-sticky",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "cooperative-sticky" },
    withConsumerOption("partition.assignment.strategy", "cooperative-sticky"),
  ),
  claim("kafka: a drain without group_id", { mqBridge: ["ends"], mqb: ["ends", "a"] }, async (lab) =>
    lab.read((await kafka(lab, [{ value: "a" }])).endpoint()),
  ),
  claim(
    "kafka: key and timestamp between topics",
    { mqBridge: { key: false, timestamp: false }, mqb: { key: true, timestamp: true } },
    async (lab) => {
      const timestamp = `${Date.now() - 60_000}`;
      const from = await kafka(lab, [{ key: "k", value: "a", timestamp }]);
      const to = await kafka(lab, [], `${lab.name}_copy`);
      await lab.drain(from.endpoint({ group_id: lab.name }), to.endpoint(UNCOMPRESSED));
      const copy = await to.first();
      return { key: `${copy.key}` === "k", timestamp: copy.timestamp === timestamp };
    },
  ),
  claim("kafka: partition_key names a payload field", { mqBridge: false, mqb: true }, async (lab) => {
    const { endpoint, first } = await kafka(lab);
    await lab.drain(lab.message('{"k":"x"}'), endpoint({ partition_key: "k" }));
    return `${(await first()).key}` === "x";
  }),
  claim("kafka: a tombstone flag with a payload", { mqBridge: null, mqb: "a" }, async (lab) => {
    const { endpoint, first } = await kafka(lab);
    await lab.drain(lab.message("a", { "mqb.kafka.tombstone": "true" }), endpoint());
    return (await first()).value?.toString() ?? null;
  }),
  claim("kafka: the id of the first record of a topic", { mqBridge: true, mqb: false }, async (lab) => {
    await lab.drain((await kafka(lab, [{ value: "a" }])).endpoint({ group_id: lab.name }), ENVELOPES);
    return /^[0-]+$/.test(lab.envelopes()[0]!.message_id);
  }),
  claim("nats: a drain of a missing stream", { mqBridge: "ends", mqb: "fails", log: "does not create" }, async (lab) =>
    lab.drain((await nats(lab, false)).endpoint()),
  ),
  claim("nats: a subject of no stream", { mqBridge: "ends", mqb: "fails", log: "captures" }, async (lab) =>
    lab.drain(lab.payloads(), (await nats(lab)).endpoint({ subject: `other${lab.name}` })),
  ),
  claim(
    "nats: a durable with another filter",
    { mqBridge: "ends", mqb: "fails", log: "filter_subject" },
    async (lab) => {
      const { manager, endpoint } = await nats(lab);
      await lab.prepare(endpoint(), OUT);
      const [consumer] = await manager.consumers.list(lab.name).next();
      await manager.consumers.delete(lab.name, consumer!.name);
      const settings = {
        ack_policy: AckPolicy.Explicit,
        deliver_policy: DeliverPolicy.All,
        filter_subject: `${lab.name}.b`,
      };
      await manager.consumers.add(lab.name, { durable_name: consumer!.name, ...settings });
      return lab.drain(endpoint());
    },
  ),
  claim("nats: a durable of mq-bridge", { mqBridge: ["ends", "b"], mqb: ["ends", "b"] }, async (lab) => {
    const { jetstream, subject, endpoint } = await nats(lab);
    await jetstream.publish(subject, "a");
    await lab.prepare(endpoint(), {});
    await jetstream.publish(subject, "b");
    return lab.read(endpoint());
  }),
  claim("nats: Nats-Msg-Id without deduplicate", { mqBridge: 1, mqb: 2 }, async (lab) => {
    const { manager, endpoint } = await nats(lab);
    const send = () => lab.drain(lab.message("a", { "Nats-Msg-Id": "1" }), endpoint());
    await send();
    await send();
    return (await manager.streams.info(lab.name)).state.messages;
  }),
  claim("nats: the id of the first message of a stream", { mqBridge: true, mqb: false }, async (lab) => {
    const { jetstream, subject, endpoint } = await nats(lab);
    await jetstream.publish(subject, "a");
    await lab.drain(endpoint(), ENVELOPES);
    return /^[0-]+1$/.test(lab.envelopes()[0]!.message_id);
  }),
  claim("amqp: prefetch_count 0", { mqBridge: "ends", mqb: "fails", log: "prefetch_count" }, async (lab) => {
    const { channel, endpoint } = await rabbitmq(lab);
    await channel.queueDeclare(lab.name, { durable: true });
    return lab.drain(endpoint({ prefetch_count: 0 }));
  }),
  claim("amqp: a drain of a missing queue", { mqBridge: "ends", mqb: "fails", log: "does not create" }, async (lab) =>
    lab.drain((await rabbitmq(lab)).endpoint()),
  ),
  claim("amqp: a queue that is deleted under a running input", { mqBridge: "created", mqb: "missing" }, async (lab) => {
    const { channel, endpoint } = await rabbitmq(lab);
    await channel.queueDeclare(lab.name, { durable: true });
    await channel.basicPublish("", lab.name, "a");
    lab.start({ input: endpoint(), output: OUT, reconnect_interval_ms: 100 });
    await eventually(() => lab.output().length > 0, "the first message", 30_000);
    await channel.queueDelete(lab.name);
    await sleep(4000);
    const probe = await channel.connection.channel();
    return probe.queueDeclare(lab.name, { passive: true }).then(
      () => "created",
      () => "missing",
    );
  }),
  claim("amqp: a queue with arguments", { mqBridge: "fails", mqb: "ends" }, async (lab) => {
    const { channel, endpoint } = await rabbitmq(lab);
    await channel.queueDeclare(lab.name, { durable: true }, { "x-max-length": 10 });
    return lab.drain(endpoint());
  }),
  claim("amqp: an input with exchange", { mqBridge: null, mqb: "a" }, async (lab) => {
    const { channel, endpoint } = await rabbitmq(lab);
    await channel.queueDeclare(lab.name, { durable: true });
    await channel.exchangeDeclare(lab.name, "fanout");
    lab.defer(() => channel.exchangeDelete(lab.name));
    await lab.drain(endpoint({ exchange: lab.name }));
    await channel.basicPublish(lab.name, lab.name, "a");
    return (await channel.basicGet(lab.name))?.bodyString() ?? null;
  }),
  claim(
    "amqp: a wrong password without username",
    { mqBridge: "ends", mqb: "fails", log: "authentication failed" },
    async (lab) => lab.drain(lab.payloads("a"), (await rabbitmq(lab)).endpoint({ password: "wrong" })),
  ),
  claim("amqp: properties", { mqBridge: null, mqb: "text/plain" }, async (lab) => {
    const { channel, endpoint } = await rabbitmq(lab);
    await channel.queueDeclare(lab.name, { durable: true });
    await channel.basicPublish("", lab.name, "a", { contentType: "text/plain" });
    await lab.drain(endpoint(), ENVELOPES);
    return lab.envelopes()[0]?.metadata?.["amqp_content_type"] ?? null;
  }),
  claim("redis: a drain of a missing stream", { mqBridge: "ends", mqb: "fails", log: "does not create" }, (lab) =>
    lab.drain(redis(lab).endpoint()),
  ),
  claim("redis: an entry without payload", { mqBridge: ["ends", ""], mqb: ["ends", '{"a":"1"}'] }, async (lab) => {
    const { client, endpoint } = redis(lab);
    await client.xadd(lab.name, "*", "a", "1");
    return lab.read(endpoint({ read_from_start: true }));
  }),
  claim(
    "redis: the fields of a written entry",
    { mqBridge: ["payload", "mqb_message_id"], mqb: ["payload", "mqb_message_id", "mq_bridge.message_id"] },
    async (lab) => {
      const { client, endpoint } = redis(lab);
      await lab.drain(lab.message("a"), endpoint());
      return (await client.xrange(lab.name, "-", "+"))[0]?.[1].filter((_, index) => index % 2 === 0);
    },
  ),
  claim("mqtt 3.1.1: restoration metadata", { mqBridge: "wrapped", mqb: "bare" }, async (lab) => {
    const { received, endpoint } = await mqtt(lab);
    await lab.drain(lab.message("a", { amqp_message_id: "1" }), endpoint({ protocol: "v3" }));
    await eventually(() => received.length > 0, "the message");
    return received[0] === "a" ? "bare" : "wrapped";
  }),
  claim(
    "mqtt 3.1.1: JSON with the fields of an envelope and others",
    { mqBridge: "a", mqb: '{"message_id":1,"payload":"a","b":1}' },
    async (lab) => {
      const { client, endpoint } = await mqtt(lab);
      await client.publishAsync(lab.name, '{"message_id":1,"payload":"a","b":1}', { qos: 1, retain: true });
      lab.defer(() => client.publishAsync(lab.name, "", { qos: 1, retain: true }));
      await lab.drain(endpoint({ protocol: "v3" }));
      return lab.output()[0];
    },
  ),
  claim(
    "aws: access_key without secret_key",
    { mqBridge: "ends", mqb: "fails", log: "required together" },
    async (lab) => {
      Object.assign(lab.env, { AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test" });
      const endpoint_url = variable("ELASTICMQ_URL");
      const queue_url = `${endpoint_url}/000000000000/${lab.name}`;
      await fetch(`${endpoint_url}/?Action=CreateQueue&QueueName=${lab.name}`);
      lab.defer(() => fetch(`${queue_url}?Action=DeleteQueue`));
      return lab.drain(lab.payloads("a"), { aws: { endpoint_url, queue_url, region: "us-east-1", access_key: "a" } });
    },
  ),
  claim("mqtt: credentials in the URL", { mqBridge: "fails", mqb: "ends" }, async (lab) => {
    const { client } = await mqtt(lab);
    await client.subscribeAsync(lab.name);
    const url = variable("MQTT_URL").replace("://", `://${variable("MQTT_USERNAME")}:${variable("MQTT_PASSWORD")}@`);
    return lab.drain(lab.payloads("a"), { mqtt: { url, topic: lab.name } });
  }),
  claim(
    "MQB_SOURCE_METADATA",
    { mqBridge: ["ends", '{"position":true}'], mqb: ["ends", '{"position":false}'] },
    async (lab) => {
      const { client, endpoint } = redis(lab);
      await client.xadd(lab.name, "*", "payload", "{}");
      lab.env["MQB_SOURCE_METADATA"] = "1";
      const expression = "{ position: some(keys(meta), contains(#, '.src.')) }";
      return lab.read(through(endpoint({ read_from_start: true }), { transform: { expression } }));
    },
  ),
  claim(
    "kafka: enable.auto.commit",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "always false" },
    withConsumerOption("enable.auto.commit", "true"),
  ),
  claim(
    "kafka: group.protocol=consumer",
    { mqBridge: ["ends", "a"], mqb: ["ends", "a"] },
    withConsumerOption("group.protocol", "consumer"),
  ),
  claim(
    "kafka: the metadata of a record",
    { mqBridge: [[]], mqb: [["mqb.kafka.key", "mqb.kafka.timestamp"]] },
    async (lab) => {
      const { endpoint } = await kafka(lab, [{ key: "k", value: "a" }]);
      await lab.drain(endpoint({ group_id: lab.name }), ENVELOPES);
      return lab.envelopes().map(({ metadata = {} }) => Object.keys(metadata).sort());
    },
  ),
  claim("zeromq: a drain into pub without a subscriber", { mqBridge: "ends", mqb: "hangs" }, async (lab) =>
    lab.drain(lab.payloads("a"), {
      zeromq: { url: `tcp://127.0.0.1:${await freePort()}`, socket_type: "pub", bind: true },
    }),
  ),
  claim(
    "mqtt: a publish that is not authorized",
    { mqBridge: "ends", mqb: "fails", log: "Not authorized" },
    async (lab) => {
      const [connect, publishQos1, notAuthorized] = [0x10, 0x32, 0x87];
      const server = createServer((socket) => {
        socket
          .on("error", () => {})
          .on("data", (packet: Buffer) => {
            if (packet[0] === connect) socket.write(Buffer.of(0x20, 3, 0, 0, 0));
            if (packet[0] !== publishQos1) return;
            const id = packet.indexOf(lab.name) + lab.name.length;
            socket.write(Buffer.of(0x40, 4, ...packet.subarray(id, id + 2), notAuthorized, 0));
          });
      });
      await once(server.listen(0, "127.0.0.1"), "listening");
      lab.defer(() => server.close());
      const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
      return lab.drain(lab.payloads("a"), { mqtt: { url, topic: lab.name, qos: 1 } });
    },
  ),
  claim(
    "mqtt: a message that returns to its topic",
    { mqBridge: { echoes: true }, mqb: { echoes: false } },
    async (lab) => {
      const { client, received, endpoint } = await mqtt(lab);
      const other = { topic: `${lab.name}_other` };
      await client.publishAsync(lab.name, "a", { qos: 1, retain: true });
      lab.defer(() => client.publishAsync(lab.name, "", { qos: 1, retain: true }));
      await client.subscribeAsync(other.topic);
      const back = { input: endpoint(other), output: endpoint() };
      lab.start(back, { input: endpoint(), output: endpoint(other) });
      await eventually(() => received.length > 1, "the copy", 30_000);
      await client.publishAsync(lab.name, "b");
      await sleep(3000);
      return { echoes: received.filter((payload) => payload === "b").length > 2 };
    },
  ),
];
