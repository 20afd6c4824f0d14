import { randomUUID } from "node:crypto";
import { S3 } from "@aws-sdk/client-s3";
import { createBridge, createRegistry } from "@mqb/core";
import encryption from "@mqb/encryption";
import file from "@mqb/file";
import standard from "@mqb/standard";
import { type Address, recordingLogger, TempDir } from "@mqb/testkit";
import { onTestFinished } from "vitest";
import plugin from "../src/index.ts";

export const uniqueName = (): string => `mqb-${randomUUID()}`;

export function requiredEnv(name: string): string {
  const value = process.env[name];
  if (value === undefined) throw new Error(`${name} is not set; start the server with scripts/services`);
  return value;
}

/** Sets the credentials of a MinIO server in the environment, and connects a client of the tests. */
export function minio(variable: string) {
  const { origin: endpoint, hostname, port, username, password } = new URL(requiredEnv(variable));
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: username, AWS_SECRET_ACCESS_KEY: password });
  const s3 = new S3({ endpoint, region: "us-east-1", forcePathStyle: true });
  const keys = async (Bucket: string) => (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key!) ?? [];
  const remove = async (Bucket: string) => {
    for (const Key of await keys(Bucket)) await s3.deleteObject({ Bucket, Key });
    await s3.deleteBucket({ Bucket });
  };
  const server = { host: hostname, port: Number(port) };
  const fresh = async () => {
    const bucket = uniqueName();
    await s3.createBucket({ Bucket: bucket });
    const via = ({ host, port }: Address) => sides({ url: `s3://${bucket}/p`, endpoint: `http://${host}:${port}` });
    return { bucket, via, ...via(server), cleanup: () => remove(bucket) };
  };
  return { s3, endpoint, server, keys, remove, fresh };
}

/** The configurations of a conformance target. */
export function sides(common: { url: string; endpoint?: string }) {
  const position = { cursor_id: "c", checkpoint_store: "memory://positions", polling_interval_ms: 20 };
  return { input: { ...common, ...position }, output: { ...common, roll_interval_ms: 20 } };
}

/** A bridge whose relative paths are in a temporary directory. */
export async function setUp() {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const log = recordingLogger();
  const bridge = createBridge({
    registry: createRegistry([plugin, file, standard, encryption]),
    log,
    baseDir: dir.path,
  });
  const run = async (input: object, output: object, options: object = {}) => {
    const route = bridge.route(uniqueName(), {
      exit_on_empty: true,
      concurrency: 1,
      startup_timeout_ms: 60_000,
      input,
      output,
      ...options,
    });
    await route.start();
    return await route.done;
  };
  /** Copies lines from a file to an object store, by default under their source positions. */
  const write = async (lines: readonly string[], config: object, options: object = {}) => {
    await dir.write("input.txt", lines.map((line) => `${line}\n`).join(""));
    return await run(
      { file: { path: "input.txt", format: "raw" } },
      { object_store: { name_by: "source_position", ...config } },
      options,
    );
  };
  /** Drains an object store. */
  const read = async (config: object, options: object = {}) => {
    await dir.write("output.txt", "");
    const result = await run({ object_store: config }, { file: { path: "output.txt", format: "raw" } }, options);
    return { ...result, lines: (await dir.read("output.txt")).split("\n").slice(0, -1) };
  };
  return { dir, log, bridge, run, write, read };
}

export const rows = (count: number): string[] => Array.from({ length: count }, (_, n) => `{"n":"${n}"}`);
