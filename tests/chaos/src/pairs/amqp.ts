import { AmqpQueue, amqpUrl } from "../clients/amqp.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

export const amqpToAmqp: Pair = {
  name: "amqp-amqp",
  services: ["rabbitmq"],
  async open(context) {
    const server = await PrivateServer.start("rabbitmq", context);
    const from = await AmqpQueue.create(server, "from", "quorum");
    const to = await AmqpQueue.create(server, "to", "classic");
    const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
    return {
      plugins: [pluginDirectory("amqp")],
      input: { amqp: { url: amqpUrl(source.address), queue: from.name } },
      output: { amqp: { url: amqpUrl(sink.address), queue: to.name } },
      concurrency: 2,
      rowScale: BROKER_ROW_SCALE,
      source: from.source,
      sink: to.sink,
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};
