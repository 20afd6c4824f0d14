import { kindOf } from "@mqb/sdk";
import type { ColumnDescription, TableDescription } from "@mqb/sdk/tables";
import type { SqlDatabase } from "../../contract/database.ts";
import type { Dialect } from "../../contract/dialect.ts";
import type { SchemaDialect } from "../../contract/schema-dialect.ts";
import { errors } from "../../errors.ts";
import { DDL_LOCK_TIMEOUT_SECS } from "../../connection/locks.ts";
import { qualifiedName, type TableName } from "../../options/table-name.ts";
import { UNNAMED_COLUMN } from "../rows/column-map.ts";
import { nameProblem } from "./names.ts";

/** Part of the definition of a table that mqb may redefine, so that it disappears if the user replaces the table. */
export const OWNER_MARK = "created_by_mqb";

export interface TableDefinition extends TableDescription {
  /** Create the table with `OWNER_MARK`. */
  readonly isMarked?: boolean | undefined;
}

/** Creates and alters one table. */
export class TableDdl {
  private readonly database: SqlDatabase;
  readonly dialect: SchemaDialect;
  private readonly system: Dialect;
  private readonly name: TableName;
  private readonly target: string;

  constructor(database: SqlDatabase, dialect: SchemaDialect, system: Dialect, name: TableName, target: string) {
    this.database = database;
    this.dialect = dialect;
    this.system = system;
    this.name = name;
    this.target = target;
  }

  /**
   * Creates the table unless it exists, and returns its definition for the log.
   * @throws A `config` error for a table name that the database would reject or shorten.
   */
  async create({ columns, primaryKey, isMarked }: TableDefinition): Promise<string> {
    const { quote, tableOptions = "" } = this.dialect;
    this.checkNames();
    const list = (format: (name: string) => string): string => {
      const parts = columns.map((column) => this.definition(column, primaryKey, format));
      if (primaryKey.length > 0) parts.push(`PRIMARY KEY (${primaryKey.map(format).join(", ")})`);
      return parts.join(", ");
    };

    const { element = "", option = "" } = isMarked ? this.dialect.ownerMark : {};
    await this.database.execute(
      `CREATE TABLE IF NOT EXISTS ${qualifiedName(this.name, quote)} (${list(quote)}${element})${tableOptions}${option}`,
      [],
    );
    return `(${list((name) => name)})`;
  }

  /**
   * Adds nullable columns, atomically with `Dialect.combinesAlterations`, and returns their definitions for the log.
   * @param mayBeRead The route's own input may hold a lock on the table, so the wait for it is limited.
   */
  async addColumns(table: string, columns: readonly ColumnDescription[], mayBeRead = false): Promise<string[]> {
    const definitions = columns.map((column) => this.definition({ ...column, nullable: true }, []));
    const clauses = definitions.map((definition) => `ADD COLUMN ${definition}`);
    for (const clause of this.system.combinesAlterations ? [clauses.join(", ")] : clauses) {
      const sql = `ALTER TABLE ${table} ${clause}`;
      if (!mayBeRead || !this.dialect.alterWithin) await this.database.execute(sql, []);
      else
        await this.dialect.alterWithin(sql, DDL_LOCK_TIMEOUT_SECS).catch((cause: unknown) => {
          throw kindOf(cause, "permanent") === "retryable"
            ? errors.TABLE_IN_USE({ target: this.target, sql }, { cause })
            : cause;
        });
    }
    return definitions;
  }

  /** Changes the type of a column that is not part of the key, and returns the new type. */
  async widenColumn(table: string, column: ColumnDescription): Promise<string> {
    const type = this.typeOf(column, []);
    await this.dialect.changeType(table, column.name, type);
    return type;
  }

  /** @throws A `config` error if the database would reject or shorten the name of the table or its schema. */
  checkNames(): void {
    for (const name of [this.name.schema ?? this.name.table, this.name.table]) this.checkName(name);
  }

  typeOf({ name, type, native }: ColumnDescription, key: readonly string[]): string {
    const nativeType = native?.system === this.system.name ? native.type : undefined;
    return this.dialect.columnType(type, nativeType, key.includes(name) ? key.length : 0);
  }

  private definition(column: ColumnDescription, key: readonly string[], format = this.dialect.quote): string {
    const name = column.name || UNNAMED_COLUMN;
    const isRequired = !column.nullable || key.includes(column.name);
    return `${format(name)} ${this.typeOf(column, key)}${isRequired ? " NOT NULL" : ""}`;
  }

  private checkName(name: string): void {
    const problem = nameProblem(name, this.dialect);
    if (!problem) return;
    throw errors.DEFINITION({ target: this.target, reason: `${JSON.stringify(name.slice(0, 80))}: ${problem}` });
  }
}
