import type { HttpClient } from "@mqb/net/http-client";
import { type ConnectorContext, errors } from "@mqb/sdk";
import type { Api } from "./api.ts";
import type { Write } from "./convert.ts";
import { arrayAt, at, textOf, tryParse } from "./json.ts";

/** With these errors the index has no such document, or rejects the write too. */
const HARMLESS_ERRORS: readonly unknown[] = [undefined, "index_not_found_exception", "routing_missing_exception"];

/**
 * Elasticsearch keeps an id unique only within a shard. So a source can have two documents with one id and different
 * routings, and in a target with other shards the second may replace the first.
 *
 * From the first write with a routing on, each request is preceded by a lookup of the documents that it would replace.
 * The caller must not put one id with two routings into the same request.
 */
export class RoutingGuard {
  private readonly context: ConnectorContext<Api, HttpClient>;
  private hasSeenRouting = false;
  private hasWarned = false;

  constructor(context: ConnectorContext<Api, HttpClient>) {
    this.context = context;
  }

  /**
   * @param writes They have the same index.
   * @throws `INVALID_CONFIG` if a write would replace a document that has another routing.
   */
  async check(writes: readonly Write[], signal: AbortSignal): Promise<void> {
    this.hasSeenRouting ||= writes.some(({ routing }) => routing !== undefined);
    const upserts = this.hasSeenRouting ? writes.filter(({ kind, id }) => kind !== "delete" && id !== undefined) : [];
    if (upserts.length === 0) return;

    const { client, log, target } = this.context;
    const response = await client.request({
      method: "POST",
      path: `/${upserts[0]!.index}/_mget?stored_fields=_routing`,
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ docs: upserts.map(({ id, routing }) => ({ _id: id, routing })) }),
      signal,
    });
    if (response.status >= 429) throw client.errorFor(response);

    const documents = arrayAt(tryParse(response.body), "/docs") ?? [];
    for (const [i, { id, routing }] of upserts.entries()) {
      const document = documents[i];
      const stored = textOf(at(document, "/_routing") ?? "");
      if (at(document, "/found") !== true || stored === (routing ?? "")) continue;

      const reason = `the document ${JSON.stringify(id)} with ${label(routing)} would replace the one with ${label(stored)}, because both are in one shard`;
      const hint = "write to a new index with the source's number of shards, or make _id unique with an edit step";
      throw errors.INVALID_CONFIG({ target, reason }, { hint });
    }

    const isChecked =
      documents.length > 0 && documents.every((one) => HARMLESS_ERRORS.includes(at(one, "/error/type")));
    if (isChecked || this.hasWarned) return;
    this.hasWarned = true;
    log.warn(
      `cannot check that documents with one id and different routings stay apart in ${target}; that needs the privilege read, and a single index`,
    );
  }
}

function label(routing: string | undefined): string {
  return routing ? `the routing ${JSON.stringify(routing)}` : "no routing";
}
