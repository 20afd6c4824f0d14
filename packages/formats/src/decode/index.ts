import { CsvDecoder } from "./csv.ts";
import type { DecoderOptions, RecordDecoder } from "./decoder.ts";
import { EnvelopeDecoder } from "./envelopes.ts";
import { JsonArrayDecoder } from "./json-array.ts";
import { RawDecoder } from "./lines.ts";

/** Creates a decoder for one stream. */
export function createDecoder(options: DecoderOptions): RecordDecoder {
  switch (options.format) {
    case "raw":
      return new RawDecoder(options);
    case "csv":
      return new CsvDecoder(options);
    case "json_array":
      return new JsonArrayDecoder(options);
    default:
      return new EnvelopeDecoder(options);
  }
}
