/** Compares the columns of a folder's files, whose merged description hides that one of them has renamed a column. */
import type { FieldReference, TableDescription } from "@mqb/core/plugin";

type Header = NonNullable<TableDescription["headers"]>[number];

/** A file that lacks a named column. */
export interface DeviatingFile {
  readonly file: string;
  readonly reference: FieldReference;
  /** A column of the file that may have taken its place. */
  readonly other: string;
  /** Whether it has any column of the other files. If not, its first line is taken for a title or a row. */
  readonly isRelated: boolean;
}

/**
 * Finds a file that lacks a column which other files have, and has one that they lack. A file that only has fewer columns is
 * from before the column was added, so null is its right value. A column that the component names itself is no replacement.
 */
export function findDeviatingFile(
  headers: readonly Header[],
  references: readonly FieldReference[],
): DeviatingFile | undefined {
  const named = new Set(references.flatMap(columnsOf));
  const newNames = new Map(references.filter(({ newName }) => newName).map(({ name, newName }) => [name, newName]));
  const optional = new Set(references.filter(({ isOptional }) => isOptional).flatMap(columnsOf));

  for (const reference of references) {
    const columns = columnsOf(reference);
    if (columns.some((name) => optional.has(name))) continue;

    const hasColumn = ({ fields }: Header): boolean => columns.some((name) => fields.includes(name));
    const siblings = new Set(headers.filter(hasColumn).flatMap(({ fields }) => fields));
    if (siblings.size === 0) continue;

    const newName = newNames.get(columns[0]!);
    for (const header of headers.filter(({ fields }) => newName === undefined || !fields.includes(newName))) {
      const other = header.fields.find((name) => !siblings.has(name) && !named.has(name));
      if (other === undefined) continue;
      return { file: header.file, reference, other, isRelated: header.fields.some((name) => siblings.has(name)) };
    }
  }
  return undefined;
}

function columnsOf({ paths }: FieldReference): string[] {
  return paths.flatMap(([first]) => (typeof first === "string" ? [first] : []));
}
