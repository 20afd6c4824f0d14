import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Message } from "@mqb/core";
import { jsonEquals, parseJson } from "@mqb/json";
import { randomFrom } from "@mqb/testkit";
import { afterAll, beforeAll, expect, it } from "vitest";
import { generateAvro } from "./generate-avro.ts";
import { generateProtobuf } from "./generate-protobuf.ts";
import { converter, PEER_CASES, stage } from "./support.ts";

const run = promisify(execFile);
const url = process.env["MQB_TEST_SCHEMA_REGISTRY_URL"]!;
const script = fileURLToPath(new URL("fixtures/peer.py", import.meta.url));
const directory = await mkdtemp(join(tmpdir(), "mqb-schema-registry-"));
/** A Python with the packages below. Without one, they are installed into a temporary environment. */
const given = process.env["MQB_TEST_CONFLUENT_PYTHON"];
const python = given ?? join(directory, "bin/python");

beforeAll(async () => {
  if (given) return;
  await run("python3", ["-m", "venv", directory]);
  await run(python, [
    "-m",
    "pip",
    "install",
    "--quiet",
    "confluent-kafka[avro,json,protobuf]==2.16.2",
    "fastavro==1.14.0",
    "grpcio-tools==1.86.0",
  ]);
}, 600_000);
afterAll(() => rm(directory, { recursive: true }));

it("decodes the values of confluent-kafka, which reads the values that mqb encodes", { timeout: 300_000 }, async () => {
  const prefix = randomUUID();
  const theirs = JSON.parse((await run(python, [script, url, prefix])).stdout) as Record<string, string>;
  const ours: Record<string, string> = {};
  const decode = await converter({ url, mode: "decode" });
  for (const { name, json, message_name } of PEER_CASES) {
    expect((await decode(Buffer.from(theirs[name]!, "hex"))).toString()).toBe(json);
    const encode = await converter({ url, subject: `${prefix}-${name}-value`, message_name });
    ours[name] = (await encode(json)).toString("hex");
  }
  await run(python, [script, url, prefix, JSON.stringify(ours)]);
});

interface Value {
  /** The output of Python's serializer. */
  readonly hex: string;
  /** The JSON that Python derives from the same value. */
  readonly json: string;
  readonly type?: string;
}

async function generatedPeer<T>(action: "write" | "check", cases: readonly object[]): Promise<T[]> {
  const peer = fileURLToPath(new URL("fixtures/generated_peer.py", import.meta.url));
  const running = run(python, [peer, action, url], { maxBuffer: 2 ** 28 });
  running.child.stdin!.end(JSON.stringify(cases));
  return JSON.parse((await running).stdout) as T[];
}

it("agrees with confluent-kafka and fastavro on generated schemas and values", { timeout: 1_800_000 }, async () => {
  const prefix = randomUUID();
  const avro = Array.from({ length: 300 }, (_, seed) => {
    return { seed, topic: `${prefix}-avro-${seed}`, schema: generateAvro(randomFrom(seed)).schema };
  });
  const protobuf = Array.from({ length: 100 }, (_, seed) => {
    const { source, messages } = generateProtobuf(randomFrom(seed), `p${seed}`);
    const values = [...messages, ...messages].map(({ name, value }) => ({ type: name, body: value().toString("hex") }));
    return { seed, topic: `${prefix}-protobuf-${seed}`, package: `p${seed}`, source, values };
  });
  const cases = [...avro, ...protobuf];
  const written = await generatedPeer<Value[]>("write", cases);

  const decode = await stage({ url, mode: "decode" });
  const encode = await stage({ url, subject: "${metadata:topic}-value" });
  const encodeToHex = async (message: Message) => Buffer.from((await encode(message)).payload).toString("hex");
  const results = [];
  for (const [index, one] of cases.entries()) {
    const format = "schema" in one ? "avro" : "protobuf";
    const values = [];
    for (const value of written[index]!) {
      const decoded = await decode(new Message(Buffer.from(value.hex, "hex"), { topic: one.topic }));
      const label = `${format} seed ${one.seed}: ${decoded.text()} and ${value.json}`;
      expect(await encodeToHex(decoded), label).toBe(value.hex);
      const forwarded = await encodeToHex(new Message(decoded.text(), decoded.metadata));
      // fastavro pads a negative decimal at a byte boundary, such as -128, with one byte.
      if (!JSON.stringify(one).includes('"bytes","logicalType":"decimal"')) expect(forwarded, label).toBe(value.hex);
      if (value.type) expect(decoded.metadata.get("mqb.schema.type"), label).toBe(value.type);
      else expect(jsonEquals(parseJson(decoded.payload), parseJson(Buffer.from(value.json))), label).toBe(true);
      const encoded = await encodeToHex(new Message(value.json, decoded.metadata));
      values.push({ ...value, decoded: decoded.text(), encoded });
    }
    results.push({ ...one, values });
  }
  expect(await generatedPeer<number>("check", results)).toEqual(written.map(({ length }) => length));
});

it("treats an unknown schema id or subject as an environment fault", async () => {
  const payload = Buffer.from("007fffffff00", "hex");
  await expect((await converter({ url, mode: "decode" }))(payload)).rejects.toMatchObject({ code: "MQB_NOT_FOUND" });
  await expect((await converter({ url, mode: "decode", on_unknown_schema: "reject" }))(payload)).rejects.toThrow(
    /^permanent/,
  );
  await expect((await converter({ url, subject: randomUUID() }))("{}")).rejects.toMatchObject({
    code: "MQB_NOT_FOUND",
  });
});
