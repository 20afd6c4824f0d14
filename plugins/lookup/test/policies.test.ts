import { batchOf, failed, Message, MqbError, type Outcome } from "@mqb/core/plugin";
import { CollectingPublisher, fakeContext, fakePlugin } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { lookupSchema } from "../src/config.ts";
import plugin from "../src/index.ts";
import { batch, CONFIG, FakeEndpoint, never, openOutput, type TestConfig } from "./setup.ts";

const ERROR = new MqbError("MQB_TEST", "retryable", "the users are busy");
const PAYLOADS = ['{"n":0}', '{"n":1,"user":9}', '{"n":2}'];

async function settle(config: Partial<TestConfig>, remote: FakeEndpoint) {
  const { publisher, sink } = await openOutput({ ...CONFIG, ...config }, { remote });
  const outcomes = await publisher.send(batch(...PAYLOADS), never);
  return {
    types: (outcomes ?? []).map(({ type }) => type),
    texts: sink.messages.map((message) => message.text()),
    metadata: sink.messages.map((message) => Object.fromEntries(message.metadata)),
  };
}

const second = (outcome: () => Outcome | string) =>
  new FakeEndpoint((request) => (request.text().includes('"n":1') ? outcome() : '"x"'));

describe("on_missing", () => {
  const missing = () => second(() => "");

  it.each([
    ["write_null", [], ['{"n":0,"user":"x"}', '{"n":1,"user":null}', '{"n":2,"user":"x"}']],
    ["leave_out", [], ['{"n":0,"user":"x"}', '{"n":1,"user":9}', '{"n":2,"user":"x"}']],
    ["drop", ["accepted", "filtered", "accepted"], ['{"n":0,"user":"x"}', '{"n":2,"user":"x"}']],
    ["fail", ["accepted", "failed", "accepted"], ['{"n":0,"user":"x"}', '{"n":2,"user":"x"}']],
  ] as const)("%s", async (on_missing, types, texts) => {
    expect(await settle({ on_missing }, missing())).toMatchObject({ types, texts });
  });

  it("sets `lookup.found` regardless of what is written", async () => {
    const { metadata } = await settle({ on_missing: "leave_out" }, missing());
    expect(metadata.map((one) => one["lookup.found"])).toEqual(["true", "false", "true"]);
  });

  it("fail names the path", async () => {
    const { publisher } = await openOutput({ ...CONFIG, on_missing: "fail" }, { remote: missing() });
    const [, outcome] = (await publisher.send(batch(...PAYLOADS), never))!;
    expect(outcome).toMatchObject({ error: { code: "MQB_LOOKUP_MISSING", kind: "permanent" } });
  });
});

describe("on_error", () => {
  const broken = () => second(() => failed(ERROR));

  it.each([
    ["fail", ["accepted", "failed", "accepted"], ['{"n":0,"user":"x"}', '{"n":2,"user":"x"}']],
    ["drop", ["accepted", "failed", "accepted"], ['{"n":0,"user":"x"}', '{"n":2,"user":"x"}']],
    ["write_null", [], ['{"n":0,"user":"x"}', '{"n":1,"user":null}', '{"n":2,"user":"x"}']],
    ["leave_out", [], ['{"n":0,"user":"x"}', '{"n":1,"user":9}', '{"n":2,"user":"x"}']],
  ] as const)("%s", async (on_error, types, texts) => {
    expect(await settle({ on_error }, broken())).toMatchObject({ types, texts });
  });

  it("drop rejects a message whose lookup failed permanently", async () => {
    const error = new MqbError("MQB_TEST", "permanent", "invalid id");
    const { publisher } = await openOutput({ ...CONFIG, on_error: "drop" }, { remote: second(() => failed(error)) });
    expect((await publisher.send(batch(...PAYLOADS), never))![1]).toEqual({ type: "filtered", error });
  });

  it("fails only the message whose request cannot be rendered", async () => {
    const { publisher } = await openOutput(
      { ...CONFIG, payload: "${payload:n}" },
      { remote: new FakeEndpoint(() => '"x"') },
    );
    const messages = ['{"n":0}', '{"n":"\xff"}', '{"n":2}'].map((text) => new Message(Buffer.from(text, "latin1")));
    const outcomes = await publisher.send(batchOf(messages), never);
    expect(outcomes).toMatchObject([{ type: "accepted" }, { error: { kind: "permanent" } }, { type: "accepted" }]);
  });

  it("fails a message whose response is not UTF-8", async () => {
    const { publisher } = await openOutput(CONFIG, { remote: new FakeEndpoint(() => new Message(Buffer.of(0xff))) });
    expect(await publisher.send(batch("{}"), never)).toMatchObject([{ error: { code: "MQB_REJECTED" } }]);
  });

  it("sets `lookup.error` on that message only, until the next lookup", async () => {
    const { metadata } = await settle({ on_error: "leave_out" }, broken());
    expect(metadata).toEqual([
      { "lookup.user.found": "true", "lookup.found": "true" },
      { "lookup.user.found": "false", "lookup.found": "false", "lookup.error": "the users are busy" },
      { "lookup.user.found": "true", "lookup.found": "true" },
    ]);
    const { publisher, sink } = await openOutput(CONFIG, { remote: new FakeEndpoint(() => "1") });
    await publisher.send(batch(new Message("{}", new Map([["lookup.error", "stale"]]))), never);
    expect(sink.messages[0]!.metadata.has("lookup.error")).toBe(false);
  });

  it("does not hide a misconfigured endpoint", async () => {
    const error = new MqbError("MQB_TEST", "config", "no such table");
    const { types } = await settle(
      { on_error: "write_null" },
      second(() => failed(error)),
    );
    expect(types).toEqual(["accepted", "failed", "accepted"]);
  });

  it("does not hide a payload that cannot hold a response", async () => {
    const { publisher } = await openOutput(
      { ...CONFIG, on_error: "write_null" },
      { remote: new FakeEndpoint(() => "1") },
    );
    expect((await publisher.send(batch("plain"), never))!.map(({ type }) => type)).toEqual(["failed"]);
  });

  it("reopens a disconnected endpoint, because the route does not", async () => {
    const gone = new MqbError("MQB_TEST", "connection", "gone");
    const [first, then] = [new FakeEndpoint(() => failed(gone)), new FakeEndpoint(() => "1")];
    const publishers = [first, then];
    const context = fakeContext({ plugins: [fakePlugin({ remote: { publisher: () => publishers.shift()! } })] });
    const sink = new CollectingPublisher();
    const settings = lookupSchema.parse({ ...CONFIG, on_error: "write_null" });
    const publisher = await plugin.middlewares!["lookup"]!.output!(sink, settings, context);
    await publisher.send(batch("{}"), never);
    await publisher.send(batch("{}"), never);
    expect(sink.messages.map((message) => message.text())).toEqual(['{"user":null}', '{"user":1}']);
    expect([first.closes, then.closes]).toEqual([1, 0]);
  });

  it("leaves connection errors to the route with `fail`", async () => {
    const gone = new MqbError("MQB_TEST", "connection", "gone");
    const { publisher } = await openOutput(CONFIG, { remote: new FakeEndpoint(() => failed(gone)) });
    expect(await publisher.send(batch("{}"), never)).toEqual([failed(gone)]);
  });
});
