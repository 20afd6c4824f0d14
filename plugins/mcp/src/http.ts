import { createHash, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { StreamableHTTPServerTransport } from "@modelcontextprotocol/sdk/server/streamableHttp.js";
import type { Transport } from "@modelcontextprotocol/sdk/shared/transport.js";
import { formatAddress } from "@mqb/net";
import { isLoopback, parseAddress } from "@mqb/net/unstable";
import { describeError } from "@mqb/sdk";
import { mcpErrors } from "./errors.ts";
import type { McpService } from "./service.ts";

export interface HttpOptions {
  /** `host:port`. Port 0 selects a free port. */
  readonly address: string;
  /** The bearer token of every request. Required unless the address is a loopback address. */
  readonly token?: string | undefined;
}

export interface HttpServer {
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Serves stateless streamable HTTP at `/mcp` and `/`.
 * @throws A `config` error if the address cannot be bound or requires a token.
 */
export async function serveHttp(service: McpService, { address, token }: HttpOptions): Promise<HttpServer> {
  const bind = parseAddress(address);
  if (!bind) throw mcpErrors.CANNOT_LISTEN({ address, reason: "expected host:port" });
  const loopback = isLoopback(bind.host);
  if (!loopback && !token) throw mcpErrors.TOKEN_REQUIRED({ address });

  const server = createServer((request, response) => {
    const rejection = checkRequest(request, loopback, token);
    if (rejection) reject(response, ...rejection);
    else handle(service, request, response).catch(() => response.destroy());
  });
  await once(server.listen(bind.port, bind.host), "listening").catch((error: unknown) => {
    throw mcpErrors.CANNOT_LISTEN({ address, reason: describeError(error) });
  });
  return {
    url: `http://${formatAddress({ ...bind, port: (server.address() as AddressInfo).port })}/mcp`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function checkRequest(
  { headers: { host = "", origin, authorization = "" }, method, url = "" }: IncomingMessage,
  loopback: boolean,
  token: string | undefined,
): [status: number, message: string] | undefined {
  // This prevents DNS rebinding. On other addresses, the token does.
  if (loopback && !isLoopback(host.replace(/:\d+$/, ""))) return [403, "the Host header must be a loopback name"];
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`)
    return [403, "cross-origin requests are not allowed"];
  if (token && !timingSafeEqual(digest(/^bearer +(.+)$/i.exec(authorization)?.[1] ?? ""), digest(token)))
    return [401, "the bearer token is missing or invalid"];
  if (!/^\/(?:mcp\/?)?(?:\?|$)/.test(url)) return [404, "not found: use /mcp"];
  return method === "POST" ? undefined : [405, "only POST is supported"];
}

async function handle(service: McpService, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const transport = new StreamableHTTPServerTransport({});
  response.once("close", () => void transport.close());
  // The SDK's types do not compile with exactOptionalPropertyTypes.
  await service.connect(transport as Transport);
  await transport.handleRequest(request, response);
}

function reject(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, {
    "content-type": "application/json",
    ...(status === 401 && { "www-authenticate": "Bearer" }),
    ...(status === 405 && { allow: "POST" }),
  });
  response.end(JSON.stringify({ jsonrpc: "2.0", id: null, error: { code: -32_000, message } }));
}

function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
