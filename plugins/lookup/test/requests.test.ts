import { configuredValue, Message, RECEIVED_PREFIX } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, fakePlugin, slabOf } from "@mqb/testkit";
import { describe, expect, it, vi } from "vitest";
import { lookupSchema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { batch, CONFIG, enriched, FakeEndpoint, never, openOutput, type TestConfig } from "./setup.ts";

const INHERITED = new Map([
  ["kept", "1"],
  ["http_method", "POST"],
  ["http_path", "/of/the/message"],
  ["http_query", "a=1"],
  ["http_status_code", "404"],
  ["correlation_id", "c"],
  ["reply_to", "sender"],
  ["Stripe-Signature", "t=1,v1=ab"],
]);

async function requestFor(config: Partial<TestConfig>, message: Message): Promise<Message> {
  const remote = new FakeEndpoint(() => "1");
  const { publisher } = await openOutput({ ...CONFIG, ...config }, { remote });
  await publisher.send(batch(message), never);
  return remote.requests[0]!;
}

describe("a request", () => {
  it.each([
    ["a list of messages", (message: Message) => batch(message)],
    ["lines", (message: Message) => slabOf([message])],
  ])("is the message without its routing and reply metadata: %s", async (_, toBatch) => {
    const remote = new FakeEndpoint(() => "1");
    const { publisher } = await openOutput(CONFIG, { remote });
    const message = new Message('{"a":1}', INHERITED);
    await publisher.send(toBatch(message), never);
    const [request] = remote.requests;
    expect(request!.text()).toBe('{"a":1}');
    expect(request!.id).toBe(message.id);
    expect([...request!.metadata]).toEqual([["kept", "1"]]);
  });

  it.each([
    ["http_path", "/users/${payload:id}", "../../admin", "/users/..%2F..%2Fadmin"],
    ["http_path", "/users/${payload:id}", "x?role=admin#", "/users/x%3Frole%3Dadmin%23"],
    ["http_path", "/users/${payload:id}", "%2e%2e", "/users/%252e%252e"],
    ["http_path", "/${payload:id | base64}", "???", "/Pz8%2F"],
    ["http_path", "/users?id=${payload:id}&lang=${payload:absent}", "1&role=admin", "/users?id=1%26role%3Dadmin&lang="],
    ["http_path", "/files/${payload:id | raw}", "a/b", "/files/a/b"],
    ["http_query", "id=${payload:id}", "1&role=ädmin", "id=1%26role%3D%C3%A4dmin"],
  ])("percent-encodes message values in %s %s: %s", async (key, template, id, expected) => {
    const request = await requestFor({ metadata: { [key]: template } }, new Message(JSON.stringify({ id })));
    expect(request.metadata.get(key)).toBe(expected);
  });

  it("is not sent if a value in its path is missing or empty", async () => {
    const remote = new FakeEndpoint((request) => JSON.stringify(request.metadata.get("http_path")));
    const config = { ...CONFIG, metadata: { http_path: "/users/${payload:id}" } };
    const results = await enriched(config, remote, "{}", '{"id":1}', '{"id":""}', '{"id":null}', '{"id":2}');
    expect(results.map((text) => JSON.parse(text).user)).toEqual([null, "/users/1", null, null, "/users/2"]);
    expect(remote.requests).toHaveLength(2);
  });

  it("has the configured metadata, rendered from the message", async () => {
    const metadata = {
      http_path: "/users/${payload:user.id}?m=${metadata:http_method}",
      http_method: "GET",
      kept: "2",
      id: "${message:id}",
    };
    const message = new Message('{"user":{"id":12345678901234567890}}', INHERITED);
    expect([...(await requestFor({ metadata }, message)).metadata]).toEqual([
      ["kept", "2"],
      ["http_path", "/users/12345678901234567890?m=POST"],
      ["http_method", "GET"],
      ["id", message.id],
    ]);
  });

  it("counts its metadata as configured, even if the sender chose the same value", async () => {
    const message = new Message("{}", { http_method: "GET", [`${RECEIVED_PREFIX}http_method`]: "GET" });
    const { metadata } = await requestFor({ metadata: { http_method: "GET" } }, message);
    expect(configuredValue(metadata, "http_method")).toBe("GET");
  });

  it("has the configured payload", async () => {
    const request = await requestFor(
      { payload: "id=${payload:id} all=${message:payload}" },
      new Message('{"id":"a\\"b"}'),
    );
    expect(request.text()).toBe('id=a"b all={"id":"a\\"b"}');
  });

  it.each([
    ["given", { "Content-Type": "application/json" }, new Map<string, string>()],
    ["missing", {}, new Map<string, string>()],
    ["sender's", {}, new Map([["content-type", "text/plain"]])],
  ])("escapes the values of a JSON payload with a %s content type", async (_, metadata, inherited) => {
    const message = new Message('{"id":"a\\"b","o":{"x":1}}', inherited);
    const request = await requestFor({ payload: '{"id":"${payload:id}","o":${payload:o | json}}', metadata }, message);
    expect(request.text()).toBe('{"id":"a\\"b","o":{"x":1}}');
  });

  it("takes variables from the environment, and counts", async () => {
    vi.stubEnv("LOOKUP_TEST", "here");
    const remote = new FakeEndpoint(() => "1");
    const { publisher } = await openOutput(
      { ...CONFIG, payload: "${env:LOOKUP_TEST} ${gen:counter}", concurrency: 1 },
      { remote },
    );
    await publisher.send(batch("{}", "{}"), never);
    await publisher.send(batch("{}"), never);
    expect(remote.texts).toEqual(["here 0", "here 1", "here 2"]);
  });

  it("to an http endpoint always requests its status", async () => {
    const opened: unknown[] = [];
    const http = {
      publisher(config: unknown) {
        opened.push(config);
        return new FakeEndpoint(() => "1");
      },
    };
    const from = { http: { url: "http://h", pass_through_status: false }, middlewares: [] };
    const context = fakeContext({ plugins: [fakePlugin({ http })] });
    const settings = lookupSchema.parse({ from, into: "a" });
    await plugin.middlewares!["lookup"]!.output!(new CollectingPublisher(), settings, context);
    expect(opened).toEqual([{ url: "http://h", pass_through_status: true }]);
    expect(from.http.pass_through_status).toBe(false);
  });
});
