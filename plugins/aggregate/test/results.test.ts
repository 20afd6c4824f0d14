import { Message } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { slabOf, texts } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { aggregateAll, batchFrom, byK, never, openOutput, results } from "./setup.ts";

const n = { fields: { n: "count" } };

describe("the result in a message", () => {
  it.each([
    ['{"k":1}', '{"k":1,"a":{"n":1}}'],
    ['{ "k" : 1.0 , "l" : [ 1 ] }', '{ "k" : 1.0 , "l" : [ 1 ] ,"a":{"n":1}}'],
    [' {"k":1} \t', ' {"k":1,"a":{"n":1}}'],
    ['{"k":1,"a":"old","z":2}', '{"k":1,"z":2,"a":{"n":1}}'],
    ['{"a":1,"k":1,"a":2}', '{"k":1,"a":{"n":1}}'],
    ['{"k":1,"a":{"old":[{}]}}', '{"k":1,"a":{"n":1}}'],
    ['{"k":1,"\\u0061":1}', '{"k":1,"a":{"n":1}}'],
    ['{"k":1,"x":"}"}', '{"k":1,"x":"}","a":{"n":1}}'],
    ['{"k":{}}', '{"k":{},"a":{"n":1}}'],
  ])("preserves all other bytes of %s", async (payload, expected) => {
    expect(await aggregateAll({ ...byK, ...n }, [payload])).toEqual([expected]);
  });

  it("is written into nested objects, which are created if missing", async () => {
    const config = { ...byK, ...n, into: "f.g.a", entries: [{ key: "${payload:k}", into: "f.b", expression: "[k]" }] };
    expect(
      await aggregateAll(config, [
        '{"k":1}',
        '{"k":1,"f":{"x":2},"z":1}',
        '{"k":1,"f":{"g":{"a":0,"y":3}}}',
        '{"k":1,"f":7}',
        '{"k":1,"f":{"g":[]}}',
      ]),
    ).toEqual([
      '{"k":1,"f":{"g":{"a":{"n":1}},"b":[1]}}',
      '{"k":1,"z":1,"f":{"x":2,"g":{"a":{"n":2}},"b":[1]}}',
      '{"k":1,"f":{"g":{"a":{"n":3},"y":3},"b":[1]}}',
      expect.stringContaining('the field f is not an object that "f.g.a" could be written into'),
      expect.stringContaining('the field f.g is not an object that "f.g.a" could be written into'),
    ]);
  });

  it("may be written into the result of another entry", async () => {
    const entries = [{ key: "${payload:k}", into: "a.x", expression: "k" }];
    expect(await aggregateAll({ ...byK, ...n, entries }, ['{"k":1}'])).toEqual(['{"k":1,"a":{"n":1,"x":1}}']);
  });

  it("is the only member of an object that had none", async () => {
    const { publisher, sink } = await openOutput({ ...byK, ...n, key: "${metadata:m}" });
    await publisher.send(batchFrom(["{}", "{ }"], { m: "x" }), never);
    expect(texts(sink.messages)).toEqual(['{"a":{"n":1}}', '{ "a":{"n":2}}']);
  });

  it("has its fields sorted by name, and accepts any name safely", async () => {
    const fields = { Z: "count", a: "count", é: "count", "a.b": "count", ["__proto__"]: "count", '"': "count" };
    expect(await results({ ...byK, fields }, ['{"k":1}'])).toEqual([
      '{"\\"":1,"Z":1,"__proto__":1,"a":1,"a.b":1,"é":1}',
    ]);
  });

  it("is computed by the output expression, which sees metadata and prefers state to fields", async () => {
    const expression = "{ s: (state.s ?? 0) + v, m: meta.m }";
    expect(
      await results({ ...byK, expression, output: "state.s / 2" }, ['{"k":1,"v":3,"state":9}', '{"k":1,"v":4}']),
    ).toEqual(["1.5", "3.5"]);
    expect(await results({ ...byK, expression: "state" }, ['{"k":1,"state":9}'])).toEqual(["null"]);
  });

  it("with `previous` is the prior state, or null without an output for a new key", async () => {
    const config = { ...byK, emit: "previous" as const, expression: "(state ?? 0) + v", output: "{ before: state }" };
    expect(await results(config, ['{"k":1,"v":3}', '{"k":1,"v":4}', '{"k":2,"v":4}'])).toEqual([
      "null",
      '{"before":3}',
      "null",
    ]);
  });

  it("is a number of any of the forms that sources write", async () => {
    const rows = ["5", '"5"', '" 5 "', '"+5"', '"1e1"', "5.0"].map((v) => `{"k":1,"v":${v}}`);
    expect(await results({ ...byK, fields: { s: "sum(v)" } }, rows)).toEqual(
      [5, 10, 15, 20, 30, 35].map((sum) => `{"s":${sum}.0}`),
    );
  });

  it("keeps the IDs, metadata and lines of a slab", async () => {
    const { publisher, sink } = await openOutput({ ...byK, ...n });
    const actual = [1, 2, 1].map((k) => new Message(`{"k":${k}}`, new Map([["m", String(k)]])));
    await publisher.send(slabOf(actual), never);
    const [sent] = sink.sends;
    expect(sent!.unsafeSlab!.bytes.toString()).toBe('{"k":1,"a":{"n":1}}\n{"k":2,"a":{"n":1}}\n{"k":1,"a":{"n":2}}\n');
    expect(sink.messages.map(({ id }) => id)).toEqual(actual.map(({ id }) => id));
    expect(sink.messages.map(({ metadata }) => metadata.get("m"))).toEqual(["1", "2", "1"]);
  });

  it("is 52.6 after one reading of 500 and a hundred of 50, as documented", async () => {
    const config = { ...byK, fields: { e: "ema(v, 0.01)" } };
    const rows = [500, ...Array<number>(100).fill(50)].map((v) => `{"k":1,"v":${v}}`);
    const expression = "{ s: (state.s ?? 0) * 0.99 + v, w: (state.w ?? 0) * 0.99 + 1 }";
    const [built, computed] = await Promise.all([
      results(config, rows),
      results({ ...byK, expression, output: "state.s / state.w" }, rows),
    ]);
    expect(Number(/[\d.]+/.exec(built.at(-1)!)![0])).toBeCloseTo(52.6, 1);
    expect(Number(computed.at(-1))).toBeCloseTo(52.6, 1);
  });
});
