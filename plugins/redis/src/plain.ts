import { isUtf8 } from "node:buffer";
import { isJsonArray, isJsonObject, parseJsonIfValid, writeJson } from "@mqb/sdk/tables";
import { type Metadata, outgoingMetadata, PACKED_METADATA, SOURCE_PREFIX } from "@mqb/sdk";
import {
  DOCUMENTED_ID,
  FIELDS_AS_PAYLOAD,
  ID,
  JSON_FIELDS,
  PAYLOAD,
  type Pair,
  parsePairs,
  parseValue,
  type Value,
} from "./convert.ts";

/** Metadata that describes only the form in which the message was read. */
const OMITTED_METADATA = [FIELDS_AS_PAYLOAD, DOCUMENTED_ID, "mq_bridge.original_format"];
const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * Returns one field per member of a JSON object, as alternating names and values for XADD, or the reason why the input could
 * not rebuild the payload from them. Metadata is packed into one field.
 * @param keepTypes List the members that are not strings in `JSON_FIELDS`.
 * @param headers The metadata that gets fields of its own, unless a member has that name.
 */
export function toPlainFields(
  payload: Buffer,
  metadata: Metadata,
  keepTypes: boolean,
  headers: readonly string[] = [],
): Value[] | string {
  const wasEntry = metadata.has(FIELDS_AS_PAYLOAD);
  const members = membersOf(payload, wasEntry);
  if (!members?.length) return "the payload is not a JSON object with at least one member";
  const fields: Value[] = [];
  const typed: Value[] = [];
  const names = new Set<Value>();
  for (const [name, value, isJson] of members) {
    if (typeof name === "string" && isReserved(name, wasEntry))
      return `the field name ${JSON.stringify(name.slice(0, 100))} is reserved or invalid`;
    if (isJson) typed.push(name);
    names.add(name);
    fields.push(name, value);
  }
  // The list also tells an input that a field named `payload` is an ordinary one.
  if (keepTypes && (typed.length > 0 || (names.has(PAYLOAD) && !wasEntry)))
    fields.push(JSON_FIELDS, JSON.stringify(typed));
  const own = headers.filter(
    (key) => metadata.has(key) && !names.has(key) && key !== PAYLOAD && !isReserved(key, false),
  );
  for (const key of own) fields.push(key, metadata.get(key)!);
  const packed = outgoingMetadata(metadata).filter(
    ([key]) => !OMITTED_METADATA.includes(key) && !own.includes(key) && !(wasEntry && names.has(key)),
  );
  if (packed.length > 0) fields.push(PACKED_METADATA, JSON.stringify(packed));
  return fields;
}

/** An input can turn a field into metadata, so a payload must not name the keys that give orders. */
function isReserved(name: string, wasEntry: boolean): boolean {
  if ([ID, DOCUMENTED_ID, JSON_FIELDS, PACKED_METADATA].includes(name) || LONE_SURROGATE.test(name)) return true;
  return name.startsWith(wasEntry ? SOURCE_PREFIX : "mqb.");
}

type Member = readonly [...Pair, isJson?: boolean];

/** @param wasEntry The payload may have the forms for binary values and repeated names. */
function membersOf(payload: Buffer, wasEntry: boolean): Member[] | undefined {
  const json = parseJsonIfValid(payload, { duplicateKeys: "reject" });
  if (wasEntry && isJsonArray(json)) return parsePairs(payload);
  if (!isJsonObject(json)) return undefined;
  return Array.from(json, ([name, value]): Member => {
    if (typeof value === "string")
      return LONE_SURROGATE.test(value) ? [name, JSON.stringify(value), true] : [name, value];
    const bytes = wasEntry ? parseValue(value) : undefined;
    return bytes && !isUtf8(bytes as Buffer) ? [name, bytes] : [name, writeJson(value).toString(), true];
  });
}
