import { isJsonArray, tryParse } from "@mqb/json";
import { JSON_NULLS, type TableDescription } from "@mqb/sdk/tables";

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
  const fieldsOf = (names: readonly string[]): string[] => [
    ...new Set([
      ...names.flatMap((name) => [...(replaced.includes(name) ? [name] : []), ...copiesOf(name)]),
      ...computed,
    ]),
  ];
  const key = table.primaryKey.map((name) => copiesOf(name)[0]);
  return {
    ...table,
    columns: table.columns.flatMap((column) => copiesOf(column.name).map((name) => ({ ...column, name }))),
    fields: fieldsOf(order),
    ...(table.headers && { headers: table.headers.map(({ file, fields }) => ({ file, fields: fieldsOf(fields) })) }),
    primaryKey: key.every((name) => name !== undefined) ? key : [],
    uniqueKeys: renameKeys(table.uniqueKeys, (name) => copiesOf(name)[0]),
    partial: true,
  };
}

/** Returns the keys whose columns all have a new name. */
export function renameKeys(
  keys: TableDescription["uniqueKeys"],
  nameOf: (column: string) => string | undefined,
): TableDescription["uniqueKeys"] {
  return keys?.map((key) => key.map(nameOf)).filter((key) => key.every((name) => name !== undefined));
}

/** Makes the list of the fields that hold the JSON value `null` name their copies. */
export function renameJsonNulls(metadata: Map<string, string>, copiesOf: Copies): void {
  const json = metadata.get(JSON_NULLS);
  const names = json === undefined ? undefined : tryParse(Buffer.from(json));
  if (names === undefined || !isJsonArray(names)) return;
  metadata.set(JSON_NULLS, JSON.stringify(names.flatMap((name) => (typeof name === "string" ? copiesOf(name) : []))));
}
