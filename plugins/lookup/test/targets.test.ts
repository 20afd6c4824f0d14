import { codeOf, type Outcome } from "@mqb/core/plugin";
import { errors as commonErrors } from "@mqb/sdk";
import { describe, expect, it } from "vitest";
import { errors } from "../src/index.ts";
import { batch, enriched, FakeEndpoint, lines, never, openOutput } from "./setup.ts";

const at = (into: string) => ({ from: { remote: {} }, into });
const one = () => new FakeEndpoint(() => "1");

describe("the target path of a response", () => {
  it.each([
    ["a", "{}", '{"a":1}'],
    ["a", '{"b":1e2, "a" : {"x":[1]} }', '{"b":1e2, "a" : 1 }'],
    ["$.a", '{"a":0}', '{"a":1}'],
    ["a.b.c", "{}", '{"a":{"b":{"c":1}}}'],
    ["a.b", '{"a":{"x": 2.50},"z":-0}', '{"a":{"x": 2.50,"b":1},"z":-0}'],
    ["a", '{"a":1,"a":2}', '{"a":1,"a":1}'],
    ["__proto__.x", "{}", '{"__proto__":{"x":1}}'],
    ["constructor", '{"n":1}', '{"n":1,"constructor":1}'],
    ["ä b", "{}", '{"ä b":1}'],
  ])("%s in %s", async (into, payload, expected) => {
    expect(await enriched(at(into), one(), payload)).toEqual([expected]);
    expect(Object.prototype).not.toHaveProperty("x");
  });

  it.each([
    ["not JSON", "plain", "MQB_LOOKUP_NOT_JSON"],
    ["truncated", '{"a":', "MQB_LOOKUP_NOT_JSON"],
    ["empty", "", "MQB_LOOKUP_NOT_JSON"],
    ["an array", "[{}]", "MQB_LOOKUP_NOT_AN_OBJECT"],
    ["a string", '"a"', "MQB_LOOKUP_NOT_AN_OBJECT"],
    ["null", "null", "MQB_LOOKUP_NOT_AN_OBJECT"],
    ["a string as a parent", '{"a":"x"}', "MQB_LOOKUP_NOT_AN_OBJECT"],
    ["null as a parent", '{"a":null}', "MQB_LOOKUP_NOT_AN_OBJECT"],
    ["an array as a parent", '{"a":{"b":[1]}}', "MQB_LOOKUP_NOT_AN_OBJECT"],
  ])("is invalid, %s: the message fails permanently without a request", async (_, payload, code) => {
    const remote = one();
    const { publisher, sink } = await openOutput(at("a.b.c"), { remote });
    const outcomes = await publisher.send(batch('{"n":0}', payload, '{"n":2}'), never);
    expect(codesOf(outcomes!)).toEqual([undefined, code, undefined]);
    expect(sink.messages.map((message) => message.text())).toEqual([
      '{"n":0,"a":{"b":{"c":1}}}',
      '{"n":2,"a":{"b":{"c":1}}}',
    ]);
    expect(remote.texts).toEqual(['{"n":0}', '{"n":2}']);
  });

  it("is named in the error, without any payload value", async () => {
    const { publisher } = await openOutput(at("a.b.c"), { remote: one() });
    const [outcome] = (await publisher.send(batch('{"a":{"b":"secret"}}'), never))!;
    const text = String((outcome as { error: unknown }).error);
    expect(text).toContain("a.b of the payload is not a JSON object");
    expect(text).not.toContain("secret");
  });
});

describe("into: $", () => {
  it("replaces a payload of any kind, and keeps id and metadata", async () => {
    const { publisher, sink } = await openOutput(at("$"), {
      remote: new FakeEndpoint((request) => `${request.text()}!`),
    });
    const sent = lines("plain", "{}");
    await publisher.send(sent, never);
    expect(sink.messages.map((message) => message.text())).toEqual(['"plain!"', '"{}!"']);
    expect(sink.messages.map((message) => message.id)).toEqual([sent.id(0), sent.id(1)]);
    expect([...sink.messages[0]!.metadata]).toEqual([["lookup.found", "true"]]);
  });

  it("writes null where nothing is found", async () => {
    expect(await enriched(at("$"), new FakeEndpoint(() => ""), "plain")).toEqual(["null"]);
  });

  it("leaves the payload as it is with on_missing: leave_out", async () => {
    expect(await enriched({ ...at("$"), on_missing: "leave_out" }, new FakeEndpoint(() => ""), "plain")).toEqual([
      "plain",
    ]);
  });
});

describe("several lookups", () => {
  const config = (...intos: string[]) => ({
    from: { remote: {} },
    into: intos[0]!,
    entries: intos.slice(1).map((into, n) => ({ from: { [`remote${n}`]: {} }, into })),
  });

  it("write to separate fields and create missing objects", async () => {
    const endpoints = { remote: one(), remote0: new FakeEndpoint(() => "2"), remote1: new FakeEndpoint(() => "") };
    const { publisher, sink } = await openOutput(config("f.a", "f.b", "c"), endpoints);
    await publisher.send(batch('{"n":1}'), never);
    expect(sink.messages[0]!.text()).toBe('{"n":1,"f":{"a":1,"b":2},"c":null}');
    expect([...sink.messages[0]!.metadata]).toEqual([
      ["lookup.f.a.found", "true"],
      ["lookup.f.b.found", "true"],
      ["lookup.c.found", "false"],
      ["lookup.found", "false"],
    ]);
  });

  it("run concurrently on the original payload", async () => {
    const [remote, remote0] = [one(), new FakeEndpoint((request) => JSON.stringify(request.text()))];
    remote.hold();
    const { publisher, sink } = await openOutput(config("a", "b"), { remote, remote0 });
    const sending = publisher.send(batch("{}"), never);
    await remote0.sent(1);
    remote.release();
    await sending;
    expect(sink.messages[0]!.text()).toBe('{"a":1,"b":"{}"}');
  });

  it("fail the message when one of them fails, permanently when one does permanently", async () => {
    const [remote, remote0] = [one(), one()];
    remote.respond = () => ({ type: "failed", error: errors.BUSY({ path: "p", status: 503 }) });
    remote0.respond = () => ({ type: "failed", error: commonErrors.REJECTED({ target: "p" }) });
    const { publisher } = await openOutput(config("a", "b"), { remote, remote0 });
    expect(codesOf((await publisher.send(batch("{}"), never))!)).toEqual(["MQB_REJECTED"]);
  });
});

function codesOf(outcomes: readonly Outcome[]): (string | undefined)[] {
  return outcomes.map((outcome) => (outcome.type === "failed" ? codeOf(outcome.error) : undefined));
}
