import { randomUUID } from "node:crypto";
import { Message } from "@mqb/core/plugin";
import { type TestTarget, testConnector } from "@mqb/testkit";
import { afterAll, describe, it } from "vitest";
import plugin, { type HttpOptions } from "../src/index.ts";
import { stubServer } from "./support.ts";

const FRAME = new Set(["host", "connection", "content-length", "keep-alive"]);

/** As in mq-bridge, an unreachable server is a retryable error, so that `retry` and `dlq` apply: see connections.test.ts. */
const EXPECTS_RECONNECT = /an unreachable \w+ fails|temporarily refused|temporarily reset/;

interface Store {
  readonly messages: Message[];
  /** While set, the server responds with this status to every request. */
  status: number | undefined;
}

/** By request path. */
const stores = new Map<string, Store>();

const server = await stubServer((request, body, response) => {
  const store = stores.get(request.url!);
  if (!store || store.status) return void response.writeHead(store?.status ?? 404).end();
  if (request.method === "OPTIONS") return void response.writeHead(204).end();
  if (request.method !== "POST") return void response.writeHead(400).end();
  if (body.toString() === "reject me") return void response.writeHead(422).end("no");
  const metadata = new Map<string, string>();
  for (let i = 0; i < request.rawHeaders.length; i += 2) {
    const name = request.rawHeaders[i]!.toLowerCase();
    if (!FRAME.has(name)) metadata.set(name, Buffer.from(request.rawHeaders[i + 1]!, "latin1").toString());
  }
  store.messages.push(new Message(body, metadata));
  response.end();
});
afterAll(() => server[Symbol.asyncDispose]());

for (const [name, options] of Object.entries<Partial<HttpOptions>>({
  "one at a time": { batch_concurrency: 1 },
  defaults: {},
})) {
  testConnector(
    {
      describe: (title, body) => describe(`${title} as a sink, ${name}`, body),
      it: (title, limits, body) => !EXPECTS_RECONNECT.test(title) && it(title, limits, body),
    },
    {
      plugin,
      endpoint: "http",
      config: { output: { url: "http://127.0.0.1:1", ...options } },
      ...(name === "defaults" ? {} : { subset: "smoke" }),
      fixture: {
        server: { host: "127.0.0.1", port: server.port },
        silence: { shorten: (config) => ({ ...config, request_timeout_ms: 5000 }) },
        environmentFaults: [308, 401, 405, 407].map((status) => ({
          name: `HTTP ${status}`,
          inject({ store }: TestTarget & { readonly store: Store }) {
            store.status = status;
            return () => (store.status = undefined);
          },
        })),
        preserves: { nonAsciiMetadata: false, metadataCase: false, metadataSpaces: false, ids: false },
        writesPastRejection: name === "defaults",
        rejectedMessage: () => new Message("reject me"),
        async fresh() {
          const path = `/${randomUUID()}`;
          const store: Store = { messages: [], status: undefined };
          stores.set(path, store);
          return {
            output: { url: server.url + path, ...options },
            via: ({ host, port }) => ({ output: { url: `http://${host}:${port}${path}`, ...options } }),
            store,
            read: async () => store.messages,
            cleanup: () => void stores.delete(path),
          };
        },
      },
    },
  );
}
