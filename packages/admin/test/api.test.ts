import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { httpStub } from "@mqb/testkit";
import { silentLogger } from "@mqb/core/plugin";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type AdminOptions, startAdminServer } from "../src/index.ts";
import { SECRET, serve } from "./support.ts";

/** Uses node:http, because fetch does not allow setting Host or sending a path with dot segments. */
async function start(options: Partial<AdminOptions> = {}, sinkUrl = "http://127.0.0.1:9") {
  const served = await serve(sinkUrl, options);
  const open = async (path: string, headers: Record<string, string> = {}, body?: string | Buffer) => {
    const method = body === undefined ? "GET" : "POST";
    const [response] = await once(
      httpRequest(served.url, { path, method, headers, agent: false }).end(body),
      "response",
    );
    return response as IncomingMessage;
  };
  const send = async (...parameters: Parameters<typeof open>) => {
    const response = await open(...parameters);
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  };
  const call = (name: string, input: object = {}, headers = {}) =>
    send(`/api/v1/${name}`, { "content-type": "application/json", ...headers }, JSON.stringify(input));
  const firstEvents = async (): Promise<string> => {
    let events = "";
    for await (const chunk of await open("/api/v1/events")) if (/event: status\n.*\n\n/.test((events += chunk))) break;
    return events;
  };
  return { ...served, send, call, firstEvents };
}

const PUBLIC_PATHS = ["/metrics", "/health", "/live", "/ready"];
const PRIVATE_PATHS = ["/", "/console.js", "/api/v1/routes_list", "/api/v1/events", "/api/v1/openapi.json"];

describe("the API", () => {
  it("serves and documents the operations that are not privileged, and no others", async () => {
    const { host, send, call } = await start();
    const { paths } = JSON.parse((await send("/api/v1/openapi.json")).body);
    for (const { name, privileged } of host.operations) {
      expect(`/api/v1/${name}` in paths, name).toBe(!privileged);
      expect((await call(name, { unknown_field: 1 })).status, name).toBe(privileged ? 404 : 400);
    }
    expect(paths["/api/v1/route_pause"].post.requestBody.content["application/json"].schema.required).toEqual(["name"]);
    expect(paths["/api/v1/route_pause"].post.requestBody.required).toBe(true);
    expect(paths["/api/v1/routes_list"].post.requestBody.required).toBe(false);
    expect(await send("/api/v1/config_reload")).toMatchObject({ status: 405, headers: { allow: "POST" } });
    expect(await send("/api/v1/events", {}, "")).toMatchObject({ status: 405, headers: { allow: "GET, HEAD" } });
  });

  it("accepts a body without a length, up to the limit", async () => {
    const { call, send } = await start();
    const chunked = { "transfer-encoding": "chunked" };
    expect((await call("route_status", { name: "orders" }, chunked)).status).toBe(200);
    expect((await send("/api/v1/config_reload", chunked, "")).status).toBe(200);
    expect((await send("/api/v1/check", chunked, " ".repeat(2 * 1024 * 1024 + 1))).status).toBe(413);
  });

  it("accepts only a body in UTF-8, with or without a byte-order mark", async () => {
    const { send } = await start();
    const post = (body: Buffer) => send("/api/v1/route_status", { "content-type": "application/json" }, body);
    expect((await post(Buffer.from('\uFEFF{"name":"orders"}'))).status).toBe(200);
    expect(await post(Buffer.from('{"name":"café"}', "latin1"))).toMatchObject({
      status: 400,
      body: expect.stringContaining("the request body is not UTF-8"),
    });
  });

  it("reports errors with a status, a code and a hint", async () => {
    const { send, call } = await start();
    const missing = await call("route_status", { name: "order" });
    expect([missing.status, JSON.parse(missing.body).error]).toMatchObject([
      404,
      { code: "MQB_HOST_NO_ROUTE", hint: expect.stringContaining("orders") },
    ]);
    expect((await send("/api/v1/check", { "content-type": "application/json" }, "{")).status).toBe(400);
    expect((await send("/api/v1/check", { "content-type": "text/plain" }, "{}")).status).toBe(415);
    expect((await send("/api/v1/check", { "content-length": "3000000" }, "")).status).toBe(413);
  });
});

describe("access", () => {
  it("requires the token for everything except metrics and probes", async () => {
    const { send, call } = await start({ token: "open:sesame" });
    for (const path of PUBLIC_PATHS) expect((await send(path)).status, path).toBe(200);
    for (const path of PRIVATE_PATHS) expect((await send(path)).status, path).toBe(401);
    const status = async (authorization: string) => (await call("routes_list", {}, { authorization })).status;
    expect(await status("Bearer open")).toBe(401);
    expect(await status("Bearer open:sesame")).toBe(200);
    expect(await status(`Basic ${btoa("any:open:sesame")}`)).toBe(200);
  });

  it("lets the read-only token run only the operations that change nothing", async () => {
    const { host, send, call } = await start({ token: "full", readToken: "read" });
    const as = (token: string) => ({ authorization: `Bearer ${token}` });
    for (const { name, mutates } of host.operations.filter(({ privileged }) => !privileged))
      expect((await call(name, { unknown_field: 1 }, as("read"))).status, name).toBe(mutates ? 403 : 400);
    expect((await send("/api/v1/config_reload", as("read"), "")).body).toContain("MQB_ADMIN_READ_ONLY");
    expect((await send("/api/v1/config_reload?replica=127.0.0.1:9", as("read"), "")).status).toBe(403);
    expect((await send("/api/v1/session", as("read"))).body).toBe('{"read_only":true}');
    expect((await send("/api/v1/session", as("full"))).body).toBe('{"read_only":false}');
    expect((await call("route_pause", { name: "orders" }, as("full"))).status).toBe(200);
    const same = { address: "127.0.0.1:0", token: "a", readToken: "a", log: silentLogger };
    await expect(startAdminServer(host, same)).rejects.toThrow("equals the token");
  });

  it("hides the comments of the configuration from the read-only token", async () => {
    const { send } = await start({ token: "full", readToken: "read" });
    const source = async (token: string) =>
      JSON.parse((await send("/api/v1/config_source", { authorization: `Bearer ${token}` })).body);
    expect(await source("full")).toMatchObject({ document: expect.stringMatching(/^# Orders/), masked: false });
    expect(await source("read")).toMatchObject({ document: expect.stringMatching(/^# \*{3}\nroutes/), masked: true });
  });

  it("requires the read-only token on loopback if it is the only one", async () => {
    const { call } = await start({ readToken: "read" });
    expect((await call("route_pause", { name: "orders" })).status).toBe(401);
    expect((await call("route_pause", { name: "orders" }, { authorization: "Bearer read" })).status).toBe(403);
  });

  it("logs failed logins without their token, in one line per ten seconds", async () => {
    const warn = vi.fn();
    const { send } = await start({ token: "full", log: { ...silentLogger, warn } });
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    await send("/");
    for (let attempt = 0; attempt < 4; attempt++) await send("/", { authorization: "Bearer guess" });
    vi.advanceTimersByTime(30_000);
    expect(warn.mock.calls).toEqual([
      ["console: failed login from 127.0.0.1", { address: "127.0.0.1", count: 1 }],
      ["console: 3 failed logins, the last from 127.0.0.1", { address: "127.0.0.1", count: 3 }],
    ]);
  });

  it("logs each change once, with its outcome and without the client's text", async () => {
    const info = vi.fn();
    const log = { ...silentLogger, module: () => ({ ...silentLogger, info }) };
    const { call } = await start({ token: "full", readToken: "read", replicas: ["127.0.0.1:1"], log });
    const full = { authorization: "Bearer full" };

    await call("route_status", { name: "orders" }, full);
    await call("route_pause", { name: "orders" }, full);
    await call("route_resume", { name: "orders" }, { authorization: "Bearer read" });
    await call("route_send", { name: "x\nINFO forged", payload: "private" }, full);
    await call("dlq_discard", { route: "orders", search: "private", all: true }, full);
    await call("config_reload?replica=127.0.0.1:1", {}, full);
    await call("config_reload?replica=forged", {}, full);

    const address = "127.0.0.1";
    expect(info.mock.calls).toEqual([
      ["audit: route_pause", { address, route: "orders", status: 200 }],
      ["audit: route_resume", { address, status: 403 }],
      ["audit: route_send", { address, status: 404, code: "MQB_HOST_NO_ROUTE" }],
      ["audit: dlq_discard", { address, route: "orders", status: 200, discarded: 0 }],
      ["audit: config_reload", { address, replica: "127.0.0.1:1", status: 502 }],
      ["audit: config_reload", { address, status: 404 }],
    ]);
  });

  it("serves only metrics and probes on a public address without a token", async () => {
    const { send } = await start({ address: "0.0.0.0:0", token: "" });
    for (const path of PUBLIC_PATHS) expect((await send(path, { host: "10.0.0.7:9091" })).status, path).toBe(200);
    for (const path of PRIVATE_PATHS) expect((await send(path)).status, path).toBe(403);
  });

  it("rejects foreign hosts, cross-origin requests and paths outside the console", async () => {
    const { url, send, call } = await start({ allowedHosts: [" Ops.example:443"] });
    for (const path of [...PUBLIC_PATHS, ...PRIVATE_PATHS])
      expect((await send(path, { host: "127.0.0.1.evil.example" })).status, path).toBe(403);
    for (const origin of ["https://evil.example", "http://127.0.0.1:1", "null"])
      expect((await call("route_pause", { name: "orders" }, { origin })).status, origin).toBe(403);
    expect((await send("/api/v1/routes_list", { "sec-fetch-site": "cross-site" })).status).toBe(403);
    expect((await call("route_status", { name: "orders" }, { origin: url })).body).toContain('"paused":false');
    expect((await call("routes_list", {}, { host: "ops.example", origin: "https://ops.example" })).status).toBe(200);
    for (const path of ["/../package.json", "/%2e%2e/package.json", "/..%2fpackage.json"])
      expect([400, 404], path).toContain((await send(path)).status);
    expect((await send("/")).headers["content-security-policy"]).toMatch(/^default-src 'none'; script-src 'self';/);
  });
});

describe("a submitted configuration", () => {
  it("cannot load code or read files or variables", async () => {
    const { cwd, call } = await start();
    const file = join(cwd, "private.txt");
    writeFileSync(file, "private content");
    const inputs = [
      `"static:?body_file=${file}"`,
      `"static:?body%5Ffile=${file}"`,
      '{ static: "${env:PATH}" }',
      '{ static: "\\x24{ env :PATH}" }',
      '"static:?body=${%C2%A0env:PATH}"',
      `'http-bulk:?url=http://h&headers={a: "\${\\tenv:PATH}"}'`,
      `'http-bulk:?url=http://h&headers={a: "\${e\\%0A  nv:PATH}"}'`,
      `'null:|lookup?from="static:?body\\x255Ffile=${file}"'`,
    ];
    for (const document of ["plugins: [./evil.mjs]", ...inputs.map((input) => `routes: { r: { input: ${input} } }`)]) {
      expect(await call("config_show", { document }), document).toMatchObject({
        status: 400,
        body: expect.stringContaining("must not"),
      });
    }
  });

  it("cannot add secrets to those that the process redacts", async () => {
    const { call } = await start();
    await call("check", { document: "routes: { r: { input: { memory: { topic: t, password: orders } } } }" });
    expect((await call("routes_list")).body).toContain('"name":"orders"');
  });
});

it("filters the tap by payload and metadata, and never by a masked secret", async () => {
  await using sink = await httpStub(() => ({ status: 200 }));
  const { call } = await start({}, sink.url);
  const tap = async (filter: string): Promise<string[]> => {
    const { messages } = JSON.parse((await call("route_tap", { name: "orders", filter })).body);
    return messages.map(({ payload }: { payload: string }) => payload);
  };
  const filters = ["needle", "kind=rare", SECRET.slice(0, 9), "authorization=ab"];
  for (const filter of filters) await tap(filter);
  await call("route_send", { name: "orders", payload: `needle ${SECRET}` });
  await call("route_send", { name: "orders", payload: "hay", metadata: { kind: "rare", authorization: "abc" } });
  expect(await Promise.all(filters.map(tap))).toEqual([["needle ***"], ["hay"], [], []]);
});

it("reveals a planted secret in no response", async () => {
  let status = 422;
  await using sink = await httpStub(() => ({ status, body: `wrong password ${SECRET}` }));
  const { host, send, call, produce, firstEvents } = await start({}, sink.url);
  const name = "orders";
  await call("route_tap", { name });
  produce(`text ${SECRET}`);
  produce(Buffer.from(`\xff${SECRET}`, "latin1"));
  await expect.poll(async () => (await call("route_status", { name })).body).toContain('"dead_lettered":2');
  const responses = [await call("dlq_replay", { route: name }), await call("route_send", { name, payload: SECRET })];
  status = 503;
  produce(SECRET);
  await expect.poll(async () => (await send("/health")).status).toBe(503);

  for (const operation of host.operations.filter(({ mutates, privileged }) => !mutates && !privileged)) {
    const fields = Object.entries({ name, route: name, timeout_ms: 1 }).filter(([key]) => key in operation.input.shape);
    responses.push(await call(operation.name, Object.fromEntries(fields)));
  }
  for (const path of PUBLIC_PATHS) responses.push(await send(path));
  const all = `${responses.map(({ headers, body }) => JSON.stringify(headers) + body).join("\n")}${await firstEvents()}`;
  const payloads = Array.from(all.matchAll(/"payload":"([\w+/=]+)"/g), ([, data]) => Buffer.from(data!, "base64"));
  expect(all).toContain('"payload":"text ***"');
  expect(all).toContain("wrong password ***");
  expect(all + payloads.join()).not.toContain(SECRET);
});
