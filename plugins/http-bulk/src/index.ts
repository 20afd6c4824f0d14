import { apiSchemes } from "@mqb/net/http-client";
import { API_VERSION, CHANGE_CONTROL_KEYS, type Connector, definePlugin, type Plugin } from "@mqb/sdk";
import type * as z from "zod";
import { type HttpBulkConfig, schema } from "./config.ts";
import { bulkConnector, resumeCursor } from "./connector.ts";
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

declare module "@mqb/sdk" {
  interface EndpointConfigs {
    http_bulk: HttpBulkConfig;
    meilisearch: z.input<typeof meilisearchSchema>;
    elasticsearch: z.input<typeof elasticsearchSchema>;
    typesense: z.input<typeof typesenseSchema>;
    qdrant: z.input<typeof qdrantSchema>;
  }
  interface EndpointSides {
    elasticsearch: "output";
    typesense: "output";
  }
}

const connectors: readonly Connector[] = [
  bulkConnector({
    name: "http_bulk",
    aliases: ["http-bulk"],
    description: "Bulk REST APIs: upserts and deletes, batched lookups, and paged or streamed reads",
    schema,
    expand: (config) => config,
    resume: (written, id) => ({ ...written, read: resumeCursor({ ...(written["read"] as object) }, id) }),
  }),
  bulkConnector({
    name: "meilisearch",
    description: "The documents of a Meilisearch index",
    schema: meilisearchSchema,
    nameField: "index",
    uri: { schemes: apiSchemes("meilisearch"), path: "index" },
    expand: meilisearch,
    resume: resumeCursor,
  }),
  bulkConnector({
    name: "elasticsearch",
    aliases: ["opensearch"],
    description: "Writes documents to an Elasticsearch or OpenSearch index",
    schema: elasticsearchSchema,
    uri: { schemes: apiSchemes("elasticsearch", "opensearch"), path: "index" },
    expand: elasticsearch,
  }),
  bulkConnector({
    name: "typesense",
    description: "Writes documents to a Typesense collection",
    schema: typesenseSchema,
    uri: { schemes: apiSchemes("typesense"), path: "collection" },
    expand: typesense,
  }),
  bulkConnector({
    name: "qdrant",
    description: "The points of a Qdrant collection",
    schema: qdrantSchema,
    uri: { schemes: apiSchemes("qdrant"), path: "collection" },
    expand: qdrant,
    resume: resumeCursor,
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
