import {
  API_VERSION,
  batchSink,
  type ConnectorContext,
  defineConnector,
  definePlugin,
  errors,
  type Inbox,
  type Message,
  type Plugin,
  pushSource,
  type Subscription,
} from "@mqb/sdk";
import { addressOf, type EndpointCommands, isRoutePosition, probeClient } from "@mqb/sdk/commands";
import type { ClientDefinition } from "@mqb/sdk/unstable";
import type { Channel } from "./client.ts";
import { type Config, check, type GrpcConfig, isDynamic, schema, TOPIC_KEY, targetOf } from "./config.ts";
import { classify } from "./errors.ts";
import type { Listener } from "./server/listener.ts";
import type { Request } from "./sink.ts";

export type { GrpcConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    grpc: GrpcConfig;
  }
}

/** A listener if `server_mode` is set, and otherwise a channel. */
type Client = Channel | Listener;
type Item = { readonly message: Message };

const TRANSPORT_OPTIONS = [
  ...["url", "tls", "server_mode", "max_decoding_message_size", "max_encoding_message_size"],
  ...["http2_keepalive_interval_ms", "http2_keepalive_timeout_ms", "concurrency_limit_per_connection"],
  ...["initial_stream_window_size", "initial_connection_window_size", "max_buffered_bytes"],
] as (keyof Config)[];

// The modules that use the gRPC and Protobuf libraries are imported when an endpoint opens.
const definition: ClientDefinition<Config, Client> = {
  name: "grpc",
  target: targetOf,
  classify,
  client: {
    shareBy(config, { side }) {
      if (config.server_mode) return TRANSPORT_OPTIONS;
      return side === "output" && config.shared
        ? [...TRANSPORT_OPTIONS, "connect_timeout_ms", "timeout_ms", "service_name"]
        : undefined;
    },
    async connect(config, context) {
      if (config.server_mode) return (await import("./server/listener.ts")).Listener.create(config, context);
      return (await import("./client.ts")).Channel.create(config, context);
    },
    close: (client) => client.close(),
    destroy: (client) => "destroy" in client && client.destroy(),
  },
};

const source = pushSource<Config, Client, Item>({
  readOnly: "a call can have any effect at its server, and a listener would accept messages that are never delivered",
  capabilities(config) {
    if (config.server_mode) {
      const untrusted = !config.trust_metadata;
      return { redelivery: "durable", orderedCommit: false, replies: true, listener: true, untrusted };
    }
    if (isDynamic(config)) return { redelivery: "in-process", orderedCommit: false, order: "kept", bounded: true };
    return {
      redelivery: config.consumer_id ? "durable" : "in-process",
      orderedCommit: false,
      order: "kept",
      stableIds: true,
    };
  },
  hints(config) {
    if (config.server_mode) return { scaling: "shared" };
    return isDynamic(config) ? {} : { durableSetting: "consumer_id" };
  },
  toMessage: ({ message }) => message,
  async subscribe(context, inbox: Inbox<Item>): Promise<Subscription<Item>> {
    if (context.config.server_mode) {
      return (await import("./server/source.ts")).serve(context as ConnectorContext<Config, Listener>, inbox);
    }
    const { callMethod, subscribe } = await import("./source.ts");
    return (isDynamic(context.config) ? callMethod : subscribe)(context as ConnectorContext<Config, Channel>, inbox);
  },
});

const sink = batchSink<Config, Client, Request>({
  capabilities: () => ({ confirms: true, ordered: false, replies: true }),
  hints: (config) => ({ batchedReplies: !isDynamic(config) }),
  open: async (context) => (await import("./sink.ts")).openWriter(context as ConnectorContext<Config, Channel>),
});

const probe: NonNullable<EndpointCommands<Config>["probe"]> = async (config, context) => {
  const connect = config.server_mode ? definition.client.connect : (await import("./probe.ts")).connectNow;
  return probeClient<Config, Client>(
    {
      ...definition,
      client: { ...definition.client, connect },
      commands: {
        async probe(connected) {
          if (!isDynamic(config)) return [];
          const { path } = await (await import("./method.ts")).loadMethod(connected);
          return [{ check: "exists", ok: true, detail: `the descriptors define ${path}` }];
        },
      },
    },
    config,
    context,
  );
};

const { endpoints, schemes } = defineConnector<Config, Client>({
  ...definition,
  description: "gRPC: the Bridge service as a client or server, or any method described by Protobuf descriptors",
  schema,
  check,
  messaging: ({ method_name, topic }) => ({ destination: method_name ?? topic }),
  uri: { schemes: ["grpc", "grpcs"], path: "topic" },
  commands: {
    identity: ({ url, topic, service_name, method_name }) => ({
      server: addressOf(url, 80, 443).server,
      topic,
      service_name,
      method_name,
    }),
    resume(written, id) {
      const isSubscriber = written["server_mode"] !== true && written["method_name"] == null;
      if (id === undefined) return written;
      if (isSubscriber) return { consumer_id: id, ...written };
      if (isRoutePosition(id)) return written;
      throw errors.INVALID_CONFIG({
        target: "grpc",
        reason: "only a subscription to the Bridge service has a position",
      });
    },
    examples: [
      {
        description: "Serve the Bridge service and print its messages",
        command: "mqb copy 'grpc://127.0.0.1:9000/orders?server_mode=true' -",
      },
      { description: "Send each line", command: "mqb copy orders.jsonl grpc://127.0.0.1:9000/orders" },
    ],
    traits: () => ({ replies: true }),
    copy: {
      source: (config) => ({
        config,
        starts: config["method_name"] == null ? "the next message" : "the first response",
        ends: "the end of the call, or the first pause of a second",
        effect: config["consumer_id"] == null ? false : "acknowledges the messages of its consumer_id",
      }),
    },
  },
  source,
  sink,
});

const endpoint = endpoints["grpc"]!;

/** The `grpc` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/grpc",
  apiVersion: API_VERSION,
  // The default probe would report success for a channel that has not connected yet.
  endpoints: { grpc: { ...endpoint, commands: { ...endpoint.commands, probe } } },
  schemes,
  controlMetadata: [
    {
      key: TOPIC_KEY,
      effect: "selects the route of a Bridge server; an output always replaces it",
      enabledBy: "a `topic` template that reads it",
      hostileValue: "other",
    },
  ],
});
export default plugin;
