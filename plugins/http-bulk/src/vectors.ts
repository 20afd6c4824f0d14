/** Reads documents with their vectors, which Elasticsearch since 9.2 and Meilisearch since 1.9 return only on request. */
import { isJsonObject, type JsonObject } from "@mqb/json";
import type { HttpClient, HttpRequest, HttpResponse } from "@mqb/net/http-client";
import type { Clock } from "@mqb/sdk";
import type { Product } from "./api.ts";
import { at } from "./json.ts";

const BAD_REQUEST = 400;
/** A server can be upgraded while a route runs. */
const RECHECK_MS = 60_000;

/**
 * Adds the product's parameter for vectors to requests. A server that rejects the parameter returns vectors like any other
 * field, so the request is repeated without it, and the requests of the next minute omit it. The response is the only reliable
 * test: OpenSearch has its own version numbers, and an account may not be allowed to read them.
 */
export class VectorReader {
  private readonly client: HttpClient;
  private readonly clock: Clock;
  private readonly vectors: Product["vectors"];
  private rejectedAt = -Infinity;

  constructor(client: HttpClient, clock: Clock, vectors: Product["vectors"]) {
    this.client = client;
    this.clock = clock;
    this.vectors = vectors;
  }

  async request(request: HttpRequest): Promise<HttpResponse> {
    const { client, clock, vectors } = this;
    if (!vectors || clock.monotonic() - this.rejectedAt < RECHECK_MS) return client.request(request);

    const { path: plain = "" } = request;
    const path = `${plain}${plain.includes("?") ? "&" : "?"}${vectors.parameter}=${vectors.value}`;
    const response = await client.request({ ...request, path });
    if (response.status !== BAD_REQUEST || !response.body.includes(vectors.parameter)) return response;

    this.rejectedAt = clock.monotonic();
    return client.request(request);
  }

  /** Removes the embeddings that the server computed. Written back with a changed text, they would be stale. */
  withoutGenerated(document: JsonObject): JsonObject {
    return this.vectors?.withoutGenerated(document) ?? document;
  }
}

export const ELASTICSEARCH_VECTORS: Product["vectors"] = {
  parameter: "_source_exclude_vectors",
  value: false,
  // The embeddings of `semantic_text` fields.
  withoutGenerated: (document) => without(document, "_inference_fields"),
};

export const MEILISEARCH_VECTORS: Product["vectors"] = {
  parameter: "retrieveVectors",
  value: true,
  withoutGenerated(document) {
    const embedders = document.get("_vectors");
    if (!isJsonObject(embedders)) return document;
    const provided = new Map([...embedders].filter(([, entry]) => at(entry, "/regenerate") !== true));
    return provided.size > 0 ? new Map(document).set("_vectors", provided) : without(document, "_vectors");
  },
};

function without(document: JsonObject, field: string): JsonObject {
  return document.has(field) ? new Map([...document].filter(([name]) => name !== field)) : document;
}
