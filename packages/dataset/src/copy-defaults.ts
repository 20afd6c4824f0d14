/** The options in which the files of a copy or a short route differ from those of mq-bridge. */
import type { RawConfig } from "@mqb/sdk/commands";

/** Parquet gets typed columns, and CSV tells null from the empty string. */
export function withTypedValues(config: RawConfig): RawConfig {
  const { format, csv } = config;
  if (format === "parquet") return { ...config, infer_types: config["infer_types"] ?? true };
  return format === "csv" ? { ...config, csv: { null: "", ...(csv as RawConfig | undefined) } } : config;
}

/** Turns `name=value` folders into fields. Even `a.parquet` may be a folder, as Spark writes it. */
export function withPartitionFields(config: RawConfig): RawConfig {
  return { ...config, hive_partitioning: config["hive_partitioning"] ?? true };
}
