import { randomBytes } from "node:crypto";
import { batchOf, Message, type OpenContext, Session } from "@mqb/core/plugin";
import type { ConnectorFixture, ConnectorUnderTest } from "@mqb/testkit";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { kafkaSchema } from "../src/config.ts";
import plugin, { type KafkaOptions } from "../src/index.ts";
import { createTopic, deny } from "./admin.ts";
import { freshName } from "./server.ts";

/** Above the default `max.message.bytes`. The payload is random, because records are compressed. */
const TOO_LARGE_BYTES = 3 * 1024 * 1024;

const FAST_OPTIONS: KafkaOptions["consumer_options"] = [
  ["heartbeat.interval.ms", "200"],
  ["session.timeout.ms", "6000"],
  ["fetch.wait.max.ms", "50"],
  ["queued.max.messages.kbytes", "1024"],
];

/** The conformance fixture. */
export function connectorOn(
  url: string,
  extra: Partial<ConnectorFixture> = {},
  advertise?: (port: number) => void,
): ConnectorUnderTest {
  return {
    plugin,
    endpoint: "kafka",
    config: { input: { url, topic: "t", group_id: "g" }, output: { url, topic: "t" } },
    fixture: {
      environmentFaults: [
        {
          name: "write permission revoked",
          inject: ({ output }) => deny("WRITE", (output as { topic: string }).topic, url),
        },
        {
          name: "read permission revoked",
          side: "input",
          inject: ({ input }) => deny("READ", (input as { topic: string }).topic, url),
        },
      ],
      sharesConnection: ["output"],
      reportsBacklog: true,
      competingReaders: true,
      silence: {
        shorten: (config, side) => {
          const timeout = ["socket.timeout.ms", "2000"];
          const options =
            side === "input" ? { consumer_options: [...FAST_OPTIONS!, timeout] } : { producer_options: [timeout] };
          return { ...config, ...options };
        },
      },
      async sendAsClient({ input }, messages) {
        const kafka = new Kafka({ brokers: [url], logLevel: logLevel.NOTHING, retry: { retries: 20 } });
        const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
        await producer.connect();
        const records = messages.map((one) => ({ value: one.text(), headers: Object.fromEntries(one.metadata) }));
        await producer.send({ topic: (input as { topic: string }).topic, messages: records });
        await producer.disconnect();
      },
      rejectedMessage: () => new Message(randomBytes(TOO_LARGE_BYTES), new Map([["key", "large"]])),
      writesPastRejection: true,
      ...extra,
      withKey: (message, key) => message.with({ metadata: { key } }),
      invalidConfigs: [
        {
          name: "a missing topic with create_topic: false",
          side: "output",
          config: { url, topic: "no-such-topic", create_topic: false },
        },
        { name: "an invalid topic name", side: "output", config: { url, topic: "a/b" } },
        {
          name: "an unknown option",
          side: "input",
          config: { url, topic: "a", consumer_options: [["no.such", "1"]] },
        },
      ],
      async fresh() {
        const topic = freshName();
        await createTopic(topic, {}, url);
        const common = { url, topic };
        const input = { ...common, group_id: topic, consumer_options: FAST_OPTIONS };
        const output = { ...common, partition_key: "key", partitions: 1 };
        return {
          input,
          output,
          request: async (message, context) => sendRequest(message, output, context),
          via: ({ host, port }) => {
            advertise?.(port);
            const proxied = { url: `${host}:${port}` };
            return { input: { ...input, ...proxied }, output: { ...output, ...proxied } };
          },
        };
      },
    },
  };
}

/** Sends a request and waits for its reply on a dedicated topic. */
async function sendRequest(
  message: Message,
  output: KafkaOptions & { readonly url: string },
  context: OpenContext,
): Promise<Message> {
  const replies = freshName("replies");
  await createTopic(replies, {}, output.url);
  const { input, output: sink } = plugin.endpoints!["kafka"]!;
  const topic = { url: output.url, topic: replies, group_id: replies, consumer_options: FAST_OPTIONS };
  const consumer = await input!.open(kafkaSchema.parse(topic), { ...context, side: "input", session: new Session() });
  const publisher = await sink!.open(kafkaSchema.parse(output), context);
  try {
    const metadata = { reply_to: replies, correlation_id: message.id };
    await publisher.send(batchOf([message.with({ metadata })]), new AbortController().signal);
    const { batch } = await consumer.receive(1, AbortSignal.timeout(60_000));
    return batch.at(0);
  } finally {
    await Promise.all([consumer.close(), publisher.close()]);
  }
}
