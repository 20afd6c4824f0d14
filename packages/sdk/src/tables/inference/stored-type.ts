import { InferredType } from "./inferred-type.ts";

/**
 * The type that a collection or an index already has for a field.
 * A `long` is an integer that a double may not keep, and a `date` may have a time of day.
 */
export type StoredType = "string" | "boolean" | "date" | "integer" | "long" | "double" | "decimal";

/**
 * Returns the most frequent type in a sample of a field's stored values, or `undefined` if the sample does not tell.
 * @param typeOf Classifies a value that is not a string.
 * @param hasDates Whether the target has a type for dates. Otherwise it stores them as strings.
 */
export function prevailingType(
  values: readonly unknown[],
  typeOf: (value: unknown) => StoredType | undefined,
  hasDates: boolean,
): StoredType | undefined {
  const strings = values.filter((value) => typeof value === "string");
  const counts = new Map<StoredType, number>();
  for (const found of values.flatMap((value) => typeOf(value) ?? [])) counts.set(found, (counts.get(found) ?? 0) + 1);
  const [type, count = 0] = [...counts].sort(([, a], [, b]) => b - a)[0] ?? [];

  if (type === undefined) {
    const mayBeDates = !hasDates && familyOf(strings) === "date";
    return strings.length === 0 || mayBeDates ? undefined : "string";
  }

  // A misfit such as "n/a" is a string in any column. Only a string such as "12" shows that the column is text.
  const family = type === "boolean" || type === "date" ? type : "integer";
  const unconverted = strings.filter((text) => familyOf([text]) === family);
  return unconverted.length > count ? "string" : type;
}

function familyOf(cells: readonly string[]): string {
  const inferred = new InferredType("cells");
  for (const cell of cells) inferred.addValue(cell);
  return inferred.type.kind === "timestamp" ? "date" : inferred.type.kind;
}
