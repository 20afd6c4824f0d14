/** Turns one change event into another, and keeps the copies of its operation and key in the metadata consistent. */

import { JsonNumber, type JsonObject, type JsonValue, jsonEquals, writeJson } from "@mqb/json";
import type { Message } from "@mqb/sdk";
import { CHANGE_METADATA, type ChangeEvent, JSON_NULLS, parseRowObject } from "@mqb/sdk/tables";
import { errors } from "../errors.ts";

type Metadata = Record<string, string | undefined>;

/** Dropping an event that cannot be converted would leave a wrong row in the target, so only the filter's own `on_error` may. */
export const STOPS = { onError: "fail" } as const;

/** A source repeats parts of an event under its own prefix, as in `postgres.operation` and `postgres.key`. */
const SYSTEM_OPERATION = /^(\w+)\.operation$/;
const ROW_OPERATIONS: ReadonlySet<string> = new Set(["insert", "update", "replace", "delete"]);

/**
 * Returns the delete of the row that an event changes.
 * @param payload Default: the key that the row had before.
 */
export function asDelete(message: Message, event: ChangeEvent, keepsOldRow: boolean, payload?: Uint8Array): Message {
  const metadata = withOperation(message, "delete");
  if (!keepsOldRow) metadata[CHANGE_METADATA.oldRow] = undefined;
  if (!payload) metadata[JSON_NULLS] = undefined;

  if (event.previousKey !== undefined) {
    // The event arrived in order with the changes of its new key, but not with those of the key that it now deletes.
    if (event.ordering === "row") metadata[CHANGE_METADATA.ordering] = "none";

    // A broker's record key is such a copy too.
    for (const [name, value] of message.metadata) if (value === event.key) metadata[name] = event.previousKey;
    for (const system of systemsOf(message)) metadata[`${system}.key`] = message.metadata.get(`${system}.old_key`);
  }

  const row = parseRowObject(message.payload) ?? new Map<string, JsonValue>();
  return message.with({ payload: payload ?? writeJson(previousKeyFields(event, row)), metadata });
}

/** Returns an update that has the whole row as an insert, without the values that the row had before. */
export function asInsert(message: Message): Message {
  return message.with({ metadata: { ...withOperation(message, "insert"), [CHANGE_METADATA.oldRow]: undefined } });
}

/**
 * Returns the key of the row before the change, with the names and types of the payload. An earlier step may have renamed or
 * converted a field without changing the event's key, and the target has stored the payload.
 */
export function previousKeyFields(event: ChangeEvent, row: JsonObject): JsonObject {
  const key = parseRowObject(event.key) ?? new Map<string, JsonValue>();
  const previous = parseRowObject(event.previousKey);
  const fields = new Map<string, JsonValue>();

  for (const [column, value] of key) {
    const former = previous?.has(column) ? (previous.get(column) ?? null) : value;
    const holdsValue = (name: string): boolean => jsonEquals(asText(row.get(name) ?? null), asText(value));
    const names = row.has(column) ? [column] : [...row.keys()].filter((name) => !key.has(name) && holdsValue(name));
    if (names.length === 0) fields.set(column, former);

    for (const name of names) {
      const current = row.get(name) ?? null;
      if (jsonEquals(former, value)) fields.set(name, current);
      else if (!holdsValue(name)) throw errors.FILTER_KEY_CHANGE({ column }, STOPS);
      else fields.set(name, typeof current === "string" ? asText(former) : former);
    }
  }
  return fields;
}

function withOperation(message: Message, operation: "insert" | "delete"): Metadata {
  const metadata: Metadata = {
    [CHANGE_METADATA.operation]: operation,
    [CHANGE_METADATA.previousKey]: undefined,
    [CHANGE_METADATA.unchanged]: undefined,
    [CHANGE_METADATA.requiresRow]: undefined,
  };

  for (const system of systemsOf(message)) {
    metadata[`${system}.operation`] = operation;
    metadata[`${system}.old_key`] = undefined;
    metadata[`${system}.unchanged`] = undefined;
  }
  return metadata;
}

function systemsOf({ metadata }: Message): string[] {
  return [...metadata].flatMap(
    ([name, value]) => (ROW_OPERATIONS.has(value) && SYSTEM_OPERATION.exec(name)?.[1]) || [],
  );
}

function asText(value: JsonValue): JsonValue {
  return value instanceof JsonNumber ? value.text : value;
}
