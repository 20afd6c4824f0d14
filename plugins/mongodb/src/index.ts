import {
  API_VERSION,
  type ClientContext,
  codeOf,
  defineConnector,
  definePlugin,
  errors,
  hasTokens,
  type Plugin,
} from "@mqb/sdk";
import { type ProbeContext, type ProbeResult, type RetainedLog, withOverwrite } from "@mqb/sdk/commands";
import { CHANGE_CONTROL_KEYS } from "@mqb/sdk/tables";
import { acquireClient, type ClientDefinition } from "@mqb/sdk/unstable";
import type { MongoClient } from "mongodb";
import { connect } from "./client.ts";
import {
  type Config,
  check,
  collectionOf,
  formatOf,
  isLookup,
  type MongoDbConfig,
  modeOf,
  schema,
  usesChangeStream,
} from "./config.ts";
import { copy, traits } from "./copy.ts";
import { classify, ignore } from "./errors.ts";
import { extendedJson, type ExtendedJsonConfig } from "./extended-json.ts";
import { identity, restartWarning } from "./position.ts";
import { sink } from "./sink.ts";
import { source, backlog } from "./source.ts";
import { stateStore, store } from "./store.ts";
import { parseUrl, URL_PARAMETERS } from "./url.ts";

export type { ExtendedJsonConfig, MongoDbConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    mongodb: MongoDbConfig;
  }
  interface MiddlewareConfigs {
    extended_json: ExtendedJsonConfig;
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

/** The `mongodb` endpoint, the `extended_json` middleware, and the `mongodb:` and `mongodb+srv:` state stores. */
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
      driverParamNames: () => URL_PARAMETERS,
      config({ scheme, body }, side) {
        if (/^\/*$/.test(body)) return {};
        // A database name cannot contain a dot, so `shop.people` is a namespace.
        const { text, database, collection } = parseUrl(`${scheme}:${body.replace(/^(\/\/[^/]*\/[^/.@]+)\./, "$1/")}`);
        return {
          url: collection ? text : `${scheme}:${body}`,
          ...(database && { database }),
          ...(collection && { collection }),
          // mq-bridge takes the collection only as a parameter, and such a URI keeps its envelopes.
          ...(collection && side === "output" && { format: "auto" }),
        };
      },
    },
    backlog,
    source,
    sink,
    commands: {
      probe,
      copy,
      traits,
      replayEffect: (config) => (isLookup(config) || config.request_reply ? undefined : "inserts"),
      examples: [
        { description: "Import JSON as documents", command: 'mqb copy people.json "$MONGO/shop?collection=people"' },
        { description: "Export a collection", command: 'mqb copy "$MONGO/shop?collection=people" people.jsonl' },
        {
          description: "Copy a collection into a table",
          command: 'mqb copy "$MONGO/shop?collection=people" "$PG?table=people"',
        },
      ],
      stateStore,
      deadLetterStore,
      withOverwrite,
      identity,
      restartWarning,
    },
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
  middlewares: { extended_json: extendedJson },
  stores: { mongodb: store, "mongodb+srv": store },
});
export default plugin;

function deadLetterStore(config: Config, suffix: string): RetainedLog | string {
  const { url, database, collection, username, password, tls } = config;
  if (collection == null || hasTokens(collection)) return "it writes to more than one collection";
  const format = formatOf(config, { storesDeadLetters: true });
  const output = { url, database, collection: collection + suffix, username, password, tls, format };
  return {
    input: { ...output, consume: "snapshot" },
    output,
    isMissing: (error) => codeOf(error) === errors.NOT_FOUND.code,
    payloadOnly: format === "raw",
  };
}

/** Checks the permissions that the endpoint needs, with commands that change nothing. */
async function probe(context: ProbeContext & ClientContext<Config, MongoClient>): Promise<ProbeResult[]> {
  const { config, client, side, target } = context;
  const db = client.db(config.database);
  const name = collectionOf(config, context);
  if (hasTokens(name)) return [];
  const collection = db.collection(name);
  if (side === "output" && !isLookup(config)) {
    // The server checks the permission before it rejects the document, whose _id is invalid.
    await collection.insertOne({ _id: [] as never }).catch(ignore(2, 53));
    return [{ check: "permissions", ok: true, detail: `may insert into ${target}` }];
  }
  await collection.findOne({}, { projection: { _id: 1 }, raw: true });
  if (side === "input" && modeOf(config) === "delete") await collection.deleteOne({ $expr: false });
  if (side === "input" && usesChangeStream(config))
    await (await import("./capture/resume-token.ts")).currentToken(collection, config);
  const exists = await db.listCollections({ name }, { nameOnly: true, authorizedCollections: true }).toArray();
  return [
    { check: "permissions", ok: true, detail: `may read ${target}` },
    {
      check: "exists",
      ok: true,
      detail: exists.length > 0 ? "the collection exists" : "the collection does not exist yet",
    },
  ];
}
