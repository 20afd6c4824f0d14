import type { FieldReference, TableDescription } from "@mqb/core/plugin";

/**
 * Returns the name of a MySQL `BIT(n)` column that an expression uses as a number. A source writes such a value as one
 * character per byte, so 53 arrives as "5" and would compare as 5.
 */
export function findBitColumn(
  tables: readonly TableDescription[],
  references: readonly FieldReference[],
): string | undefined {
  const numeric = new Set(references.flatMap(({ isNumeric, paths }) => (isNumeric ? paths.map(([name]) => name) : [])));
  const columns = tables.flatMap((table) => table.columns);
  return columns.find(({ name, type }) => type.kind === "binary" && type.latin1 && numeric.has(name))?.name;
}
