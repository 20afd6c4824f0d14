import { type Address, eventually, type FaultProxy } from "@mqb/testkit";
import { Kafka, logLevel, type Message } from "kafkajs";
import type { SinkClient, SourceClient, TestContext } from "../pairs/pair.ts";
import { type PrivateServer, proxyTo } from "../servers.ts";
import { keyOf, rowNumber } from "../verify.ts";
import { readConsole } from "./console-consumer.ts";

const TOPIC_TIMEOUT_MS = 30_000;
/** By default brokers reject timestamps more than an hour ahead, which would stall the route after a clock jump. */
const ANY_TIME = { "message.timestamp.after.max.ms": "9223372036854775807" };
/** Sentinel that is appended to each partition before the topic is read. */
const SENTINEL = "end of test";

/** A topic on a private broker, written with kafkajs and read with Kafka's console consumer. */
export class KafkaTopic {
  readonly name: string;
  private readonly server: PrivateServer;
  private readonly partitions: number;
  private readonly client: Kafka;
  private readonly admin: ReturnType<Kafka["admin"]>;

  private constructor(server: PrivateServer, name: string, partitions: number) {
    this.server = server;
    this.name = name;
    this.partitions = partitions;
    this.client = new Kafka({
      brokers: [hostPort(server.address)],
      clientId: "chaos",
      logLevel: logLevel.NOTHING,
      retry: { retries: 30, initialRetryTime: 100, maxRetryTime: 2000 },
    });
    this.admin = this.client.admin();
  }

  static async create(
    server: PrivateServer,
    name: string,
    numPartitions: number,
    context: TestContext,
    config: Readonly<Record<string, string>> = {},
  ): Promise<KafkaTopic> {
    const topic = new KafkaTopic(server, name, numPartitions);
    await topic.admin.connect();
    context.defer(() => topic.admin.disconnect());
    const configEntries = Object.entries({ ...ANY_TIME, ...config }).map(([key, value]) => ({ name: key, value }));
    const topics = [{ topic: name, numPartitions, replicationFactor: 1, configEntries }];
    // `waitForLeaders` fails if it polls before the broker knows the topic.
    await topic.admin.createTopics({ topics, waitForLeaders: false });
    await eventually(() => topic.sink.progress().then((offset) => offset >= 0), "the topic", TOPIC_TIMEOUT_MS);
    return topic;
  }

  readonly source: SourceClient = {
    append: (rows) =>
      this.produce(
        rows.map((value) => ({
          value,
          key: keyOf(rowNumber(value)!),
          headers: { key: keyOf(rowNumber(value)!) },
        })),
      ),
  };

  readonly sink: SinkClient = {
    progress: async () => {
      try {
        const offsets = await this.admin.fetchTopicOffsets(this.name);
        return offsets.reduce((sum, { high }) => sum + Number(high), 0);
      } catch {
        // The broker is temporarily unavailable.
        return -1;
      }
    },
    readAll: async () => {
      const numbers = Array.from({ length: this.partitions }, (_, partition) => partition);
      await this.produce(numbers.map((partition) => ({ value: SENTINEL, partition })));
      const library = (await this.server.variables()).get("MQB_TEST_KAFKA_LIB")!;
      const broker = hostPort(this.server.address);
      return readConsole({ library, broker, topic: this.name, sentinel: SENTINEL, partitions: this.partitions });
    },
  };

  private async produce(messages: Message[]): Promise<void> {
    // Idempotent, so that a retry after a lost response does not create a duplicate.
    const producer = this.client.producer({ idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    try {
      await producer.send({ topic: this.name, acks: -1, messages });
    } finally {
      await producer.disconnect();
    }
  }
}

/**
 * A broker proxy that replaces the advertised port with its own. In every protocol version, an address is a string
 * followed by a four-byte port.
 */
export function kafkaProxy(server: PrivateServer, context: TestContext): Promise<FaultProxy> {
  const original = advertised(server.address);
  return proxyTo(server.address, context, {
    rewrite(bytes, proxy) {
      const replacement = advertised(proxy);
      for (let at = bytes.indexOf(original); at >= 0; at = bytes.indexOf(original, at + original.length))
        replacement.copy(bytes, at);
      return bytes;
    },
  });
}

/** Input options with a short session timeout, so that a killed member is replaced quickly. */
export const GROUP = {
  group_id: "chaos",
  consumer_options: [
    ["session.timeout.ms", "2000"],
    ["heartbeat.interval.ms", "500"],
  ],
};

export function hostPort({ host, port }: Address): string {
  return `${host}:${port}`;
}

function advertised({ host, port }: Address): Buffer {
  const number = Buffer.alloc(4);
  number.writeInt32BE(port);
  return Buffer.concat([Buffer.from(host), number]);
}
