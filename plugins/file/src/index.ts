import { resolve } from "node:path";
import { localCheckpointStore, writeCapabilities } from "@mqb/dataset";
import { FORMAT_CONTROL_KEYS, formatOf, isEnvelope } from "@mqb/formats";
import { defineEndpoint, definePlugin, findMqbError, isTemplate } from "@mqb/sdk";
import type { RetainedLog } from "@mqb/sdk/commands";
import type {} from "@mqb/sdk/unstable";
import { checkFile } from "./check.ts";
import { deletes, type FileConfig, type FileOptions, fileConfig, folderModeOf, modeOf } from "./config.ts";
import { copy, traits } from "./copy.ts";
import { restartWarning, resume } from "./position.ts";
import { probeFile } from "./probe.ts";
import { openSink } from "./sink/open.ts";
import { isStdout } from "./sink/stream-publisher.ts";
import { defersAcks } from "./sink/sync.ts";
import { openBacklog } from "./source/backlog.ts";
import { groupCheckpoint } from "./source/checkpoint.ts";
import { openSource } from "./source/open-source.ts";
import { isStdin } from "./source/stream-input.ts";
import { fileScheme } from "./uri.ts";

export type { FileConfig, FileOptions } from "./config.ts";
export { fileErrors } from "./errors.ts";

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    file: FileOptions;
  }
}

/** The largest `max_message_bytes`: the sink has no limit, and an envelope is larger than its payload. */
const MAX_RECORD_BYTES = 1024 * 1024 * 1024;

export const file = defineEndpoint<FileConfig>({
  description: "Reads, follows or appends to a file, pipe or standard stream, and reads directories and glob patterns.",
  schema: fileConfig,
  label({ path }, side) {
    if (side === "input") return isStdin(path) ? "stdin" : path;
    return isStdout(path) ? "stdout" : path;
  },
  check: checkFile,
  openBacklog,
  commands: {
    identity: ({ path }, { baseDir }) => ({ path: isStdout(path) ? "-" : resolve(baseDir, path) }),
    resume,
    restartWarning,
    probe: probeFile,
    copy,
    traits,
    examples: [
      { description: "Convert a file", command: "mqb copy orders.csv orders.parquet" },
      { description: "Read a Latin-1 file", command: "mqb copy 'rates.csv?csv.encoding=latin1' rates.jsonl" },
      {
        description: "Write one file per customer",
        command: "mqb copy orders.csv 'by-customer/${payload:customer}.csv'",
      },
    ],
    checkpoint: groupCheckpoint,
    deadLetterStore,
    stateStore(written) {
      const { data } = fileConfig.safeParse(written);
      return data && folderModeOf(data) ? localCheckpointStore(data.path) : undefined;
    },
  },
  input: {
    capabilities: (config) => ({
      // After a crash, neither a subscription nor a pipe can redeliver unsettled records.
      redelivery: modeOf(config) !== "subscribe" && !isStdin(config.path) ? "durable" : "in-process",
      orderedCommit: true,
      replies: false,
      stableIds: !config.infer_format && hasEnvelopes(config),
      positions: modeOf(config) === "consume" && !advances(config) ? "replayable" : "transient",
      originKeys: ["mqb.src.file_path", "mqb.src.file_record", "mqb.src.file_epoch"],
      metadataKeys: hasEnvelopes(config) || config.infer_format ? ["*"] : ["mq_bridge.*", "file_offset"],
      // A record that is not an envelope gets a new id.
      volatile: ["id"],
      bounded: true,
      advances: advances(config),
      isPipe: isStdin(config.path),
    }),
    readOnly: ({ path }) => !isStdin(path) || "reading standard input consumes it",
    open: openSource,
  },
  output: {
    capabilities(config, context) {
      const mode = folderModeOf(config);
      const isDeferred = defersAcks(config, context.routeInput);
      const single = { confirms: true, unsafeBufferReuse: true, defersAcks: isDeferred && ("briefly" as const) };
      const own = mode ? writeCapabilities(mode, config, context) : single;
      return { ...own, ordered: true, savesMetadata: hasEnvelopes(config), payloadOnly: !hasEnvelopes(config) };
    },
    // Each batch is one write, so large batches are faster and compress better. For parts, the batch size sets the file size.
    // A source that acks individual messages has objects for each, which would outlive the heap's young generation in a larger batch.
    hints: (config, { routeInput }) =>
      folderModeOf(config) || isStdout(config.path)
        ? {}
        : { defaultBatchSize: routeInput?.orderedCommit === false ? 1024 : 4096 },
    open: openSink,
  },
});

function advances(config: FileConfig): boolean {
  const hasGroup = modeOf(config) === "group_subscribe" || config.checkpoint_store != null;
  return hasGroup || deletes(config) || isStdin(config.path);
}

function hasEnvelopes({ format }: FileConfig): boolean {
  return format !== "parquet" && isEnvelope(formatOf(format));
}

function deadLetterStore(config: FileConfig, suffix: string): RetainedLog | string {
  const { path, format, delimiter, compression, encryption } = config;
  if (isStdout(path) || path.startsWith("/dev/")) return "a stream cannot be read again";
  if (isTemplate(path) || folderModeOf(config)) return "it writes more than one file";
  if (format !== "raw" && !hasEnvelopes(config)) return `format: ${format} does not store ids and metadata`;
  const options = { path: path + suffix, format, delimiter, compression, encryption };
  return {
    input: { ...options, max_message_bytes: MAX_RECORD_BYTES },
    output: { ...options, fsync: "batch" },
    payloadOnly: format === "raw",
    isPermanent: true,
    isMissing: (error) =>
      findMqbError(error, ({ cause }) => (cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT") !== undefined,
  };
}

export default definePlugin({
  name: "@mqb/file",
  apiVersion: 2,
  endpoints: { file },
  schemes: { file: fileScheme },
  controlMetadata: FORMAT_CONTROL_KEYS,
});
