/** Reads a whole index of a server whose export cannot be resumed. */
import { isJsonObject, type JsonValue, writeJson } from "@mqb/json";
import { createSplitter, type HttpClient } from "@mqb/net/http-client";
import { batchOf, type ConnectorContext, errors, Message, type Source } from "@mqb/sdk";
import { openScan } from "@mqb/sdk/tables";
import { type Api, ROUTING } from "./api.ts";
import { readHiddenFields } from "./hidden-fields.ts";
import { arrayAt, at, numberOf, textOf, tryParse } from "./json.ts";
import { VectorReader } from "./vectors.ts";

const PAGE_DOCUMENTS = 1000;
/** How long the server keeps a scroll between two requests, which is also how long the output may block. */
const SCROLL_TIMEOUT = "10m";
const CLEAR_TIMEOUT_MS = 500;
const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024;
const JSON_BODY = { "content-type": "application/json" };

type Context = ConnectorContext<Api, HttpClient>;
type Export = (context: Context, signal: AbortSignal) => AsyncIterable<Uint8Array[]>;

/** Reads the documents of Elasticsearch or Typesense once. */
export const exportSource: Source<Api, HttpClient> = {
  capabilities: () => ({ redelivery: "durable", bounded: true, advances: false }),
  readOnly: true,
  async open(api, context, connect) {
    const read = api.product!.name === "elasticsearch" ? scroll : exportLines;
    const consumer = await openScan(context, async () => {
      const connection = await connect();
      const { target, release } = connection;
      let running: Promise<unknown> | undefined;
      return {
        target,
        describe: async () => ({ columns: [], primaryKey: [], partial: true }),
        run(onPage, signal) {
          const run = async (): Promise<void> => {
            for await (const payloads of read({ ...context, ...connection }, signal)) {
              const slice = (start: number, end: number) =>
                batchOf(payloads.slice(start, end).map((one) => new Message(one)));
              await onPage({ length: payloads.length, slice });
            }
          };
          const result = run();
          running = result.catch(() => {});
          return result;
        },
        async close() {
          await running;
          await release();
        },
      };
    });
    return consumer!;
  },
};

/** A scroll reads a consistent snapshot, and has the same API in all versions of Elasticsearch and OpenSearch. */
const scroll: Export = async function* (context, signal) {
  const { client, clock, config } = context;
  const { index, filter } = config.product!;
  const vectors = new VectorReader(client, clock, config.product!.vectors);
  const query = filter?.trimStart().startsWith("{")
    ? filter
    : JSON.stringify(filter ? { query_string: { query: filter } } : { match_all: {} });
  let path = `/${encodeURIComponent(index.template)}/_search?scroll=${SCROLL_TIMEOUT}`;
  let body = `{"size":${PAGE_DOCUMENTS},"sort":["_doc"],"query":${query}}`;
  // The first request decides what all pages contain.
  let reader: VectorReader | HttpClient = vectors;
  let id: JsonValue | undefined;
  let total: number | undefined;
  const invalid = (reason: string) => errors.INVALID_RESPONSE({ target: client.target, reason });

  await warnAboutHiddenFields(context, signal);
  try {
    for (let count = 0; total === undefined || count < total; ) {
      const response = await reader.request({ method: "POST", path, headers: JSON_BODY, body, signal });
      if (response.status >= 300) throw client.errorFor(response);
      const json = tryParse(response.body);
      id = at(json, "/_scroll_id") ?? id;
      const hits = arrayAt(json, "/hits/hits");
      if (!hits) throw invalid("the response has no hits");
      if (at(json, "/timed_out") === true || numberOf(at(json, "/_shards/failed")) > 0)
        throw invalid(`some shards failed: ${textOf(at(json, "/_shards") ?? "").slice(0, 300)}`);
      total ??= numberOf(at(json, "/hits/total/value") ?? at(json, "/hits/total"));
      if (Number.isNaN(total) || (hits.length === 0 && count < total))
        throw invalid(`it returned ${count} of ${total} documents`);
      count += hits.length;
      yield hits.map((hit) => {
        const source = at(hit, "/_source");
        if (!isJsonObject(source)) throw invalid("the index does not store _source");
        const identity = new Map([["_id", at(hit, "/_id") ?? null]]);
        const routing = at(hit, `/${ROUTING}`);
        if (routing !== undefined) identity.set(ROUTING, routing);
        return writeJson(new Map([...identity, ...vectors.withoutGenerated(source)]));
      });
      reader = client;
      path = "/_search/scroll";
      body = JSON.stringify({ scroll: SCROLL_TIMEOUT, scroll_id: id });
    }
  } finally {
    const request = {
      method: "DELETE",
      path: "/_search/scroll",
      headers: JSON_BODY,
      body: JSON.stringify({ scroll_id: id }),
    };
    // A scroll that is not cleared expires.
    if (id !== undefined)
      await client.request({ ...request, signal: AbortSignal.timeout(CLEAR_TIMEOUT_MS) }).catch(() => {});
  }
};

async function warnAboutHiddenFields({ client, config, log, target }: Context, signal: AbortSignal): Promise<void> {
  const hidden = await readHiddenFields(client, encodeURIComponent(config.product!.index.template), signal);
  if (!hidden) {
    log.warn(`cannot check that _source has every field of ${target}; grant view_index_metadata to read its mapping`);
  } else if (hidden.length > 0) {
    const reason = `${target} does not keep ${hidden.join(", ")} in _source, so the documents are read without them`;
    log.warn(`${reason}; load these fields from their origin`);
  }
}

const exportLines: Export = async function* ({ client, config }, signal) {
  const { index, filter } = config.product!;
  const query = filter ? `?filter_by=${encodeURIComponent(filter)}` : "";
  const path = `/collections/${encodeURIComponent(index.template)}/documents/export${query}`;
  const response = await client.stream({ path, signal });
  if (response.status >= 300) throw client.errorFor(await client.read(response));
  const splitter = createSplitter("ndjson", MAX_DOCUMENT_BYTES, { inheritsId: false });
  try {
    for await (const chunk of response.body) yield splitter.push(chunk as Buffer).map(({ payload }) => payload);
  } catch (error) {
    throw client.classify(error);
  }
  yield splitter.end().map(({ payload }) => payload);
};
