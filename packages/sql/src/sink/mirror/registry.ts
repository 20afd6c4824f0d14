import { hash } from "node:crypto";
import type { ColumnType } from "@mqb/sdk";
import type { SqlDatabase } from "../../contract.ts";
import type { TableName } from "../../table-name.ts";

const TABLE = "mqb_tables";
/** MySQL's TEXT holds only 64 KiB, which the record of a wide table can exceed. */
const LONG_TEXT: ColumnType = { kind: "string" };

/** What mqb knows about one target table. */
export interface TableRecord {
  /** mqb has begun to create the table. It is mqb's own only if it also has the comment `CREATED_BY_MQB`. */
  readonly isCreated?: boolean | undefined;
  /** `TableTraits.id` at the last copy. */
  readonly id?: string | undefined;
  /** The source tables whose copies the table holds, each with its server. */
  readonly sources?: readonly string[] | undefined;
  /** The source tables that must not replace its rows, because it holds those of another. */
  readonly excluded?: readonly string[] | undefined;
  /** The names of the columns that a mirror writes, with their types as mqb declared them. */
  readonly columns?: readonly (readonly [name: string, type: string])[] | undefined;
  /** The key of the source table at the last copy. */
  readonly key?: readonly string[] | undefined;
  /** A row was dropped or dead-lettered since the last copy, so a missing row proves nothing. */
  readonly hasGaps?: boolean | undefined;
  /** The columns whose types mqb inferred from values. */
  readonly inferred?: readonly (readonly [name: string, type: ColumnType, integerDigits: number])[] | undefined;
}

export interface RegistryEntry {
  readonly record: TableRecord;
  /** Why the table needs a new copy. */
  readonly stale?: string | undefined;
}

/** The table `mqb_tables` of a target database. On a `SqlConnection`, every method joins the open transaction. */
export class TableRegistry {
  private readonly database: SqlDatabase;
  private isKnownToExist = false;

  constructor(database: SqlDatabase) {
    this.database = database;
  }

  /**
   * Makes the mirror that writes this table copy it again, at its next check or start.
   * @returns `false` if no mirror has copied the table. Nothing is changed then.
   */
  static async requestCopy(database: SqlDatabase, table: TableName, reason: string): Promise<boolean> {
    const registry = new TableRegistry(database);
    if (!(await registry.read(table))?.record.sources?.length) return false;
    await registry.setStale(table, reason);
    return true;
  }

  /** Creates `mqb_tables` unless it exists. */
  async create(): Promise<void> {
    if (await this.exists()) return;
    const { columnType, tableOptions = "" } = await this.database.schemaDialect();
    const text = columnType(LONG_TEXT, undefined, 0);
    await this.database.execute(
      `CREATE TABLE IF NOT EXISTS ${TABLE} (id CHAR(32) NOT NULL PRIMARY KEY, table_name TEXT NOT NULL, stale TEXT, record ${text} NOT NULL)${tableOptions}`,
      [],
    );
  }

  async read(table: TableName): Promise<RegistryEntry | undefined> {
    if (!(await this.exists())) return undefined;
    const [row] = await this.database.execute(`SELECT record, stale FROM ${TABLE} WHERE id = ?`, [idOf(table)]);
    return row && { record: JSON.parse(String(row[0])) as TableRecord, stale: row[1]?.toString() };
  }

  /** Replaces the given fields of the table's record, and returns the result. */
  async update(table: TableName, fields: TableRecord): Promise<TableRecord> {
    await this.create();
    const entry = await this.read(table);
    const record = { ...entry?.record, ...fields };
    await this.database.execute(
      entry
        ? `UPDATE ${TABLE} SET record = ?, table_name = ? WHERE id = ?`
        : `INSERT INTO ${TABLE} (record, table_name, id) VALUES (?, ?, ?)`,
      [JSON.stringify(record), table.written, idOf(table)],
    );
    return record;
  }

  /** @param reason `undefined` clears the mark. */
  async setStale(table: TableName, reason: string | undefined): Promise<void> {
    if (!(await this.read(table))) await this.update(table, {});
    await this.database.execute(`UPDATE ${TABLE} SET stale = ? WHERE id = ?`, [reason ?? null, idOf(table)]);
  }

  private async exists(): Promise<boolean> {
    return (this.isKnownToExist ||= (await this.database.describe({ table: TABLE, written: TABLE })) !== undefined);
  }
}

function idOf({ schema = "public", table }: TableName): string {
  return hash("sha256", `${schema}\0${table}`).slice(0, 32);
}
