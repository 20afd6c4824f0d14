import { failed, Message, MqbError, replied } from "@mqb/core/plugin";
import { describe, expect, it } from "vitest";
import { batch, CONFIG, contextWith, FakeEndpoint, lines, never, openOutput } from "./setup.ts";

type Settings = Readonly<Record<string, unknown>>;

async function opened(cache: Settings, response: (id: string) => string = (id) => `"${id}"`) {
  const remote = new FakeEndpoint((request) => response(String((request.json() as { id?: unknown }).id)));
  const context = contextWith({ remote });
  const config = { ...CONFIG, cache: { key: "${payload:id}", ...cache } as never };
  const { publisher, sink } = await openOutput(config, { remote }, context);
  const send = async (...ids: readonly unknown[]): Promise<void> => {
    await publisher.send(lines(...ids.map((id) => JSON.stringify({ id }))), never);
  };
  return { remote, publisher, sink, send, context };
}

describe("a cache", () => {
  it("sends one request for equal keys in a batch and enriches each message", async () => {
    const { remote, sink, send } = await opened({});
    await send(1, 2, 1, 1, 2);
    expect(remote.texts).toEqual(['{"id":1}', '{"id":2}']);
    expect(sink.messages.map((message) => message.text())).toEqual(
      [1, 2, 1, 1, 2].map((id) => `{"id":${id},"user":"${id}"}`),
    );
  });

  it("shares a pending request with later messages", async () => {
    const { remote, publisher, sink } = await opened({ ttl_ms: 0 });
    remote.hold();
    const first = publisher.send(batch('{"id":1}'), never);
    await remote.sent(1);
    const second = publisher.send(batch('{"id":1}', '{"id":2}'), never);
    await remote.sent(2);
    remote.release();
    await Promise.all([first, second]);
    expect(remote.texts).toEqual(['{"id":1}', '{"id":2}']);
    expect(sink.messages.map((message) => message.text()).sort()).toEqual([
      '{"id":1,"user":"1"}',
      '{"id":1,"user":"1"}',
      '{"id":2,"user":"2"}',
    ]);
    // Nothing was cached, so the next message sends a request.
    await publisher.send(batch('{"id":1}'), never);
    expect(remote.texts).toHaveLength(3);
  });

  it("uses a response until its TTL expires", async () => {
    const { remote, send, context } = await opened({ ttl_ms: 1000 });
    await send(1);
    await context.clock.advance(999);
    await send(1);
    expect(remote.texts).toHaveLength(1);
    await context.clock.advance(1);
    await send(1);
    expect(remote.texts).toHaveLength(2);
  });

  it("caches misses with their own TTL", async () => {
    const { remote, send, context } = await opened({ ttl_ms: 1000, missing_ttl_ms: 10 }, () => "");
    await send(1);
    await send(1);
    expect(remote.texts).toHaveLength(1);
    await context.clock.advance(10);
    await send(1);
    expect(remote.texts).toHaveLength(2);
  });

  it("does not cache misses with missing_ttl_ms: 0, and defaults to the response TTL", async () => {
    const off = await opened({ missing_ttl_ms: 0 }, () => "");
    await off.send(1);
    await off.send(1);
    expect(off.remote.texts).toHaveLength(2);
    const on = await opened({}, () => "");
    await on.send(1);
    await on.send(1);
    expect(on.remote.texts).toHaveLength(1);
  });

  it("evicts the least recently used entry", async () => {
    const { remote, send } = await opened({ max_entries: 2 });
    await send(1, 2);
    await send(1);
    await send(3);
    await send(1);
    expect(remote.texts).toHaveLength(3);
    await send(2);
    expect(remote.texts).toHaveLength(4);
  });

  it("stays within its byte limit and skips larger responses", async () => {
    const { remote, send, publisher } = await opened({ max_bytes: 1000 }, (id) => `"${"x".repeat(Number(id))}"`);
    await send(300, 301, 302, 303);
    await send(303);
    expect(remote.texts).toHaveLength(4);
    await send(300);
    expect(remote.texts).toHaveLength(5);
    await send(5000);
    await send(5000);
    expect(remote.texts).toHaveLength(7);
    expect(publisher.status!().details).toMatchObject({ lookup: { user: { details: { cache: { entries: 2 } } } } });
  });

  it("does not cache failures", async () => {
    const { remote, publisher } = await opened({});
    const error = new MqbError("MQB_TEST", "retryable", "busy");
    const good = remote.respond;
    remote.respond = () => failed(error);
    const both = await publisher.send(batch('{"id":1}', '{"id":1}'), never);
    expect(both).toEqual([failed(error), failed(error)]);
    remote.respond = good;
    expect(await publisher.send(batch('{"id":1}'), never)).toBeUndefined();
  });

  it("outlives a reconnect", async () => {
    const { remote, send, context } = await opened({});
    await send(1);
    const again = await openOutput({ ...CONFIG, cache: { key: "${payload:id}" } }, { remote }, context);
    await again.publisher.send(batch('{"id":1}'), never);
    expect(remote.texts).toHaveLength(1);
  });

  it("copies a response that is a view of a larger buffer", async () => {
    const large = Buffer.from('"answer"'.padEnd(100));
    const { remote, publisher, sink } = await opened({});
    remote.respond = () => replied(new Message(large.subarray(0, 8)));
    await publisher.send(batch('{"id":1}'), never);
    large.fill(0);
    await publisher.send(batch('{"id":1}'), never);
    expect(sink.messages[1]!.text()).toBe('{"id":1,"user":"answer"}');
  });
});

describe("a key", () => {
  const keysOf = async (key: string | readonly string[], ...payloads: readonly string[]): Promise<number> => {
    const { remote, publisher } = await opened({ key });
    await publisher.send(batch(...payloads), never);
    return remote.texts.length;
  };

  it.each([
    ["notations of one number", 1, ['{"id":7}', '{"id":7.0}', '{"id":7e0}', '{"id":70e-1}']],
    ["zeros", 1, ['{"id":0}', '{"id":-0}', '{"id":0.0}', '{"id":-0.0}']],
    ["numbers that a double cannot tell apart", 2, ['{"id":9007199254740993}', '{"id":9007199254740992}']],
    ["a number and a string", 2, ['{"id":7}', '{"id":"7"}']],
    ["null and a string", 2, ['{"id":null}', '{"id":"null"}']],
    ["true and a string", 2, ['{"id":true}', '{"id":"true"}']],
    ["a string and its escaped form", 1, ['{"id":"a"}', '{"id":"\\u0061"}']],
    ["an object with its keys in another order", 1, ['{"id":{"a":1,"b":[2]}}', '{"id":{"b":[2.0],"a":1}}']],
    ["the last of two duplicate keys", 1, ['{"id":1,"id":2}', '{"id":2}']],
    ["messages without it are not cached", 2, ["{}", "{}"]],
  ])("of a field: %s -> %i", async (_, count, payloads) => {
    expect(await keysOf("${payload:id}", ...payloads)).toBe(count);
  });

  it.each([
    ["an array index", "${payload:ids.1}", 1, ['{"ids":[1,2]}', '{"ids":[3,2]}']],
    ["a key of digits", "${payload:ids.1}", 1, ['{"ids":{"1":2}}', '{"ids":{"1":2,"0":9}}']],
    ["hostile names", "${payload:__proto__.x}", 2, ['{"__proto__":{"x":1}}', '{"__proto__":{"x":2}}']],
    ["a string with a field in it", "u-${payload:id}", 1, ['{"id":1,"a":1}', '{"id":1,"a":2}']],
  ])("of %s", async (_, key, count, payloads) => {
    expect(await keysOf(key, ...payloads)).toBe(count);
  });

  it("of several values keeps different lists distinct", async () => {
    const key = ["${payload:a}", "${payload:b}"];
    const different = ['{"a":"x|y","b":"z"}', '{"a":"x","b":"y|z"}', '{"a":"1:","b":""}', '{"a":"","b":"1:"}'];
    expect(await keysOf(key, ...different)).toBe(4);
    expect(await keysOf(key, ...different, ...different)).toBe(4);
    expect(await keysOf(key, '{"a":1}', '{"a":1}')).toBe(2);
  });

  it("of an object with invalid UTF-8 bypasses the cache without hanging", async () => {
    const remote = new FakeEndpoint(() => "1");
    const { publisher, sink } = await openOutput({ ...CONFIG, cache: { key: "${payload:id}" } }, { remote });
    const invalid = () => new Message(Buffer.from('{"id":{"a":"\xff"}}', "latin1"));
    for (let i = 0; i < 2; i++) await publisher.send(batch('{"id":7}', invalid(), invalid()), never);
    expect(remote.requests).toHaveLength(5);
    expect(sink.messages).toHaveLength(6);
  });

  it("of a string with invalid UTF-8 bypasses the cache, because different bytes would collide", async () => {
    const remote = new FakeEndpoint(() => "1");
    const { publisher } = await openOutput({ ...CONFIG, cache: { key: "${payload:id}" } }, { remote });
    const invalid = (byte: number) =>
      new Message(Buffer.concat([Buffer.from('{"id":"'), Buffer.of(byte), Buffer.from('"}')]));
    const real = () => new Message('{"id":"\ufffd"}');
    await publisher.send(batch(invalid(0xfe), invalid(0xff), real(), real()), never);
    expect(remote.requests).toHaveLength(3);
  });

  it("of metadata", async () => {
    const { remote, publisher } = await opened({ key: "${metadata:m}" });
    const with1 = () => new Message('{"id":1}', new Map([["m", "1"]]));
    await publisher.send(batch(with1(), with1(), "{}", "{}"), never);
    expect(remote.texts).toHaveLength(3);
  });
});
