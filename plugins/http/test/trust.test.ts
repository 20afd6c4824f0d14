import { checkRoute, createBridge, createRegistry } from "@mqb/core";
import { batchOf, Message } from "@mqb/core/plugin";
import standard from "@mqb/standard";
import { CollectingPublisher, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import plugin, { type HttpOptions } from "../src/index.ts";
import { forever, listening, sendRequest, sink, source, stubServer } from "./support.ts";

const FORGED = {
  "MQB.Change.Operation": "truncate",
  "mqb.escaped_metadata": '{"mqb.change.operation":"truncate"}',
  "mqb.src.file_path": "/etc/passwd",
  "mqb.id": "order-7",
};

const reservedOf = ({ metadata }: Message) => Object.fromEntries([...metadata].filter(([key]) => /^mqb\./i.test(key)));

async function receive(options: Partial<HttpOptions>, headers: Record<string, string>): Promise<Message> {
  await using opened = await source(options);
  const response = sendRequest(`http://127.0.0.1:${opened.port}/`, { headers, body: "{}" });
  const delivery = await opened.end.receive(1, forever());
  const message = delivery.batch.at(0).detach();
  await delivery.commit();
  await response;
  return message;
}

describe("reserved metadata", () => {
  it.each([{}, { receive_streamable: true }])("is removed from requests, except mqb.id (%j)", async (options) => {
    expect(reservedOf(await receive(options, FORGED))).toEqual({ "mqb.id": "order-7" });
  });

  it("is accepted with trust_metadata, except mqb.src.*", async () => {
    const headers = { "mqb.change.operation": "delete", "mqb.src.file_path": "x" };
    expect(reservedOf(await receive({ trust_metadata: true }, headers))).toEqual({ "mqb.change.operation": "delete" });
  });

  it.each([
    [false, {}],
    [true, { "mqb.change.operation": "truncate" }],
  ])("is taken from a response only with trust_metadata (%s)", async (trust_metadata, expected) => {
    await using server = await stubServer((_request, _body, response) => {
      response.writeHead(200, { "mqb.change.operation": "truncate" }).end();
    });
    await using opened = await sink({ url: server.url, trust_metadata });
    const [outcome] = (await opened.end.send(batchOf([new Message("x")]), forever()))!;
    expect(outcome?.type === "replied" && reservedOf(outcome.message)).toEqual(expected);
  });

  it.each([
    [false, { "mqb.id": "order-7" }],
    [true, { "mqb.id": "order-7", "mqb.change.operation": "truncate" }],
  ])("is restored by unpack only with trust_metadata (%s)", async (trust_metadata, expected) => {
    const publisher = new CollectingPublisher();
    const options = { middlewares: [{ unpack: {} }], plugins: [fakePlugin({ sink: { publisher } })] };
    await using input = await listening({ trust_metadata }, { sink: {} }, options);
    const bridge = createBridge({ registry: createRegistry([plugin, standard]) });
    const packer = await bridge.openPublisher({ http: { url: input.url }, middlewares: [{ pack: {} }] });
    const metadata = { "mqb.id": "order-7", "mqb.change.operation": "truncate" };
    await packer.send(batchOf([new Message("x", metadata)]), forever());
    await packer.close();
    expect(publisher.messages.map(reservedOf)).toEqual([expected]);
  });

  it("makes check warn if a trusting listener has no authentication", () => {
    const codes = (options: Partial<HttpOptions>) => {
      const input = { http: { url: "127.0.0.1:8080", trust_metadata: true, ...options } };
      const { problems } = checkRoute(createRegistry([plugin, standard]), "r", { input, output: { null: {} } });
      return problems.map(({ level, path }) => `${level} ${path.at(-1)}`);
    };
    expect(codes({})).toEqual(["warning trust_metadata"]);
    expect(codes({ basic_auth: ["a", "b"] })).toEqual([]);
    // A signature covers the body, so a captured request can be sent again with other headers.
    expect(codes({ webhook_signature: { scheme: "github", secret: "s" } })).toEqual(["warning trust_metadata"]);
  });
});

describe("the policy fail", () => {
  const rejectBad = () =>
    stubServer((_request, body, response) => response.writeHead(body.includes("bad") ? 400 : 204).end());

  it("returns a permanent error to its caller, and the route stays healthy", async () => {
    await using server = await rejectBad();
    await using input = await listening({}, { http: { url: server.url } }, { route: { on_error: "fail" } });
    for (let i = 0; i < 12; i++) {
      const { status, text } = await sendRequest(input.url, { body: "bad" });
      expect([status, text]).toEqual([422, "Message rejected: MQB_REJECTED"]);
    }
    expect(input.route.status()).toMatchObject({ state: "running", healthy: true });
    expect((await sendRequest(input.url, { body: "good" })).status).toBe(204);
  });

  it("reports the rejected items of a streamed body with 422", async () => {
    await using server = await rejectBad();
    const output = { http: { url: server.url } };
    await using input = await listening({ receive_streamable: true }, output, { route: { on_error: "fail" } });
    const headers = { "content-type": "application/x-ndjson" };
    expect((await sendRequest(input.url, { headers, body: "bad\nbad\n" })).status).toBe(422);
    const { text } = await sendRequest(input.url, { headers, body: "good\nbad\n" });
    expect(JSON.parse(text.trim())).toEqual({ error: "Message rejected: MQB_REJECTED", index: 1 });
  });
});

describe("a request of a web page to a loopback listener", () => {
  const statusOf = async (options: Partial<HttpOptions>, headers: Record<string, string>): Promise<number> => {
    await using input = await listening(options, { null: {} });
    return (await sendRequest(input.url, { headers, body: "x" })).status;
  };

  it.each([
    { origin: "https://evil.example" },
    { origin: "null" },
    { origin: "http://evil.example", host: "evil.example" },
    { "sec-fetch-site": "cross-site" },
  ])("is rejected: %j", async (headers) => {
    expect(await statusOf({}, headers as Record<string, string>)).toBe(403);
  });

  it("is not confused with a message that has a header named origin", async () => {
    expect(await statusOf({}, { origin: "billing" })).toBe(202);
  });

  it.each<Partial<HttpOptions>>([
    { allowed_origins: ["https://app.example"] },
    { allowed_origins: ["*"] },
    { custom_headers: { "Access-Control-Allow-Origin": "https://app.example" } },
  ])("is accepted with %j", async (options) => {
    expect(await statusOf(options, { origin: "https://app.example" })).toBe(202);
  });
});
