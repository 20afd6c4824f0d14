import { randomUUID } from "node:crypto";
import { pipeline } from "node:stream/promises";
import type { File, Bucket as GcsBucket, GetFilesOptions } from "@google-cloud/storage";
import {
  ABANDONED_MS,
  type Bucket,
  type BucketOptions,
  type Content,
  ignoring,
  type ObjectInfo,
  STATE_FOLDER,
  type Staging,
} from "@mqb/dataset";
import { readDateTime } from "@mqb/sdk/tables";
import { loadPeer } from "../errors.ts";
import type { Location } from "../location.ts";

const MAX_SIMPLE_UPLOAD_BYTES = 8 * 1024 * 1024;

/** Connects with Application Default Credentials, or with the service account variables of mq-bridge. */
export async function openGcs(location: Location, { endpoint }: BucketOptions): Promise<Bucket> {
  const { Storage } = await loadPeer("@google-cloud/storage@8", import("@google-cloud/storage"));
  const { env } = process;
  const keyFilename = env["GOOGLE_SERVICE_ACCOUNT"] || env["GOOGLE_SERVICE_ACCOUNT_PATH"];
  const key = env["GOOGLE_SERVICE_ACCOUNT_KEY"];
  const bucket = new Storage({
    // Credentials are not sent over plain HTTP, which emulators use.
    ...(endpoint && { apiEndpoint: endpoint, useAuthWithCustomEndpoint: endpoint.startsWith("https:") }),
    ...(endpoint?.startsWith("http:") && { projectId: "emulator" }),
    ...(keyFilename && { keyFilename }),
    ...(key && { credentials: parseKey(key) }),
    retryOptions: { maxRetries: 2 },
  }).bucket(location.bucket);
  await bucket.getMetadata().catch(ignoring(403));
  return {
    async *list(prefix, after) {
      let query: GetFilesOptions | undefined = { prefix, ...(after && { startOffset: after }) };
      while (query) {
        // `next` lacks `autoPaginate`. Without it, the client loads all pages and returns the same query as the next one.
        const [files, next]: [File[], unknown, unknown] = await bucket.getFiles({ ...query, autoPaginate: false });
        yield* files.map(infoOf);
        query = next as GetFilesOptions | undefined;
      }
    },
    async stat(key) {
      const file = bucket.file(key);
      return (await file.getMetadata().catch(ignoring(404))) && infoOf(file);
    },
    read: async ({ key, version }, start, end) =>
      bucket.file(key, { generation: version }).createReadStream({ start, end: end - 1, decompress: false }),
    async write(key, bytes, ifVersion) {
      const file = bucket.file(key);
      const condition = ifVersion === undefined ? {} : { preconditionOpts: { ifGenerationMatch: ifVersion ?? 0 } };
      const saving = file.save(bytes, { resumable: false, validation: "md5", ...condition });
      return await saving.then(() => infoOf(file).version, ignoring(412));
    },
    delete: async (key) => void (await bucket.file(key).delete({ ignoreNotFound: true })),
    staging: (root) => gcsStaging(bucket, `${root}${STATE_FOLDER}staged/`),
  };
}

/** A token is the name of an object in `folder`, which the server copies. */
function gcsStaging(bucket: GcsBucket, folder: string): Staging {
  const put = async (key: string, content: Content, signal: AbortSignal, onlyCreate = false): Promise<void> => {
    const resumable = content.size > MAX_SIMPLE_UPLOAD_BYTES;
    const condition = onlyCreate ? { preconditionOpts: { ifGenerationMatch: 0 } } : {};
    const upload = bucket.file(key).createWriteStream({ resumable, validation: "md5", ...condition });
    // The stream keeps a part longer than it is valid.
    const copies = async function* (): AsyncGenerator<Buffer> {
      for await (const part of content.parts()) yield Buffer.from(part);
    };
    await pipeline(copies, upload, { signal });
  };
  const staged = (token: string): File => bucket.file(folder + encodeURIComponent(token));
  const remove = async (file: File): Promise<void> => void (await file.delete({ ignoreNotFound: true }));
  return {
    put,
    async stage(_key, content, signal) {
      const token = randomUUID();
      await put(folder + token, content, signal);
      return token;
    },
    async publish(key, token) {
      const copying = staged(token).copy(bucket.file(key), { preconditionOpts: { ifGenerationMatch: 0 } });
      if (!(await copying.then(() => true, ignoring(404, 412)))) return false;
      await remove(staged(token));
      return true;
    },
    discard: (_key, token) => remove(staged(token)),
    async sweep(now) {
      const [files] = await bucket.getFiles({ prefix: folder });
      for (const file of files) if (infoOf(file).modifiedMs < now - ABANDONED_MS) await remove(file);
    },
  };
}

function infoOf({ name, metadata }: File): ObjectInfo {
  // `updated` also changes with the object's metadata.
  const modifiedMs = readDateTime(metadata.timeCreated ?? metadata.updated ?? "")?.epochMilliseconds ?? Number.NaN;
  return { key: name, size: Number(metadata.size ?? 0), version: String(metadata.generation), modifiedMs };
}

function parseKey(text: string): object {
  try {
    return JSON.parse(text) as object;
  } catch {
    // The parser's message would quote the key.
    throw new Error("GOOGLE_SERVICE_ACCOUNT_KEY is not valid JSON");
  }
}
