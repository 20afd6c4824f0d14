import { formatAddress } from "@mqb/net";
import {
  API_VERSION,
  defineConnector,
  definePlugin,
  type EndpointDefinition,
  type Plugin,
  type ProbeContext,
} from "@mqb/sdk";
import { Client } from "./client.ts";
import { brokerOf, type Config, check, type MqttConfig, schema, topicOf } from "./config.ts";
import { controlMetadata } from "./control.ts";
import { classify } from "./errors.ts";
import { sink } from "./sink.ts";
import { pin, source } from "./source.ts";

export type { MqttConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    mqtt: MqttConfig;
  }
}

function target(config: Config, context: Pick<ProbeContext, "route">): string {
  const broker = brokerOf(config);
  return `MQTT topic "${topicOf(config, context)}"${broker ? ` at ${formatAddress(broker)}` : ""}`;
}

const { endpoints, schemes } = defineConnector<Config, Client>({
  name: "mqtt",
  description: "Topics of an MQTT 3.1.1 or MQTT 5 broker",
  schema,
  check,
  nameField: "topic",
  uri: { schemes: ["mqtt", "mqtts"], path: "topic" },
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
  // Connecting with the route's client id would disconnect a running route.
  probe: (config, context) =>
    endpoint.probe!({ ...config, client_id: null, clean_session: true, session_expiry_interval: 0 }, context),
};

/** The `mqtt` endpoint. */
const plugin: Plugin = definePlugin({
  name: "@mqb/mqtt",
  apiVersion: API_VERSION,
  controlMetadata,
  endpoints: { mqtt },
  schemes,
});
export default plugin;
