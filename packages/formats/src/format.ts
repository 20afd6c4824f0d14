/** A record format, with aliases resolved. */
export type RecordFormat = "normal" | "json" | "text" | "raw" | "csv" | "json_array";

export type FormatName = RecordFormat | "envelope" | "envelope_json" | "envelope_text" | "payload";

/** All format names and aliases. */
export const FORMAT_NAMES: readonly FormatName[] = [
  "normal",
  "json",
  "text",
  "raw",
  "csv",
  "json_array",
  "envelope",
  "envelope_json",
  "envelope_text",
  "payload",
];

const ALIASES: Readonly<Record<string, RecordFormat>> = {
  envelope: "normal",
  envelope_json: "json",
  envelope_text: "text",
  payload: "raw",
};

/** Resolves an alias. */
export function formatOf(name: FormatName): RecordFormat {
  return ALIASES[name] ?? (name as RecordFormat);
}

/** Whether records keep id and metadata. */
export function isEnvelope(format: RecordFormat): boolean {
  return format === "normal" || format === "json" || format === "text";
}

/** Metadata keys that the formats themselves set and read. */
export const ORIGINAL_FORMAT = "mq_bridge.original_format";
export const PAYLOAD_BYTES = "mq_bridge.payload_bytes";
/** The `controlMetadata` of a plugin that writes envelopes. */
export const FORMAT_CONTROL_KEYS = [
  { key: PAYLOAD_BYTES, effect: "none: it is not written, because it marks a binary payload", hostileValue: "1" },
];
/** The prefix of source position keys, which sinks never write. */
export const SOURCE_PREFIX = "mqb.src.";
