import { type Bucket, type BucketOptions, openLocal } from "@mqb/dataset";
import { openAzure } from "./buckets/azure.ts";
import { openGcs } from "./buckets/gcs.ts";
import { openS3 } from "./buckets/s3.ts";
import type { Location } from "./location.ts";

export interface Client {
  readonly bucket: Bucket;
  readonly location: Location;
}

export async function connect(location: Location, options: BucketOptions, signal?: AbortSignal): Promise<Client> {
  const open = { s3: openS3, gs: openGcs, az: openAzure, local: async () => openLocal(options) }[location.provider];
  return { bucket: await open(location, options, signal), location };
}
