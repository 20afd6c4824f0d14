import type { Readable } from "node:stream";
import { type Bucket, type BucketOptions, IDLE_TIMEOUT_MS, type ObjectInfo, openLocal } from "@mqb/dataset";
import { errors, onAbort } from "@mqb/sdk";
import { openAzure } from "./buckets/azure.ts";
import { openGcs } from "./buckets/gcs.ts";
import { openS3 } from "./buckets/s3.ts";
import type { Location } from "./location.ts";

export interface Client {
  readonly bucket: Bucket;
  readonly location: Location;
}

/** Attempts of a download that may fail in a row without receiving a byte. */
const MAX_ATTEMPTS = 3;

export async function connect(location: Location, options: BucketOptions, signal?: AbortSignal): Promise<Client> {
  const open = { s3: openS3, gs: openGcs, az: openAzure, local: async () => openLocal(options) }[location.provider];
  return { bucket: await open(location, options, signal), location };
}

/**
 * Returns exactly the bytes from `start` to `end`, exclusive. An interrupted response is continued with another request
 * for the same version of the object.
 * @throws A `connection` error that names the object.
 */
export async function download(
  { bucket, location }: Client,
  object: ObjectInfo,
  start: number,
  end: number,
  signal?: AbortSignal,
): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(end - start);
  let filled = 0;
  for (let attempts = 1; filled < bytes.length; attempts++) {
    const before = filled;
    let body: Readable | undefined;
    let timer: NodeJS.Timeout | undefined;
    const removeListener = onAbort(signal, () => body?.destroy(new Error("the download was aborted")));
    try {
      signal?.throwIfAborted();
      body = await bucket.read(object, start + filled, end, signal);
      timer = setTimeout(() => body!.destroy(new Error("the server stopped sending")), IDLE_TIMEOUT_MS);
      for await (const chunk of body as AsyncIterable<Buffer>) {
        timer.refresh();
        if (filled + chunk.length > bytes.length) {
          filled = before;
          throw new Error("the server ignored the requested range");
        }
        filled += chunk.copy(bytes, filled);
      }
      if (filled < bytes.length) throw new Error(`the response ended ${bytes.length - filled} bytes early`);
    } catch (cause) {
      if (filled > before) attempts = 0;
      // The clients already retry a failed request.
      if (!body || attempts >= MAX_ATTEMPTS) {
        const reason = `the download failed after byte ${start + filled}`;
        throw errors.UNAVAILABLE({ target: location.root + object.key, reason }, { cause });
      }
    } finally {
      clearTimeout(timer);
      removeListener();
    }
  }
  return bytes;
}
