import { join } from "node:path";
import { fileSink } from "../clients/file.ts";
import { GROUP, hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { NatsStream } from "../clients/nats.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

export const natsToFile: Pair = {
  name: "nats-file",
  services: ["nats"],
  async open(context) {
    const server = await PrivateServer.start("nats", context);
    const stream = await NatsStream.create(server, "rows");
    const source = await proxyTo(server.address, context);
    const output = join(context.directory, "out.jsonl");
    return {
      plugins: [pluginDirectory("nats")],
      input: { nats: { url: `nats://${hostPort(source.address)}`, stream: stream.name, subject: stream.subject } },
      output: { file: { path: output, format: "raw" } },
      concurrency: 1,
      rowScale: BROKER_ROW_SCALE,
      source: stream.source,
      sink: fileSink(output),
      faults: { source, servers: [server] },
      // In-flight messages are redelivered after newer ones.
      order: "none",
      allowsDuplicates: true,
    };
  },
};

export const kafkaToNats: Pair = {
  name: "kafka-nats",
  services: ["kafka", "nats"],
  async open(context) {
    const [kafka, nats] = [
      await PrivateServer.start("kafka-spare", context),
      await PrivateServer.start("nats", context),
    ];
    const topic = await KafkaTopic.create(kafka, "rows", 3, context);
    const stream = await NatsStream.create(nats, "rows");
    const [source, sink] = [await kafkaProxy(kafka, context), await proxyTo(nats.address, context)];
    return {
      plugins: [pluginDirectory("kafka"), pluginDirectory("nats")],
      input: { kafka: { url: hostPort(source.address), topic: topic.name, ...GROUP } },
      output: { nats: { url: `nats://${hostPort(sink.address)}`, stream: stream.name, subject: stream.subject } },
      concurrency: 1,
      rowScale: BROKER_ROW_SCALE,
      source: topic.source,
      sink: stream.sink,
      faults: { source, sink, servers: [kafka, nats] },
      order: "key",
      allowsDuplicates: true,
    };
  },
};

export const natsToKafka: Pair = {
  name: "nats-kafka",
  services: ["kafka", "nats"],
  async open(context) {
    const [kafka, nats] = [
      await PrivateServer.start("kafka-spare", context),
      await PrivateServer.start("nats", context),
    ];
    const topic = await KafkaTopic.create(kafka, "rows", 3, context);
    const stream = await NatsStream.create(nats, "rows");
    const [source, sink] = [await proxyTo(nats.address, context), await kafkaProxy(kafka, context)];
    return {
      plugins: [pluginDirectory("kafka"), pluginDirectory("nats")],
      input: { nats: { url: `nats://${hostPort(source.address)}`, stream: stream.name, subject: stream.subject } },
      output: { kafka: { url: hostPort(sink.address), topic: topic.name } },
      concurrency: 2,
      rowScale: BROKER_ROW_SCALE,
      source: stream.source,
      sink: topic.sink,
      faults: { source, sink, servers: [kafka, nats] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};
