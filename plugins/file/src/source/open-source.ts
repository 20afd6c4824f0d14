import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { requireCodec } from "@mqb/codecs";
import { type DataFile, DatasetReader, optionsOfFile } from "@mqb/dataset";
import { formatExtension } from "@mqb/formats";
import { type Consumer, cursorSource, type OpenContext, sessionKey } from "@mqb/sdk";
import { acquireClient } from "@mqb/sdk/unstable";
import { deletes, type FileConfig, mayNameFileSet, modeOf, pathOf } from "../config.ts";
import { fileErrors, notReadable } from "../errors.ts";
import { statIfExists } from "../fs-calls.ts";
import { openParquetConsumer } from "../parquet/source.ts";
import { OUTPUT_PATHS } from "../paths.ts";
import { datasetOf, kindOf, listSource, outputMatcher, selectionOf } from "./file-list.ts";
import { openFollower } from "./open.ts";
import { openStream } from "./open-stream.ts";
import { isStdin } from "./stream-input.ts";

/** A reconnect continues in the same listing. */
export const FILES = sessionKey<readonly DataFile[]>("listed files");

const listedFiles = cursorSource<FileConfig, readonly DataFile[]>({
  capabilities: () => ({}),
  open(context, position) {
    const { config, baseDir, client: files } = context;
    return DatasetReader.open(datasetOf(config, baseDir), config, { files }, context, position);
  },
});

/** Opens a file, a stream, a directory or a glob pattern. */
export async function openSource(written: FileConfig, context: OpenContext): Promise<Consumer> {
  const config = context.readOnly ? { ...written, delete: false } : written;
  if (deletes(config)) context.assertWritable?.(pathOf(config, context));
  const kind = await kindOf(config, context);
  if (kind === "file") return await openFile(config, context);

  if (modeOf(config) !== "consume") {
    const option = config.read_from_tail ? "read_from_tail" : `mode: ${config.mode}`;
    const reason = `${option} requires a single file`;
    throw fileErrors.WRONG_TYPE({ path: config.path, found: "a directory or a pattern", reason });
  }
  if (isReadOnce(written, kind, context)) return await openListing(config, context);

  if (!config.infer_format && config.format !== "parquet") await requireCodec(config.compression);
  return await openFollower(config, await selectionOf(config, context), context);
}

/** Without a position or `delete`, only the pattern of a continuous route is followed. */
export function isReadOnce(config: FileConfig, kind: "folder" | "pattern", { drain }: OpenContext): boolean {
  return config.checkpoint_store == null && !deletes(config) && (kind === "folder" || drain !== undefined);
}

async function openFile(written: FileConfig, context: OpenContext): Promise<Consumer> {
  const path = pathOf(written, context);
  // A misspelled directory is reported as missing, not as a file of unknown format.
  if (written.infer_format && formatExtension(written.path) === "")
    await stat(path).catch((cause: unknown) => {
      throw notReadable(written.path, cause);
    });

  const config = optionsOfFile(written, written.path);
  // The configuration was validated for deleting files, which allows formats that cannot be compacted.
  if (deletes(config) && mayNameFileSet(config))
    throw fileErrors.WRONG_TYPE(
      { path: config.path, found: "a single file", reason: "delete requires a folder or a pattern" },
      { hint: "to remove records from the file instead, set format and mode: consume" },
    );

  if (config.format === "parquet" && config.checkpoint_store == null) return await openParquetConsumer(config, context);
  if (config.format !== "parquet") await requireCodec(config.compression);

  // Also applies to a redirected file, which is read from its current position.
  if (isStdin(path)) return await openStream(config, path, context);
  const stats = await statIfExists(path).catch(() => undefined);
  if (stats && !stats.isFile()) {
    if (context.readOnly)
      throw fileErrors.NOT_READABLE({ path: config.path, reason: "a dry run would consume the pipe" });
    return await openStream(config, path, context);
  }

  if (modeOf(config) === "group_subscribe" && config.checkpoint_store == null && !context.readOnly)
    context.assertWritable?.(`${path}.${config.group_id}.offset`);
  return await openFollower(config, await selectionOf(config, context), context);
}

/** Reads the files that a folder or pattern has now, once. */
async function openListing(config: FileConfig, context: OpenContext): Promise<Consumer> {
  const files = context.session.get(FILES) ?? (await inputFiles(config, context));
  context.session.set(FILES, files);

  const client = { connect: async () => files, close: () => {} };
  return await listedFiles.open(config, context, () =>
    acquireClient({ name: "file", target: () => config.path, client }, config, context),
  );
}

async function inputFiles(config: FileConfig, context: OpenContext): Promise<DataFile[]> {
  const { path } = config;
  const files = (await listSource(config, context)) ?? [];
  const isOutput = outputMatcher(config, context);
  const inputs = files.filter(({ name }) => !isOutput(resolve(context.baseDir, name)));
  const others = files.filter(({ name }) => !OUTPUT_PATHS.of(context).has(resolve(context.baseDir, name)));
  if (others.length > inputs.length)
    context.log.warn(`${path}: skipping ${others.length - inputs.length} file(s) that belong to the target`);
  if (!context.drain) context.log.warn(`${path}: reading ${inputs.length} file(s) once; new files are not followed`);
  return inputs;
}
