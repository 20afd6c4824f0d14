import {
  fileExtension,
  formatTraits,
  recordsOfCopy,
  requireFolderFormat,
  withBackslashNull,
  withFolderFormat,
  withPartitionFields,
  withTypedValues,
} from "@mqb/dataset";
import { isJsonLinesPath } from "@mqb/formats";
import { isTemplate, type Side } from "@mqb/sdk";
import type { CopyDefinition, CopyRequest, EndpointTraits, RawConfig } from "@mqb/sdk/commands";
import { mayNameFileSet } from "./config.ts";
import { TABLE_TOKEN } from "./sink/empty-files.ts";
import { isStdin } from "./source/stream-input.ts";

const DATA_FILE = /(?:^|\/)(\w+)\.(?:[ct]sv|jsonl?|ndjson|parquet)(?:\.\w+)?$/;
const STANDARD_STREAM = /^(?:-$|\/dev\/(?:std|fd\/))/;
const DIVIDING_OPTION = /^(?:roll_|partition_|max_open_|name_by|idempotency)/;

export function traits(written: RawConfig, side: Side): EndpointTraits {
  const path = String(written["path"]);
  const format = formatTraits(written, path);
  const content = hasEnvelopes(written) ? "envelopes" : format.content;

  // The shell may have redirected a standard stream to a file, which is then not the copy's to check or empty.
  if (STANDARD_STREAM.test(path)) return { ...format, content, storage: undefined };

  const manyTables = side === "output" && isPlainFolder(written);
  return { ...format, content, manyTables, name: DATA_FILE.exec(path)?.[1], localPath: path };
}

/** The formats of a copy come from the scheme, because they depend only on how the path is written. */
export const copy: CopyDefinition = {
  source(given, request) {
    const written = withBackslashNull(given, request, "input");
    const { uri } = request;
    const isPlain = uri.bare && written["mode"] === undefined;
    const config = withEnvelopes(isPlain ? recordsOfCopy(written, request) : written, request);
    const { path, mode, delete: deletes } = config;
    if (isStdin(String(path)))
      return { config, starts: "the first record", ends: "the end of input", effect: false, isStored: true };

    const deleted = mayNameFileSet(config) ? "files" : "records";
    const isReadOnce = String(path).includes("*") && config["checkpoint_store"] == null && deletes !== true;
    // Only `consume` reads folders, and an envelope gets no fields.
    const mayHavePartitions = (mode ?? "consume") === "consume" && !hasEnvelopes(config);
    return {
      config: mayHavePartitions ? withPartitionFields(config) : config,
      starts: mode === "subscribe" ? "the end of the file" : "the first record",
      ends: "the end of the file",
      // A `file:` URI follows the file, as in mq-bridge.
      endsByDefault: (uri.bare === true && mode === undefined) || isReadOnce,
      isStored: true,
      honorsLast: mode === "subscribe" ? false : "scan",
      effect: deletes ? `deletes the ${deleted} that it reads` : "stores its position next to the file",
      deletes: deletes === true,
    };
  },
  target(given, request) {
    const written = withBackslashNull(withOutputFormat(given, request), request, "output");
    if (request.uri.bare) requireFolderFormat(written, request);

    const perTable = filePerTable(written, request);
    if (perTable) return { config: perTable };
    const config = withEnvelopes(written, request);
    const notice = "each line is an envelope with the topic and the payload; ?format=raw writes only the payloads";
    return { config, ...(config !== written && { notice }) };
  },
  deadLetter: (written, request) => ({ config: withOutputFormat(written, request) }),
};

/** The scheme has already inferred the format of a bare path. */
function withOutputFormat(written: RawConfig, { uri }: CopyRequest): RawConfig {
  const isFolder = String(written["path"]).endsWith("/") || isDivided(written);
  return withTypedValues(isFolder ? withFolderFormat(written, uri, false) : written);
}

/** A plain JSON Lines path holds envelopes if the other endpoint needs them, unless the user shapes its lines. */
function withEnvelopes(written: RawConfig, { uri, peer, steps }: CopyRequest): RawConfig {
  if (!peer.needsAddress) return written;
  const { single_line_json: _, ...config } = written;
  const path = String(config["path"]);
  const isPlain = uri.bare && !steps.changesFields && !uri.params.some(([name]) => name === "format");
  return isPlain && isJsonLinesPath(path) && !isTemplate(path) ? { ...config, format: "normal" } : written;
}

/** A folder gets one file for each table of a database that is read once. */
function filePerTable(written: RawConfig, { peer, isSourceStored }: CopyRequest): RawConfig | undefined {
  if (!peer.manyTables || !isSourceStored || !isPlainFolder(written)) return undefined;
  const { extension: _, ...config } = written;
  // The rows of a table are JSON, so `raw` is JSON Lines.
  const extension = fileExtension({ ...written, single_line_json: true });
  return { ...config, path: `${config["path"]}${TABLE_TOKEN}.${extension}` };
}

function hasEnvelopes({ format, infer_format: infersFormat }: RawConfig): boolean {
  return infersFormat !== true && /^(?:normal|json|text|envelope.*)$/.test(String(format ?? "normal"));
}

/** A folder of records that no option divides. */
function isPlainFolder(written: RawConfig): boolean {
  return /^[^$]*\/$/.test(String(written["path"])) && !isDivided(written) && !hasEnvelopes(written);
}

/** Whether an option divides the records among the files of a folder. */
function isDivided(written: RawConfig): boolean {
  return Object.keys(written).some((name) => DIVIDING_OPTION.test(name));
}
