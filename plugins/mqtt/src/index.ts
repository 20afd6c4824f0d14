import {
  API_VERSION,
  type ControlKey,
  defineConnector,
  definePlugin,
  type EndpointDefinition,
  type Plugin,
} from "@mqb/sdk";
import type { ProbeContext } from "@mqb/sdk/commands";
import { Client } from "./client.ts";
import {
  type Config,
  check,
  type MqttConfig,
  mayEcho,
  schema,
  topicOf,
  V3_LOOP_REMEDY,
  V3_LOOP_RISK,
} from "./config.ts";
import { copy, examples, resume, traits } from "./copy.ts";
import { classify } from "./errors.ts";
import { identity, restartWarning } from "./identity.ts";
import { sink } from "./sink.ts";
import { pin, source } from "./source.ts";
import { brokerOf, formatServers, tcpUriConfig, webSocketUriConfig } from "./url.ts";

/** The metadata that the endpoint or the broker interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.mqtt.message_expiry",
    effect: "the broker discards the message after that many seconds",
    enabledBy: "an input of the same system, or preserve_expiration: true",
    hostileValue: "1",
  },
  { key: "mqb.mqtt.content_type", effect: "sets the content type", hostileValue: "\u0000" },
  { key: "mqb.mqtt.payload_format", effect: "marks a UTF-8 payload as text", hostileValue: "utf8" },
  { key: "mqb.mqtt.correlation_data", effect: "restores the bytes of correlation_id", hostileValue: "/wA=" },
  {
    key: "mqb.mqtt.user_properties",
    effect: "restores repeated user properties that are also in the metadata",
    hostileValue: '[["n",[]],["reply_to",[1]]]',
  },
  {
    key: "mqb.mqtt.hops",
    effect:
      "keeps a message from returning to a broker and topic, if it has the keyed fingerprint of that payload there",
    hostileValue: "4102444800000,AAAAAAAAAAAAAAAA",
  },
  { key: "mqb.src.mqtt_retain", effect: "retains the message", enabledBy: "retain: preserve", hostileValue: "true" },
  { key: "mqb.mqtt.retain", effect: "retains the message", enabledBy: "retain: preserve", hostileValue: "true" },
  { key: "mq_bridge.message_id", effect: "sets the message id", hostileValue: "0123456789abcdef0123456789abcdef" },
  {
    key: "mqb.packed_metadata",
    effect: "is unpacked into metadata, except for keys that the input sets itself",
    hostileValue: '[["mqb.src.forged","true"],["mqb.change.operation","truncate"]]',
  },
  {
    key: "reply_to",
    effect: "sets the response topic, and selects the topic of the reply",
    enabledBy: "a route that replies",
    hostileValue: "hostile",
  },
];

export type { MqttConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    mqtt: MqttConfig;
  }
}

function target(config: Config, context: Pick<ProbeContext, "route">): string {
  const broker = brokerOf(config);
  return `MQTT topic "${topicOf(config, context)}"${broker ? ` at ${formatServers(broker)}` : ""}`;
}

const { endpoints, schemes } = defineConnector<Config, Client>({
  name: "mqtt",
  description: "Topics of an MQTT 3.1.1 or MQTT 5 broker",
  schema,
  check,
  commands: {
    identity,
    restartWarning,
    copy,
    traits,
    examples,
    resume,
    replayEffect: ({ retain }) => (retain ? "overwrites" : undefined),
  },
  nameField: "topic",
  messaging: ({ topic }) => ({ destination: topic }),
  uri: { schemes: ["mqtt", "mqtts"], config: tcpUriConfig },
  target,
  client: {
    connect: (config, context) => Client.connect(config, context),
    close: (client) => client.close(),
    destroy: (client) => client.destroy(),
  },
  classify,
  source,
  sink,
  pin: (config, context) => pin(config, { ...context, target: target(config, context) }),
});

const endpoint = endpoints["mqtt"] as EndpointDefinition<Config>;
const mqtt: EndpointDefinition<Config> = {
  ...endpoint,
  commands: {
    ...endpoint.commands,
    // Connecting with the route's client id would disconnect a running route.
    async probe(config, context) {
      const anonymous = { ...config, client_id: null, clean_session: true, session_expiry_interval: 0 };
      const results = await endpoint.commands!.probe!(anonymous, context);
      const echo = { check: "echo", ok: true, detail: `${V3_LOOP_RISK}; ${V3_LOOP_REMEDY}` };
      return mayEcho(config, context) ? [...results, echo] : results;
    },
  },
};

// `ws://` belongs to the websocket endpoint. Unknown parameters, such as a token, are part of the WebSocket's URL.
const webSocket = { endpoint: "mqtt", config: webSocketUriConfig, driverParams: "url" };

/** The `mqtt` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/mqtt",
  apiVersion: API_VERSION,
  controlMetadata,
  endpoints: { mqtt },
  schemes: { ...schemes, "mqtt+ws": webSocket, "mqtt+wss": webSocket },
});
export default plugin;
