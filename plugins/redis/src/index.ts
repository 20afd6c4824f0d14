import {
  API_VERSION,
  type ControlKey,
  codeOf,
  defineConnector,
  definePlugin,
  errors,
  isTemplate,
  type Plugin,
} from "@mqb/sdk";
import type { Redis } from "ioredis";
import { close, connect } from "./client.ts";
import { type Config, check, type RedisStreamsConfig, schema, streamOf } from "./config.ts";
import { classify } from "./errors.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";
import { store } from "./store.ts";
import { parseUrl } from "./url.ts";

/** The metadata that the endpoint interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.redis.fields_as_payload",
    effect: "writes a JSON object of strings as the entry's fields, if the input can rebuild it exactly",
    hostileValue: "true",
  },
  {
    key: "mqb.redis.extra_fields",
    effect: "restores binary and repeated fields",
    hostileValue: '[["payload","hostile"]]',
  },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
];

export type { RedisStreamsConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    redis_streams: RedisStreamsConfig;
  }
}

/** The `redis_streams` endpoint and the `redis:` and `rediss:` state stores. */
const plugin: Plugin = definePlugin({
  name: "@mqb/redis",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector<Config, Redis>({
    name: "redis_streams",
    aliases: ["redis"],
    description: "Redis Streams, with consumer groups",
    schema,
    nameField: "stream",
    check,
    retainedLog({ url, stream, username, password, tls }, suffix) {
      if (!stream || isTemplate(stream)) return "it writes to more than one stream";
      const output = { url, stream: stream + suffix, username, password, tls };
      const input = { ...output, subscriber_mode: true, read_from_start: true };
      return { input, output, isMissing: (error) => codeOf(error) === errors.NOT_FOUND.code };
    },
    uri: {
      schemes: ["redis", "rediss", "redis_streams", "redis+unix", "valkey", "valkeys", "valkey+unix"],
      driverParams: "url",
      config: ({ scheme, body }) =>
        /^\/*$/.test(body) ? {} : { url: `${scheme === "redis_streams" ? "redis" : scheme}:${body}` },
    },
    target: (config, context) => `Redis stream "${streamOf(config, context)}" at ${parseUrl(config.url).label}`,
    client: { connect: (config, context) => connect(parseUrl(config.url), config, context), close },
    classify,
    source,
    sink,
    probe,
  }),
  stores: { redis: store, rediss: store },
});
export default plugin;
