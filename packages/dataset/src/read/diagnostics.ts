import { sniffCodec } from "@mqb/codecs";
import { type DecodedBatch, type DecoderOptions, formatErrors, looksSealed } from "@mqb/formats";
import { errors, freshId, type OpenContext } from "@mqb/sdk";
import { Losses } from "../losses.ts";
import type { ReadOptions, RecordSettings } from "./options.ts";

/** Creates the decoder options, including warnings for malformed records. */
export function decoderOptions(
  config: Pick<ReadOptions, "max_message_bytes" | "on_oversize"> & { readonly path: string },
  settings: RecordSettings,
  context: Pick<OpenContext, "log" | "session">,
): Omit<DecoderOptions, "offset" | "header"> {
  const { log } = context;
  const { path } = config;
  const losses = new Losses(path, context);
  return {
    format: settings.format,
    delimiter: settings.delimiter,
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
      losses.add(
        `${kind}_rows`,
        count,
        () => `before byte ${before} have ${what} (${columns} columns; is csv.separator right?)`,
      );
    },
    onInvalidUtf8: (count, { offset, line }) => {
      const where = line === undefined ? `byte ${offset}` : `line ${line}`;
      losses.add(
        "invalid_utf8",
        count,
        () =>
          `contain invalid UTF-8 (see ${where}), which is replaced by U+FFFD; set csv.encoding, for example to windows-1252`,
      );
    },
  };
}

/** Rejects data that is compressed, encrypted or Parquet but not configured as such. */
export function checkHead(head: Uint8Array, size: number, source: string): void {
  const codec = sniffCodec(head);
  if (codec) throw formatErrors.COMPRESSED({ source, codec });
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

/** Warns about a single-column CSV header that contains another common separator. */
export function checkHeader(path: string, [first, second]: readonly string[], log: OpenContext["log"]): void {
  const separator = second === undefined ? /[;\t|,]/.exec(first ?? "")?.[0] : undefined;
  if (separator === undefined) return;
  const name = separator === "\t" ? "tab" : separator;
  log.warn(
    `${path}: the header is one column, ${JSON.stringify(first)}; if "${name}" separates columns, set csv.separator to "${name}" or "auto"`,
  );
}
