/** Reads the records of a compacted topic as change events, for the option `key_field`. */
import { isUtf8 } from "node:buffer";
import { JsonNumber, type JsonObject, type JsonValue, jsonEquals, writeJson } from "@mqb/json";
import { eachMessage, errors, Message, type Metadata, type Stage, tryParseJson } from "@mqb/sdk";
import {
  CHANGE_PREFIX,
  changeOrder,
  formatChangeKey,
  parseRowObject,
  readBase64,
  writeChangeEvent,
} from "@mqb/sdk/tables";
import { RECORD, SOURCE, TOMBSTONE } from "../wire/names.ts";

const INTEGER = /^(?:0|-?[1-9]\d{0,18})$/;

/**
 * Turns a record into an upsert of the row with its key, and a tombstone into a delete. A producer chooses nothing else: its
 * `mqb.change.*` headers are removed. The records must have source metadata.
 */
export function keyedChanges(fields: readonly string[]): Stage {
  return eachMessage((record) => {
    const key = keyOf(record.metadata, fields);
    const isDelete = record.metadata.has(TOMBSTONE);
    const metadata = new Map(
      [...record.metadata].filter(([name]) => !name.startsWith(CHANGE_PREFIX) && name !== TOMBSTONE),
    );
    writeChangeEvent(metadata, {
      operation: isDelete ? "delete" : "update",
      key: formatChangeKey(Array.from(key, ([name, value]) => [name, writeJson(value).toString()])),
      order: changeOrder(BigInt(metadata.get(SOURCE.offset)!)),
    });
    return new Message(isDelete ? writeJson(key) : withKey(record.payload, key), metadata, record.id);
  });
}

/** Depends only on the record's key, because a tombstone has nothing else. */
function keyOf(metadata: Metadata, fields: readonly string[]): JsonObject {
  const text = metadata.get(RECORD.key);
  const bytes = text === undefined ? readBase64(metadata.get(RECORD.keyBase64) ?? "") : Buffer.from(text);
  if (!bytes?.length) throw rejected("the record has no key", "remove key_field to read it as an ordinary message");
  const object = bytes.includes("{") && isUtf8(bytes) ? parseRowObject(bytes) : undefined;
  if (object) {
    const names = [...object.keys()].join(",");
    // With a part of the key, a tombstone would delete the row of another key.
    if (object.size !== fields.length || !fields.every((name) => object.has(name)))
      throw rejected(`the record's key has the fields "${names}"`, `set key_field=${names}`);
    if ([...object.values()].includes(null))
      throw rejected("a field of the record's key is null", "correct the producer");
    return object;
  }
  if (text === undefined)
    throw rejected("the record's key is binary", "write keys as text or JSON, as with StringSerializer");
  if (fields.length > 1) throw rejected("the record's key is a single value", "name one field in key_field");
  return new Map([[fields[0]!, plainKey(text)]]);
}

/** Text such as `007` stays a string, so that it differs from `7`. */
function plainKey(text: string): JsonValue {
  if (INTEGER.test(text) && BigInt.asIntN(64, BigInt(text)) === BigInt(text)) return new JsonNumber(text);
  const quoted = text.startsWith('"') ? tryParseJson(text) : undefined;
  return typeof quoted === "string" ? quoted : text;
}

function withKey(payload: Uint8Array, key: JsonObject): Uint8Array {
  const row = parseRowObject(payload);
  if (!row)
    throw rejected("the record's value is not a JSON object", "remove key_field to read it as an ordinary message");
  const missing = [...key].filter(([name, part]) => {
    const value = row.get(name) ?? null;
    // A tombstone would not find a row that is stored under another key.
    if (value !== null && !jsonEquals(asText(value), asText(part)))
      throw rejected(`the value's field "${name}" differs from the record's key`, "name a new field in key_field");
    return value === null;
  });
  return missing.length === 0 ? payload : writeJson(new Map([...missing, ...row, ...missing]));
}

function asText(value: JsonValue): JsonValue {
  return value instanceof JsonNumber || typeof value === "boolean" ? `${value}` : value;
}

function rejected(reason: string, hint: string): Error {
  return errors.REJECTED({ target: "key_field of the Kafka input", reason: `${reason}; ${hint}` });
}
