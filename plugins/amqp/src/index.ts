import { API_VERSION, defineConnector, definePlugin, type Plugin } from "@mqb/sdk";
import { client } from "./client.ts";
import { type AmqpOptions, check, schema } from "./config.ts";
import { controlMetadata } from "./control.ts";
import { classify } from "./errors.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";
import { describeTarget, probe } from "./topology.ts";

export type { AmqpOptions };

declare module "@mqb/sdk" {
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
    check,
    uri: {
      schemes: ["amqp", "amqps", "rabbitmq", "rabbitmqs"],
      config: ({ scheme, body }) =>
        /^\/*$/.test(body) ? {} : { url: `${scheme.replace("rabbitmq", "amqp")}:${body}` },
      driverParams: "url",
    },
    target: describeTarget,
    client,
    classify,
    source,
    sink,
    probe,
  }),
});
export default plugin;
