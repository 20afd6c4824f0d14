import { Redis } from "ioredis";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_SHARE, type Pair, pluginFolder } from "./pair.ts";

export const redisToRedis: Pair = {
  name: "redis-redis",
  needs: ["redis"],
  async open(world) {
    const server = await PrivateServer.start("redis", world);
    const [source, sink] = [await proxyTo(server.address, world), await proxyTo(server.address, world)];
    const client = new Redis({ ...server.address, protocol: 2, maxRetriesPerRequest: null, retryStrategy: () => 100 });
    client.on("error", () => {});
    world.defer(() => client.disconnect());
    const url = ({ address }: typeof source) => `redis://${address.host}:${address.port}`;
    return {
      plugins: [pluginFolder("redis")],
      // The consumer name is generated, so the entries of a killed process have to be claimed.
      input: { redis_streams: { url: url(source), stream: "in", read_from_start: true, redelivery_timeout_ms: 2000 } },
      output: { redis_streams: { url: url(sink), stream: "out" } },
      concurrency: 2,
      share: BROKER_SHARE,
      source: {
        async append(rows) {
          await Promise.all(rows.map((row) => client.xadd("in", "*", "payload", row)));
        },
      },
      sink: {
        progress: async () => (client.status === "ready" ? client.xlen("out") : -1),
        arrivals: async () => (await client.xrange("out", "-", "+")).map(([, fields]) => fields[1]!),
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      mayDouble: true,
    };
  },
};
