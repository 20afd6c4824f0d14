import { API_VERSION, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { addressOf } from "@mqb/sdk/commands";
import { type Client, classify, loadLibrary, probe } from "./client.ts";
import { type Config, check, schema, type ZeroMqConfig } from "./config.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";

export type { ZeroMqConfig };

declare module "@mqb/core/plugin" {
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
    messaging: ({ topic }) => ({ destination: topic }),
    check,
    uri: {
      schemes: ["zeromq", "zmq"],
      config: ({ body }) => (/^\/\/./.test(body) ? { url: `tcp:${body}` } : {}),
    },
    target: ({ url }) => `ZeroMQ socket ${url}`,
    client: { connect: loadLibrary, close() {} },
    classify,
    commands: {
      identity: ({ url, topic }) => ({ ...addressOf(url), topic }),
      probe,
      examples: [
        { description: "Print what peers push", command: "mqb copy 'zeromq://127.0.0.1:9000?bind=true' -" },
        { description: "Push each line", command: "mqb copy orders.jsonl zeromq://127.0.0.1:9000" },
      ],
      copy: {
        source: (config) => ({
          config,
          starts: "the next message",
          ends: "the first pause of a second",
          // A subscriber takes nothing from other subscribers.
          effect: config["socket_type"] === "sub" ? false : "takes messages that other peers would otherwise receive",
        }),
      },
    },
    source,
    sink,
  }),
});
export default plugin;
