import { CsvDecoder } from "./decode/csv.ts";
import type { DecoderOptions, RecordDecoder } from "./decode/decoder.ts";
import { EnvelopeDecoder } from "./decode/envelopes.ts";
import { JsonArrayDecoder } from "./decode/json-array.ts";
import { JsonLinesDecoder } from "./decode/json-lines.ts";
import { RawDecoder } from "./decode/lines.ts";
import { LocalCsvDecoder } from "./decode/local-csv.ts";
import { MultilineDecoder } from "./decode/multiline.ts";
import { WithoutMark } from "./decode/without-mark.ts";
import type { RecordEncoder } from "./encode/encoder.ts";
import { EnvelopeEncoder } from "./encode/envelope.ts";
import { JsonArrayEncoder } from "./encode/json-array.ts";
import { RawEncoder } from "./encode/raw.ts";
import type { RecordFormat } from "./format.ts";

/** Creates a decoder for one stream. */
export function createDecoder(options: DecoderOptions): RecordDecoder {
  const { format, offset } = options;
  if (format === "csv") return options.local ? new LocalCsvDecoder(options, options.local) : new CsvDecoder(options);
  return offset > 0
    ? decoderOf(options, false)
    : new WithoutMark((start) => decoderOf({ ...options, offset: start }, true));
}

function decoderOf(options: DecoderOptions, isAtStart: boolean): RecordDecoder {
  switch (options.format) {
    case "raw":
      if (options.recordStart) return new MultilineDecoder(options, options.recordStart);
      return options.isJsonLines ? new JsonLinesDecoder(options, isAtStart) : new RawDecoder(options);
    case "json_array":
      return new JsonArrayDecoder(options, isAtStart);
    default:
      return new EnvelopeDecoder(options);
  }
}

/** Creates an encoder for a stateless format. For `csv`, use `CsvEncoder`. */
export function createEncoder(
  format: Exclude<RecordFormat, "csv">,
  delimiter: Uint8Array,
  singleLineJson = false,
): RecordEncoder {
  if (format === "json_array") return new JsonArrayEncoder();
  return format === "raw" ? new RawEncoder(delimiter, singleLineJson) : new EnvelopeEncoder(format, delimiter);
}
