import { isJsonArray, isJsonObject, type JsonValue, writeJson } from "@mqb/json";
import type { Metadata } from "@mqb/sdk";
import { CHANGE_METADATA, type TableDescription } from "@mqb/sdk/tables";
import { tryParse } from "./omitted.ts";

const JSON_NULLS = "mqb.sql.json_nulls";
const KEYS = [CHANGE_METADATA.key, CHANGE_METADATA.previousKey];

/** Returns the output fields that are exact copies of an input field. The first one takes its place in a key. */
export type Copies = (field: string) => readonly string[];

/**
 * Describes payloads whose fields are copies of the input's, in the input's order, followed by the `computed` ones. The key
 * survives if all of its columns do.
 * @param replaced Computed fields that keep the position of the input field with their name.
 */
export function describeCopies(
  { isComplete: _, ...table }: TableDescription,
  copiesOf: Copies,
  computed: readonly string[],
  replaced: readonly string[] = [],
): TableDescription {
  const order = table.fields ?? table.columns.map(({ name }) => name);
  const fields = order.flatMap((name) => [...(replaced.includes(name) ? [name] : []), ...copiesOf(name)]);
  const key = table.primaryKey.map((name) => copiesOf(name)[0]);
  return {
    ...table,
    columns: table.columns.flatMap((column) => copiesOf(column.name).map((name) => ({ ...column, name }))),
    fields: [...new Set([...fields, ...computed])],
    primaryKey: key.every((name) => name !== undefined) ? key : [],
    partial: true,
  };
}

/**
 * Makes the metadata of a change event name the copies of its fields. Returns `metadata` itself if it names none.
 * @param derivedFrom The output fields that are computed only from an input field, and so are unchanged if it is.
 */
export function renameInMetadata(metadata: Metadata, copiesOf: Copies, derivedFrom = copiesOf): Metadata {
  let renamed: Map<string, string> | undefined;
  const rename = (keys: readonly string[], map: (value: JsonValue) => JsonValue | undefined): void => {
    for (const key of keys) {
      const json = metadata.get(key);
      const value = json === undefined ? undefined : tryParse(Buffer.from(json));
      const result = value === undefined ? undefined : map(value);
      if (result !== undefined) (renamed ??= new Map(metadata)).set(key, writeJson(result).toString());
    }
  };
  rename(KEYS, (key) => {
    if (!isJsonObject(key)) return undefined;
    const members = Array.from(key, ([name, value]) => [copiesOf(name)[0], value] as const);
    return members.every(([name]) => name !== undefined) ? new Map(members as [string, JsonValue][]) : undefined;
  });
  const list = (namesOf: Copies) => (names: JsonValue) =>
    isJsonArray(names) ? names.flatMap((name) => (typeof name === "string" ? namesOf(name) : [])) : undefined;
  rename([CHANGE_METADATA.unchanged], list(derivedFrom));
  rename([JSON_NULLS], list(copiesOf));
  return renamed ?? metadata;
}
