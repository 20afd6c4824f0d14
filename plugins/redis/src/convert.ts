import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import {
  asBuffer,
  idFromBytes,
  idFromText,
  Message,
  type MessageBatch,
  type MessageId,
  outgoingMetadata,
  PACKED_METADATA,
  SOURCE_PREFIX,
  tryParseJson,
  unpackMetadata,
} from "@mqb/sdk";
import { isJsonArray, isJsonObject, type JsonValue, parseJson, readBase64, writeJson } from "@mqb/sdk/tables";
import type { Config } from "./config.ts";

/** A stream entry. `fields` alternates names and values. */
export interface Entry {
  readonly id: string;
  readonly fields: readonly Buffer[];
}

/** A field name or value: a string if it is valid UTF-8. */
export type Value = string | Buffer;
export type Pair = readonly [name: Value, value: Value];

const MAX_ASCII = 0x7f;
const MAX_REPEATED_FIELD_LENGTH = 1024;
export const PAYLOAD = "payload";
/** The id field that mq-bridge reads and writes. */
export const ID = "mqb_message_id";
/** The id field that mq-bridge's documentation names. */
export const DOCUMENTED_ID = "mq_bridge.message_id";
/** Metadata: the fields that other metadata cannot represent, as a JSON array of pairs. */
const EXTRA_FIELDS = "mqb.redis.extra_fields";
/** Metadata: `true` if the entry had no `payload` field, so that the payload is its fields as JSON. */
export const FIELDS_AS_PAYLOAD = "mqb.redis.fields_as_payload";
/** A field with a JSON array of the names of the fields whose values are JSON text instead of strings. */
export const JSON_FIELDS = "mqb.json_fields";
export const ENTRY_ID = `${SOURCE_PREFIX}redis_stream_id`;
/** Prepended to a metadata key that would collide with the payload or id field. */
const ESCAPE = "mqb.redis.metadata.";

/** Keys that look escaped are escaped again, so that the mapping is reversible. */
const NEEDS_ESCAPE = /^(?:mqb\.redis\.metadata\.)*(?:payload|mqb_message_id)$/;

const textOrBytes = (bytes: Buffer): Value => (isUtf8(bytes) ? bytes.toString() : bytes);

/** The field names of an entry, and the index of the last field with each name. */
interface Layout {
  readonly names: readonly Value[];
  readonly last: ReadonlyMap<Value, number>;
}

/** Consecutive entries usually have the same names. */
let recentLayout: Layout = { names: [], last: new Map() };

function layoutOf(fields: readonly Buffer[]): Layout {
  const recent = recentLayout.names;
  if (fields.length === 2 * recent.length && recent.every((name, i) => equalsAscii(fields[2 * i]!, name)))
    return recentLayout;
  const names = fields.filter((_, i) => i % 2 === 0).map(textOrBytes);
  recentLayout = { names, last: new Map(names.map((name, i) => [name, 2 * i])) };
  return recentLayout;
}

function equalsAscii(bytes: Buffer, text: Value): boolean {
  if (typeof text !== "string" || bytes.length !== text.length) return false;
  for (let i = 0; i < bytes.length; i++) if (bytes[i]! > MAX_ASCII || bytes[i] !== text.charCodeAt(i)) return false;
  return true;
}

/**
 * Converts an entry without losing a field. Of repeated names, the last is the regular one.
 * @param origin Identifies the stream, for the id of an entry that has none.
 */
export function toMessage(
  entry: Entry,
  origin: string,
  addEntryId: boolean,
  format: Config["format"] = "normal",
): Message {
  const { fields } = entry;
  const { names, last } = layoutOf(fields);
  const { payload, hexId, typed, packed, isEnvelope } = readEnvelope(
    (name) => (last.has(name) ? fields[last.get(name)! + 1] : undefined),
    format,
  );
  const isMetadata = (name: string, value: string): boolean =>
    payload !== undefined || (format !== "auto" && isHeaderSafe(name, value));

  const metadata = packed ?? new Map<string, string>();
  const preserved: Pair[] = [];
  for (let i = 0; i < fields.length; i += 2) {
    const name = names[i / 2]!;
    const isRegular = typeof name === "string" && last.get(name) === i;
    if (typeof name === "string" && name.startsWith(SOURCE_PREFIX)) continue;
    if (isRegular && isEnvelope(name)) continue;
    const value = textOrBytes(fields[i + 1]!);
    const fits = isRegular && typeof value === "string" && ![ID, EXTRA_FIELDS, FIELDS_AS_PAYLOAD].includes(name);
    if (fits && isMetadata(name, value)) metadata.set(metadataKey(name), value);
    if (!fits || !payload) preserved.push([name, value]);
  }
  if (!payload) metadata.set(FIELDS_AS_PAYLOAD, "true");
  else if (preserved.length > 0) metadata.set(EXTRA_FIELDS, pairsToJson(preserved));
  if (addEntryId) metadata.set(ENTRY_ID, entry.id);
  const id = hexId ? idFromText(hexId.padStart(32, "0")) : deriveId(entry, origin);
  return new Message(payload ?? fieldsToJson(preserved, typed), metadata, id);
}

/** Reads the fields that describe the message. `isEnvelope` tells whether a field is one of them. */
function readEnvelope(lastValue: (name: string) => Buffer | undefined, format: Config["format"]) {
  const idField = lastValue(ID)?.toString("latin1");
  const ownId = idField && idField.length <= 32 && !/[^0-9a-f]/i.test(idField) ? idField : undefined;
  const documentedId = lastValue(DOCUMENTED_ID)?.toString("latin1");
  const hexId = ownId ?? documentedId?.match(/^[0-9a-f]{32}$/i)?.[0];
  const typed = hexId ? undefined : parseNames(lastValue(JSON_FIELDS));
  const isPlain = format === "fields" || typed !== undefined || (format === "auto" && !hexId);
  const payload = isPlain ? undefined : lastValue(PAYLOAD);
  const packed = hexId || payload ? undefined : unpack(lastValue(PACKED_METADATA));
  const isEnvelope = (name: string): boolean => {
    if (name === PAYLOAD) return payload !== undefined;
    if (name === ID) return ownId !== undefined;
    if (name === JSON_FIELDS) return typed !== undefined;
    if (name === PACKED_METADATA) return packed !== undefined;
    return name === DOCUMENTED_ID && documentedId === hexId;
  };
  return { payload, hexId, typed, packed, isEnvelope };
}

function parseNames(field: Buffer | undefined): ReadonlySet<unknown> | undefined {
  const names = field && tryParseJson(field);
  return Array.isArray(names) ? new Set(names) : undefined;
}

/** Returns `undefined` unless the field is well-formed packed metadata. */
function unpack(field: Buffer | undefined): Map<string, string> | undefined {
  if (!field) return undefined;
  const metadata = new Map([[PACKED_METADATA, field.toString()]]);
  return unpackMetadata(metadata).length > 0 ? metadata : undefined;
}

/** Whether to repeat a field of the payload as metadata. Brokers reject a message whose headers they cannot represent. */
function isHeaderSafe(name: string, value: string): boolean {
  return name.length + value.length <= MAX_REPEATED_FIELD_LENGTH && !/\p{Cc}/u.test(name + value);
}

function metadataKey(name: string): string {
  return name.startsWith(ESCAPE) && NEEDS_ESCAPE.test(name) ? name.slice(ESCAPE.length) : name;
}

/** Includes the content, because a stream that is deleted and created again can repeat entry ids. */
function deriveId({ id, fields }: Entry, origin: string): MessageId {
  const hash = createHash("sha256").update(`${origin}\n${id}\n`);
  for (const bytes of fields) hash.update(bytes);
  return idFromBytes(hash.digest().subarray(0, 16));
}

/** Returns the alternating field names and values for XADD. */
export function toFields(batch: MessageBatch, index: number): Value[] {
  const payload = asBuffer(batch.payload(index));
  const metadata = batch.metadata(index);
  const id = batch.id(index).replaceAll("-", "");
  if (metadata.size === 0) return [PAYLOAD, payload, ID, id, DOCUMENTED_ID, id];

  const extraJson = metadata.get(EXTRA_FIELDS);
  const extra = extraJson === undefined ? undefined : parsePairs(Buffer.from(extraJson));
  const own = metadata.has(FIELDS_AS_PAYLOAD) ? payloadFields(payload) : undefined;
  // An extra field named `payload` is a repetition; in an entry without one it would become the payload.
  const repeated = extra?.filter(([name]) => !own || name !== PAYLOAD) ?? [];
  const fields: Value[] = [...repeated.flat(), ...(own?.flat() ?? [PAYLOAD, payload]), ID, id];
  const written = new Set(own?.map(([name]) => name));
  if (!metadata.has(DOCUMENTED_ID)) fields.push(DOCUMENTED_ID, id);
  for (const [key, value] of outgoingMetadata(metadata)) {
    const name = NEEDS_ESCAPE.test(key) ? ESCAPE + key : key;
    const isRestored = key === FIELDS_AS_PAYLOAD || (key === EXTRA_FIELDS && extra !== undefined);
    if (!isRestored && !written.has(name)) fields.push(name, value);
  }
  return fields;
}

function valueToJson(value: Value): string {
  return JSON.stringify(typeof value === "string" ? value : { base64: value.toString("base64") });
}

function pairsToJson(pairs: readonly Pair[]): string {
  return `[${pairs.map((pair) => `[${pair.map(valueToJson).join(",")}]`).join(",")}]`;
}

/** An object if the names allow it, otherwise an array of pairs. */
function fieldsToJson(pairs: readonly Pair[], typed?: ReadonlySet<unknown>): string {
  const names = new Set(pairs.map(([name]) => name).filter((name) => typeof name === "string"));
  if (names.size < pairs.length) return pairsToJson(pairs);
  const member = ([name, value]: Pair): string =>
    `${valueToJson(name)}:${typed?.has(name) ? typedToJson(value) : valueToJson(value)}`;
  return `{${pairs.map(member).join(",")}}`;
}

/** Parsed and written again, so that a value cannot add members to the object. Other text remains a string. */
function typedToJson(value: Value): string {
  try {
    return writeJson(parseJson(Buffer.from(value))).toString();
  } catch {
    return valueToJson(value);
  }
}

/** The fields from which an input would build exactly this payload, if there are any. */
function payloadFields(payload: Buffer): Pair[] | undefined {
  const pairs = parsePairs(payload);
  if (
    !pairs ||
    pairs.some(([name]) => name === PAYLOAD || (typeof name === "string" && name.startsWith(SOURCE_PREFIX)))
  )
    return undefined;
  return payload.equals(Buffer.from(fieldsToJson(pairs))) ? pairs : undefined;
}

/** The inverse of `fieldsToJson`; `undefined` for any other text. */
export function parsePairs(text: Buffer): Pair[] | undefined {
  let json: JsonValue;
  try {
    json = parseJson(text);
  } catch {
    return undefined;
  }
  const items = isJsonObject(json) ? [...json] : json;
  if (!isJsonArray(items)) return undefined;
  const pairs: Pair[] = [];
  for (const item of items) {
    const [name, value] = isJsonArray(item) && item.length === 2 ? item.map(parseValue) : [];
    if (name === undefined || value === undefined) return undefined;
    pairs.push([name, value]);
  }
  return pairs;
}

export function parseValue(json: JsonValue): Value | undefined {
  if (typeof json === "string") return json;
  const base64 = isJsonObject(json) && json.size === 1 ? json.get("base64") : undefined;
  return typeof base64 === "string" ? readBase64(base64) : undefined;
}
