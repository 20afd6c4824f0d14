import type { StoredFormat } from "@mqb/sdk";
import type { SqlValue } from "../contract/database.ts";
import { placeholders } from "../state/batches.ts";
import type { DueDialect } from "./dialect.ts";

/** The columns that every row has. Times are Unix milliseconds. */
export interface DueRow {
  /** At most `MAX_ID_LENGTH` characters, and not empty. Rows that are due at the same time are claimed in this order. */
  readonly id: string;
  due_at: number;
  /** The process that is delivering the row, or an empty string. */
  claimed_by: string;
  /** When that claim expires, or 0. */
  claimed_until: number;
}

export const MAX_ID_LENGTH = 255;
export const UNCLAIMED = { claimed_by: "", claimed_until: 0 } as const;
/** The `id` of the row that holds the header. */
export const HEADER_ID = "";

type ColumnKind = "integer" | "text";

/** What one step keeps in its table. */
export interface DueLayout<Row extends DueRow, Header extends object> {
  /** The step's name, which is part of the table's default name. */
  readonly step: string;
  /** The version of the header and of the rows. */
  readonly format: StoredFormat;
  readonly columns: { readonly [Name in Exclude<keyof Row, keyof DueRow>]: ColumnKind };
  /** An integer column that gets an index. */
  readonly indexed?: keyof Row & string;
  /** The header of a new table. A stored header must have all of its members. */
  readonly header: Header;
}

/** Builds the statements of one table, and converts its rows. */
export class DueSql<Row extends DueRow> {
  /** The quoted name. */
  readonly table: string;
  readonly dialect: DueDialect;
  /** Selects rows for `decode`, and ends with WHERE. */
  readonly select: string;
  private readonly columns: readonly (readonly [name: string, kind: ColumnKind])[];
  private readonly names: readonly string[];

  constructor(table: string, dialect: DueDialect, own: Readonly<Record<string, ColumnKind>>) {
    this.table = table;
    this.dialect = dialect;
    this.columns = Object.entries<ColumnKind>({
      id: "text",
      due_at: "integer",
      claimed_by: "text",
      claimed_until: "integer",
      ...own,
    });
    this.names = this.columns.map(([name]) => name);
    this.select = `SELECT ${this.names.join(", ")} FROM ${table} WHERE`;
  }

  /** The unique constraints are the indexes, the first for due rows and claims. Unlike CREATE INDEX, they are the same in every dialect. */
  create(indexed?: string): string {
    const { idType, textType, tableOptions } = this.dialect;
    const columns = this.columns.slice(1).map(([name, kind]) => `${name} ${kind === "text" ? textType : "BIGINT"}`);
    const all = [`id ${idType} NOT NULL PRIMARY KEY`, ...columns, `header ${textType}`];
    const indexes = ["claimed_until, due_at", ...(indexed ? [indexed] : [])].map((names) => `UNIQUE (${names}, id)`);
    return `CREATE TABLE IF NOT EXISTS ${this.table} (${[...all, ...indexes].join(", ")}) ${tableOptions}`;
  }

  /** Returns the statement that inserts or replaces rows, and its parameters. */
  upsert(rows: readonly Row[]): [sql: string, values: SqlValue[]] {
    const { names, table, dialect } = this;
    const list = names.join(", ");
    const insert = (source: string): string =>
      `INSERT INTO ${table} (${list}) ${source} ${dialect.upsertClause(names.slice(1))}`;
    if (dialect.jsonRows) return [insert(`SELECT ${list} FROM ${dialect.jsonRows(table)}`), [JSON.stringify(rows)]];

    const values: SqlValue[] = [];
    for (const row of rows) {
      for (const name of names) {
        const value = row[name as keyof Row] as string | number;
        values.push(typeof value === "number" ? BigInt(value) : value);
      }
    }
    return [insert(`VALUES ${placeholders(rows, `(${placeholders(names)})`)}`), values];
  }

  decode(values: readonly SqlValue[]): Row {
    const row: Record<string, string | number> = {};
    for (let i = 0; i < values.length; i++) {
      const [name, kind] = this.columns[i]!;
      row[name] = kind === "integer" ? Number(values[i]) : String(values[i]);
    }
    return row as unknown as Row;
  }
}
