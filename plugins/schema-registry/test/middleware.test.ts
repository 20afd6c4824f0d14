import { readFileSync } from "node:fs";
import { Message } from "@mqb/core";
import { FakeClock, FaultProxy, fakeContext, httpStub, ScriptedConsumer } from "@mqb/testkit";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { schema } from "../src/config.ts";
import { input } from "../src/middleware.ts";
import { converter, NEVER, PEER_CASES } from "./support.ts";

const recorded = JSON.parse(readFileSync(new URL("fixtures/recorded.json", import.meta.url), "utf8")) as {
  values: Record<string, string>;
  responses: Record<string, unknown>;
};

let outage: number | undefined;
let responses: Record<string, unknown>;
beforeEach(() => {
  outage = undefined;
  responses = { ...recorded.responses };
});
const registry = await httpStub(({ path }) => {
  const json = responses[path];
  if (outage) return { status: outage, body: "<html>" };
  return json ? { json } : { status: 404, json: { error_code: path.startsWith("/schemas/") ? 40_403 : 40_401 } };
});
afterAll(() => registry[Symbol.asyncDispose]());
const { url } = registry;

function register(subject: string, id: number, schemaType: string, text: unknown): void {
  const response = { id, schemaType, schema: typeof text === "string" ? text : JSON.stringify(text) };
  responses[`/schemas/ids/${id}`] = responses[`/subjects/${subject}/versions/latest`] = response;
}
const bytes = (hex: string) => Buffer.from(hex, "hex");
const AVRO = bytes(recorded.values["avro"]!);

describe("values recorded from confluent-kafka", () => {
  it.each(PEER_CASES)("$name is decoded, and encoded to the same bytes", async ({ name, json, message_name }) => {
    const decode = await converter({ url, mode: "decode" });
    const encode = await converter({ url, subject: `recorded-${name}-value`, message_name });
    expect((await decode(bytes(recorded.values[name]!))).toString()).toBe(json);
    expect((await encode(json)).toString("hex")).toBe(recorded.values[name]);
  });
});

describe("decoding", () => {
  it("fails only unframed and corrupt payloads, and passes an empty one", async () => {
    const decode = await converter({ url, mode: "decode" });
    await expect(decode("{}")).rejects.toThrow(/^permanent.*zero byte/);
    await expect(decode(AVRO.subarray(0, 20))).rejects.toThrow(/^permanent.*cannot decode/);
    await expect(decode(bytes("00ffffffff00"))).rejects.toThrow(/^permanent.*does not exist/);
    await expect(decode(bytes("0000000006020e"))).rejects.toThrow(/^permanent.*indexes \[7\]/);
    await expect(decode(bytes("0000000006007801"))).rejects.toThrow(/^permanent.*no field number 15/);
    expect(await decode("")).toHaveLength(0);
  });

  it("reads Protobuf source with Confluent's built-in imports", async () => {
    const imports = 'import "confluent/meta.proto"; import "google/type/date.proto";';
    register(
      "s",
      9,
      "PROTOBUF",
      `syntax = "proto3"; ${imports} message M { google.type.Date day = 1 [(confluent.field_meta) = { doc: "a" }]; }`,
    );
    const decode = await converter({ url, mode: "decode" });
    expect((await decode(bytes("0000000009000a021002"))).toString()).toBe('{"day":{"year":0,"month":2,"day":0}}');
  });

  it.each([400, 401, 403, 404, 422, 429, 500, 200])(
    "treats HTTP %i as an environment fault, and recovers",
    async (status) => {
      const decode = await converter({ url, mode: "decode", on_unknown_schema: "reject" });
      outage = status;
      await expect(decode(AVRO)).rejects.toMatchObject({ kind: "connection" });
      outage = undefined;
      const first = await decode(AVRO);
      outage = status;
      expect(await decode(AVRO)).toEqual(first);
    },
  );

  it("treats a silent connection as an environment fault, and then uses a new one", async () => {
    await using proxy = await FaultProxy.to({ host: "127.0.0.1", port: registry.port });
    const proxied = `http://127.0.0.1:${proxy.address.port}`;
    const decode = await converter({ url: proxied, mode: "decode", request_timeout_ms: 1500 });
    await decode(AVRO);
    register("s", 9, "AVRO", '"int"');
    const payload = bytes("000000000902");
    proxy.abandon({ includingNew: true });
    await expect(decode(payload)).rejects.toMatchObject({ code: "MQB_TIMEOUT", kind: "connection" });
    await proxy.accept();
    expect((await decode(payload)).toString()).toBe("1");
  });

  it("retries an unknown schema id unless it is configured to reject it", async () => {
    const payload = bytes("000000000902");
    const decode = await converter({ url, mode: "decode" });
    await expect(decode(payload)).rejects.toMatchObject({ kind: "connection" });
    await expect((await converter({ url, mode: "decode", on_unknown_schema: "reject" }))(payload)).rejects.toThrow(
      /^permanent/,
    );
    register("s", 9, "AVRO", '"int"');
    expect((await decode(payload)).toString()).toBe("1");
  });

  it("sends the credentials", async () => {
    await (await converter({ url, mode: "decode", username: "key", password: "secret" }))(AVRO);
    expect(registry.requests.at(-1)!.headers.authorization).toBe(`Basic ${btoa("key:secret")}`);
  });
});

describe("encoding", () => {
  it("validates against a JSON Schema and its references", async () => {
    const encode = await converter({ url, subject: "recorded-json-value" });
    await expect(encode('{"customer":{}}')).rejects.toThrow(
      /^permanent.*\/customer must have required property 'name'/,
    );
  });

  it("matches patterns in linear time", async () => {
    register("s", 9, "JSON", { $schema: "https://json-schema.org/draft/2020-12/schema", pattern: "^(a+)+$" });
    const encode = await converter({ url, schema_id: 9 });
    await expect(encode(`"${"a".repeat(100)}!"`)).rejects.toThrow(/must match pattern/);
    expect((await encode('"aa"')).subarray(5).toString()).toBe('"aa"');
  });

  it("looks for a newer version before it rejects a message, at a bounded rate", async () => {
    const clock = new FakeClock();
    const encode = await converter({ url, subject: "${metadata:topic}-value" }, { clock });
    const message = (json: string) => new Message(json, new Map([["topic", "a/b"]]));
    register("a%2Fb-value", 8, "AVRO", '"int"');
    expect(await encode(message("1"))).toEqual(bytes("000000000802"));
    register("a%2Fb-value", 9, "AVRO", ["int", "boolean"]);
    await expect(encode(message("true"))).rejects.toThrow(/^permanent.*schema 8/);
    await clock.advance(1000);
    expect(await encode(message("true"))).toEqual(bytes("00000000090201"));
    await expect(encode("1")).rejects.toThrow(/^permanent.*needs the metadata key "topic"/);
  });
});

describe("an outage at an input", () => {
  async function open(redelivery: "none" | "durable") {
    const source = new ScriptedConsumer().push([new Message(AVRO)]);
    const context = fakeContext({ below: { redelivery } });
    const consumer = await input(source, schema.parse({ url, proxy: "none" }), context);
    outage = 503;
    return { source, context, consumer };
  }

  it("reconnects without committing if the source redelivers", async () => {
    const { source, consumer } = await open("durable");
    await expect(consumer.receive(1, NEVER)).rejects.toMatchObject({ kind: "connection" });
    expect(source.deliveries[0]!.dispositions).toBeUndefined();
    await consumer.close();
  });

  it("holds the batch of a source that does not redeliver", async () => {
    const { context, consumer } = await open("none");
    const receiving = consumer.receive(1, NEVER);
    await context.log.logged("warn", /503/);
    expect(consumer.status!()).toMatchObject({ healthy: false });
    outage = undefined;
    await context.clock.advance(100);
    expect((await receiving).batch.at(0).text()).toBe(PEER_CASES[0]!.json);
    await consumer.close();
  });
});
