import type { RecordFormat } from "../format.ts";
import type { OnLoss, RecordEncoder } from "./encoder.ts";
import { EnvelopeEncoder } from "./envelope.ts";
import { JsonArrayEncoder } from "./json-array.ts";
import { RawEncoder } from "./raw.ts";

/** Creates an encoder for a stateless format. For `csv`, use `CsvEncoder`. */
export function createEncoder(
  format: Exclude<RecordFormat, "csv">,
  delimiter: Uint8Array,
  onLoss?: OnLoss,
  singleLineJson = false,
): RecordEncoder {
  if (format === "json_array") return new JsonArrayEncoder();
  return format === "raw" ? new RawEncoder(delimiter, onLoss, singleLineJson) : new EnvelopeEncoder(format, delimiter);
}
