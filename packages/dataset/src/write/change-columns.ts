import { isJsonObject, type JsonObject, type JsonValue, tryParse, writeJson } from "@mqb/json";
import type { Fields, FieldType } from "@mqb/parquet";
import { batchOf, type MessageBatch } from "@mqb/sdk";
import { type ChangeEvent, readChangeEvent } from "@mqb/sdk/tables";

const OLD_ROW = "_mqb_old_row";
const STRING = { kind: "string" } as const;

/** The columns that every file of change events has. `_mqb_old_row` is added once an event has an old row. */
export const CHANGE_COLUMNS: Fields = new Map<string, FieldType>([
  ["_mqb_operation", STRING],
  ["_mqb_position", STRING],
  ["_mqb_table", STRING],
  ["_mqb_unchanged", { kind: "array", element: STRING }],
  ["_mqb_previous_key", STRING],
]);

/** DuckDB and Spark ignore the case of column names. */
const RESERVED = /^_+mqb_(?:operation|position|table|unchanged|previous_key|old_row)$/i;

/** Gives a source column one more leading underscore if its name is that of a change column, or of such a renamed column. */
export function sourceColumnName(name: string): string {
  return name.startsWith("_") && RESERVED.test(name) ? `_${name}` : name;
}

/** Returns the row followed by the change columns. They are null for a message that is not a change event. */
export function addChangeColumns(row: JsonObject, event: ChangeEvent | undefined): JsonObject {
  const result = new Map<string, JsonValue>();
  for (const [name, value] of row) result.set(sourceColumnName(name), value);
  result.set("_mqb_operation", event?.operation ?? null);
  result.set("_mqb_position", event?.order ?? null);
  result.set("_mqb_table", event?.table ?? null);
  result.set("_mqb_unchanged", event?.unchanged?.map(sourceColumnName) ?? null);
  result.set("_mqb_previous_key", event?.previousKey ?? null);
  if (event?.oldRow !== undefined) result.set(OLD_ROW, event.oldRow);
  return result;
}

/** Adds the change columns to each payload that is a JSON object, for a format that does not store metadata. */
export function withChangeColumns(batch: MessageBatch): MessageBatch {
  return batchOf(
    Array.from(batch, (message) => {
      const row = tryParse(message.payload, { duplicateKeys: "reject" });
      if (!isJsonObject(row)) return message;
      return message.with({ payload: writeJson(addChangeColumns(row, readChangeEvent(message.metadata))) });
    }),
  );
}
