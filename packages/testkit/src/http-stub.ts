import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { MaybePromise } from "@mqb/core/plugin";

/** A request that an {@link HttpStub} received. */
export interface StubRequest {
  readonly method: string;
  /** Includes the query. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly text: string;
}

export interface StubResponse {
  /** Default: 200. */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** Sent as the body in JSON form. */
  readonly json?: unknown;
}

export interface HttpStub extends AsyncDisposable {
  readonly server: Server;
  readonly url: string;
  readonly port: number;
  /** In order of completion. */
  readonly requests: readonly StubRequest[];
}

/** Starts an HTTP server on a free loopback port. If `respond` throws, the connection is closed without a response. */
export async function httpStub(respond: (request: StubRequest) => MaybePromise<StubResponse>): Promise<HttpStub> {
  const requests: StubRequest[] = [];
  const server = createServer((incoming, response) => {
    buffer(incoming)
      .then(async (body) => {
        const { method = "", url: path = "", headers } = incoming;
        requests.push({ method, path, headers, body, text: body.toString() });
        const reply = await respond(requests.at(-1)!);
        response.writeHead(reply.status ?? 200, reply.headers).end(reply.body ?? JSON.stringify(reply.json));
      })
      .catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    server,
    port,
    url: `http://127.0.0.1:${port}`,
    requests,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      await once(server, "close");
    },
  };
}
