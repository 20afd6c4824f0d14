import { defineEndpoint, definePlugin } from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { formatOf, isEnvelope } from "@mqb/formats";
import { checkFile } from "./check.ts";
import { deletes, type FileConfig, type FileOptions, fileConfig, modeOf, writesParts } from "./config.ts";
import { openParquetPublisher } from "./parquet/sink.ts";
import { openParquetConsumer } from "./parquet/source.ts";
import { probeFile } from "./probe.ts";
import { openPublisher } from "./sink/open.ts";
import { isStdout } from "./sink/stream-publisher.ts";
import { groupCheckpoint } from "./source/checkpoint.ts";
import { openConsumer } from "./source/open.ts";
import { isStdin } from "./source/stream-input.ts";
import { fileScheme } from "./uri.ts";

export type { FileConfig, FileOptions } from "./config.ts";
export { fileErrors } from "./errors.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    file: FileOptions;
  }
}

export const file = defineEndpoint<FileConfig>({
  description:
    "Records in a file: reads them to its end and further, or appends them; also pipes, standard input and output.",
  schema: fileConfig,
  check: checkFile,
  probe: probeFile,
  checkpoint: groupCheckpoint,
  input: {
    capabilities: (config) => ({
      // What a subscription has not settled when the process dies, and what a pipe has given away, is not read again.
      redelivery: modeOf(config) !== "subscribe" && !isStdin(config.path) ? "durable" : "in-process",
      orderedCommit: true,
      replies: false,
      stableIds: config.format !== "parquet" && isEnvelope(formatOf(config.format)),
      positions: modeOf(config) === "consume" && !deletes(config) && !isStdin(config.path) ? "replayable" : "transient",
      bounded: true,
    }),
    open: (config, context) => (config.format === "parquet" ? openParquetConsumer : openConsumer)(config, context),
  },
  output: {
    capabilities: (config) => ({
      confirms: true,
      replies: false,
      ordered: true,
      idempotent: writesParts(config),
      unsafeBufferReuse: !writesParts(config),
      ...(writesParts(config) ? { requiresPositions: "name_by: source_position" } : {}),
    }),
    // Each batch is one write, so large batches are faster and compress better. For parts, the batch size sets the file size.
    hints: (config) => (writesParts(config) || isStdout(config.path) ? {} : { defaultBatchSize: 4096 }),
    open: (config, context) => (config.format === "parquet" ? openParquetPublisher : openPublisher)(config, context),
  },
});

export default definePlugin({
  name: "@mqb/file",
  apiVersion: 1,
  endpoints: { file },
  schemes: { file: fileScheme },
});
