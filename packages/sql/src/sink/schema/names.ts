import type { SchemaDialect } from "../../contract/schema-dialect.ts";
import { ColumnMap, UNNAMED_COLUMN } from "../rows/column-map.ts";

/** Returns why the database would reject or shorten the name of a table or column. */
export function nameProblem(name: string, dialect: SchemaDialect): string | undefined {
  if (/^$|\0|\p{Surrogate}/u.test(name)) return "the name is empty or has an invalid character";
  return dialect.nameProblem?.(name);
}

export interface FieldProblem {
  readonly field: string;
  readonly reason: string;
}

/** The column names of one table, including those that are about to be created. */
export class ColumnNames {
  private readonly dialect: SchemaDialect;
  /** By the form in which the database compares them. */
  private readonly names = new Map<string, string>();
  private readonly columnName: (field: string) => string;
  private map: ColumnMap | undefined;

  /** @param columnName Returns the name of the column that a field gets. */
  constructor(dialect: SchemaDialect, names: readonly string[], columnName = (field: string): string => field) {
    this.columnName = (field) => columnName(field) || UNNAMED_COLUMN;
    this.dialect = dialect;
    this.add(names);
  }

  add(fields: readonly string[]): void {
    for (const field of fields) this.names.set(this.fold(field), this.columnName(field));
    if (fields.length > 0) this.map = undefined;
  }

  /** Returns the fields of one record that have no column, matched as `ColumnMap` matches them. */
  unmapped(fields: readonly string[]): string[] {
    const columns = () => Array.from(this.names.values(), (name) => ({ name, type: "", generated: false }));
    this.map ??= new ColumnMap(columns(), undefined);
    return this.map.of({ names: fields }).unmapped.map((member) => fields[member]!);
  }

  /** Returns those of these fields for which columns can be added. */
  usable(fields: readonly string[]): string[] {
    const names = new ColumnNames(this.dialect, [...this.names.values()], this.columnName);
    const usable: string[] = [];
    for (const field of fields) {
      // One column is left for `extra_column`.
      if (names.names.size + 1 >= this.dialect.maxColumns) break;
      if (names.problem([field])) continue;
      names.add([field]);
      usable.push(field);
    }
    return usable;
  }

  /** Returns the first of these fields for which no column can be added. */
  problem(fields: readonly string[]): FieldProblem | undefined {
    const { dialect, names } = this;
    const added = new Map<string, string>();
    for (const field of fields) {
      const folded = this.fold(field);
      const other = names.get(folded) ?? added.get(folded);
      let reason = nameProblem(this.columnName(field), dialect);
      if (dialect.systemColumns?.includes(folded)) reason = "the name is reserved for a system column";
      if (other !== undefined) reason = `the database does not distinguish it from ${JSON.stringify(other)}`;
      if (names.size + added.size >= dialect.maxColumns) reason = `a table has at most ${dialect.maxColumns} columns`;
      if (reason) return { field, reason };
      added.set(folded, field);
    }
    return undefined;
  }

  private fold(field: string): string {
    const name = this.columnName(field);
    return this.dialect.foldName?.(name) ?? name;
  }
}
