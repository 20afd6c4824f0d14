import { tmpdir } from "node:os";
import { requireCodec } from "@mqb/codecs";
import { isJsonLinesPath, nameHash, openEncryption, openPacker, type Packing } from "@mqb/formats";
import {
  AbortScope,
  ACCEPTED,
  DEDUPLICATED,
  describeError,
  errors,
  type MqbError,
  type OpenContext,
  type Outcome,
  once,
  orAborted,
  type Publisher,
} from "@mqb/sdk";
import type { FieldWatch } from "@mqb/sdk/unstable";
import { type Bucket, STATE_FOLDER } from "../bucket.ts";
import { fileExtension } from "../folder-format.ts";
import { warnOfDroppedField } from "../warn-once.ts";
import { BatchFiles } from "./batch-files.ts";
import { withChangeColumns } from "./change-columns.ts";
import { DataFile } from "./data-file.ts";
import { warnOfEarlierFiles } from "./earlier-files.ts";
import type { FileFormat } from "./file-format.ts";
import { Folders } from "./folders.ts";
import { watchPartitionFields } from "./named-fields.ts";
import { configuredNaming, type WriteMode, type WriteOptions } from "./options.ts";
import type { FileSet, Output } from "./output.ts";
import { openParquetFormat } from "./parquet-format.ts";
import { openParquetObject } from "./parquet-object.ts";
import { PartFiles } from "./part-files.ts";
import { type OpenFormat, Planner } from "./planner.ts";
import { openRecordFormat } from "./record-format.ts";
import { RollingFiles } from "./rolling-files.ts";
import { SharedFormat } from "./shared-format.ts";
import { SingleFile } from "./single-file.ts";

/** The argument of {@link openWriter}. */
export interface WriterSetup {
  readonly bucket: Bucket;
  /** The key of the folder, without a slash at either end. It may be a template. */
  readonly prefix: string;
  /** The keys are paths of the local file system. */
  readonly isLocal: boolean;
  readonly target: string;
  readonly mode: WriteMode;
  readonly options: WriteOptions;
  /** Files go into folders of the write time unless an option decides otherwise. */
  readonly hasDates?: boolean;
  /** With `source_position`: another message at the same position of a batch fails, instead of being named by time. */
  readonly failsRepeats?: boolean;
  /** Converts an error of the bucket or of the local disk, and returns an `MqbError` unchanged. */
  classify(error: unknown): MqbError;
}

/**
 * Opens an output that writes immutable files into a folder. Its endpoint must declare `writeCapabilities`.
 * @throws A `config` error if an option is invalid, or a `connection` error if the state of the folder cannot be loaded.
 */
export async function openWriter(setup: WriterSetup, context: OpenContext): Promise<Publisher> {
  const { bucket, prefix, isLocal, target, mode, options, hasDates = false } = setup;
  const closing = new AbortScope();
  const packing: Packing = {
    compression: options.format === "parquet" || options.compression === "none" ? undefined : options.compression,
    cipher: openEncryption(options.encryption, context),
  };
  const packer = await openPacker(packing);
  // Parquet compresses its own columns, and would otherwise load the codec only with the first message.
  if (options.format === "parquet") await requireCodec(options.compression);

  const { clock, log, session } = context;
  const folderContext = { clock, log, session, target, assertWritable: isLocal ? context.assertWritable : undefined };
  const partitioning = mode === "source_position" || mode === "single" ? { date_partition: false } : options;
  const folders = new Folders(
    mode === "single" ? prefix.slice(0, Math.max(0, prefix.lastIndexOf("/"))) : prefix,
    partitioning,
    hasDates,
    folderContext,
  );
  const { root } = folders;
  // The temporary directory may be small or in memory.
  const spoolDirectory = isLocal ? `${process.platform === "win32" ? "" : "/"}${root}${STATE_FOLDER}` : tmpdir();
  if (isLocal) context.assertWritable?.(spoolDirectory);

  const output: Output = {
    bucket,
    prefix,
    root,
    target,
    context,
    extension: fileExtension(options),
    closing: closing.signal,
    classify: (error) => setup.classify(error),
    createFile: (format) => new DataFile(format, packer, spoolDirectory),
    plan: (batch, outcomes, signal) => planner.plan(batch, outcomes, signal),
  };
  const openFormat = formatOpener(setup, output, folders, spoolDirectory);
  const planner = new Planner(output, folders, openFormat);
  const files = await openFiles(setup, output, openFormat).catch((error: unknown) => {
    throw setup.classify(error);
  });
  // Files that are named by position are not written twice.
  if (mode === "rolling" || mode === "write_time") await warnOfEarlierFiles(output);

  let watch: FieldWatch | undefined;
  let duplicates = 0;
  let lastError: MqbError | undefined;
  return {
    async send(batch, signal) {
      closing.signal.throwIfAborted();
      watch ??= watchPartitionFields(partitioning, target, context);
      watch.inspect(batch);

      const outcomes = new Array<Outcome>(batch.length).fill(ACCEPTED);
      try {
        signal.throwIfAborted();
        await orAborted(orAborted(files.write(batch, outcomes, signal), closing.signal), signal);
      } catch (cause) {
        throw signal.aborted ? errors.ABORTED({ target }, { cause }) : (lastError = setup.classify(cause));
      }
      const others = outcomes.filter((outcome) => outcome !== ACCEPTED);
      duplicates += others.filter((outcome) => outcome === DEDUPLICATED).length;
      lastError = others.map(outageOf).find(Boolean);
      return others.length > 0 ? outcomes : undefined;
    },
    close: once(async () => {
      closing.abort(errors.CLOSED({ target }));
      watch?.close();
      await files.close?.();
    }),
    status() {
      const error = closing.signal.aborted ? errors.CLOSED({ target }) : (files.retriedError ?? lastError);
      const details = { duplicates };
      return { healthy: !error, target, details, ...(error && { error: describeError(error) }) };
    },
  };
}

async function openFiles(
  { mode, options, isLocal, failsRepeats = false }: WriterSetup,
  output: Output,
  openFormat: OpenFormat,
): Promise<FileSet> {
  const { bucket, root, context } = output;
  if (mode === "single") return await SingleFile.open(output, openFormat, options.single_object === "replace");
  if (mode === "rolling") return await RollingFiles.open(output, options, configuredNaming(options) !== "write_time");
  if (isLocal)
    await bucket
      .staging(root)
      .sweep(context.clock.now(), context.signal)
      .catch(() => {});
  return mode === "write_time" ? new BatchFiles(output) : new PartFiles(output, failsRepeats);
}

function formatOpener(
  { mode, options }: WriterSetup,
  output: Output,
  folders: Folders,
  spoolDirectory: string,
): OpenFormat {
  const { context, prefix, root, extension } = output;
  const isJsonLines = options.single_line_json ?? isJsonLinesPath(`file.${options.extension}`);
  const records = { ...options, single_line_json: isJsonLines };
  const isRolling = mode === "rolling";
  const hasRows =
    ["csv", "json_array"].includes(options.format) || (isJsonLines && ["raw", "payload"].includes(options.format));
  const addsChangeColumns = isRolling && hasRows && context.routeInput?.changes === true;
  return async (table, signal) => {
    const name = `schema-${nameHash(`${prefix.slice(root.length)}\0${extension}\0${table ?? ""}`)}`;
    if (options.format === "parquet") {
      if (mode === "single") return new SharedFormat(await openParquetObject(options, context, spoolDirectory));

      const describeInput = (other?: string) => context.tables.describeInput(other ?? table);
      // The messages ahead may belong to other tables.
      const peekInput = table === undefined ? context.tables.peekInput : undefined;
      const parquet = { ...options, omit: folders.fields, eventTime: options.partition_time, target: output.target };
      const open = (state: string | undefined) =>
        openParquetFormat(parquet, { ...context, tables: { ...context.tables, describeInput, peekInput } }, state);
      // Store the schema only with options that mq-bridge lacks, because its reader would take that object for messages.
      const storesSchema = isRolling || options.infer_types === true;
      return storesSchema
        ? await SharedFormat.load(output, name, open, signal)
        : new SharedFormat(await open(undefined));
    }
    const open = (state?: string): FileFormat => {
      const onDroppedField = warnOfDroppedField(output.target, context);
      const format = openRecordFormat(records, onDroppedField, isRolling || mode === "single", state);
      return addsChangeColumns ? { ...format, prepare: (batch) => format.prepare(withChangeColumns(batch)) } : format;
    };
    return options.format === "csv" && isRolling
      ? await SharedFormat.load(output, name, open, signal)
      : new SharedFormat(open());
  };
}

function outageOf(outcome: Outcome): MqbError | undefined {
  const error = outcome.type === "failed" ? (outcome.error as MqbError) : undefined;
  return error?.kind === "connection" && error.code !== errors.NOT_ATTEMPTED.code ? error : undefined;
}
