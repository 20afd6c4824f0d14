import { FlakyServer } from "../clients/flaky-server.ts";
import { HttpPoster } from "../clients/http-poster.ts";
import { GROUP, hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { freePort, PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

const FAILURE_SEED = 1;
/** One request per row is slow. */
const ROW_SCALE = 0.25;

export const httpToKafka: Pair = {
  name: "http-kafka",
  services: ["kafka"],
  async open(context) {
    const server = await PrivateServer.start("kafka-spare", context);
    const topic = await KafkaTopic.create(server, "rows", 3, context);
    const listens = { host: "127.0.0.1", port: await freePort() };
    const [source, sink] = [await proxyTo(listens, context), await kafkaProxy(server, context)];
    const poster = new HttpPoster(source.address);
    context.defer(() => poster.close());
    return {
      plugins: [pluginDirectory("http"), pluginDirectory("kafka")],
      input: { http: { url: hostPort(listens), path: "/rows", method: "POST" } },
      output: { kafka: { url: hostPort(sink.address), topic: topic.name } },
      concurrency: 2,
      rowScale: ROW_SCALE,
      source: poster.source,
      sink: topic.sink,
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
      externalDuplicates: () => poster.indeterminate,
    };
  },
};

export const kafkaToHttp: Pair = {
  name: "kafka-http",
  services: ["kafka"],
  async open(context) {
    const server = await PrivateServer.start("kafka-spare", context);
    const topic = await KafkaTopic.create(server, "rows", 3, context);
    const flaky = await FlakyServer.listen(FAILURE_SEED);
    context.defer(() => flaky.close());
    const [source, sink] = [await kafkaProxy(server, context), await proxyTo(flaky.address, context)];
    const url = `http://${hostPort(sink.address)}/rows`;
    return {
      plugins: [pluginDirectory("http"), pluginDirectory("kafka")],
      input: { kafka: { url: hostPort(source.address), topic: topic.name, ...GROUP } },
      output: { http: { url, batch_concurrency: 8, request_timeout_ms: 1000 } },
      outputMiddlewares: [{ retry: { max_attempts: 20, initial_interval_ms: 5, max_interval_ms: 200 } }],
      concurrency: 1,
      rowScale: ROW_SCALE,
      source: topic.source,
      sink: flaky.sink,
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
      externalDuplicates: () => flaky.unacknowledged,
    };
  },
};
