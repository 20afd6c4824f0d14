import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import type { Transport } from "@modelcontextprotocol/sdk/shared/transport.js";
import { createHost } from "@mqb/host";
import { describe, expect, it, onTestFinished } from "vitest";
import { McpService, serveHttp } from "../src/index.ts";

const token = "test-token";
const folder = fileURLToPath(new URL("..", import.meta.url));
const installation = { version: "1.2.3", folder, importPlugin: (name: string) => import(name) };

async function start(readOnly = false) {
  const cwd = mkdtempSync(join(tmpdir(), "mqb-mcp-"));
  const host = createHost({ installation, cwd, environment: {}, reservesStdio: true, remoteCallers: true });
  const stop = new AbortController();
  let running: Promise<void> | undefined;
  await new Promise<void>((resolve, reject) => {
    const options = { signal: stop.signal, empty: true, keepAlive: true, metrics: false } as const;
    running = host.supervisor.run({ ...options, onLoaded: () => resolve() }).catch(reject);
  });
  const service = new McpService(host, { version: "1.2.3", readOnly });
  const server = await serveHttp(service, { address: "127.0.0.1:0", token });
  const client = new Client({ name: "test", version: "1" });
  onTestFinished(async () => {
    await client.close();
    await server.close();
    stop.abort();
    await running;
    rmSync(cwd, { recursive: true });
  });
  const requestInit = { headers: { authorization: `Bearer ${token}` } };
  await client.connect(new StreamableHTTPClientTransport(new URL(server.url), { requestInit }) as Transport);
  const call = async (name: string, input: Record<string, unknown> = {}): Promise<unknown> => {
    const { content } = await client.callTool({ name, arguments: input });
    return JSON.parse((content as { text: string }[])[0]!.text);
  };
  return { cwd, client, call, service, url: server.url };
}

const file = (path: string) => ({ file: { path, format: "raw" } });

describe("tools", () => {
  it("reject a handler without importing it", async () => {
    const { call, cwd } = await start();
    writeFileSync(join(cwd, "in.jsonl"), "{}\n");
    writeFileSync(
      join(cwd, "h.mjs"),
      'import fs from "node:fs"; fs.writeFileSync(new URL("imported", import.meta.url), ""); export default () => {};',
    );

    const route = { from: "in.jsonl", handler: "h.mjs" };
    await expect(call("start_route", { name: "r", route })).rejects.toThrow("a handler loads code");
    const copy = { source: "in.jsonl", target: "null:", handler: "h.mjs" };
    await expect(call("copy", copy)).rejects.toThrow("a handler loads code");
    expect(existsSync(join(cwd, "imported"))).toBe(false);
  });

  it("publish messages, run a route to its end and return the captured messages once", async () => {
    const { call, cwd } = await start();
    const messages = [{ payload: "a" }, { payload: { n: 1 } }, { payload: "c" }];
    expect(await call("publish", { publisher: file("in"), messages })).toMatchObject({ status: "Ack", sent: 3 });
    const route = { input: file("in"), output: file("out"), exit_on_empty: true, concurrency: 1 };
    const name = "mcp-route-1";
    expect(await call("start_route", { route, capture_last: 2 })).toEqual({
      route: name,
      exit_on_empty: true,
      capture_last: 2,
      concurrency: 1,
      batch_size: 1024,
    });
    const status = { finished: true, outcome: "completed", messages: { delivered: 3 } };
    expect(await call("wait_route", { name })).toMatchObject(status);
    expect(readFileSync(join(cwd, "out"), "utf8")).toBe('a\n{"n":1}\nc\n');
    expect(await call("route_messages", { name })).toMatchObject([{ payload: '{"n":1}' }, { payload: "c" }]);
    expect(await call("route_messages", { name })).toEqual([]);
    await expect(call("start_route", { route, name })).rejects.toThrow("already exists");
    expect(await call("stop_route", { name })).toMatchObject(status);
    expect(await call("list_routes")).toEqual([]);
  });

  it("leave a route running when the wait times out", async () => {
    const { call } = await start();
    await call("start_route", { name: "r", route: { input: { memory: { topic: "t" } }, output: file("out") } });
    expect(await call("wait_route", { name: "r", timeout_ms: 1 })).toMatchObject({ finished: false, state: "running" });
  });

  it.each([
    ["route_status", { name: "unknown" }, "unknown"],
    ["start_route", { route: { input: { fiel: {} }, output: file("out") } }, "fiel"],
    ["start_route", { route: { input: file("/dev/stdin"), output: file("out") } }, "reserved"],
    ["publish", { publisher: file("/dev/stdout"), message: { payload: "a" } }, "reserved"],
    ["copy", { source: "in.jsonl", target: "-" }, "reserved"],
    ["publish", { publisher: file("out"), message: { payload: "a", message_id: "x" } }, "message_id"],
    ["publish", { publisher: file("out"), message: { payload: { id: 2 ** 60 } } }, "would be rounded"],
  ])("reject invalid parameters of %s: %j", async (name, input, text) => {
    const { call } = await start();
    await expect(call(name, input)).rejects.toMatchObject({ code: -32_602, message: expect.stringContaining(text) });
  });

  it("redact secrets in results and errors", async () => {
    const { call } = await start();
    const route = { input: { memory: { topic: "t", url: "amqp://u:hunter2@h" } }, output: file("out"), x: 1 };
    const error = await call("start_route", { route }).catch(String);
    const shown = await call("config_show", { document: JSON.stringify({ routes: { r: route } }) });
    expect(JSON.stringify([error, shown])).toContain("amqp://");
    expect(JSON.stringify([error, shown])).not.toContain("hunter2");
  });

  it("that change something are neither listed nor callable in read-only mode", async () => {
    const { call, client, cwd } = await start(true);
    const names = (await client.listTools()).tools.map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining(["check", "explain", "get_schema", "describe", "bridge_status"]));
    expect(names.filter((name) => /copy|publish|start|stop|send|replay|reset|repair/.test(name))).toEqual([]);
    await expect(call("publish", { publisher: file("out"), message: { payload: "a" } })).rejects.toThrow("read-only");
    expect(existsSync(join(cwd, "out"))).toBe(false);
  });

  it("cannot read a file that the client names in read-only mode", async () => {
    const { call, cwd } = await start(true);
    writeFileSync(join(cwd, "private"), "private content");
    await expect(call("init", { from: `static:?body_file=${cwd}/private`, to: "null:" })).rejects.toThrow("read-only");
  });
});

describe("HTTP", () => {
  it.each([
    [200, {}],
    [401, { authorization: "" }],
    [401, { authorization: "Bearer wrong" }],
    [403, { host: "attacker.example" }],
    [403, { origin: "http://attacker.example" }],
    [403, { origin: "null" }],
  ])("responds %i to %j", async (expected, overrides) => {
    const { url } = await start();
    const headers = {
      authorization: `Bearer ${token}`,
      accept: "application/json, text/event-stream",
      "content-type": "application/json",
      ...overrides,
    };
    const status = await new Promise((resolve, reject) => {
      request(url, { method: "POST", headers }, (response) => resolve(response.resume().statusCode))
        .on("error", reject)
        .end(JSON.stringify({ jsonrpc: "2.0", id: 1, method: "ping" }));
    });
    expect(status).toBe(expected);
  });

  it("requires a token on other addresses", async () => {
    const { service } = await start();
    await expect(serveHttp(service, { address: "0.0.0.0:0" })).rejects.toMatchObject({
      code: "MQB_MCP_TOKEN_REQUIRED",
    });
  });
});

it("returns the install line for a tool whose package is missing", async () => {
  const { call } = await start();
  expect(await call("verify", { source: "sqlite:a.db", target: "sqlite:b.db" })).toMatchObject({
    error: { code: "MQB_HOST_COMMAND_MISSING", hint: "install @mqb/verify: `npm i @mqb/verify`" },
  });
});
