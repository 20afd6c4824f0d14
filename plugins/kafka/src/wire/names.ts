import { SOURCE_PREFIX } from "@mqb/sdk";

/** The header and metadata entry with the message id, as 32 hex digits. */
export const ID_HEADER = "mq_bridge.message_id";
/** The id header that other producers use. */
export const FOREIGN_ID_HEADER = "message_id";
/** Marks a message whose record value is null. */
export const TOMBSTONE = "mqb.kafka.tombstone";
/** Holds headers that metadata cannot represent. See `serializeHeaders`. */
export const EXACT_HEADERS = "mqb.kafka.headers";
/** Metadata that describes a record. It is never read from headers or written to them. */
export const RECORD = {
  /** The key, if it is UTF-8 without control characters. */
  key: "mqb.kafka.key",
  /** Any other key. */
  keyBase64: "mqb.kafka.key_base64",
  /** `"true"` if the record has no key. */
  nullKey: "mqb.kafka.null_key",
  /** Milliseconds since the epoch. */
  timestamp: "mqb.kafka.timestamp",
  // Set by `source_metadata`. Unlike `mqb.src.*`, other outputs write them.
  topic: "mqb.kafka.topic",
  partition: "mqb.kafka.partition",
  offset: "mqb.kafka.offset",
} as const;
const RECORD_NAMES: ReadonlySet<string> = new Set(Object.values(RECORD));
export const REPLY_TO = "reply_to";
export const CORRELATION_ID = "correlation_id";

/** Whether a metadata name is never mapped to or from a header, so that a producer cannot forge it. */
export function isReserved(name: string): boolean {
  return name.startsWith(SOURCE_PREFIX) || RECORD_NAMES.has(name);
}

export const SOURCE = {
  topic: `${SOURCE_PREFIX}kafka_topic`,
  partition: `${SOURCE_PREFIX}kafka_partition`,
  offset: `${SOURCE_PREFIX}kafka_offset`,
  /** Only for an output that names files by position, and if the broker has topic ids. */
  topicId: `${SOURCE_PREFIX}kafka_topic_id`,
} as const;

/** Whether `serializeHeaders` omits a header, because it is written separately or not at all. */
export function isUnlisted(name: string): boolean {
  return name === ID_HEADER || name === TOMBSTONE || name === EXACT_HEADERS || isReserved(name);
}

/** The two hex digits of each byte as ASCII, big-endian. */
export const HEX_OF_BYTE = Uint16Array.from({ length: 256 }, (_, byte) => {
  const text = byte.toString(16).padStart(2, "0");
  return (text.charCodeAt(0) << 8) | text.charCodeAt(1);
});
