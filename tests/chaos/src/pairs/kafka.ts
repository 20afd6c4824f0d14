import { join } from "node:path";
import { fileSource, positionedInput } from "../clients/file.ts";
import { GROUP, hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { PrivateServer } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

const PARTITIONS = 3;

export const fileToKafka: Pair = {
  name: "file-kafka",
  services: ["kafka"],
  async open(context) {
    const server = await PrivateServer.start("kafka-spare", context);
    const topic = await KafkaTopic.create(server, "rows", 1, context);
    const sink = await kafkaProxy(server, context);
    const input = join(context.directory, "in.jsonl");
    return {
      plugins: [pluginDirectory("kafka")],
      input: positionedInput(input),
      output: { kafka: { url: hostPort(sink.address), topic: topic.name } },
      concurrency: 1,
      rowScale: BROKER_ROW_SCALE,
      source: fileSource(input),
      sink: topic.sink,
      faults: { sink, servers: [server] },
      order: "all",
      allowsDuplicates: true,
    };
  },
};

export const kafkaToKafka: Pair = betweenTopics("kafka-kafka", {}, true);

/** Records and offsets share a transaction, so a `read_committed` consumer sees each row exactly once. */
export const kafkaToKafkaTransactional: Pair = betweenTopics("kafka-kafka-tx", { transactional_id: "chaos" }, false);

function betweenTopics(name: string, output: object, allowsDuplicates: boolean): Pair {
  return {
    name,
    services: ["kafka"],
    async open(context) {
      const server = await PrivateServer.start("kafka-spare", context);
      const from = await KafkaTopic.create(server, "from", PARTITIONS, context);
      const to = await KafkaTopic.create(server, "to", PARTITIONS, context);
      const [source, sink] = [await kafkaProxy(server, context), await kafkaProxy(server, context)];
      return {
        plugins: [pluginDirectory("kafka")],
        input: { kafka: { url: hostPort(source.address), topic: from.name, ...GROUP } },
        output: { kafka: { url: hostPort(sink.address), topic: to.name, partition_key: "key", ...output } },
        concurrency: 1,
        rowScale: BROKER_ROW_SCALE,
        source: from.source,
        sink: to.sink,
        faults: { source, sink, servers: [server] },
        order: "key",
        allowsDuplicates,
      };
    },
  };
}
