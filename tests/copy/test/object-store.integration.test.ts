import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { S3 } from "@aws-sdk/client-s3";
import { expect, it, onTestFinished } from "vitest";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/object-store");

async function setUp() {
  const { origin, username: accessKeyId, password: secretAccessKey } = new URL(serverUrl("MINIO"));
  const credentials = { accessKeyId, secretAccessKey };
  const client = new S3({ endpoint: origin, region: "us-east-1", forcePathStyle: true, credentials });
  onTestFinished(() => client.destroy());
  const Bucket = `copy-${randomUUID()}`;
  await client.createBucket({ Bucket });
  const shell = await createShell({
    S3: `s3://${Bucket}`,
    AWS_ENDPOINT_URL: origin,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  });
  writeFileSync(shell.dir.file("orders.csv"), "id,customer\n1,Ada\n2,Grace\n3,Linus\n");
  const keys = async () => ((await client.listObjectsV2({ Bucket })).Contents ?? []).map(({ Key }) => Key);
  const text = async (Key: string) => (await client.getObject({ Bucket, Key })).Body!.transformToString();
  return { ...shell, keys, text };
}

it("writes the object that the URL names, or a folder of plain objects", async () => {
  const { dir, run, succeed, keys, text } = await setUp();
  const upload = command('mqb copy orders.csv "$S3/orders.parquet"');
  await succeed(upload);
  expect(await keys()).toEqual(["orders.parquet"]);
  expect(await run(upload)).toMatchObject({ code: 1, stderr: expect.stringContaining("--overwrite") });
  writeFileSync(dir.file("orders.csv"), "id,customer\n4,Ada\n5,Edsger\n6,Barbara\n");
  await succeed(command("--overwrite"));
  expect(
    (await succeed('mqb copy "$S3/orders.parquet" - --last 2')).lines.map((line) => JSON.parse(line).customer),
  ).toEqual(["Edsger", "Barbara"]);

  await succeed(command('orders.csv "$S3/archive/'));
  const [key, ...others] = await keys();
  expect([key, others]).toEqual([expect.stringMatching(/^archive\/[^/]+\.jsonl$/), ["orders.parquet"]]);
  expect(await text(key!)).toMatch(/^\{"id":"4","customer":"Ada"\}\n/);
  await succeed(command("archive.csv"));
  expect(readFileSync(dir.file("archive.csv"), "utf8")).toBe(readFileSync(dir.file("orders.csv"), "utf8"));
});

it("keeps the previous object if the copy fails, and writes an empty array for no rows", async () => {
  const { dir, run, succeed, text } = await setUp();
  await succeed(`mqb copy orders.csv "$S3/a/orders.json" --filter 'id == "0"'`);
  expect(JSON.parse(await text("a/orders.json"))).toEqual([]);
  writeFileSync(dir.file("broken.csv"), "id,customer\n1,Ada\n2,Grace,extra\n");
  expect((await run('mqb copy broken.csv "$S3/a/orders.json" --overwrite')).code).toBe(1);
  expect(JSON.parse(await text("a/orders.json"))).toEqual([]);
});

it("does not read a target folder that is inside the source folder", async () => {
  const { succeed, keys } = await setUp();
  await succeed('mqb copy orders.csv "$S3/in/orders.csv"');
  const copy = 'mqb copy "$S3/in/" "$S3/in/out/?format=csv"';
  await succeed(copy);
  expect((await succeed(copy)).stdout).toContain("copied 3 rows");
  expect(await keys()).toContain("in/orders.csv");
});

it("reports a misspelled field, and that a second copy into a folder appends", async () => {
  const { run, succeed, keys } = await setUp();
  const misspelled = await run('mqb copy orders.csv "$S3/lake/?format=parquet&partition_time=day"');
  expect([misspelled.code, misspelled.stderr, await keys()]).toEqual([1, expect.stringContaining('names "day"'), []]);

  for (const folder of ["lake2/?format=csv&name_by=write_time", "lake/?format=parquet&partition_by=customer"]) {
    const copy = `mqb copy orders.csv "$S3/${folder}"`;
    expect((await succeed(copy)).stderr).not.toContain("appends");
    expect((await succeed(copy)).stderr).toContain("already has files, and the copy appends");
    expect((await run(`${copy} --overwrite`)).stderr).toContain("delete all of it, including _mqb/");
  }
});
