import { Redis } from "ioredis";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

export const redisToRedis: Pair = {
  name: "redis-redis",
  services: ["redis"],
  async open(context) {
    const server = await PrivateServer.start("redis", context);
    const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
    const client = new Redis({ ...server.address, protocol: 2, maxRetriesPerRequest: null, retryStrategy: () => 100 });
    client.on("error", () => {});
    context.defer(() => client.disconnect());
    const url = ({ address }: typeof source) => `redis://${address.host}:${address.port}`;
    return {
      plugins: [pluginDirectory("redis")],
      // The consumer name is generated, so the entries of a killed process have to be claimed.
      input: { redis_streams: { url: url(source), stream: "in", read_from_start: true, redelivery_timeout_ms: 2000 } },
      output: { redis_streams: { url: url(sink), stream: "out" } },
      concurrency: 2,
      rowScale: BROKER_ROW_SCALE,
      source: {
        async append(rows) {
          await Promise.all(rows.map((row) => client.xadd("in", "*", "payload", row)));
        },
      },
      sink: {
        progress: async () => (client.status === "ready" ? client.xlen("out") : -1),
        readAll: async () => (await client.xrange("out", "-", "+")).map(([, fields]) => fields[1]!),
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};
