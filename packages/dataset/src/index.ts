/** The code that the `file` and `object_store` endpoints share. They differ only in their `Bucket`. */

export type { Bucket, ObjectInfo } from "./bucket.ts";
