import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, it } from "vitest";
import { converter, PEER_CASES } from "./support.ts";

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
