import { describeError } from "@mqb/sdk";
import type { ColumnInfo } from "../contract.ts";

/** Tracks the columns that migrations have added since the route first opened the table. */
export class AddedColumns {
  private initial: ReadonlySet<string> | undefined;
  private added: readonly string[] = [];

  update(columns: readonly ColumnInfo[]): void {
    const names = columns.map(({ name }) => name);
    const initial = (this.initial ??= new Set(names));
    this.added = names.filter((name) => !initial.has(name));
  }

  /** Whether `error` is a NOT NULL violation in an added column. The message was valid before the migration. */
  isRequiredBy(error: unknown): boolean {
    return this.added.some((column) => violatesNotNull(error, column));
  }
}

/** Recognizes the errors of PostgreSQL, MySQL and SQLite, in that order. */
function violatesNotNull(error: unknown, column: string): boolean {
  const text = describeError(error);
  // The driver appends the column's name if the server's message is not in English.
  if (text.includes("SQLSTATE 23502")) return text.includes(`column "${column}"`) || text.includes(`column ${column},`);
  if (text.includes(`Field '${column}' doesn't have a default`) || text.includes(`Column '${column}' cannot be null`))
    return true;
  const rest = /NOT NULL constraint failed: [^.]+\.(.*)/.exec(text)?.[1];
  return rest?.startsWith(column) === true && !/^\w/.test(rest.slice(column.length));
}
