// node bench/large-object.mjs [MIB]
// Copies one large object from MinIO to a file, verifies the copy and reports the peak memory of the command.
import { spawn } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import s3, { client } from "./brokers/object-store.mjs";
import { CLI } from "./paths.mjs";

const LIMIT_MIB = 200;
const PART_MIB = 32;
const LINE_BYTES = 256;
const parts = Math.ceil(Number(process.argv[2] ?? 2048) / PART_MIB);
const object = { Bucket: `large-${randomUUID()}`, Key: "rows/all.jsonl" };
const folder = fs.mkdtempSync(join(tmpdir(), "mqb-large-object-"));

async function upload() {
  const hash = createHash("sha1");
  const { UploadId } = await client.createMultipartUpload(object);
  const Parts = [];
  for (let PartNumber = 1; PartNumber <= parts; PartNumber++) {
    const line = `${`{"part":${PartNumber},"text":"`.padEnd(LINE_BYTES - 3, "x")}"}\n`;
    const Body = Buffer.alloc(PART_MIB * 1024 ** 2, line);
    hash.update(Body);
    Parts.push({ PartNumber, ETag: (await client.uploadPart({ ...object, UploadId, PartNumber, Body })).ETag });
  }
  await client.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } });
  return hash.digest("hex");
}

await s3.create(object.Bucket);
try {
  const expected = await upload();
  const [target, peak, hook] = ["copy.jsonl", "peak", "hook.cjs"].map((name) => join(folder, name));
  // VmHWM, unlike ru_maxrss, does not include the memory of the parent at the time of the fork.
  const report = `const fs = require("fs"); process.on("exit", () => fs.writeFileSync(${JSON.stringify(peak)}, fs.readFileSync("/proc/self/status")));`;
  fs.writeFileSync(hook, report);
  const env = { ...process.env, MQB_PLUGIN_DIR: fileURLToPath(new URL("../plugins", import.meta.url)) };
  const args = ["--require", hook, CLI, "copy", `s3://${object.Bucket}/${object.Key}?format=raw`, target, "--drain"];
  const [code] = await once(spawn(process.execPath, args, { env, stdio: "inherit" }), "exit");
  const hash = createHash("sha1");
  for await (const chunk of fs.createReadStream(target, { highWaterMark: 1024 ** 2 })) hash.update(chunk);
  const isEqual = hash.digest("hex") === expected;
  const peakMib = Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(peak, "utf8"))[1]) / 1024;
  console.log(
    `${parts * PART_MIB} MiB, the copy ${isEqual ? "is equal" : "DIFFERS"}, peak RSS ${peakMib.toFixed(0)} MiB`,
  );
  process.exitCode = code === 0 && isEqual && peakMib < LIMIT_MIB ? 0 : 1;
} finally {
  fs.rmSync(folder, { recursive: true });
  await s3.remove(object.Bucket);
}
