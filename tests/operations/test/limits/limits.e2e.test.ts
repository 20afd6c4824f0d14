import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { httpStub } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { CASES, EDIT, nested, withValues } from "./cases.ts";
import { decodeWith, FORMAT_CASES, LARGE_CASES, varint } from "./format-cases.ts";
import { expectServing, folderWith, listen, post, refusal, run } from "./harness.ts";
import { listedLimits } from "./page.ts";
import { PEER_CASES, SERVER_CASES } from "./peer-cases.ts";
import { testCases } from "./test-cases.ts";

const SQLITE = "sqlite://out.db?table=t";

const limits = listedLimits();
const maxValues = limits.find(({ name }) => name === "Values of a parsed message")!.value;
const manyKeys = `{${Array.from({ length: maxValues }, (_, index) => `"k${index}":1`).join()}}`;

/** A file with `line` between two small messages. */
function between(line: string): Record<string, string> {
  return { "in.jsonl": `{"id":0,"items":[0]}\n${line}\n{"id":2,"items":[2]}\n` };
}

describe("with a heap of 256 MiB", () => {
  it("has a case for each listed limit, and no other", () => {
    const names = [CASES, FORMAT_CASES, PEER_CASES, SERVER_CASES, LARGE_CASES].flatMap(Object.keys);

    expect(limits.map(({ name }) => name).sort()).toEqual(names.sort());
  });

  testCases({ ...CASES, ...FORMAT_CASES, ...PEER_CASES });

  it("edits a message with as many values as the limit allows", async () => {
    const { code, stderr } = await run(between(withValues(maxValues)), "copy", "in.jsonl", EDIT);

    expect(code, stderr).toBe(0);
  });

  it.for([
    ["too many values", "out.parquet", withValues(maxValues + 1), `${maxValues} values`],
    ["too many values", "null:|transform?expression={a:items}", withValues(2 * maxValues), `${maxValues} values`],
    [
      "too many values",
      "null:|aggregate?key=${payload:items}&into=n&fields.n=count",
      withValues(2 * maxValues),
      `${maxValues} values`,
    ],
    ["too many keys", SQLITE, manyKeys, `${maxValues} values`],
    ["too many keys", "out.csv", manyKeys, `${maxValues} values`],
    ["too many levels", SQLITE, nested(2000), "1024 levels"],
    ["too many levels", "null:|split?path=items", nested(2000), "1024 levels"],
    ["too many levels", "out.json", nested(2000), "1024 levels"],
  ] as const)("rejects only the message with %s for %s", async ([, target, line, limit]) => {
    const error = await refusal(between(line), "copy", "in.jsonl", target);

    expect(error).toContain(limit);
    expect(error).toContain("2 of 3 rows");
    expect(error).not.toMatch(/not (?:a |valid )?JSON/);
  });

  it("reads an envelope of a file whose payload has more values than the limit", async () => {
    const line = `{"payload":[${"{},".repeat(4 * maxValues)}{}],"message_id":"${crypto.randomUUID()}"}\n`;

    const { code, stderr } = await run({ "in.jsonl": line }, "copy", "file:in.jsonl?format=normal", "null:", "--drain");

    expect(code, stderr).toBe(0);
  });

  it("appends to a compressed CSV file with all columns of its long header", async () => {
    const header = `id,${"k".repeat(1_000_000)},last\n`;
    const folder = folderWith({ "in.jsonl": '{"id":1,"last":2}\n', "out.csv.gz": gzipSync(header) });

    const { code, stderr } = await run(folder, "copy", "in.jsonl", "out.csv.gz", "--append");

    expect(code, stderr).toBe(0);
    expect(gunzipSync(readFileSync(join(folder, "out.csv.gz"))).toString("utf8", header.length)).toBe("1,,2\n");
  });

  it("counts the fields of Avro records", async () => {
    const item = { type: "record", name: "Item", fields: [{ name: "a", type: "int" }] };
    const count = maxValues / 4 + 1;
    const body = Buffer.concat([varint(2 * count), Buffer.alloc(count), varint(0)]);

    const error = await decodeWith("AVRO", JSON.stringify({ type: "array", items: item }), body);

    expect(error).toContain(`${maxValues} values`);
  });

  it.for([
    ["messages", "Item", Buffer.alloc(maxValues, Buffer.from([10, 0]))],
    ["packed numbers", "int32", Buffer.concat([varint(10), varint(maxValues), Buffer.alloc(maxValues, 1)])],
  ] as const)("counts the %s in a Protobuf message", async ([, type, fields]) => {
    const schema = `syntax = "proto3"; message List { repeated ${type} items = 1; } message Item {}`;

    const error = await decodeWith("PROTOBUF", schema, Buffer.concat([varint(0), fields]));

    expect(error).toContain(`${maxValues} values`);
  });

  it("refuses a Kafka topic pattern with a lookahead at startup", async () => {
    const from = { kafka: { url: "127.0.0.1:1", topic: "^(?!internal).*" } };

    const error = await refusal({ "mqb.yaml": JSON.stringify({ routes: { orders: { from, to: "null:" } } }) }, "check");

    expect(error).toMatch(/not a valid topic pattern: .*RE2/s);
  });

  it("refuses a JSON Schema pattern with a lookahead before it encodes a message", async () => {
    const schema = JSON.stringify({ properties: { name: { pattern: "^(?!internal)" } } });
    await using registry = await httpStub(() => ({ json: { id: 1, version: 1, schemaType: "JSON", schema } }));
    const target = `null:|schema_registry?url=${registry.url}&subject=orders-value`;

    const error = await refusal({ "in.jsonl": '{"name":"a"}\n' }, "copy", "in.jsonl", target);

    expect(error).toMatch(/the pattern \^\(\?!internal\) is invalid: .*RE2/s);
  });

  it("keeps serving after messages that it cannot parse", async () => {
    const { port, log } = await listen("http", [{ edit: { set: { seen: 1 } } }]);
    const smallObjects = `{"items":[${'{"a":0,"b":"x"},'.repeat(1_000_000)}{}]}`;

    for (const body of [smallObjects, withValues(30_000_000), nested(513)]) {
      const response = await post(port, body);
      expect(response.status, response.text).toBe(422);
      await expectServing(port);
    }
    expect(log()).toContain(`${maxValues} values`);
  });

  it("reads a log line on which a backtracking engine would never finish", async () => {
    const log = "INFO: started\nCaused by ConnectionPoolTimeoutException while waiting for a connection\nINFO: done\n";
    const source = `in.log?record_start=${encodeURIComponent(String.raw`^(\w+ ?)+: `)}`;

    const { code, stdout, stderr } = await run({ "in.log": log }, "copy", source, "null:");

    expect(code, stderr).toBe(0);
    expect(stdout).toContain("2 rows");
  });
});
