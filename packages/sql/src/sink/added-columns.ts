import { describeError } from "@mqb/sdk";
import type { Rejections } from "../contract/dialect.ts";
import type { ColumnInfo } from "../contract/table.ts";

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
  isRequiredBy(error: unknown, rejections: Rejections): boolean {
    return this.added.some((column) => rejections.violatesNotNull(describeError(error), column));
  }
}
