/** The code that the `file` and `object_store` endpoints share. They differ only in their `Bucket`. */

export { type Bucket, type BucketOptions, compareKeys, IDLE_TIMEOUT_MS, type ObjectInfo } from "./bucket.ts";
export { openLocal } from "./local-bucket.ts";
export { ignoring, statusOf } from "./status.ts";
export { openParquetFormat, openSchema } from "./write/parquet-format.ts";
export { ParquetRows, parquetSchemaConfig } from "./write/parquet-rows.ts";
