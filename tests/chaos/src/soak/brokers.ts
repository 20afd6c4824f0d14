import { GROUP, hostPort, KafkaTopic } from "../clients/kafka.ts";
import { NatsStream } from "../clients/nats.ts";
import { pluginDirectory, type TestContext } from "../pairs/pair.ts";
import { PrivateServer } from "../servers.ts";

/** A private broker, with an endpoint that one route writes and another reads. */
export interface Broker {
  readonly server: PrivateServer;
  readonly plugins: readonly string[];
  readonly endpoint: object;
  /** Additional options for the input. */
  readonly inputOptions: object;
}

/** Short retention prevents the soak test from filling the disk. */
const RETENTION = { "retention.bytes": String(256 << 20), "segment.bytes": String(32 << 20) };

export const brokers: Readonly<Record<string, (context: TestContext) => Promise<Broker>>> = {
  async kafka(context) {
    const server = await PrivateServer.start("kafka-spare", context);
    const topic = await KafkaTopic.create(server, "rows", 3, context, RETENTION);
    return {
      server,
      plugins: [pluginDirectory("kafka")],
      endpoint: { kafka: { url: hostPort(server.address), topic: topic.name } },
      inputOptions: GROUP,
    };
  },
  async nats(context) {
    const server = await PrivateServer.start("nats", context);
    const stream = await NatsStream.create(server, "rows", "workqueue");
    return {
      server,
      plugins: [pluginDirectory("nats")],
      endpoint: { nats: { url: `nats://${hostPort(server.address)}`, stream: stream.name, subject: stream.subject } },
      inputOptions: {},
    };
  },
};
