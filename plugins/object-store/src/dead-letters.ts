import { datasetErrors } from "@mqb/dataset";
import { formatOf, isEnvelope } from "@mqb/formats";
import { codeOf, isTemplate } from "@mqb/sdk";
import type { RetainedLog } from "@mqb/sdk/commands";
import type { Config } from "./config.ts";

const WHOLE_BUCKET = /^(?!file:)\w+:\/\/[^/]*$/;

export function deadLetterStore(config: Config, suffix: string): RetainedLog | string {
  const { endpoint, region, format, delimiter, compression, encryption } = config;
  const folder = config.url.replace(/\/+$/, "");
  if (isTemplate(folder) || config.single_object != null) return "it does not write to one folder";
  if (WHOLE_BUCKET.test(folder)) return "its url has no prefix, so replays cannot be recorded next to it";
  if (format === "parquet" || !isEnvelope(formatOf(format))) return `format: ${format} does not store ids and metadata`;
  const input = { url: `${folder}${suffix}/`, endpoint, region, format, delimiter, compression, encryption };
  return {
    input,
    output: { ...input, name_by: "write_time", date_partition: false },
    isMissing: (error) => codeOf(error) === datasetErrors.NO_FILES.code,
  };
}
