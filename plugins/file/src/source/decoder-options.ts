import type { DecoderOptions } from "@mqb/formats";
import type { OpenContext } from "@mqb/sdk";
import type { FileConfig, RecordSettings } from "../config.ts";
import { Losses } from "../losses.ts";

/** Creates the decoder options, including warnings for malformed records. */
export function decoderOptions(
  config: FileConfig,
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
