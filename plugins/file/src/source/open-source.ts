import { stat } from "node:fs/promises";
import { resolve, sep } from "node:path";
import { type DataFile, DatasetReader, describeCsv, FileDecoder, localKey, optionsOfFile } from "@mqb/dataset";
import { type CsvStreamHeader, formatExtension } from "@mqb/formats";
import { type Consumer, cursorSource, type OpenContext, sessionKey } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { acquireClient, literalsOf } from "@mqb/sdk/unstable";
import { deletes, type FileConfig, modeOf, pathOf, recordSettings } from "../config.ts";
import { fileErrors, reasonOf } from "../errors.ts";
import { openParquetConsumer } from "../parquet/source.ts";
import { OUTPUT_PATHS } from "../paths.ts";
import { datasetOf, listSource } from "./file-list.ts";
import { openConsumer } from "./open.ts";
import { checkpointInStore } from "./stored-offset.ts";
import { isStdin } from "./stream-input.ts";

/** A reconnect continues in the same listing. */
export const FILES = sessionKey<readonly DataFile[]>("listed files");

const folderSource = cursorSource<FileConfig, readonly DataFile[]>({
  capabilities: () => ({}),
  open(context, position) {
    const { config, baseDir, client: files } = context;
    return DatasetReader.open(datasetOf(config, baseDir), config, { files }, context, position);
  },
});

/** A file that is moved into a folder keeps its modification time, so no file is too old to be new. */
const EVERY_NEW_FILE = { windowMs: Number.MAX_SAFE_INTEGER, intervalMs: 1000, followsAppends: true };

const followedFiles = cursorSource<FileConfig, void>({
  capabilities: () => ({}),
  checkpoint: checkpointInStore,
  open(context, position) {
    const { config, baseDir } = context;
    const outputs = outputPatterns(config, context);
    const omits = ({ name }: DataFile): boolean => outputs.some((output) => output.test(resolve(baseDir, name)));
    return DatasetReader.open(datasetOf(config, baseDir), config, { ...EVERY_NEW_FILE, omits }, context, position);
  },
});

/** Whether the position is a list of files, because the source has several or cannot continue at a byte offset. */
async function followsWholeFiles(written: FileConfig, context: OpenContext): Promise<boolean> {
  if (written.checkpoint_store == null || written.mode !== undefined) return false;
  if (written.path.endsWith("/") || (await listSource(written, context))) return true;

  const config = optionsOfFile(written, written.path);
  const isDocument = config.format === "parquet" || config.format === "json_array" || Boolean(config.records_at);
  return isDocument || recordSettings(config, context).isPacked;
}

/** Opens a file, a stream, a directory or a glob pattern. */
export async function openSource(config: FileConfig, context: OpenContext): Promise<Consumer> {
  if (await followsWholeFiles(config, context)) {
    const definition = { name: "file", target: () => config.path, client: { connect: async () => {}, close() {} } };
    return await followedFiles.open(config, context, () => acquireClient(definition, config, context));
  }

  const files = context.session.get(FILES) ?? (await filesOf(config, context));
  if (!files) return await openFile(config, context);
  context.session.set(FILES, files);
  const client = { connect: async () => files, close: () => {} };
  return await folderSource.open(config, context, () =>
    acquireClient({ name: "file", target: () => config.path, client }, config, context),
  );
}

async function openFile(written: FileConfig, context: OpenContext): Promise<Consumer> {
  // A misspelled directory is reported as missing, not as a file of unknown format.
  if (written.infer_format && formatExtension(written.path) === "")
    await stat(pathOf(written, context)).catch((cause: unknown) => {
      throw fileErrors.NOT_READABLE({ path: written.path, reason: reasonOf(cause) }, { cause });
    });
  const config = optionsOfFile(written, written.path);
  if (config.format === "parquet") return await openParquetConsumer(config, context);
  const consumer: Consumer & { header?(): CsvStreamHeader | undefined } = await openConsumer(config, context);
  const describe = async (): Promise<TableDescription[]> => {
    if (config.format !== "csv") return [];
    const header = consumer.header?.();
    return [(header ? undefined : await readHeader(config, context)) ?? describeCsv(header?.columns, config.csv)];
  };
  return Object.assign(consumer, { describe });
}

/** Returns `undefined` for a stream, and for a file that cannot be read, which the consumer reports or waits for. */
async function readHeader(config: FileConfig, context: OpenContext): Promise<TableDescription | undefined> {
  if (isStdin(pathOf(config, context))) return undefined;
  const { bucket } = datasetOf(config, context.baseDir);
  try {
    const file = await bucket.stat(localKey(context.baseDir, config.path));
    return (
      file && (await new FileDecoder(bucket, config, context).describe({ ...file, name: config.path, folder: "" }, []))
    );
  } catch {
    return undefined;
  }
}

async function filesOf(config: FileConfig, context: OpenContext): Promise<DataFile[] | undefined> {
  const files = await listSource(config, context);
  if (!files) return undefined;
  const { path } = config;
  if (modeOf(config) !== "consume" || deletes(config)) {
    const field = deletes(config) ? "delete" : `mode: ${config.mode}`;
    throw fileErrors.WRONG_TYPE(
      { path, found: "a directory or a pattern", reason: `${field} requires a single file` },
      { hint: "use the dir_spool endpoint to process and remove files as they arrive" },
    );
  }
  if (!context.drain && path.includes("*")) {
    throw fileErrors.WRONG_TYPE(
      { path, found: "a pattern", reason: "following one requires a stored position" },
      {
        hint: "to follow it, write a route with from and to, or set group_id and checkpoint_store without mode; to read it once, set exit_on_empty: true or use --drain",
      },
    );
  }

  const outputs = outputPatterns(config, context);
  const inputs = files.filter(({ name }) => !outputs.some((output) => output.test(resolve(context.baseDir, name))));
  const others = files.filter(({ name }) => !OUTPUT_PATHS.of(context).has(resolve(context.baseDir, name)));
  if (others.length > inputs.length)
    context.log.warn(`${path}: skipping ${others.length - inputs.length} file(s) that belong to the target`);
  if (!context.drain) context.log.warn(`${path}: reading ${inputs.length} file(s) once; new files are not followed`);
  return inputs;
}

/** An output directory that contains the whole input does not hide it. */
function outputPatterns(config: FileConfig, context: OpenContext): RegExp[] {
  return [...OUTPUT_PATHS.of(context)].map(outputPattern).filter((output) => !output.test(pathOf(config, context)));
}

/** Matches the paths that an output writes, and those below them. */
function outputPattern(output: string): RegExp {
  const literals = literalsOf(output).map((literal) => literal.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return new RegExp(`^${literals.join(`[^\\${sep}]*`)}(?:$|\\${sep})`);
}
