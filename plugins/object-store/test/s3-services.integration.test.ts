/** What Amazon S3 and Cloudflare R2 do, and MinIO does not. */
import { hash } from "node:crypto";
import { describe, expect, it, onTestFinished } from "vitest";
import { minio, rows, setUp } from "./helpers.ts";
import { losingFirst, serviceProxy } from "./service-proxy.ts";

const { s3, endpoint: emulator, fresh } = minio("MQB_TEST_MINIO_URL");
const s3Error = (code: string, message: string): string =>
  `<Error><Code>${code}</Code><Message>${message}</Message></Error>`;

async function ownBucket() {
  const { bucket, cleanup } = await fresh();
  onTestFinished(cleanup);
  return { bucket, config: { url: `s3://${bucket}/p`, endpoint: emulator, format: "raw" }, ...(await setUp()) };
}

describe("a bucket with Object Lock", () => {
  it.each([
    ["an object per batch", { name_by: "write_time" }],
    ["parts", { name_by: "source_position" }],
    ["rolling files", { name_by: "auto", roll_bytes: 1_000_000 }],
    ["a single object", { name_by: "auto", single_object: "replace" }],
  ])("accepts %s", async (_name, options) => {
    const { config, write, read } = await ownBucket();
    const endpoint = await serviceProxy(emulator, ({ method, headers }, body) => {
      if (method !== "PUT" || headers["content-md5"] === hash("md5", body, "base64")) return undefined;
      return [400, s3Error("InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required")];
    });
    expect(await write(rows(3), { ...config, ...options, endpoint })).toMatchObject({ outcome: "completed" });
    expect((await read(config)).lines).toEqual(rows(3));
  });
});

it("resumes from a checkpoint in a store that allows one write per second to an object", async () => {
  const { bucket, config, write, read } = await ownBucket();
  await write(rows(3), config);
  const writtenAt = new Map<string | undefined, number>();
  const endpoint = await serviceProxy(emulator, ({ method, url }) => {
    if (method !== "PUT") return undefined;
    if (performance.now() < (writtenAt.get(url) ?? -Infinity) + 1000) return [429, s3Error("TooManyRequests", "")];
    return void writtenAt.set(url, performance.now());
  });
  const resuming = { ...config, cursor_id: "c", checkpoint_store: `s3://${bucket}/state?endpoint=${endpoint}` };
  expect(await read(resuming)).toMatchObject({ outcome: "completed", lines: rows(3) });
  const direct = `s3://${bucket}/state?endpoint=${emulator}`;
  const second = await read({ ...resuming, checkpoint_store: direct });
  expect(second, String(second.error)).toMatchObject({ outcome: "completed", lines: [] });
});

it("reads a checkpoint again if it is replaced between two requests", async () => {
  const { bucket, bridge } = await ownBucket();
  let downloads = 0;
  const endpoint = await serviceProxy(emulator, async ({ method }) => {
    if (method !== "GET" || downloads++ > 0) return undefined;
    const { Contents } = await s3.listObjectsV2({ Bucket: bucket });
    await s3.putObject({ Bucket: bucket, Key: Contents![0]!.Key!, Body: "second" });
    return undefined;
  });
  const store = await bridge.openStore(`s3://${bucket}/state?endpoint=${endpoint}`, {
    purpose: "checkpoint",
    namespace: "n",
  });
  onTestFinished(() => store.close());

  await store.putMany([{ key: "k", value: Buffer.from("first"), expectedVersion: null }]);
  const [entry] = await store.getMany(["k"]);
  expect(Buffer.from(entry!.value).toString()).toBe("second");
});

it("keeps a single object if the response to its replacement is lost", async () => {
  const { bucket, config, write, read } = await ownBucket();
  await s3.putObject({ Bucket: bucket, Key: "p", Body: "old\n" });
  const judge = losingFirst(({ method, url }) => method === "POST" && url!.includes("uploadId"));
  const endpoint = await serviceProxy(emulator, judge);
  await write(rows(3), { ...config, name_by: "auto", single_object: "replace", endpoint });
  expect([judge.count, (await read(config)).lines]).toEqual([2, rows(3)]);
});
