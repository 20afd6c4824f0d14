import { API_VERSION, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { type Client, classify, probe } from "./client.ts";
import { type Config, check, schema, type ZeroMqConfig } from "./config.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";

export type { ZeroMqConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    zeromq: ZeroMqConfig;
  }
}

/** The `zeromq` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/zeromq",
  apiVersion: API_VERSION,
  ...defineConnector<Config, Client>({
    name: "zeromq",
    description: "ZeroMQ sockets",
    schema,
    check,
    uri: {
      schemes: ["zeromq", "zmq"],
      config: ({ body }) => (/^\/\/./.test(body) ? { url: `tcp:${body}` } : {}),
      uri(config) {
        const { url } = config as Config;
        return { scheme: "zeromq", body: url.startsWith("tcp://") ? url.slice("tcp:".length) : "//", params: [] };
      },
    },
    target: ({ url }) => `ZeroMQ socket ${url}`,
    client: { connect: () => import("zeromq"), close() {} },
    classify,
    probe,
    source,
    sink,
  }),
});
export default plugin;
