import { isUtf8 } from "node:buffer";
import type { Metadata } from "@mqb/sdk";
import type { RecordChunk } from "./chunk.ts";
import { RECORD, SOURCE, TOMBSTONE } from "./names.ts";

/** What is known of a fetched record besides its headers. */
interface FetchedRecord {
  readonly chunk: RecordChunk;
  readonly at: number;
  readonly origin: RecordOrigin;
}

/** What the records of one partition have in common. */
export interface RecordOrigin {
  readonly topic: string;
  readonly topicId: string | undefined;
  readonly partition: number;
  readonly options: FieldOptions;
  locate(offset: number): string;
}

export interface FieldOptions {
  /** Adds the position as `mqb.src.kafka_*`. */
  readonly addsSourceMetadata: boolean;
  /** Adds the position as `mqb.kafka.*`. */
  readonly exposesPositions: boolean;
  /** Adds `mqb.src.kafka_topic_id`. */
  readonly addsTopicId?: boolean;
  /** Whether a record that does not state its `mqb.change.ordering` gets `row`. */
  readonly isOrderedByRow?: ((topic: string, partition: number, metadata: Metadata) => boolean) | undefined;
  /** Called with the record's location when its headers exceed the limits of the exact form. */
  readonly onInexactHeaders: (record: string) => void;
}

type Entry = readonly [name: string, decode: (record: FetchedRecord) => string | undefined];

const CONTROL_CHARACTER = /\p{Cc}/u;
const FIRST_PRINTABLE = 0x20;
const LAST_PRINTABLE = 0x7e;

/** The metadata entries that do not come from headers, in their order. A record lacks those that decode to undefined. */
export const RECORD_ENTRIES: ReadonlyMap<Entry[0], Entry[1]> = new Map<Entry[0], Entry[1]>([
  [TOMBSTONE, ({ chunk, at }) => (chunk.nulls?.[at] === 1 ? "true" : undefined)],
  [RECORD.nullKey, ({ chunk, at }) => (chunk.keys[at]! < 0 ? "true" : undefined)],
  [RECORD.key, textKey],
  [RECORD.keyBase64, base64Key],
  [RECORD.timestamp, ({ chunk, at }) => (chunk.timestamps[at]! < 0 ? undefined : `${chunk.timestamps[at]}`)],
  ...positionEntries(SOURCE, "addsSourceMetadata"),
  [SOURCE.topicId, ({ origin }) => (origin.options.addsTopicId ? origin.topicId : undefined)],
  ...positionEntries(RECORD, "exposesPositions"),
]);

function positionEntries(
  names: typeof SOURCE | typeof RECORD,
  option: "addsSourceMetadata" | "exposesPositions",
): Entry[] {
  return [
    [names.topic, ({ origin }) => (origin.options[option] ? origin.topic : undefined)],
    [names.partition, ({ origin }) => (origin.options[option] ? `${origin.partition}` : undefined)],
    [names.offset, ({ origin, chunk, at }) => (origin.options[option] ? `${chunk.offsets[at]}` : undefined)],
  ];
}

/** Metadata becomes headers in HTTP and NATS, so a key with control characters does not count as text. */
function textKey({ chunk: { bytes, keys, keyEnds }, at }: FetchedRecord): string | undefined {
  const start = keys[at]!;
  const end = keyEnds[at]!;
  if (start < 0) return undefined;
  if (isPrintableAscii(bytes, start, end)) return bytes.toString("latin1", start, end);

  const text = isUtf8(bytes.subarray(start, end)) ? bytes.toString("utf8", start, end) : undefined;
  return text === undefined || CONTROL_CHARACTER.test(text) ? undefined : text;
}

function base64Key(record: FetchedRecord): string | undefined {
  const { bytes, keys, keyEnds } = record.chunk;
  const start = keys[record.at]!;
  const end = keyEnds[record.at]!;
  const isBinary = start >= 0 && !isPrintableAscii(bytes, start, end) && textKey(record) === undefined;
  return isBinary ? bytes.toString("base64", start, end) : undefined;
}

function isPrintableAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at]! < FIRST_PRINTABLE || bytes[at]! > LAST_PRINTABLE) return false;
  return true;
}
