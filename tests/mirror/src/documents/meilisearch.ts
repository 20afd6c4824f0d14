import { type Database, newDatabaseName } from "../databases/database.ts";
import { request, serviceUrl } from "./http.ts";
import { type JsonDocument, parseExact, printIndexed, toContents } from "./json-documents.ts";

export async function createMeilisearch(): Promise<Database> {
  const [base, name, key] = [serviceUrl("meilisearch"), newDatabaseName(), process.env["MQB_TEST_MEILISEARCH_KEY"]];
  const call = (path: string, method = "GET") =>
    request(base, `/indexes/${name}${path}`, { method, headers: { authorization: `Bearer ${key}` } });
  const drop = async (): Promise<void> => void (await call("", "DELETE"));
  return {
    server: "meilisearch",
    name,
    url: `meilisearch://${base.host}/${name}?api_key=${key}`,
    async read(_schema, _table, columns) {
      const index = await call("");
      if (!index) return undefined;
      const { primaryKey } = JSON.parse(index) as { primaryKey: string };
      const { results } = parseExact<{ results: JsonDocument[] }>((await call("/documents?limit=1000000"))!);
      const documents = results.map((document) => new Map(Object.entries(document)));
      if (!columns.some((column) => column.name === primaryKey))
        for (const fields of documents) fields.delete(primaryKey);
      return toContents(columns, documents, (value, column) => printIndexed(value, column, "base64"));
    },
    drop,
    [Symbol.asyncDispose]: drop,
  };
}
