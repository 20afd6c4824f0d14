import { API_VERSION, type ControlKey, defineConnector, definePlugin, hasTokens, type Plugin } from "@mqb/sdk";
import { addressOf } from "@mqb/sdk/commands";
import { Client, type StartHelper } from "./client.ts";
import { type Config, check, connectionName, destinationOf, schema } from "./config.ts";
import { copy, resume } from "./copy.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";

/** The metadata that the endpoint interprets. */
const controlMetadata: readonly ControlKey[] = [
  {
    key: "mqb.src.ibmmq_expiry",
    effect: "the queue manager discards the message after that many tenths of a second",
    enabledBy: "an ibmmq input",
    hostileValue: "1",
  },
  {
    key: "mqb.src.ibmmq_*",
    effect: "restores the message descriptor and the properties",
    enabledBy: "an ibmmq input",
    hostileValue: "1",
  },
];

export function createPlugin(startHelper: StartHelper): Plugin {
  const connector = defineConnector<Config, Client>({
    name: "ibmmq",
    description: "Queues and topics of an IBM MQ queue manager (not verified against a server)",
    schema,
    messaging: ({ topic, queue }) => ({ destination: topic ?? queue }),
    check,
    uri: {
      schemes: ["ibmmq", "ibm-mq"],
      config({ body }) {
        const [, hosts, queue] = /^(?:\/\/)?([^/]*)\/?(.*)$/s.exec(body)!;
        return { ...(hosts && { url: connectionName(hosts) ?? hosts }), ...(queue && { queue }) };
      },
    },
    target: (config, context) =>
      `IBM MQ ${config.topic ? "topic" : "queue"} "${destinationOf(config, context)}" at ${connectionName(config.url)}`,
    client: {
      connect: (config, context) => Client.connect(startHelper, config, context),
      close: (client) => client.close(),
      destroy: (client) => client.destroy(),
    },
    commands: {
      identity: ({ url, queue_manager, queue, topic }) => ({
        server: addressOf(url.replace(/\((\d+)\)/g, ":$1"), 1414).server,
        queue_manager,
        queue,
        topic,
      }),
      restartWarning: ({ topic }) =>
        topic == null
          ? undefined
          : "a topic retains no messages, so the route misses those that are published while it is stopped; define a subscription with a destination queue, and read that queue",
      copy,
      async probe(context) {
        const { client, config, side, target } = context;
        const name = destinationOf(config, context);
        if (hasTokens(name)) return [];
        await client.call(side === "input" ? "openInput" : "openOutput", name);
        return [{ check: "exists", ok: true, detail: `opened ${target} for ${side}` }];
      },
    },
    source: { ...source, resume },
    sink,
  });
  return definePlugin({ name: "@mqb/ibmmq", apiVersion: API_VERSION, controlMetadata, ...connector });
}
