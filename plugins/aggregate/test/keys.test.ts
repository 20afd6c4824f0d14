import { describe, expect, it } from "vitest";
import { toStoreKey } from "../src/key.ts";
import { aggregateAll, batchFrom, byK, contextWith, never, openOutput, results } from "./setup.ts";

const count = { fields: { n: "count" } };
const counts = async (key: string | string[], payloads: readonly string[]): Promise<string[]> =>
  (await results({ ...byK, ...count, key, on_error: "skip" }, payloads)).map(
    (text) => /^\{"n":(\d+)\}$/.exec(text)?.[1] ?? "-",
  );

describe("keys of aggregates", () => {
  it("treats equal numbers and their strings as one key, regardless of notation", async () => {
    const keys = ["7", "7.0", "7e0", "70e-1", '"7"'];
    expect(
      await counts(
        "${payload:k}",
        keys.map((k) => `{"k":${k}}`),
      ),
    ).toEqual(["1", "2", "3", "4", "5"]);
    expect(
      await counts(
        "${payload:k}",
        ["0", "-0", "0.0"].map((k) => `{"k":${k}}`),
      ),
    ).toEqual(["1", "2", "3"]);
    const large = ["9007199254740993", "9007199254740992", "1.50", "1.5"];
    expect(
      await counts(
        "${payload:k}",
        large.map((k) => `{"k":${k}}`),
      ),
    ).toEqual(["1", "1", "1", "2"]);
  });

  it("rejects empty, null and missing keys", async () => {
    const payloads = ['{"k":""}', '{"k":null}', "{}", '{"k":"null"}', '{"k":""}', '{"k":{"x":1}}', '{"k":true}'];
    expect(await counts("${payload:k}", payloads)).toEqual(["-", "-", "-", "1", "-", "1", "1"]);
  });

  it("joins several values and literal text into one key", async () => {
    const payloads = ['{"a":"x|y","b":"z"}', '{"a":"x","b":"y|z"}', '{"a":null,"b":"z"}', '{"a":"x","b":"y|z"}'];
    // Values that contain the separator are ambiguous. Lists avoid that.
    expect(await counts("${payload:a}|${payload:b}", payloads)).toEqual(["1", "2", "-", "3"]);
  });

  it("keeps different lists of values distinct", async () => {
    const payloads = [
      '{"a":"x|y","b":"z"}',
      '{"a":"x","b":"y|z"}',
      '{"a":null,"b":"z"}',
      '{"a":"null","b":"z"}',
      '{"a":"","b":"z"}',
      '{"b":"z"}',
      '{"a":7,"b":"z"}',
      '{"a":"7","b":"z"}',
      '{"a":7.0,"b":"z"}',
      '{"a":"x\\u007cy","b":"z"}',
    ];
    expect(await counts(["a", "b"], payloads)).toEqual(["1", "1", "1", "1", "1", "-", "1", "1", "2", "2"]);
  });

  it("reads metadata, the id, nested fields and array indexes", async () => {
    const payloads = ['{"a":{"b":1},"l":[5,6]}', '{"a":{"b":1},"l":[7,6]}'];
    expect(await counts("${payload:a.b}", payloads)).toEqual(["1", "2"]);
    expect(await counts("${payload:l.0}", payloads)).toEqual(["1", "1"]);
    expect(await counts("${message:id}", payloads)).toEqual(["1", "1"]);
    expect(await counts("${payload:a.b | base64}", payloads)).toEqual(["1", "2"]);
    const { publisher, sink } = await openOutput({ ...byK, ...count, key: "${metadata:tenant}" });
    await publisher.send(batchFrom(["{}", "{}"], { tenant: "t" }), never);
    expect(sink.messages.map((message) => message.text())).toEqual(['{"a":{"n":1}}', '{"a":{"n":2}}']);
  });

  it("names the key that has no value", async () => {
    expect(await aggregateAll({ ...byK, ...count }, ["{}"])).toEqual([
      'aggregate cannot process the message: its key for "a" has no value',
    ]);
  });

  it("keeps states of hostile keys apart, in bounded memory", async () => {
    const long = "x".repeat(100_000);
    const keys = ["__proto__", "constructor", "toString", "__proto__", `${long}1`, `${long}2`, `${long}1`];
    expect(
      await counts(
        "${payload:k}",
        keys.map((k) => JSON.stringify({ k })),
      ),
    ).toEqual(["1", "1", "1", "2", "1", "1", "2"]);
  });

  it("stores a state under its field and key, within the store's key length limit", async () => {
    expect(toStoreKey("p/", "a.b", "x:y")).toBe("p/a.b:x:y");
    const long = toStoreKey("p/", "a", "x".repeat(300));
    expect(long).toMatch(/^p\/[\w-]{43}$/);
    expect(toStoreKey("p/", "b", "x".repeat(300))).not.toBe(long);
    const context = contextWith();
    const store = await context.openStore("memory:");
    await aggregateAll({ ...byK, ...count, store: "memory:" }, ['{"k":"é:1"}'], context);
    const [found] = await store.getMany(["mqb_aggregate_test/a:é:1"]);
    expect(Buffer.from(found!.value).toString()).toBe("[1.0]");
  });
});
