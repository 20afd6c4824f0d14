import { apiSchemes } from "@mqb/net/http-client";
import { API_VERSION, type Connector, definePlugin, type Plugin } from "@mqb/sdk";
import { addressOf, httpAddressOf, selectionTokens } from "@mqb/sdk/commands";
import { CHANGE_CONTROL_KEYS } from "@mqb/sdk/tables";
import type * as z from "zod";
import { type HttpBulkConfig, schema } from "./config.ts";
import { bulkConnector, resumeCursor } from "./connector.ts";
import { apiCopy, indexCopy, indexTargetCopy, indexTraits, pointCopy } from "./copy.ts";
import {
  elasticsearch,
  elasticsearchSchema,
  meilisearch,
  meilisearchSchema,
  qdrant,
  qdrantSchema,
  typesense,
  typesenseSchema,
} from "./presets.ts";
import { scheme } from "./uri.ts";

export type { HttpBulkConfig };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    http_bulk: HttpBulkConfig;
    meilisearch: z.input<typeof meilisearchSchema>;
    elasticsearch: z.input<typeof elasticsearchSchema>;
    typesense: z.input<typeof typesenseSchema>;
    qdrant: z.input<typeof qdrantSchema>;
  }
}

const connectors: readonly Connector[] = [
  bulkConnector({
    name: "http_bulk",
    aliases: ["http-bulk"],
    description: "Bulk REST APIs: upserts and deletes, batched lookups, and paged or streamed reads",
    schema,
    expand: (config) => config,
    commands: {
      copy: apiCopy,
      identity: ({ url, read, upsert }) => ({
        ...httpAddressOf(url + (read?.path ?? upsert?.path ?? "")),
        body: selectionTokens(read?.body),
      }),
      resume: (written, id, store) => ({
        ...written,
        read: resumeCursor({ ...(written["read"] as object) }, id, store),
      }),
    },
  }),
  bulkConnector({
    name: "meilisearch",
    description: "The documents of a Meilisearch index",
    schema: meilisearchSchema,
    nameField: "index",
    uri: { schemes: apiSchemes("meilisearch"), path: "index" },
    expand: meilisearch,
    commands: {
      traits: indexTraits,
      identity: ({ url, index }) => ({ ...addressOf(url, 7700, 443), index }),
      copy: indexCopy("index", true),
      examples: [
        { description: "Index a file", command: 'mqb copy books.jsonl "$MEILI/books?api_key=$KEY"' },
        { description: "Export an index", command: 'mqb copy "$MEILI/books?api_key=$KEY" export.jsonl' },
      ],
      resume: resumeCursor,
    },
  }),
  bulkConnector({
    name: "elasticsearch",
    aliases: ["opensearch"],
    description: "The documents of an Elasticsearch or OpenSearch index",
    schema: elasticsearchSchema,
    uri: { schemes: apiSchemes("elasticsearch", "opensearch"), path: "index" },
    expand: elasticsearch,
    isTargetOnly: true,
    commands: {
      traits: indexTraits,
      identity: ({ url, index }) => ({ ...addressOf(url, 9200, 443), index }),
      copy: indexTargetCopy("index"),
      examples: [{ description: "Index a file", command: 'mqb copy books.jsonl "$ES/books"' }],
    },
  }),
  bulkConnector({
    name: "typesense",
    description: "The documents of a Typesense collection",
    schema: typesenseSchema,
    uri: { schemes: apiSchemes("typesense"), path: "collection" },
    expand: typesense,
    isTargetOnly: true,
    commands: {
      traits: indexTraits,
      identity: ({ url, collection }) => ({ ...addressOf(url, 8108, 443), collection }),
      copy: indexTargetCopy("collection"),
      examples: [{ description: "Index a file", command: 'mqb copy books.jsonl "$TYPESENSE/books?api_key=$KEY"' }],
    },
  }),
  bulkConnector({
    name: "qdrant",
    description: "The points of a Qdrant collection",
    schema: qdrantSchema,
    uri: { schemes: apiSchemes("qdrant"), path: "collection" },
    expand: qdrant,
    commands: {
      traits: indexTraits,
      identity: ({ url, collection }) => ({ ...addressOf(url, 6333, 443), collection }),
      // New points do not sort after the stored id.
      restartWarning: () =>
        "a collection cannot be followed, so each start reads all points again; add a deduplication step to omit known ones",
      copy: pointCopy,
      examples: [
        { description: "Export the points", command: 'mqb copy "$QDRANT/books" points.jsonl' },
        { description: "Import points", command: 'mqb copy points.jsonl "$QDRANT/restored"' },
      ],
      resume: resumeCursor,
    },
  }),
];

/** The `http_bulk` endpoint and its presets. */
const plugin: Plugin = definePlugin({
  name: "@mqb/http-bulk",
  apiVersion: API_VERSION,
  controlMetadata: CHANGE_CONTROL_KEYS,
  endpoints: Object.fromEntries(connectors.flatMap(({ endpoints }) => Object.entries(endpoints))),
  schemes: { "http-bulk": scheme, ...Object.fromEntries(connectors.flatMap(({ schemes }) => Object.entries(schemes))) },
});
export default plugin;
