import { isUtf8 } from "node:buffer";
import { hash } from "node:crypto";
import { isLimitError, jsonErrors, type JsonValue, tryParse } from "@mqb/json";
import {
  acceptMetadata,
  asBuffer,
  freshId,
  idFromBytes,
  idToBytes,
  Message,
  type MessageId,
  savedMetadata,
} from "@mqb/sdk";
import { BSON, BSONType } from "mongodb";
import type { Format, Unwrap } from "./config.ts";
import { ConversionError, type Fields, toBson } from "./to-bson.ts";
import { annotate, type BsonValue, type JsonMode, objectJson } from "./to-json.ts";

export type Members = ReadonlyMap<string, BsonValue>;

const ENVELOPE_FIELDS = new Set("_id payload metadata insert_order locked_until claim_token created_at".split(" "));
const RAW_METADATA = new Map([["mq_bridge.original_format", "raw"]]);
/** The nesting limit that MongoDB documents, less the envelope. */
const MAX_DEPTH = 99;

/**
 * Returns `undefined` if the payload is not JSON that a document can hold.
 * @throws A `permanent` error if it is JSON that is too large to parse.
 */
export function parsePayload(payload: Uint8Array): JsonValue | undefined {
  try {
    return tryParse(payload, { maxDepth: MAX_DEPTH, duplicateKeys: "reject" });
  } catch (error) {
    if (isLimitError(error) && error.code === jsonErrors.TOO_DEEP.code) return undefined;
    throw error;
  }
}

/** @throws A `permanent` error if the payload is JSON that nests too deeply for a document. */
export function checkDepth(payload: Uint8Array): void {
  tryParse(payload, { maxDepth: MAX_DEPTH });
}

/** The library parses the string form of a UUID several times slower. */
export function uuidOf(id: MessageId): BSON.UUID {
  return new BSON.UUID(idToBytes(id));
}

/** Creates mq-bridge's envelope. A payload that the format cannot hold exactly is stored as binary data. */
export function wrap(message: Message, id: unknown, format: Format, now: number): Fields {
  const metadata = new Map(savedMetadata(message.metadata));
  if ([...metadata.keys()].some((name) => name.includes("\0"))) throw new ConversionError("a metadata name has a NUL");
  let payload: unknown;
  if (format === "json") payload = jsonPayload(message.payload);
  if (format === "text" && isUtf8(message.payload)) payload = asBuffer(message.payload).toString();
  // A reader relies on `type` to decode a string, and the message's own `type` is never replaced.
  const type = metadata.get("type") ?? format;
  if (typeof payload === "string" && (type === "json") !== (format === "json")) payload = undefined;
  if (payload !== undefined) metadata.set("type", type);
  return new Map<string, unknown>([
    ["_id", id],
    ["payload", payload === undefined ? Buffer.from(message.payload) : payload],
    ["metadata", metadata],
    ["insert_order", uuidOf(freshId())],
    ["locked_until", null],
    ["created_at", new Date(now)],
  ]);
}

function jsonPayload(bytes: Uint8Array): unknown {
  const json = parsePayload(bytes);
  try {
    const value = json === undefined ? undefined : toBson(json, "envelope");
    return value instanceof BSON.Binary ? undefined : value;
  } catch (error) {
    if (error instanceof ConversionError) return undefined;
    throw error;
  }
}

/** Unwraps an envelope, and delivers any other document whole. */
export function toMessage(members: Members, namespace: string, mode: JsonMode, unwrap: Unwrap): Message {
  const metadata = isEnvelope(members, unwrap) ? envelopeMetadata(members) : undefined;
  if (!metadata) {
    const json = objectJson(members, mode);
    return annotate(new Message(json, RAW_METADATA, contentId(namespace, json)), members, mode);
  }
  const [id, payload] = [members.get("_id")!, members.get("payload")!];
  const text = metadata.get("type") === "json" ? undefined : payload.string;
  const messageId = idFromBytes((id.isUuid ? id : members.get("insert_order")!).binary!);
  const verbatim = payload.binary ?? text;
  if (verbatim !== undefined) return new Message(verbatim, metadata, messageId);
  return annotate(new Message(payload.json(mode), metadata, messageId), payload, mode);
}

/** The envelopes of other applications may lack `insert_order` and `metadata`. Old versions of mq-bridge add `seq`. */
export function isEnvelope(members: Members, unwrap: Unwrap): boolean {
  if (unwrap === "none" || !members.has("payload")) return false;
  const hasOrder = members.get("insert_order")?.isUuid === true;
  const others = [...members.keys()].filter((name) => !ENVELOPE_FIELDS.has(name));
  if (unwrap === "exact") return hasOrder && members.has("metadata") && others.length === 0;
  return (hasOrder || members.get("_id")?.isUuid === true) && others.every((name) => name === "seq");
}

/** Returns `undefined` unless the metadata is a document of strings. */
function envelopeMetadata(members: Members): Map<string, string> | undefined {
  const stored = members.get("metadata");
  if (stored && stored.type !== BSONType.object) return undefined;
  const metadata = new Map<string, string>();
  for (const [name, { string }] of stored?.members() ?? []) {
    if (string === undefined) return undefined;
    metadata.set(name, string);
  }
  return acceptMetadata(metadata, true);
}

/** An id that is the same on redelivery, and differs once the document has changed. */
export function contentId(origin: string, json: string): MessageId {
  return idFromBytes(hash("sha256", `${origin}\0${json}`, "buffer").subarray(0, 16));
}

/** Excludes the counter document that old versions of mq-bridge keep among the messages. */
export function withoutCounter(collection: string): BSON.Document {
  return { $nor: [{ _id: `${collection}:sequencer`, seq_counter: { $exists: true } }] };
}
