import { formatOf, isEnvelope } from "@mqb/formats";
import { findMqbError, isTemplate, type RetainedLog } from "@mqb/sdk";
import { type FileConfig, writesParts } from "./config.ts";
import { isStdout } from "./sink/stream-publisher.ts";

/** The largest `max_message_bytes`: the sink has no limit, and an envelope is larger than its payload. */
const MAX_RECORD_BYTES = 1024 * 1024 * 1024;

export function retainedLog(config: FileConfig, suffix: string): RetainedLog | string {
  const { path, format, delimiter, compression, encryption } = config;
  if (isStdout(path) || path.startsWith("/dev/")) return "a stream cannot be read again";
  if (isTemplate(path) || writesParts(config)) return "it writes more than one file";
  if (format === "parquet" || !isEnvelope(formatOf(format))) return `format: ${format} does not store ids and metadata`;
  const options = { path: path + suffix, format, delimiter, compression, encryption };
  return {
    input: { ...options, max_message_bytes: MAX_RECORD_BYTES },
    output: { ...options, fsync: "batch" },
    isMissing: (error) =>
      findMqbError(error, ({ cause }) => (cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT") !== undefined,
  };
}
