import { type Database, newDatabaseName } from "../databases/database.ts";
import { request, serviceUrl } from "./http.ts";
import { type JsonDocument, parseExact, printIndexed, toContents } from "./json-documents.ts";

interface Page {
  readonly _scroll_id: string;
  readonly hits: { readonly hits: readonly { readonly _source: JsonDocument }[] };
}

export async function createIndex(server: "elasticsearch" | "opensearch"): Promise<Database> {
  const [base, name] = [serviceUrl(server), newDatabaseName()];
  const drop = async (): Promise<void> => void (await request(base, `/${name}`, { method: "DELETE" }));
  return {
    server,
    name,
    url: `elasticsearch://${base.host}/${name}`,
    // The test server of Elasticsearch lacks the optional module for `unsigned_long`, which OpenSearch has built in.
    hasType: ({ mysql }) => server === "opensearch" || mysql !== "bigint unsigned",
    // An index has one type per field, so a JSON column cannot hold both objects and scalars.
    canStore: ({ kind, postgres }, text) =>
      kind !== "json" || postgres === "text[]" || text.startsWith('{"color"') || text === "{}",
    async read(_schema, _table, columns) {
      if (!(await request(base, `/${name}/_refresh`, { method: "POST" }))) return undefined;
      const documents: Map<string, unknown>[] = [];
      let page = parseExact<Page>((await request(base, `/${name}/_search?size=5000&scroll=1m`))!);
      while (page.hits.hits.length > 0) {
        for (const { _source } of page.hits.hits) documents.push(new Map(Object.entries(_source)));
        page = parseExact<Page>((await request(base, `/_search/scroll?scroll=1m&scroll_id=${page._scroll_id}`))!);
      }
      await request(base, `/_search/scroll/${page._scroll_id}`, { method: "DELETE" });
      return toContents(columns, documents, (value, column) => printIndexed(value, column, "base64"));
    },
    drop,
    [Symbol.asyncDispose]: drop,
  };
}
