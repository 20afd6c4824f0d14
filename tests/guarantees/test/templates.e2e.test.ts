import { readdir } from "node:fs/promises";
import { formatPath, Message } from "@mqb/core";
import { describe, expect, it } from "vitest";
import { BY_ORDER, check, drain, orderFile, type RouteConfig, tempDir } from "./support.ts";

const FILE = { file: { path: "in.jsonl", format: "raw" } };
const AMQP = { amqp: { url: "amqp://h", queue: "q" } };
const TABLE = { sqlx: { url: "sqlite::memory:", table: "t" } };
const topic = (key: string) => ({ kafka: { url: "h:9092", topic: `\${metadata:${key}}` } });
const errorsOf = (route: RouteConfig): string[] =>
  check(route)
    .problems.filter(({ level }) => level === "error")
    .map(({ path, code, hint }) => `${code} ${formatPath(path)}: ${hint}`);

describe("a destination or key that no message can satisfy", () => {
  const dedup = { deduplication: { store: "memory://k", ttl_seconds: 1, key: "${metadata:mqb.id}" } };
  const insert = "INSERT INTO t (k) VALUES (${metadata:mqb.id}) ON CONFLICT (k) DO NOTHING";

  it.each<[string, object, object, string]>([
    ["the source key of another input", AMQP, topic("mqb.src.mqtt_topic"), "output.kafka.topic"],
    ["a misspelled source key", AMQP, topic("mqb.src.amqp_routingkey"), 'did you mean "mqb.src.amqp_routing_key"'],
    ["a header of a raw file", FILE, topic("region"), "write ${payload:region}"],
    ["a change event of a table scan", TABLE, topic("mqb.change.table"), "output.kafka.topic"],
    ["a nested destination", FILE, { fanout: [topic("region")] }, "output.fanout[0].kafka.topic"],
    ["a switch without a default", FILE, { switch: { metadata_key: "kind", cases: { a: null } } }, "output.switch"],
    ["a conflict target", FILE, { sqlx: { ...TABLE.sqlx, insert_query: insert } }, "add id:"],
    ["a key that a later middleware sets", { ...FILE, middlewares: [BY_ORDER, dedup] }, { null: {} }, "runs first"],
  ])("is rejected: %s", (_, input, output, text) => {
    expect(errorsOf({ input, output })).toEqual([expect.stringMatching(/^MQB_CONFIG_NO_METADATA /)]);
    expect(errorsOf({ input, output })[0]).toContain(text);
  });
});

describe("metadata that may be present", () => {
  const edit = { edit: { metadata: { region: "${payload:region}" } } };

  it.each<[string, object, object]>([
    ["a header", AMQP, topic("region")],
    ["a forwarded change event", AMQP, topic("mqb.change.table")],
    ["the metadata of an envelope", { file: { path: "in", format: "normal" } }, topic("region")],
    ["a key from an input middleware", { ...FILE, middlewares: [edit] }, topic("region")],
    ["a key from an outer middleware", FILE, { fanout: [topic("region")], middlewares: [edit] }],
    ["a key of a reply", FILE, { request: { to: { http: { url: "http://h" } }, forward_to: topic("region") } }],
    ["a key of one phase", { sequence: { endpoints: [FILE, AMQP] } }, topic("mqb.src.amqp_routing_key")],
    ["an optional value", FILE, { static: "${metadata:region}" }],
  ])("is accepted: %s", (_, input, output) => {
    expect(errorsOf({ input, output })).toEqual([]);
  });

  it("is accepted if the route's handler can set it", async () => {
    const dir = await tempDir();
    const route = { input: await orderFile(), output: { file: { path: dir.file("${metadata:region}") } } };
    await expect(drain(route)).rejects.toThrow('needs the metadata "region"');
    await drain({ ...route, handler: (message: Message) => new Message(message.payload, { region: "eu" }) });
    expect(await readdir(dir.path)).toEqual(["eu"]);
  });
});

describe("a reference to mqb.src.* turns on the source metadata", () => {
  const key = "mqb.src.file_record";

  it.each<[string, (to: (name: string) => object) => object, string[]]>([
    ["in a template", (to) => to(`\${metadata:${key}}`), ["0", "1", "2"]],
    [
      "in a switch key",
      (to) => ({ switch: { metadata_key: key, cases: { "0": to("a"), "1": to("b"), "2": to("c") } } }),
      ["a", "b", "c"],
    ],
    [
      "in an expression",
      (to) => ({ ...to("${payload:n}"), middlewares: [{ filter: `meta["${key}"] == "2"` }] }),
      ["3"],
    ],
  ])("%s", async (_, output, names) => {
    const dir = await tempDir();
    const route = { input: await orderFile(), output: output((name) => ({ file: { path: dir.file(name) } })) };
    expect((await drain(route)).delivered).toBe(names.length);
    expect((await readdir(dir.path)).sort()).toEqual(names);
  });
});
