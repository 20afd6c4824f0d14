import {
  extensionConfig,
  FILE_OPTION_HINTS,
  inferTypesConfig,
  parquetSchemaConfig,
  readFields,
  rollingFields,
} from "@mqb/dataset";
import { compressionConfig, csvConfig, delimiterConfig, encryptionConfig, formatConfig } from "@mqb/formats";
import { field, integer, milliseconds } from "@mqb/sdk";
import * as z from "zod";

const input = (description: string) => ({ description, "x-mqb-side": "input" as const });
const output = (description: string) => ({ description, "x-mqb-side": "output" as const });

const options = z.strictObject({
  url: z
    .string()
    .min(1)
    .meta({
      description:
        "The bucket and prefix (`s3://`, `gs://`, `az://`, `abfss://`) or a local directory. An input may also name one object or a glob pattern. The prefix of an output may be a template.",
      examples: ["s3://lake/orders", "file:///var/lib/orders"],
      "x-mqb-template": "required",
    }),
  endpoint: z
    .url({ protocol: /^https?$/ })
    .nullish()
    .meta({
      description: "The URL of a compatible server, such as MinIO. Default: from the environment, else the provider's.",
    }),
  region: z.string().min(1).nullish().meta({
    description: "The S3 region. Default: from the environment or the AWS profile, else `us-east-1`.",
  }),
  format: formatConfig,
  csv: csvConfig.nullish(),
  schema: parquetSchemaConfig,
  delimiter: delimiterConfig,
  compression: compressionConfig.meta({
    description: "The codec of each object. With `format: parquet`, the codec of the columns.",
  }),
  encryption: encryptionConfig.nullish().meta({ description: "Encrypts each object before it is uploaded." }),
  checkpoint_store: z
    .string()
    .min(1)
    .nullish()
    .meta({ ...input("The URL of the store for the position. It must be outside `url`."), "x-mqb-store": true }),
  cursor_id: z.string().min(1).nullish().meta(input("The name of the position in `checkpoint_store`.")),
  polling_interval_ms: field(milliseconds(1), 1000, input("The delay between listings when there is no new object.")),
  late_window_ms: field(
    integer(1000),
    3_600_000,
    input(
      "An object is still found if it appears this long after its modification time, which on S3 is the start of its upload. The position grows by 16 bytes per object in this window.",
    ),
  ),
  ...readFields,
  max_object_bytes: integer(1)
    .nullish()
    .meta(input("A larger object fails the route, as does one that decompresses to more than 20 times this size.")),
  max_message_bytes: field(integer(1, 1024 ** 3), 64 * 1024 ** 2, input("The longest record, except in Parquet.")),
  on_decode_error: field(
    z.enum(["fail", "skip"]),
    "fail",
    input("Whether a corrupt object fails the route, or the rest of it is skipped, logged and counted."),
  ),
  name_by: field(
    z.enum(["auto", "write_time", "source_position"]),
    "auto",
    output(
      "Without a rolling option, `source_position` writes one object per run of positions, named after it, and `write_time` one per batch. `auto` is `source_position` for an input with positions, except for CSV or if a middleware removes messages; for a file input, it rolls. Rolling files skip replayed records if their positions can be stored, except with `write_time`.",
    ),
  ),
  single_object: z
    .enum(["create", "replace"])
    .nullish()
    .meta(
      output(
        "Writes a drain as the one object that `url` names, which appears when the input has ended. `create` fails if it exists.",
      ),
    ),
  single_line_json: z.boolean().nullish().meta({
    description:
      "With `format: raw`, the objects are JSON Lines. A target writes each JSON payload on one line, and rejects any other payload that is empty or contains the delimiter. A source stops if an object is not UTF-8, or starts with JSON that spans several lines. Default: true for the extension `jsonl`, unless a source has a `format`.",
  }),
  infer_types: inferTypesConfig,
  idempotency: z
    .boolean()
    .nullish()
    .meta({
      ...output("Replaced by `name_by`: `true` is `source_position`, `false` is `write_time`."),
      deprecated: true,
    }),
  date_partition: z
    .boolean()
    .nullish()
    .meta({
      ...output(
        "Puts objects under the UTC date of `partition_time` or of the write. Off by default with a partition option, and for the rolling files of an input with positions.",
      ),
      default: true,
    }),
  date_partition_style: field(
    z.enum(["nested", "hive"]),
    "nested",
    output("`nested` is `YYYY/MM/DD/`, and `hive` is `year=YYYY/month=MM/day=DD/`."),
  ),
  ...rollingFields,
  extension: extensionConfig,
  fsync: field(
    z.enum(["periodic", "batch", "off"]),
    "periodic",
    output("Local directories: unless `off`, each object is synced to disk before its messages are acknowledged."),
  ),
  fsync_interval_ms: milliseconds(1)
    .nullish()
    .meta(output("Accepted for mq-bridge configurations. Objects are synced immediately, which meets any interval.")),
});

export const schema = options.meta({
  "x-mqb-examples": [
    { url: "s3://lake/orders/", format: "parquet" },
    { url: "gs://lake/orders/", format: "parquet" },
    { url: "az://lake/orders/", format: "parquet" },
  ],
  "x-mqb-groups": {
    common: "url format compression partition_by partition_time",
    connection: "endpoint",
    CSV: "csv",
    "source with a cursor": "cursor_id checkpoint_store polling_interval_ms late_window_ms",
    "rolling files": "partition_granularity extension roll_rows roll_bytes roll_interval_ms max_open_files",
    encryption: "encryption",
  },
  "x-mqb-option-hints": {
    ...FILE_OPTION_HINTS,
    "access_key secret_key access_key_id secret_access_key aws_access_key_id aws_secret_access_key profile":
      "credentials come from the environment, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    "bucket prefix": "write it in the URL, as in s3://BUCKET/PREFIX/",
  },
});

/** The `object_store` options as a user writes them. */
export type ObjectStoreConfig = z.input<typeof schema>;
export type Config = z.output<typeof schema>;
