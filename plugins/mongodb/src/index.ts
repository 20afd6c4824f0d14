import {
  API_VERSION,
  acquireClient,
  CHANGE_CONTROL_KEYS,
  type ClientDefinition,
  defineConnector,
  definePlugin,
  type Plugin,
} from "@mqb/sdk";
import type { MongoClient } from "mongodb";
import { connect } from "./client.ts";
import { type Config, check, collectionOf, type MongoDbConfig, schema, usesChangeStream } from "./config.ts";
import { classify } from "./errors.ts";
import { probe } from "./probe.ts";
import { sink } from "./sink.ts";
import { source } from "./source.ts";
import { store } from "./store.ts";
import { parseUrl } from "./url.ts";

export type { MongoDbConfig };

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    mongodb: MongoDbConfig;
  }
}

const definition: ClientDefinition<Config, MongoClient> = {
  name: "mongodb",
  target: (config, context) =>
    `MongoDB collection "${config.database}.${collectionOf(config, context)}" at ${parseUrl(config.url).hosts}`,
  client: {
    shareBy: (config) => (config.shared ? ["url", "username", "password", "tls"] : undefined),
    connect: (config, context) => connect(parseUrl(config.url), config, context),
    close: (client) => client.close(),
  },
  classify,
};

/** The `mongodb` endpoint and the `mongodb:` and `mongodb+srv:` state stores. */
const plugin: Plugin = definePlugin({
  name: "@mqb/mongodb",
  apiVersion: API_VERSION,
  ...defineConnector<Config, MongoClient>({
    ...definition,
    description: "MongoDB collections: change streams, snapshots, work queues, writes and lookups",
    schema,
    nameField: "collection",
    check,
    uri: {
      schemes: ["mongodb", "mongodb+srv"],
      driverParams: "url",
      config({ scheme, body }) {
        if (/^\/*$/.test(body)) return {};
        const { text, database, collection } = parseUrl(`${scheme}:${body}`);
        return {
          url: collection ? text : `${scheme}:${body}`,
          ...(database && { database }),
          ...(collection && { collection }),
        };
      },
    },
    source,
    sink,
    probe,
    async pin(config, context) {
      // Opening a change stream stores its starting position.
      if (!usesChangeStream(config)) return;
      await (await source.open(config, context, () => acquireClient(definition, config, context))).close();
    },
  }),
  controlMetadata: [
    ...CHANGE_CONTROL_KEYS,
    { key: "type", effect: "selects how an envelope encodes a string payload", hostileValue: "json" },
    {
      key: "reply_to",
      effect: "selects the collection that receives the reply",
      enabledBy: "consume: delete, in a route whose output replies",
      hostileValue: "hostile",
    },
  ],
  stores: { mongodb: store, "mongodb+srv": store },
});
export default plugin;
