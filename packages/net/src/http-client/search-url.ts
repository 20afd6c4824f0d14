import type { IncomingHttpHeaders } from "node:http";
import { errors } from "@mqb/sdk";

/** The URL of an index: on the server's usual port, or with the path that lists its documents. */
const INDEX_URLS: readonly (readonly [scheme: string, pattern: RegExp])[] = [
  ["elasticsearch", /^[^/]*:9200\/([^_/?$][^/?]*)\/?$/],
  ["elasticsearch", /^[^/]*\/([^_/?$][^/?]*)\/_search$/],
  ["meilisearch", /^[^/]*:7700\/(?:indexes\/)?(?!(?:indexes|tasks|batches|keys|stats|health|version)$)([\w-]+)\/?$/],
];

/**
 * A GET of an index returns its settings or its first hits, and a POST to it stores no document.
 * @throws A `config` error with the URI that copies the documents.
 */
export function rejectIndexUrl(url: unknown, remedy: string): void {
  const [, secure, rest = ""] = /^http(s?):\/\/(?:[^/@]*@)?(.*)$/is.exec(String(url)) ?? [];
  for (const [scheme, pattern] of INDEX_URLS) {
    const index = pattern.exec(rest)?.[1];
    if (index === undefined) continue;
    const uri = `${scheme}${secure ? "+https" : ""}://${rest.split("/", 1)[0]}/${index}`;
    throw errors.INVALID_URL(
      { target: "the copy", reason: "it names a search index" },
      { hint: `write ${uri} to copy its documents; ${remedy}` },
    );
  }
}

const MEILISEARCH_HINT = "to copy the documents of an index, write meilisearch://HOST:PORT/INDEX?api_key=KEY";

/** Recognizes a server that has a scheme of its own by its error response, on any port. */
export function schemeHint(status: number, headers: IncomingHttpHeaders, body: string): string | undefined {
  if (status >= 429) return undefined;
  if (headers["x-clickhouse-exception-code"] !== undefined || /There is no handle .*clickhouse/is.test(body))
    return "the server is ClickHouse: to copy the rows of a table, write clickhouse://HOST:PORT?table=NAME";
  if (headers["x-elastic-product"] !== undefined || /Incorrect HTTP method for uri|no handler found for uri/.test(body))
    return "the server is Elasticsearch or OpenSearch: to copy the documents of an index, write elasticsearch://HOST:PORT/INDEX";
  if (body.includes("docs.meilisearch.com/errors")) return `the server is Meilisearch: ${MEILISEARCH_HINT}`;
  // For an unknown path, Meilisearch sends only the headers of its web framework.
  const isBare = body === "" && headers["server"] === undefined && /Request-Method/i.test(headers["vary"] ?? "");
  return isBare && status >= 404 ? `check the URL. The server may be Meilisearch: ${MEILISEARCH_HINT}` : undefined;
}
