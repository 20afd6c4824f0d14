import { createBridge, createRegistry } from "@mqb/core";
import { MqbError } from "@mqb/core/plugin";
import lookup from "@mqb/lookup";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, freePort, messages, ScriptedConsumer } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { listening, sendRequest, stubServer } from "./support.ts";

describe("a route from http to http", () => {
  it("forwards the request, and returns the response with its status and headers", async () => {
    await using upstream = await stubServer((request, body, response) => {
      response.writeHead(422, {
        "x-reason": "no stock",
        "content-type": "application/json",
        "set-cookie": ["a=1", "b=2"],
      });
      response.end(JSON.stringify({ path: request.url, method: request.method, actual: body.toString() }));
    });
    await using proxy = await listening({}, { http: { url: upstream.url, pass_through_status: true } });
    const response = await sendRequest(`${proxy.url}/orders?x=1`, { method: "PUT", body: "b" });
    expect(response.status).toBe(422);
    expect(response.headers).toMatchObject({ "x-reason": "no stock", "set-cookie": ["a=1", "b=2"] });
    expect(JSON.parse(response.text)).toEqual({ path: "/orders?x=1", method: "PUT", actual: "b" });
    for (const name of ["http_status_code", "http_version", "http_path"])
      expect(response.headers).not.toHaveProperty(name);
  });

  it("responds with 500 without pass_through_status, and keeps running", async () => {
    let status = 503;
    await using upstream = await stubServer((_, __, response) => response.writeHead(status).end("up"));
    await using proxy = await listening({}, { http: { url: upstream.url } });
    expect(await sendRequest(proxy.url)).toMatchObject({ status: 500, text: "Message processing failed" });
    status = 200;
    expect(await sendRequest(proxy.url)).toMatchObject({ status: 200, text: "up" });
  });

  it.each([404, 405, 308])("does not report success when the target responds with %i", async (status) => {
    await using upstream = await stubServer((request, _, response) =>
      response.writeHead(request.url === "/known" ? 200 : status).end(),
    );
    await using proxy = await listening({}, { http: { url: `${upstream.url}/orders`, allow_override: true } });
    expect(await sendRequest(`${proxy.url}/hook`)).toMatchObject({ status: 500 });
    expect(await sendRequest(`${proxy.url}/known`)).toMatchObject({ status: 200 });
    expect(proxy.route.status()).toMatchObject({ reconnects: 0, accounting: { dropped: 0 } });
  });

  it.each([403, 404])("keeps its listener when the configured target responds to one body with %i", async (status) => {
    await using upstream = await stubServer((_, body, response) =>
      response.writeHead(body.length ? status : 200).end(),
    );
    await using proxy = await listening({}, { http: { url: `${upstream.url}/orders` } });
    expect(await sendRequest(proxy.url, { body: "blocked" })).toMatchObject({ status: 500 });
    expect(await sendRequest(proxy.url)).toMatchObject({ status: 200 });
    expect(proxy.route.status()).toMatchObject({ reconnects: 0, accounting: { dropped: 0 } });
  });

  it("responds with 502 with pass_through_status when the target is unreachable, and keeps the listener", async () => {
    const closedUrl = `http://127.0.0.1:${await freePort()}`;
    const output = { http: { url: closedUrl, pass_through_status: true } };
    await using proxy = await listening({}, output);
    expect(await sendRequest(proxy.url)).toMatchObject({ status: 502 });
    expect(await sendRequest(proxy.url)).toMatchObject({ status: 502 });
    expect(proxy.route.status().reconnects).toBe(0);
  });

  it("responds once, with the failure, when one fanout branch fails and another replies", async () => {
    const failing = new CollectingPublisher();
    failing.failAt([0], new MqbError("X", "retryable", "full"));
    const output = { fanout: [{ failing: {} }, { static: { body: '{"ok":true}', raw: true } }] };
    await using server = await listening({}, output, { plugins: [fakePlugin({ failing: { publisher: failing } })] });
    const response = await sendRequest(server.url);
    expect([response.status, response.text]).toEqual([500, "Message processing failed"]);
  });

  it("does not apply the request's path and method to a lookup", async () => {
    const requested: string[] = [];
    await using users = await stubServer((request, _, response) => {
      requested.push(`${request.method} ${request.url}`);
      response.end('{"name":"n"}');
    });
    const from = { http: { url: `${users.url}/users`, method: "GET" } };
    await using server = await listening(
      {},
      { response: {} },
      { plugins: [lookup], middlewares: [{ lookup: { from, into: "user" } }] },
    );
    const response = await sendRequest(`${server.url}/admin?x=1`, { method: "PATCH", body: "{}" });
    expect(response.text).toBe('{"user":{"name":"n"}}');
    expect(requested).toEqual(["GET /users"]);
  });
});

describe("a server that throttles or rejects requests", () => {
  async function drainTo(statuses: readonly number[], middlewares: readonly unknown[], count = 5) {
    const returned: number[] = [];
    await using server = await stubServer((_, __, response) => {
      const status = statuses[returned.length] ?? 200;
      returned.push(status);
      response.writeHead(status, { "retry-after": "0" }).end();
    });
    const source = new ScriptedConsumer();
    source.push(messages(count));
    source.pushEnd();
    const dead = new CollectingPublisher();
    const fakes = fakePlugin({ source: { consumer: source }, dead: { publisher: dead } });
    const bridge = createBridge({ registry: createRegistry([plugin, standard, fakes]) });
    const output = { middlewares, http: { url: server.url, batch_concurrency: 1 } };
    const route = bridge.route("r", { input: { source: {} }, output, exit_on_empty: true } as never);
    await route.start();
    const result = await route.done;
    return { returned, dead, result };
  }

  it("is retried until every message is delivered", async () => {
    const retry = { retry: { max_attempts: 10, initial_interval_ms: 1 } };
    const dlq = { dlq: { endpoint: { dead: {} } } };
    const { returned, dead, result } = await drainTo([429, 503, 200, 408], [retry, dlq]);
    expect(dead.messages).toEqual([]);
    expect(returned.filter((status) => status === 200)).toHaveLength(5);
    expect([result.outcome, result.accounting.dropped]).toEqual(["completed", 0]);
  });

  it("causes a nack for a 401 without a dlq", async () => {
    let requests = 0;
    await using server = await stubServer((_, __, response) => response.writeHead(requests++ === 1 ? 401 : 200).end());
    const source = new ScriptedConsumer();
    source.push(messages(3));
    const bridge = createBridge({
      registry: createRegistry([plugin, standard, fakePlugin({ source: { consumer: source } })]),
    });
    const output = { http: { url: server.url, batch_concurrency: 1 } };
    const route = bridge.route("r", { input: { source: {} }, output } as never);
    await route.start();
    await expect.poll(() => source.commits.length).toBe(1);
    const dispositions = source.commits[0]!.dispositions!;
    expect(dispositions.map(({ type }) => type)).toEqual(["reply", "nack", "nack"]);
    expect(route.status()).toMatchObject({ accounting: { dropped: 0, nacked: 2 } });
    expect(route.status().error).toContain("authentication failed");
    await route.stop();
  });

  it("causes a dead letter without retries for a 401 with a dlq", async () => {
    const retry = { retry: { max_attempts: 3, initial_interval_ms: 1 } };
    const { returned, dead } = await drainTo([200, 401, 200], [retry, { dlq: { endpoint: { dead: {} } } }], 3);
    expect(returned).toEqual([200, 401, 200]);
    expect(dead.messages).toHaveLength(1);
    expect(dead.messages[0]!.metadata.get("mq_bridge.dlq.error")).toContain("401");
  });
});
