import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

export const meilisearchToMeilisearch: Pair = {
  name: "meilisearch-meilisearch",
  services: ["meilisearch"],
  async open(context) {
    const server = await PrivateServer.start("meilisearch", context);
    const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
    const variables = await server.variables();
    const key = variables.get("MQB_TEST_MEILISEARCH_KEY")!;
    async function call<T>(path: string, body?: string): Promise<T> {
      const headers = { authorization: `Bearer ${key}`, "content-type": "application/json", connection: "close" };
      const request = body === undefined ? { headers } : { method: "POST", headers, body };
      const response = await fetch(variables.get("MQB_TEST_MEILISEARCH_URL") + path, request);
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()) as T;
    }
    async function task(path: string, body: string): Promise<void> {
      const { taskUid } = await call<{ taskUid: number }>(path, body);
      for (;;) {
        const { status, error } = await call<{ status: string; error: unknown }>(`/tasks/${taskUid}`);
        if (error) throw new Error(JSON.stringify(error));
        if (status === "succeeded") return;
        await setTimeout(20);
      }
    }
    for (const uid of ["source", "sink"]) await task("/indexes", JSON.stringify({ uid, primaryKey: "n" }));
    const endpoint = ({ address }: typeof source, index: string) => ({
      url: `http://${address.host}:${address.port}`,
      api_key: key,
      index,
      primary_key: "n",
    });
    const documents = (limit: number) =>
      call<{ results: unknown[]; total: number }>(`/indexes/sink/documents?limit=${limit}`);
    const checkpoint = { cursor_id: "chaos", checkpoint_store: `file://${join(context.directory, "cursors.json")}` };
    return {
      plugins: [pluginDirectory("http-bulk")],
      input: { meilisearch: { ...endpoint(source, "source"), polling_interval_ms: 50, ...checkpoint } },
      output: { meilisearch: endpoint(sink, "sink") },
      concurrency: 1,
      // Indexing is slow.
      rowScale: 0.2,
      source: { append: (rows) => task("/indexes/source/documents", `[${rows.join()}]`) },
      sink: {
        progress: () =>
          documents(0).then(
            ({ total }) => total,
            () => -1,
          ),
        readAll: async () => (await documents(10_000_000)).results.map((row) => JSON.stringify(row)),
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: false,
    };
  },
};
