import { sniffCodec } from "@mqb/codecs";
import {
  createDecoder,
  type DecodedBatch,
  type DecoderOptions,
  formatErrors,
  looksSealed,
  type RecordDecoder,
} from "@mqb/formats";
import { errors, freshId, type OpenContext } from "@mqb/sdk";
import { compilePattern } from "@mqb/sdk/unstable";
import { datasetErrors } from "../errors.ts";
import { isFirst, warnOnce } from "../warn-once.ts";
import { ColumnNames } from "./column-names.ts";
import type { ReadOptions, RecordSettings } from "./options.ts";
import { type Unwrap, UnwrappingDecoder } from "./unwrap.ts";

/** The first bytes of files that no format reads. A workbook is a ZIP archive too. */
const SIGNATURES = [
  ["PK\x03\x04", ".zip"],
  ["\xd0\xcf\x11\xe0\xa1\xb1", ".xls"],
  ["\xfd7zXZ\0", ".xz"],
  ["BZh91AY&", ".bz2"],
  ["Obj\x01", ".avro"],
] as const;

/** A byte-order mark and a Latin letter. A binary record may start with the mark alone. */
const UTF16_STARTS = [
  [/^\xff\xfe.\0/s, "utf-16le"],
  [/^\xfe\xff\0/, "utf-16be"],
] as const;

/** The options of a decoder, except for those of its position. */
export interface FileDecoderOptions extends Omit<DecoderOptions, "offset" | "layout"> {
  readonly unwrap: Unwrap | undefined;
}

/** Creates the decoder of a file or stream. Wrapped records can only be decoded from offset 0. */
export function openDecoder(options: FileDecoderOptions & DecoderOptions): RecordDecoder {
  return options.unwrap ? new UnwrappingDecoder(options, options.unwrap) : createDecoder(options);
}

/** Creates the decoder options, including warnings for malformed records. */
export function decoderOptions(
  config: Pick<
    ReadOptions,
    "max_message_bytes" | "on_oversize" | "records_at" | "record_start" | "infer_format" | "single_line_json"
  > & {
    readonly path: string;
  },
  settings: RecordSettings,
  context: Pick<OpenContext, "log" | "session">,
): FileDecoderOptions {
  const { log } = context;
  const layoutLog = log.module?.("layout") ?? log;
  const { path, records_at: at } = config;
  const { format } = settings;
  const onOmitted: Unwrap["onOmitted"] = (pointer, fields) => {
    warnOnce(
      context,
      "omitted fields",
      `${path}: the records are the items of ${pointer}, so ${fields.join(", ")} is not copied; ?records_at= copies the whole object as one record`,
    );
  };
  const unwraps = format === "json_array" || (format === "raw" && (at !== "auto" || !config.infer_format));
  return {
    format,
    isJsonLines: config.single_line_json === true,
    // Each title is data that is not copied, but the files of a folder need not repeat their separator.
    onLayout: (description, hasTitle) =>
      (hasTitle || isFirst(context, description)) && layoutLog.info(`${path}: ${description}`),
    onEmptyRows: (count) => layoutLog.info(`${path}: skipped ${count} empty row(s); csv.empty_rows=keep reads them`),
    renameColumns: ColumnNames.of(context).unify,
    unwrap: at && unwraps ? { at, isPipe: path === "/dev/stdin", onOmitted } : undefined,
    onMixedColumn: (column) =>
      log.warn(
        `${path}: the column "${column}" has both text and converted numbers or dates; csv.text=${column} keeps it as written`,
      ),
    onNullText: (text) => {
      warnOnce(
        context,
        "null text",
        `${path}: cells with ${text} are read as text; if they mean null, add '?csv.null_values=${text}' to the source`,
      );
    },
    onBackslashNull: () => {
      warnOnce(
        context,
        "backslash null",
        `${path}: unquoted cells with \\N are read as null; if they are text, add '?csv.null=' to the source`,
      );
    },
    delimiter: settings.delimiter,
    recordStart: config.record_start == null ? undefined : compilePattern(config.record_start),
    csv: settings.csv,
    source: path,
    maxMessageBytes: config.max_message_bytes,
    onOversize: config.on_oversize,
    onNonEnvelope: (kind, offset) => {
      const what = kind === "not_json" ? "not JSON" : "JSON but not an envelope (its own metadata is lost)";
      const hint = kind === "not_json" ? " (for a JSON array, set format: json_array)" : "";
      log.warn(`${path}: the record before byte ${offset} is ${what}; its whole text becomes the payload${hint}`, {
        offset,
      });
    },
    onRagged: ({ kind, count, columns, before }) => {
      const what =
        kind === "short" ? "too few fields; the missing ones are empty" : "too many fields; the extra ones are dropped";
      const rows = `${count} row(s) before byte ${before}`;
      warnOnce(context, `${kind} rows`, `${path}: ${rows} have ${what} (${columns} columns; is csv.separator right?)`);
    },
  };
}

/** Rejects data that is compressed, encrypted, UTF-16 or Parquet but not configured as such. */
export function checkHead(head: Uint8Array, size: number, source: string, { format, csv }: RecordSettings): void {
  const codec = sniffCodec(head);
  if (codec) throw formatErrors.COMPRESSED({ source, codec });
  const start = String.fromCharCode(...head.subarray(0, 8));
  const foreign = SIGNATURES.find(([signature]) => start.startsWith(signature))?.[1];
  if (foreign) throw datasetErrors.FOREIGN_FILE({ path: source, extension: foreign });
  const utf16 = UTF16_STARTS.find(([pattern]) => pattern.test(start))?.[1];
  if (utf16 && !csv.encoding?.startsWith("utf-16"))
    throw formatErrors.UTF16({ source, csvEncoding: format === "csv" ? utf16 : undefined });
  if (looksSealed(head, size)) throw formatErrors.SEALED({ source });
  if (source.endsWith(".parquet") && String.fromCharCode(...head.subarray(0, 4)) === "PAR1")
    throw errors.INVALID_CONFIG({ target: source, reason: "it is a Parquet file" }, { hint: "set format: parquet" });
}

/** Logs and counts a record that `on_oversize: skip` drops. */
export function reportOversize(
  path: string,
  { offset, size }: NonNullable<DecodedBatch["oversize"]>,
  { accounting, log }: Pick<OpenContext, "accounting" | "log">,
): void {
  const error = errors.MESSAGE_TOO_LARGE(
    { target: path, reason: `skipped a record of ${size} bytes at byte ${offset}` },
    { hint: "raise max_message_bytes" },
  );
  log.warn(error.message, { offset, size });
  accounting.receive(1);
  accounting.reject(1, freshId(), error, { log: false, onError: "drop" });
}
