import { AmqpQueue, amqpUrl } from "../ends/amqp.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_SHARE, type Pair, pluginFolder } from "./pair.ts";

export const amqpToAmqp: Pair = {
  name: "amqp-amqp",
  needs: ["rabbitmq"],
  async open(world) {
    const server = await PrivateServer.start("rabbitmq", world);
    const from = await AmqpQueue.create(server, "from", "quorum");
    const to = await AmqpQueue.create(server, "to", "classic");
    const [source, sink] = [await proxyTo(server.address, world), await proxyTo(server.address, world)];
    return {
      plugins: [pluginFolder("amqp")],
      input: { amqp: { url: amqpUrl(source.address), queue: from.name } },
      output: { amqp: { url: amqpUrl(sink.address), queue: to.name } },
      concurrency: 2,
      share: BROKER_SHARE,
      source: from.source,
      sink: to.sink,
      faults: { source, sink, servers: [server] },
      order: "none",
      mayDouble: true,
    };
  },
};
