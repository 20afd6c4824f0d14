import type { ColumnDescription, ColumnType, TableDescription } from "@mqb/sdk/tables";
import type { SchemaNode, TypeName } from "./node.ts";

/** The column types whose values keep their meaning when they are coerced to a JSON Schema type. */
const KEPT: Readonly<Record<TypeName, readonly ColumnType["kind"][]>> = {
  null: [],
  boolean: ["boolean"],
  integer: ["integer"],
  number: ["integer", "float", "decimal"],
  string: ["string", "binary", "date", "time", "timestamp", "uuid"],
  array: ["array"],
  object: ["json"],
};

/**
 * Describes the payloads that pass a schema. A field that it coerces to another type is a string or a boolean, or else is
 * left to inference, because JSON Schema has no sizes.
 * @param passesInvalid Payloads that fail the schema continue unchanged.
 */
export function describeChecked(table: TableDescription, root: SchemaNode, passesInvalid: boolean): TableDescription {
  const { names = [], nodes = [] } = root.members ?? {};
  const columns = new Map(table.columns.map((column) => [column.name, column]));
  for (const [index, name] of names.entries()) {
    const node = nodes[index];
    const known = columns.get(name);
    if (!node || (known && isKept(known, node))) {
      // `coerce_empty_as_null` can produce a null.
      if (known && node?.nullable && !table.primaryKey.includes(name)) columns.set(name, { ...known, nullable: true });
    } else if (!passesInvalid && !node.content && (node.type === "string" || node.type === "boolean"))
      columns.set(name, { name, type: { kind: node.type }, nullable: known?.nullable !== false || node.nullable });
    else columns.delete(name);
  }
  const fields = table.fields ?? table.columns.map(({ name }) => name);
  return { ...table, columns: [...columns.values()], fields, partial: true, isComplete: undefined };
}

function isKept({ type }: ColumnDescription, node: SchemaNode): boolean {
  if (node.content || (type.kind === "array" && node.items)) return false;
  return node.type === undefined || KEPT[node.type].includes(type.kind);
}
