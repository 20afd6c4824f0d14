import type { IncomingHttpHeaders } from "node:http";
import { createBridge, createRegistry, type Handler } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { eventually } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import plugin, { type HttpOptions } from "../src/index.ts";
import { forever, listening, sendRequest, stubServer } from "./support.ts";

const HOSTILE = { http_method: "DELETE", http_path: "/v1/admin", http_query: "tenant=8" };

/** A server that records the request line and headers of each request. */
async function api() {
  const lines: string[] = [];
  const headers: IncomingHttpHeaders[] = [];
  const server = await stubServer((request, _body, response) => {
    lines.push(`${request.method} ${request.url}`);
    headers.push(request.headers);
    response.writeHead(200, HOSTILE).end();
  });
  onTestFinished(async () => await server[Symbol.asyncDispose]());
  return { url: server.url, lines, headers };
}

async function forward(path: string, options: Partial<HttpOptions>) {
  const { url, lines, headers } = await api();
  await using input = await listening({}, { http: { url: url + path, ...options } });
  const overrides = { "X-HTTP-Method-Override": "DELETE", x_original_url: "/admin", x_tenant: "8" };
  await sendRequest(`${input.url}/v1/admin?tenant=8`, { method: "DELETE", headers: overrides });
  const forwarded = ["x-http-method-override", "x_original_url"].filter((name) => name in headers[0]!);
  return { line: lines[0], forwarded, headers: headers[0]! };
}

describe("the method, path and query of a client", () => {
  const custom_headers = { "x-tenant": "7" };

  it.each<[string, Partial<HttpOptions>]>([
    ["/v1/events?tenant=7", { method: "POST", custom_headers }],
    ["/hooks/secret", {}],
    ["/?key=secret", {}],
    ["/", { custom_headers }],
    ["/", { basic_auth: ["a", "b"] }],
    ["/", { webhook_signature: { scheme: "github", secret: "s" } }],
  ])("do not replace those of the output %s %j", async (path, options) => {
    expect(await forward(path, options)).toMatchObject({ line: `POST ${path}`, forwarded: [] });
  });

  it("replace only the path and query if the output configures just a method", async () => {
    const expected = { line: "PUT /v1/admin?tenant=8", forwarded: ["x_original_url"] };
    expect(await forward("", { method: "PUT" })).toMatchObject(expected);
  });

  it.each<[string, Partial<HttpOptions>]>([
    ["", {}],
    ["/v1/events?tenant=7", { method: "POST", custom_headers, allow_override: true }],
  ])("are forwarded by the proxy %s %j", async (path, options) => {
    const forwarded = ["x-http-method-override", "x_original_url"];
    expect(await forward(path, options)).toMatchObject({ line: "DELETE /v1/admin?tenant=8", forwarded });
  });

  it("cannot shadow a configured header with another spelling", async () => {
    expect((await forward("/", { custom_headers })).headers).not.toHaveProperty("x_tenant");
  });
});

describe("the metadata of any other input", () => {
  /** Sends one hostile message through a memory topic, and returns the request lines. */
  async function run(
    output: (url: string) => object,
    options: { handler?: Handler; packed?: true; count?: number; sent?: object },
  ) {
    const { url, lines } = await api();
    const bridge = createBridge({ registry: createRegistry([plugin, standard]) });
    const memory = { topic: "in" };
    const input = { memory, middlewares: options.packed ? [{ unpack: {} }] : [] };
    const { handler } = options;
    const route = bridge.route("r", { input, output: output(url), handler } as never);
    onTestFinished(async () => void (await route.stop()));
    await route.start();
    const publisher = await bridge.openPublisher({ memory, middlewares: options.packed ? [{ pack: {} }] : [] });
    await publisher.send(batchOf([new Message("x", { ...HOSTILE, ...options.sent })]), forever());
    await publisher.close();
    await eventually(() => lines.length >= (options.count ?? 1), "the requests");
    return lines;
  }
  const events = (url: string) => ({ http: { url: `${url}/events?tenant=7` } });

  it("does not steer the output, also when it is nested or unpacked", async () => {
    expect(await run(events, {})).toEqual(["POST /events?tenant=7"]);
    expect(await run((url) => ({ fanout: [events(url)] }), {})).toEqual(["POST /events?tenant=7"]);
    expect(await run(events, { packed: true })).toEqual(["POST /events?tenant=7"]);
  });

  it.each(["authorization", "X-Api-Key"])("does not steer a proxy to which a handler adds %s", async (name) => {
    const proxy = (url: string) => ({ http: { url } });
    const handler: Handler = (message) => message.with({ metadata: { [name]: "secret" } });
    expect(await run(proxy, { handler })).toEqual(["POST /"]);
    expect(await run(proxy, { handler, sent: { [name]: "guess" } })).toEqual(["POST /"]);
  });

  it("steers a proxy with the sender's own credentials", async () => {
    const lines = await run((url) => ({ http: { url } }), { sent: { Authorization: "own" } });
    expect(lines).toEqual(["DELETE /v1/admin?tenant=8"]);
  });

  it("does not steer the output from a reply", async () => {
    const output = (url: string) => ({ request: { to: events(url), forward_to: events(url) } });
    expect(await run(output, { count: 2 })).toEqual(["POST /events?tenant=7", "POST /events?tenant=7"]);
  });

  it.each<[string, Handler, string]>([
    ["keeps it", (message) => new Message("y", message.metadata), "POST /events?tenant=7"],
    [
      "sets the same value",
      (message) => message.with({ metadata: { http_method: "DELETE" } }),
      "DELETE /events?tenant=7",
    ],
    ["creates a message", () => new Message("y", { http_path: "/v1/admin" }), "POST /v1/admin"],
    [
      "removes mqb.*",
      (message) => {
        const reserved = [...message.metadata.keys()].filter((key) => key.startsWith("mqb."));
        return message.with({ metadata: reserved.map((key) => [key, undefined] as const) });
      },
      "POST /events?tenant=7",
    ],
  ])("counts as configuration only where a handler sets it: %s", async (_, handler, line) => {
    expect(await run(events, { handler })).toEqual([line]);
  });
});
