import { defineErrors, errorRow } from "@mqb/core/plugin";

/** Name of the data and, if known, a byte offset in it. */
interface Location {
  readonly source: string;
  readonly offset?: number | undefined;
}

const at = (p: Location): string => (p.offset === undefined ? p.source : `${p.source}, byte ${p.offset}`);

/** Errors of the codecs. */
export const codecErrors = defineErrors("MQB_CODECS", {
  WRONG_CODEC: errorRow<{ source: string; codec: string }>({
    kind: "permanent",
    message: (p) => `${p.source} is not ${p.codec} data, as compression: ${p.codec} says`,
    hint: "set compression to what the file was written with",
  }),
  CORRUPT: errorRow<Location & { codec: string; reason: string }>({
    kind: "permanent",
    message: (p) => `${at(p)}: the ${p.codec} data is damaged (${p.reason})`,
  }),
  TRUNCATED: errorRow<Location & { codec: string; missing: string }>({
    kind: "permanent",
    message: (p) => `${at(p)}: the ${p.codec} data ends in the middle of ${p.missing}`,
    hint: "the file was truncated; the preceding records were delivered",
  }),
  WINDOW_TOO_LARGE: errorRow<Location & { bytes: number; limit: number }>({
    kind: "permanent",
    message: (p) => `${at(p)}: the zstd frame requires a window of ${p.bytes} bytes; at most ${p.limit} are allowed`,
    hint: "compress it again without --long/--ultra",
  }),
  OUTPUT_TOO_LARGE: errorRow<{ codec: string; limit: number }>({
    kind: "permanent",
    message: (p) => `the ${p.codec} data decompresses to more than ${p.limit} bytes`,
    hint: "raise max_decompressed_bytes, if such payloads are expected",
  }),
  RATIO_TOO_HIGH: errorRow<{ codec: string; size: number; ratio: number; exemptBytes: number }>({
    kind: "permanent",
    message: (p) =>
      `${p.size} bytes of ${p.codec} data decompress to more than ${p.exemptBytes} bytes and more than ${p.ratio} times their size`,
    hint: "it looks like a decompression bomb; raise max_ratio, if such payloads are expected",
  }),
  NO_CODEC: errorRow<{ codec: string; package: string }>({
    kind: "config",
    message: (p) => `compression: ${p.codec} needs ${p.package}, which cannot be loaded here`,
    hint: (p) => `install ${p.package}, or use another codec`,
  }),
});
