import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { checkpointKey, describeError } from "@mqb/sdk";
import standard from "@mqb/standard";
import { type EnvironmentFault, fakeContext, testConnector, testStateStore } from "@mqb/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import plugin from "../src/index.ts";
import { minio, rows, setUp, sides } from "./helpers.ts";
import { testReading } from "./reading-suite.ts";
import { testStaging } from "./staging-suite.ts";

const { s3, endpoint, server, keys, remove, fresh } = minio("MQB_TEST_MINIO_URL");

const missingBucket = (side: "input" | "output"): EnvironmentFault<Awaited<ReturnType<typeof fresh>>> => ({
  name: "bucket deleted",
  side,
  inject: ({ bucket }) => remove(bucket).then(() => () => s3.createBucket({ Bucket: bucket })),
});

testConnector(
  { describe, it },
  {
    plugin,
    plugins: [standard],
    endpoint: "object_store",
    config: sides({ url: "s3://bucket/p" }),
    fixture: {
      fresh,
      server,
      reportsBacklog: "bytes",
      environmentFaults: [missingBucket("output"), missingBucket("input")],
      invalidConfigs: [
        { name: "another scheme", side: "output", config: { url: "ftp://host/p" } },
        { name: "credentials in the URL", side: "output", config: { url: "s3://key:secret@bucket/p" } },
        { name: "a template", side: "input", config: { url: "s3://bucket/${metadata:a}" } },
      ],
    },
  },
);

// The store holds only checkpoints, so the scenarios about expiry and many keys do not apply.
testStateStore(
  { describe, it: (name, options, body) => name.includes("silent connection") && it(name, options, body) },
  {
    plugin,
    scheme: "s3",
    server,
    async fresh() {
      const { bucket, cleanup } = await fresh();
      const via = ({ host, port }: typeof server) => `s3://${bucket}/state/?endpoint=http://${host}:${port}`;
      return { url: via(server), via, cleanup };
    },
  },
);

testStaging("S3", async () => {
  const { output, cleanup } = await fresh();
  onTestFinished(cleanup);
  return output;
});

async function ownBucket() {
  const { bucket, cleanup } = await fresh();
  onTestFinished(cleanup);
  const put = (Key: string, Body: string | Buffer) => s3.putObject({ Bucket: bucket, Key, Body });
  const get = async (Key: string) => (await s3.getObject({ Bucket: bucket, Key })).Body!.transformToString();
  return { bucket, put, get, config: { url: `s3://${bucket}/in`, endpoint, format: "raw" }, ...(await setUp()) };
}

testReading("S3", async () => {
  const { bucket: Bucket, cleanup } = await fresh();
  onTestFinished(cleanup);
  const put = (path: string, Body: Buffer) => s3.putObject({ Bucket, Key: `p/${path}`, Body });
  return { uri: `s3://${Bucket}/p/`, options: { endpoint }, put };
});

/** An HTTP proxy that ends each download after `allowed()` bytes as if it were complete. */
async function truncatingProxy(allowed: () => number): Promise<string> {
  const proxy = createServer((incoming, outgoing) => {
    const { method, url: path, headers } = incoming;
    const upstream = request({ ...server, method, path, headers }, (response) => {
      const { "content-length": _length, ...rest } = response.headers;
      outgoing.writeHead(response.statusCode!, headers.range ? rest : response.headers);
      void response
        .toArray()
        .then((body) => outgoing.end(Buffer.concat(body).subarray(0, headers.range ? allowed() : undefined)));
    });
    incoming.pipe(upstream);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

describe("objects of other clients", () => {
  it("are read in byte order, with any characters in their keys, and not from a sibling prefix", async () => {
    const { put, read, config } = await ownBucket();
    const names = ["50%.jsonl", "a+b.jsonl", "a.jsonl", "a/2.jsonl", "dt=2026-01-01/x y.jsonl", "ü/#1?.jsonl"];
    for (const name of names) await put(`in/${name}`, `${name}\n`);
    await Promise.all([put("inx/no.jsonl", "no\n"), put("in/empty", "")]);
    expect((await read(config)).lines).toEqual(names);
    expect((await read({ ...config, url: `${config.url}/a.jsonl` })).lines).toEqual(["a.jsonl"]);
  });

  it("are found if their multipart upload began before the last run", async () => {
    const { bucket: Bucket, put, read, config } = await ownBucket();
    const resuming = { ...config, cursor_id: "c", checkpoint_store: "cp.json" };
    const upload = { Bucket, Key: "in/a" };
    const { UploadId } = await s3.createMultipartUpload(upload);
    const { ETag } = await s3.uploadPart({ ...upload, UploadId, PartNumber: 1, Body: "slow\n" });
    await put("in/b", "fast\n");
    expect((await read(resuming)).lines).toEqual(["fast"]);
    await s3.completeMultipartUpload({ ...upload, UploadId, MultipartUpload: { Parts: [{ ETag, PartNumber: 1 }] } });
    expect((await read(resuming)).lines).toEqual(["slow"]);
  });

  it("are continued after a truncated download", async () => {
    const { put, read, config } = await ownBucket();
    const lines = rows(5000).map((row) => row.padEnd(1000));
    await put("in/a", `${lines.join("\n")}\n`);
    const result = await read({ ...config, endpoint: await truncatingProxy(() => 700_001) });
    expect(result.lines.join() === lines.join()).toBe(true);
  });

  it("are named in the error if a download stays truncated", async () => {
    const { bucket, bridge, put, config } = await ownBucket();
    await put("in/a", "1\n2\n3\n");
    const allowed = [4];
    const consumer = await bridge.openConsumer({
      object_store: { ...config, endpoint: await truncatingProxy(() => allowed.pop() ?? 0) },
    });
    onTestFinished(() => consumer.close());
    await expect(consumer.receive(10, new AbortController().signal)).rejects.toMatchObject({
      kind: "connection",
      message: expect.stringContaining(
        `s3://${bucket}/in/a is unavailable: the download failed after byte 4`,
      ) as string,
    });
  });
});

it("reads a large Parquet object with range requests", async () => {
  const { write, read, config } = await ownBucket();
  const lines = Array.from({ length: 30 }, () => `{"text":"${randomBytes(50_000).toString("hex")}"}`);
  await write(lines, { ...config, format: "parquet" });
  expect((await read({ ...config, format: "parquet" })).lines.join() === lines.join()).toBe(true);
});

it("writes parts once, in a form that another client reads", async () => {
  const { bucket, write, get, config } = await ownBucket();
  await write(rows(3), config);
  await write(rows(5), config, { batch_size: 2 });
  expect((await Promise.all((await keys(bucket)).map(get))).join("")).toBe(`${rows(5).join("\n")}\n`);
});

it("stores checkpoints like mq-bridge (vector 754), with conditional writes", async () => {
  const { bucket, bridge, get } = await ownBucket();
  const url = `s3://${bucket}/cps/?endpoint=${endpoint}`;
  const store = await bridge.openStore(url, { purpose: "checkpoint", namespace: "orders" });
  onTestFinished(() => store.close());
  const key = checkpointKey("orders", "c1");
  const create = (value: string) => store.putMany([{ key, value: Buffer.from(value), expectedVersion: null }]);
  expect(await create("int:7")).toMatchObject([{ type: "written" }]);
  expect(await create("int:8")).toMatchObject([{ type: "conflict", current: { value: Buffer.from("int:7") } }]);
  expect(await get("cps/orders_c1_dff5e7f5df75657c")).toBe("int:7");
  await store.deleteMany([key]);
  expect(await store.getMany([key])).toEqual([undefined]);
  await expect(bridge.openStore(url, { purpose: "dedup", namespace: "r" })).rejects.toThrow("only checkpoints");
});

it("reports a wrong secret as an authentication failure, also in the probe, without revealing it", async () => {
  const { bridge, config, log, dir } = await ownBucket();
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "wrong-secret");
  const error = await bridge.openConsumer({ object_store: config }).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: "MQB_AUTH_FAILED", kind: "connection" });
  expect(describeError(error)).not.toContain("wrong-secret");
  const { definition, config: checked } = bridge.check("r", { input: { object_store: config } }).plan!.input;
  const context = fakeContext({ log, baseDir: dir.path });
  expect(await definition.commands!.probe!(checked, context)).toContainEqual(
    expect.objectContaining({ check: "credentials", ok: false }),
  );
});
