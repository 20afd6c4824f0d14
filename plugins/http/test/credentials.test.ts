import { createHmac } from "node:crypto";
import { createBridge, createRegistry } from "@mqb/core";
import lookup from "@mqb/lookup";
import { Message, outgoingMetadata } from "@mqb/sdk";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin, httpStub, ScriptedConsumer } from "@mqb/testkit";
import transform from "@mqb/transform";
import { describe, expect, it } from "vitest";
import plugin from "../src/index.ts";
import { listening, sendRequest } from "./support.ts";

const IDENTITY = { "x-forwarded-user": "admin", sudo: "root", "x-forwarded-for": "10.0.0.1" };
const HARMLESS = {
  "content-type": "text/x-order",
  accept: "text/plain",
  traceparent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
  "message-id": "7",
};
const SENT = { ...IDENTITY, ...HARMLESS };
const SIGNATURES = Object.fromEntries(
  `x-hub-signature-256 x-hub-signature stripe-signature x-slack-signature webhook-signature x-signature x-shopify-hmac-sha256
  x-wc-webhook-signature x-gitea-signature linear-signature typeform-signature`
    .split(/\s+/)
    .map((name) => [name, "t=1,v1=ab"]),
);
const plugins = [transform, lookup];

const sessionServer = () => httpStub(() => ({ body: "{}", headers: { "set-cookie": "sid=1" } }));
const identityIn = (headers: object) => Object.keys(IDENTITY).filter((name) => name in headers);

describe("a listener", () => {
  async function written(target: string, headers: Record<string, string>, middlewares: unknown[] = []) {
    const publisher = new CollectingPublisher();
    const options = { plugins: [transform, fakePlugin({ collect: { publisher } })], middlewares };
    await using server = await listening({}, { collect: {} }, options);
    await sendRequest(server.url + target, { body: "{}", headers });
    return Object.fromEntries(outgoingMetadata(publisher.messages[0]!.metadata));
  }

  it("gives a sink none of its client's credentials, and all other data", async () => {
    const metadata = await written("/bot123456:canarycanarycanarycanarycanary/a?token=canary&page_token=2&code=DE", {
      "x-gitlab-token": "canary",
      "cf-access-client-secret": "canary",
      "x-original-uri": "/a?b=1&code=canary-code",
      "idempotency-key": "k",
    });
    expect(JSON.stringify(metadata)).not.toContain("canary");
    expect(metadata).toMatchObject({
      http_path: "/bot***/a",
      http_query: "page_token=2&code=DE",
      "x-original-uri": "/a?b=1",
      "idempotency-key": "k",
    });
  });

  it("keeps a credential that a step copies", async () => {
    const edit = { metadata: { "x-gitlab-token": "${metadata:mqb.src.http_x-gitlab-token}" } };
    const metadata = await written("/", { "x-gitlab-token": "t" }, [{ edit }]);
    expect(metadata["x-gitlab-token"]).toBe("t");
  });

  it("passes on the signatures of webhooks, but no other signature and none in a URL", async () => {
    const others = { "x-amz-signature": "canary", signature: "canary" };
    const metadata = await written("/?x-signature=canary&a=1", { ...SIGNATURES, ...others });

    expect(metadata).toMatchObject({ ...SIGNATURES, http_query: "a=1" });
    expect(JSON.stringify(metadata)).not.toContain("canary");
  });

  it.each([
    [undefined, []],
    [["*"], []],
    [["*", "X-Hub-Signature-256"], ["x-hub-signature-256"]],
  ])("that verifies signatures, with forward_headers %j on a proxy, relays %j", async (forward_headers, relayed) => {
    await using backend = await sessionServer();
    const input = { webhook_signature: { secret: "s" } };
    await using server = await listening(input, { http: { url: backend.url, forward_headers } });
    const valid = `sha256=${createHmac("sha256", "s").update("{}").digest("hex")}`;
    await sendRequest(server.url, { body: "{}", headers: { ...SIGNATURES, "x-hub-signature-256": valid } });

    expect(Object.keys(SIGNATURES).filter((name) => name in backend.requests[0]!.headers)).toEqual(relayed);
  });

  it.each([
    [undefined, "/a?b=1", undefined],
    [["*"], "/a?b=1", undefined],
    [["*", "http_query", "X-Gitlab-Token"], "/a?token=t&b=1", "t"],
  ])("with forward_headers %j on a proxy, relays signatures, %s and %s", async (forward_headers, path, token) => {
    await using backend = await sessionServer();
    await using server = await listening({}, { http: { url: backend.url, forward_headers } });
    await sendRequest(`${server.url}/a?token=t&b=1`, { body: "{}", headers: { ...SIGNATURES, "x-gitlab-token": "t" } });
    expect(backend.requests[0]!.path).toBe(path);
    expect(backend.requests[0]!.headers).toMatchObject(SIGNATURES);
    expect(backend.requests[0]!.headers["x-gitlab-token"]).toBe(token);
  });

  it("does not restore a query that the output fixes", async () => {
    await using backend = await sessionServer();
    await using server = await listening({}, { http: { url: `${backend.url}/a`, forward_headers: ["http_query"] } });
    await sendRequest(`${server.url}/?token=t`, { body: "{}" });
    expect(backend.requests[0]!.path).toBe("/a");
  });
});

describe("an output with credentials", () => {
  async function relay(output: (url: string) => object, middlewares: unknown[] = []) {
    await using backend = await sessionServer();
    await using server = await listening({}, output(backend.url), { plugins, middlewares });
    const response = await sendRequest(server.url, { body: "{}", headers: SENT });
    return { headers: backend.requests[0]!.headers, cookies: response.headers["set-cookie"] };
  }
  const basic_auth = ["u", "p"];

  it.each<[string, (url: string) => object]>([
    ["basic_auth", (url) => ({ http: { url, basic_auth } })],
    ["allow_override", (url) => ({ http: { url, basic_auth, allow_override: true } })],
    ["a user in the URL", (url) => ({ http: { url: url.replace("//", "//u:p@") } })],
    ["a custom header", (url) => ({ http: { url, custom_headers: { "x-team": "k" } } })],
    ["a query", (url) => ({ http: { url: `${url}/a?code=0123456789` } })],
    ["a secret path", (url) => ({ http: { url: `${url}/hooks/x7Kq9mZp2Lw8Rt4v` } })],
    ["a signing key", (url) => ({ http: { url, webhook_signature: { secret: "s" } } })],
    ["a step", (url) => ({ http: { url }, middlewares: [{ edit: { metadata: { "private-token": "t" } } }] })],
    ["a step that signs", (url) => ({ http: { url }, middlewares: [{ edit: { metadata: { "x-signature": "t" } } }] })],
    ["a fanout", (url) => ({ fanout: [{ http: { url, basic_auth } }] })],
  ])("forwards only content and trace headers, and returns no cookie: %s", async (_, output) => {
    const { headers, cookies } = await relay(output);
    expect(identityIn(headers)).toEqual([]);
    expect(headers).toMatchObject(HARMLESS);
    expect(cookies).toBeUndefined();
  });

  it("is not one with a plain path, a template and a content type", async () => {
    const custom_headers = { "content-type": "text/plain" };
    const { headers, cookies } = await relay((url) => ({
      http: { url: `${url}/a/\${metadata:sudo}?page=1`, custom_headers },
    }));
    expect(headers).toMatchObject(IDENTITY);
    expect(cookies).toEqual(["sid=1"]);
  });

  it("also sends what forward_headers names and what a step sets", async () => {
    const { headers, cookies } = await relay(
      (url) => ({ http: { url, basic_auth, forward_headers: ["X-Forwarded-For", "set-cookie"] } }),
      [{ edit: { metadata: { sudo: "root" } } }],
    );
    expect(identityIn(headers)).toEqual(["sudo", "x-forwarded-for"]);
    expect(headers).toMatchObject(HARMLESS);
    expect(cookies).toEqual(["sid=1"]);
  });

  it("sends every header with forward_headers: true", async () => {
    const { headers } = await relay((url) => ({ http: { url, basic_auth, forward_headers: true } }));
    expect(headers).toMatchObject(SENT);
  });

  it("applies the same rule to a lookup on the input", async () => {
    await using backend = await sessionServer();
    const settings = { from: { http: { url: backend.url, basic_auth } }, into: "user", metadata: { "x-kind": "a" } };
    await using server = await listening({}, { null: {} }, { plugins, middlewares: [{ lookup: settings }] });
    await sendRequest(server.url, { body: "{}", headers: SENT });
    expect(identityIn(backend.requests[0]!.headers)).toEqual([]);
    expect(backend.requests[0]!.headers["x-kind"]).toBe("a");
  });

  it("keeps the session of a cookie jar from clients", async () => {
    await using backend = await sessionServer();
    await using server = await listening({}, { http: { url: backend.url }, middlewares: [{ cookie_jar: {} }] });
    for (let i = 0; i < 2; i++) {
      const response = await sendRequest(server.url, { body: "{}", headers: SENT });
      expect(response.headers).not.toHaveProperty("set-cookie");
    }
    expect(backend.requests[1]!.headers.cookie).toBe("sid=1");
    expect(identityIn(backend.requests[1]!.headers)).toEqual([]);
  });

  it("returns no session token, but lets a jar capture it", async () => {
    await using backend = await httpStub(() => ({ body: "{}", headers: { "x-auth-token": "t", "x-page-token": "2" } }));
    const cookie_jar = { capture_metadata_keys: ["x-auth-token"], inject_metadata: { "x-auth-token": "x-auth-token" } };
    await using server = await listening({}, { http: { url: backend.url, basic_auth }, middlewares: [{ cookie_jar }] });
    for (let i = 0; i < 2; i++) {
      const { headers } = await sendRequest(server.url, { body: "{}" });
      expect([headers["x-auth-token"], headers["x-page-token"]]).toEqual([undefined, "2"]);
    }
    expect(backend.requests[1]!.headers["x-auth-token"]).toBe("t");
  });

  it("still fills a cookie jar", async () => {
    await using backend = await sessionServer();
    const output = { http: { url: backend.url, basic_auth }, middlewares: [{ cookie_jar: {} }] };
    await using server = await listening({}, output);
    for (let i = 0; i < 2; i++) await sendRequest(server.url, { body: "{}" });
    expect(backend.requests[1]!.headers.cookie).toBe("sid=1");
  });

  it("omits the headers of a broker's sender, also from the packed ones, and keeps those of mqb", async () => {
    await using backend = await sessionServer();
    const consumer = new ScriptedConsumer();
    consumer.push([new Message("{}", { Sudo: "root", "x user": "root", "mqb.id": "7" })]).pushEnd();
    const registry = createRegistry([plugin, standard, fakePlugin({ broker: { consumer } })]);
    const config = { input: { broker: {} }, output: { http: { url: backend.url, basic_auth } } };
    const route = createBridge({ registry }).route("r", config as never);
    await route.start();
    await route.done;
    expect(JSON.stringify(backend.requests[0]!.headers)).not.toContain("root");
    expect(backend.requests[0]!.headers["mqb.id"]).toBe("7");
  });
});
