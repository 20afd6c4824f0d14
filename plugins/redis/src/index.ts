import {
  API_VERSION,
  type ControlKey,
  codeOf,
  defineConnector,
  definePlugin,
  errors,
  isTemplate,
  type Plugin,
  type Sink,
  type Source,
} from "@mqb/sdk";
import { CHANGE_CONTROL_KEYS } from "@mqb/sdk/tables";
import { channelSink, channelSource } from "./channel.ts";
import { connectEndpoint } from "./client.ts";
import {
  type Config,
  check,
  groupOf,
  joinsGroup,
  type Kind,
  kindOf,
  type RedisStreamsConfig,
  schema,
  streamOf,
} from "./config.ts";
import { type Client, close } from "./connection.ts";
import { copy, examples } from "./copy.ts";
import { classify } from "./errors.ts";
import { identity, restartWarning } from "./identity.ts";
import { keyLookup } from "./key-lookup.ts";
import { keySink } from "./key-sink.ts";
import { listSink, listSource } from "./list.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { backlog, source } from "./source.ts";
import { store } from "./store.ts";
import { configOfUri, parseUrl, URL_PARAMETERS } from "./url.ts";

/** The metadata that the endpoint interprets. */
const controlMetadata: readonly ControlKey[] = [
  ...CHANGE_CONTROL_KEYS,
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

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    redis_streams: RedisStreamsConfig;
  }
}

const SOURCES: Partial<Record<Kind, Source<Config, Client>>> = {
  list: listSource,
  channel: channelSource,
};
const SINKS: Partial<Record<Kind, Sink<Config, Client>>> = {
  list: listSink,
  channel: channelSink,
  key: keySink,
  hash: keySink,
};
const sourceOf = (config: Config): Source<Config, Client> => SOURCES[kindOf(config)] ?? source;
const sinkOf = (config: Config): Sink<Config, Client> => (config.lookup ? keyLookup : (SINKS[kindOf(config)] ?? sink));

/** The `redis_streams` endpoint and the Redis state store. */
const plugin: Plugin = definePlugin({
  name: "@mqb/redis",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector<Config, Client>({
    name: "redis_streams",
    aliases: ["redis"],
    description: "Redis Streams with consumer groups, lists, Pub/Sub channels and keys",
    schema,
    nameField: "stream",
    label: (config) => `redis://${parseUrl(config.url).label} ${config[kindOf(config)]}`,
    messaging(config, context) {
      if (kindOf(config) !== "stream") return { system: "redis", destination: config.list ?? config.channel };
      const group = joinsGroup(config) ? groupOf(config, context) : undefined;
      return { system: "redis", destination: config.stream, group };
    },
    check,
    uri: {
      schemes: [
        "redis",
        "rediss",
        "redis_streams",
        "redis+unix",
        "redis+sentinel",
        "rediss+sentinel",
        "valkey",
        "valkeys",
        "valkey+unix",
      ],
      driverParams: "url",
      driverParamNames: () => URL_PARAMETERS,
      config: configOfUri,
    },
    target(config, context) {
      const kind = kindOf(config);
      const name = `${kind} "${config[kind] ?? streamOf(config, context)}"`;
      return `Redis ${name} at ${parseUrl(config.url).label}`;
    },
    client: { connect: connectEndpoint, close },
    classify,
    backlog,
    source: {
      ...source,
      capabilities: (config, context) => sourceOf(config).capabilities(config, context),
      hints: (config, context) => sourceOf(config).hints?.(config, context) ?? {},
      open: (config, ...rest) => sourceOf(config).open(config, ...rest),
    },
    sink: {
      capabilities: (config, context) => sinkOf(config).capabilities(config, context),
      hints: (config, context) => sinkOf(config).hints?.(config, context) ?? {},
      open: (config, ...rest) => sinkOf(config).open(config, ...rest),
    },
    commands: {
      identity,
      restartWarning,
      copy,
      examples,
      replayEffect: (config) => (sinkOf(config) === keySink ? "inserts" : undefined),
      deadLetterStore({ url, stream, username, password, tls }, suffix) {
        if (!stream || isTemplate(stream)) return "it writes to more than one stream";
        const output = { url, stream: stream + suffix, username, password, tls };
        const input = { ...output, subscriber_mode: true, read_from_start: true };
        return { input, output, isMissing: (error) => codeOf(error) === errors.NOT_FOUND.code };
      },
      probe,
    },
  }),
  stores: { redis: store, rediss: store, "redis+sentinel": store, "rediss+sentinel": store },
});
export default plugin;
