import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { CA_FILE, SASL_TLS_URL } from "./server.ts";

export const SECURED = { url: SASL_TLS_URL, tls: { ca_file: CA_FILE } };

/** An unsigned JWT. The test broker checks its expiry and requires the scope `kafka`. */
export function jwt(lifetimeSeconds: number, scope = "kafka"): string {
  const claims = { sub: "mqb", scope, exp: Date.now() / 1000 + lifetimeSeconds };
  return [{ alg: "none" }, claims]
    .map((part) => `${Buffer.from(JSON.stringify(part)).toString("base64url")}.`)
    .join("");
}

/** Starts a token endpoint for the current test. */
export async function tokenEndpoint(lifetimeSeconds = 3600) {
  const state = { issued: 0, isDown: false };
  async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const form = new URLSearchParams(await text(request));
    const isValid =
      request.headers.authorization === `Basic ${btoa("app:s3%3Acret")}` &&
      form.get("grant_type") === "client_credentials";
    if (state.isDown || !isValid) return void response.writeHead(state.isDown ? 503 : 401).end();
    state.issued += 1;
    response.end(
      JSON.stringify({ access_token: jwt(lifetimeSeconds, form.get("scope") ?? ""), expires_in: lifetimeSeconds }),
    );
  }
  const server = createServer((request, response) => void respond(request, response)).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const token_url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/token`;
  return { state, oauth2: { token_url, client_id: "app", client_secret: "s3:cret", scope: "kafka" } };
}
