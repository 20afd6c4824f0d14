import { API_VERSION, type ControlKey, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { client } from "./client.ts";
import { type AmqpOptions, check, parseUrls, schema, URL_PARAMETERS } from "./config.ts";
import { copy, examples, traits } from "./copy.ts";
import { deadLetterStore } from "./dead-letters.ts";
import { classify } from "./errors.ts";
import { identity, restartWarning } from "./identity.ts";
import { sink } from "./sink.ts";
import { source, backlog } from "./source.ts";
import { describeTarget, probe } from "./topology.ts";

/** The metadata that the endpoint or the broker interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "amqp_expiration",
    effect: "the broker discards the message after that many milliseconds",
    enabledBy: "an input of the same system, or preserve_expiration: true",
    hostileValue: "0",
  },
  {
    key: "amqp_user_id",
    effect: "sets the validated user id, if it names the connection's user",
    hostileValue: "hostile",
  },
  {
    key: "mqb.amqp.routing_key",
    effect: "selects the routing key",
    enabledBy: "keep_routing_key: true",
    hostileValue: "hostile",
  },
  { key: "amqp_priority", effect: "sets the priority", hostileValue: "255" },
  { key: "amqp_header_types", effect: "restores the types of headers", hostileValue: '{"CC":"array","BCC":"array"}' },
  {
    key: "amqp_binary",
    effect: "restores the bytes of properties and header names that are not UTF-8",
    hostileValue: '{"amqp_expiration":"MA=="}',
  },
  { key: "amqp_*", effect: "sets the property of that name", hostileValue: "hostile" },
  {
    key: "CC",
    effect: "none: it is packed, because the broker would route a copy",
    hostileValue: '[["string","hostile"]]',
  },
  {
    key: "BCC",
    effect: "none: it is packed, because the broker would route a copy",
    hostileValue: '[["string","hostile"]]',
  },
  {
    key: "x-delay",
    effect: "delays the message",
    enabledBy: "an exchange of the type x-delayed-message",
    hostileValue: "4294967295",
  },
  {
    key: "x-deduplication-header",
    effect: "the broker discards a message whose value it has seen",
    enabledBy: "a queue or exchange of the deduplication plugin",
    hostileValue: "hostile",
  },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
  { key: "reply_to", effect: "sets the queue for replies", enabledBy: "a route that replies", hostileValue: "hostile" },
];

export type { AmqpOptions };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    amqp: AmqpOptions;
  }
}

/** The `amqp` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/amqp",
  apiVersion: API_VERSION,
  controlMetadata,
  ...defineConnector({
    name: "amqp",
    description: "RabbitMQ queues and exchanges (AMQP 0-9-1).",
    schema,
    nameField: "queue",
    label({ url, queue, exchange }, side) {
      const servers = parseUrls(url).map(({ protocol, host }) => `${protocol}//${host}`);
      return `${servers.join(",")} ${(side === "output" && exchange) || queue}`;
    },
    messaging({ exchange, routing_key, queue }, { side }) {
      const parts = side === "input" ? [queue] : [exchange, routing_key ?? queue];
      return { system: "rabbitmq", destination: parts.filter(Boolean).join(":") };
    },
    check,
    uri: {
      schemes: ["amqp", "amqps", "rabbitmq", "rabbitmqs"],
      config: ({ scheme, body }) =>
        /^\/*$/.test(body) ? {} : { url: `${scheme.replace("rabbitmq", "amqp")}:${body}` },
      driverParams: "url",
      driverParamNames: () => URL_PARAMETERS,
    },
    target: describeTarget,
    client,
    classify,
    backlog,
    source,
    sink,
    commands: {
      identity,
      restartWarning,
      copy,
      traits,
      examples,
      deadLetterStore,
      probe,
    },
  }),
});
export default plugin;
