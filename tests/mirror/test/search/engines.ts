/** Independent clients of the search engines. */
import { setTimeout } from "node:timers/promises";

export type Doc = Record<string, unknown>;

export interface Engine {
  output(index: string, options?: object): object;
  /** Returns the documents by id, without a field that only holds the id. A missing index is empty. */
  documents(index: string): Promise<Record<string, Doc>>;
  drop(index: string): Promise<unknown>;
}

const env = (name: string): string => process.env[`MQB_TEST_${name}`]!;

/** Integers that a double cannot hold become strings such as `9007199254740993n`. */
async function call<T>(url: string, method: string, body: unknown, headers: object = {}): Promise<T> {
  const init = { method, body: JSON.stringify(body), headers: { "content-type": "application/json", ...headers } };
  const text = await (await fetch(url, init)).text();
  return JSON.parse(text.replace(/(?<=":)\d{16,}(?=[,}])/g, '"$&n"')) as T;
}

export async function meilisearchCall<T>(method: string, path: string, body?: unknown): Promise<T> {
  const headers = { authorization: `Bearer ${env("MEILISEARCH_KEY")}` };
  const result = await call<T & { taskUid?: number }>(env("MEILISEARCH_URL") + path, method, body, headers);
  while (result.taskUid !== undefined && method !== "DELETE") {
    if ((await meilisearchCall<{ finishedAt: unknown }>("GET", `/tasks/${result.taskUid}`)).finishedAt) break;
    await setTimeout(10);
  }
  return result;
}

/** Elasticsearch or OpenSearch. */
export interface BulkEngine extends Engine {
  call<T>(method: string, path: string, body?: unknown): Promise<T>;
  search(index: string, query?: object): Promise<Record<string, Doc>>;
}

export function bulkEngine(name: "elasticsearch" | "opensearch"): BulkEngine {
  const url = env(`${name.toUpperCase()}_URL`);
  const engine: BulkEngine = {
    call: (method, path, body) => call(url + path, method, body),
    async search(index, query = { match_all: {} }) {
      await engine.call("POST", `/${index}/_refresh`);
      type Result = { hits?: { hits: { _id: string; _source: Doc }[] } };
      const { hits } = await engine.call<Result>("POST", `/${index}/_search?size=1000`, { query });
      return Object.fromEntries(hits?.hits.map((hit) => [hit._id, hit._source]) ?? []);
    },
    output: (index, options) => ({ [name]: { url: url.replace("http", name), index, ...options } }),
    documents: (index) => engine.search(index),
    drop: (index) => engine.call("DELETE", `/${index}`),
  };
  return engine;
}

export const meilisearch: Engine = {
  output: (index, options) => ({
    meilisearch: { url: env("MEILISEARCH_URL"), api_key: env("MEILISEARCH_KEY"), index, ...options },
  }),
  async documents(name) {
    const path = `/indexes/${name.replaceAll(".", "_")}`;
    const { primaryKey } = await meilisearchCall<{ primaryKey: string }>("GET", path);
    const { results = [] } = await meilisearchCall<{ results?: Doc[] }>("GET", `${path}/documents?limit=1000`);
    const withoutId = ({ _mqb_id, ...fields }: Doc) => fields;
    return Object.fromEntries(results.map((document) => [document[primaryKey], withoutId(document)]));
  },
  drop: (name) => meilisearchCall("DELETE", `/indexes/${name.replaceAll(".", "_")}`),
};
