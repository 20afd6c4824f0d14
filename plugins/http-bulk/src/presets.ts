import { toHttpUrl } from "@mqb/net/http-client";
import { type ErrorCode, field, hasTokens, integer } from "@mqb/sdk";
import * as z from "zod";
import { type Api, isIndexName, type Product } from "./api.ts";
import {
  apiKey,
  auth,
  checkpointFields,
  commonFields,
  type HttpBulkConfig,
  INPUT,
  OUTPUT,
  pollingFields,
  schema,
} from "./config.ts";
import { at, textOf } from "./json.ts";

const name = (description: string) =>
  z
    .string()
    .refine((text) => isIndexName(text.replace(/\$\{[^}]*\}/g, "x")), {
      error: "expected a name without spaces or any of / \\ ? # & % { } * ,",
    })
    .meta({ description: `${description} An output accepts a template.`, "x-mqb-template": "required" });

const presetFields = { ...commonFields, api_key: apiKey };

/** Combines the common fields of a preset with its requests. */
function expand(
  scheme: string,
  config: { readonly url: string },
  requests: Partial<HttpBulkConfig>,
  product: Product,
): Api {
  const common = Object.entries(config).filter(([key]) => key in commonFields || key === "auth");
  return {
    ...schema.parse({ ...Object.fromEntries(common), url: toHttpUrl(config.url, scheme), ...requests }),
    product,
  };
}

export const meilisearchSchema = z
  .strictObject({
    ...presetFields,
    index: name("Index. Default: the route name.").nullish(),
    primary_key: z
      .string()
      .min(1)
      .nullish()
      .meta({ description: "The id field. Default: inferred; `id` for deletes." }),
    max_request_bytes: field(integer(1), 90_000_000, { description: "Larger batches are split.", ...OUTPUT }),
    fields: z
      .string()
      .nullish()
      .meta({ description: "Comma-separated fields to read. Default: all.", ...INPUT }),
    ...checkpointFields,
    ...pollingFields,
  })
  .meta({ "x-mqb-default-batch-size": 50_000 });

/** The error codes that blame a document. */
const MEILISEARCH_DOCUMENT_ERROR =
  /^(?:(?:invalid|missing)_document_(?:id|geo_field|fields|geojson_field)|(?:document_fields_limit_reached|max_fields_limit_exceeded)|invalid_vectors?_(?:dimensions|type)|malformed_payload)$/;

export function meilisearch(config: z.output<typeof meilisearchSchema>, route: string): Api {
  const {
    api_key: key,
    primary_key: primaryKey,
    cursor_id,
    checkpoint_store,
    polling_interval_ms,
    max_polling_interval_ms,
  } = config;
  const index = config.index ?? route;
  const documents = `/indexes/${index}/documents`;
  const states = {
    status: "/status",
    succeeded: ["succeeded"],
    failed: ["failed", "canceled"],
    error: "/error/message",
  };
  const result = { job: { id: "/taskUid", poll: "/tasks/{id}", ...states } };
  const upsert = { path: documents + (primaryKey ? `?primaryKey=${encodeURIComponent(primaryKey)}` : ""), result };
  const fields = config.fields ? `&fields=${encodeURIComponent(config.fields)}` : "";
  const requests = {
    headers: key ? { authorization: `Bearer ${key}` } : {},
    upsert,
    update: { ...upsert, method: "PUT" },
    delete: { path: `${documents}/delete-batch`, id_field: primaryKey, result },
    truncate: { path: documents, method: "DELETE", result },
    read: {
      path: `${documents}?offset={cursor}&limit={limit}${fields}`,
      items: "/results",
      ...{ cursor_id, checkpoint_store, polling_interval_ms, max_polling_interval_ms },
    },
  };
  const checkId = (id: string) => (/^[\w-]+$/.test(id) ? undefined : "may contain only letters, digits, - and _");
  return expand("meilisearch", config, requests, {
    target: `Meilisearch index "${index}"`,
    probePath: `/indexes/${index}`,
    createsIndex: true,
    documentPath: `${documents}/{id}`,
    batchSize: 50_000,
    checkId: primaryKey ? checkId : undefined,
    classify(failure) {
      const task = at(failure, "/status");
      const code = textOf(at(failure, task ? "/error/code" : "/code") ?? "");
      if (code === "index_not_found") return "NO_INDEX";
      if (MEILISEARCH_DOCUMENT_ERROR.test(code)) return "REJECTED";
      if (task === "canceled") return "ABORTED";
      return task || (code !== "payload_too_large" && at(failure, "/type") === "invalid_request")
        ? "UNAVAILABLE"
        : undefined;
    },
  });
}

export const elasticsearchSchema = z.strictObject({
  ...presetFields,
  index: name("Index or alias."),
  id_field: field(z.string().regex(/^[^}"\\|]+$/, { error: 'expected a name without } " \\ or |' }), "id", {
    description: "The payload field that becomes `_id`.",
  }),
  mode: field(z.enum(["index", "update"]), "index", { description: "Replace documents, or merge fields into them." }),
  auth,
});

const ELASTICSEARCH_ERRORS: ReadonlyMap<unknown, ErrorCode | "NO_INDEX"> = new Map([
  ["index_not_found_exception", "NO_INDEX"],
  ["index_closed_exception", "UNAVAILABLE"],
  ["validation_exception", "UNAVAILABLE"],
  ["version_conflict_engine_exception", "THROTTLED"],
] as const);

/** Faults of the index that are reported as `illegal_argument_exception`, like invalid field values. */
const ELASTICSEARCH_INDEX_FAULT =
  /^(?:no write index is defined|only write ops with an op_type of create|pipeline with id \[.*\] does not exist|Validation Failed: 1: this action would add)/;

export function elasticsearch(config: z.output<typeof elasticsearchSchema>): Api {
  const { index, id_field, api_key: key } = config;
  const path = `/${index}/_bulk`;
  const result = (action: string) => ({
    items: { path: "/items", error: `/${action}/error`, status: `/${action}/status` },
  });
  const write = (action: string) => ({
    path,
    action: `{"${action}":{"_id":"\${payload:${id_field}}"}}`,
    result: result(action),
  });
  const update = { ...write("update"), document: '{"doc":{document},"doc_as_upsert":true}' };
  const requests = {
    headers: key ? { authorization: `ApiKey ${key}` } : {},
    upsert: config.mode === "update" ? update : write("index"),
    update,
    delete: { path, id_field, line: '{"delete":{"_id":{id}}}', result: result("delete") },
    truncate: { path: `/${index}/_delete_by_query?refresh=true`, body: '{"query":{"match_all":{}}}' },
  };
  return expand("elasticsearch", config, requests, {
    target: `Elasticsearch index "${index}"`,
    probePath: `/${index}/_count`,
    createsIndex: true,
    documentPath: `/${index}/_source/{id}`,
    // A delete by query finds only the documents that were refreshed.
    refreshPath: (truncate) => truncate.replace(/_delete_by_query[^/]*$/, "_refresh"),
    checkId: (id) => (id === "" ? "is empty" : undefined),
    classify(failure) {
      const error = ["", "/index", "/update", "/delete"].map((action) => at(failure, `${action}/error`)).find(Boolean);
      const type = at(error, "/type");
      if (type === "invalid_index_name_exception" && !hasTokens(index)) return "UNAVAILABLE";
      return ELASTICSEARCH_INDEX_FAULT.test(textOf(at(error, "/reason") ?? ""))
        ? "UNAVAILABLE"
        : ELASTICSEARCH_ERRORS.get(type);
    },
  });
}

export const typesenseSchema = z.strictObject({ ...presetFields, collection: name("An existing collection.") });

export function typesense(config: z.output<typeof typesenseSchema>): Api {
  const { collection, api_key: key } = config;
  const documents = `/collections/${collection}/documents`;
  const result = { lines: { success: "/success", error: "/error", status: "/code" } };
  const write = (action: string) => ({
    path: `${documents}/import?action=${action}`,
    content_type: "text/plain",
    result,
  });
  const requests = {
    headers: key ? { "x-typesense-api-key": key } : {},
    upsert: write("upsert"),
    update: write("emplace"),
    delete: { path: `${documents}?filter_by=id%3A%5B{ids}%5D`, method: "DELETE", max_ids: 100 },
    truncate: { path: `${documents}?truncate=true`, method: "DELETE" },
  };
  return expand("typesense", config, requests, {
    target: `Typesense collection "${collection}"`,
    probePath: `/collections/${collection}`,
    documentPath: `${documents}/{id}`,
    stringIds: true,
    // A filter cannot escape a backtick, and * matches every document.
    quoteId: (id) => (/^\*?$|`|\\$/.test(id) ? undefined : `\`${id}\``),
  });
}

export const qdrantSchema = z.strictObject({
  ...presetFields,
  collection: name("An existing collection."),
  wait: field(z.boolean(), true, { description: "Acknowledge only after Qdrant has applied the change.", ...OUTPUT }),
  ...checkpointFields,
});

export function qdrant(config: z.output<typeof qdrantSchema>): Api {
  const { collection, wait, cursor_id, checkpoint_store, api_key: key } = config;
  const points = `/collections/${collection}/points`;
  const requests = {
    headers: key ? { "api-key": key } : {},
    upsert: {
      path: `${points}?wait=${wait}`,
      method: "PUT",
      format: "json_array",
      envelope: '{"points":{documents}}',
    } as const,
    delete: { path: `${points}/delete?wait=${wait}`, envelope: '{"points":{ids}}' },
    truncate: { path: `${points}/delete?wait=${wait}`, body: '{"filter":{}}' },
    read: {
      path: `${points}/scroll`,
      safe: true,
      body: '{"limit":{limit},"offset":{cursor},"with_payload":true,"with_vector":true}',
      items: "/result/points",
      cursor: { response: "/result/next_page_offset" },
      ...{ cursor_id, checkpoint_store },
    },
  };
  const product = {
    target: `Qdrant collection "${collection}"`,
    probePath: `/collections/${collection}`,
    unconfirmed: !wait,
  };
  return expand("qdrant", config, requests, product);
}
