import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";

const {
  origin: endpoint,
  username,
  password,
} = new URL(process.env.MQB_TEST_MINIO_URL ?? "http://mqb:test-password@127.0.0.1:29000");
// Inherited by mqb and mq-bridge.
Object.assign(process.env, {
  AWS_ENDPOINT_URL: endpoint,
  AWS_ACCESS_KEY_ID: username,
  AWS_SECRET_ACCESS_KEY: password,
  AWS_REGION: "us-east-1",
  AWS_ALLOW_HTTP: "true",
});
const { S3 } = createRequire(new URL("../../plugins/object-store/package.json", import.meta.url))("@aws-sdk/client-s3");
const NEWLINE = Buffer.from("\n");

export const client = new S3({ forcePathStyle: true, requestChecksumCalculation: "WHEN_REQUIRED" });
const bucketOf = (name) => name.toLowerCase().replace(/[^a-z0-9]/g, "-");

async function* keys(Bucket) {
  for (let page = { IsTruncated: true }; page.IsTruncated; ) {
    page = await client.listObjectsV2({ Bucket, ContinuationToken: page.NextContinuationToken });
    for (const { Key } of page.Contents ?? []) yield Key;
  }
}

/** Yields the bytes of each object, in key order. mqb's markers are skipped. */
export async function* objects(name) {
  const Bucket = bucketOf(name);
  for await (const Key of keys(Bucket)) {
    if (Key.includes("_mqb/")) continue;
    const bytes = Buffer.concat(await (await client.getObject({ Bucket, Key })).Body.toArray());
    if (bytes.length > 0) yield bytes;
  }
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 550_000,
  async create(name) {
    await client.createBucket({ Bucket: bucketOf(name) });
    const common = { url: `s3://${bucketOf(name)}/rows`, format: "raw" };
    return { input: { object_store: common }, output: { object_store: { ...common, name_by: "write_time" } } };
  },
  async remove(name) {
    const Bucket = bucketOf(name);
    for await (const Key of keys(Bucket)) await client.deleteObject({ Bucket, Key });
    await client.deleteBucket({ Bucket });
  },
  async write(name, batches) {
    for (const batch of batches) {
      const Body = Buffer.concat(batch.flatMap((payload) => [payload, NEWLINE]));
      const Key = `rows/${Date.now()}-${randomUUID()}.bin`;
      await client.putObject({ Bucket: bucketOf(name), Key, Body, IfNoneMatch: "*" });
    }
  },
  async read(name, store) {
    for await (const bytes of objects(name)) {
      const payloads = [];
      for (let start = 0, end; (end = bytes.indexOf(10, start)) >= 0; start = end + 1)
        payloads.push(bytes.subarray(start, end));
      store(payloads);
    }
    await new Promise(() => setInterval(() => {}, 1000));
  },
};
