import { hash } from "node:crypto";
import { codeOf, StoredFormat } from "@mqb/sdk";
import type { ColumnType } from "@mqb/sdk/tables";
import type { SqlConnection, SqlDatabase } from "../../contract/database.ts";
import { errors } from "../../errors.ts";
import { chunks, placeholders } from "../../state/batches.ts";
import type { TableName } from "../../options/table-name.ts";

const FORMAT = new StoredFormat(1);

const TABLE = "mqb_tables";
/** MySQL's TEXT holds only 64 KiB, which the record of a wide table can exceed. */
const LONG_TEXT: ColumnType = { kind: "string" };

/** What the sink knows about one target table. A `SinkController` adds its own fields. */
export interface TableRecord {
  /** mqb has begun to create the table. It is mqb's own only if it also has `OWNER_MARK`. */
  readonly isCreated?: boolean | undefined;
  /** The written columns of a `ManagedTable`, each with the type that mqb declared or else an empty string. */
  readonly columns?: readonly (readonly [name: string, type: string])[] | undefined;
  /** The source table whose forwarded change events the table receives. */
  readonly receives?: string | undefined;
  /** The columns that mqb created in a table with `OWNER_MARK`, as the database names them. */
  readonly ownColumns?: readonly string[] | undefined;
  /** The columns that an earlier release added to a table without the mark. */
  readonly addedColumns?: readonly string[] | undefined;
  /** Every change stream that wrote the table has recorded its columns, so a new one inherits none. See `WrittenColumns`. */
  readonly tracksStreams?: boolean | undefined;
  /** Only in the separate record of a change stream: the columns that it has written. */
  readonly writtenColumns?: readonly string[] | undefined;
  /** The columns whose types mqb inferred from values. */
  readonly inferred?: readonly string[] | undefined;
  /** Those of `inferred` that were created for instants. */
  readonly instants?: readonly string[] | undefined;
}

interface RegistryEntry<Fields> {
  readonly record: Partial<Fields>;
  /** Why the table needs a new copy. */
  readonly stale?: string | undefined;
}

/** The table `mqb_tables` of a target database. On a `SqlConnection`, every method joins the open transaction. */
export class TableRegistry<Fields extends TableRecord = TableRecord> {
  private readonly database: SqlDatabase;
  private isKnownToExist: boolean;

  /** @param isKnownToExist The caller has just read or written an entry. It saves a query. */
  constructor(database: SqlDatabase, isKnownToExist = false) {
    this.database = database;
    this.isKnownToExist = isKnownToExist;
  }

  /**
   * Returns the registry for writes that must not be lost if the open transaction of `database` has an effect. DDL on
   * MySQL survives a rollback, so there they go through `pool` and are committed at once.
   */
  static forWrites<Fields extends TableRecord = TableRecord>(
    database: SqlDatabase,
    pool: SqlDatabase,
    isKnownToExist = false,
  ): TableRegistry<Fields> {
    const { hasTransactionalDdl } = database as Partial<SqlConnection>;
    return new TableRegistry<Fields>(hasTransactionalDdl ? database : pool, isKnownToExist);
  }

  private async create(): Promise<void> {
    if (await this.exists()) return;
    const { columnType, tableOptions = "" } = await this.database.schemaDialect();
    const text = columnType(LONG_TEXT, undefined, 0);
    await this.database.execute(
      `CREATE TABLE IF NOT EXISTS ${TABLE} (id CHAR(32) NOT NULL PRIMARY KEY, table_name TEXT NOT NULL, stale TEXT, record ${text} NOT NULL)${tableOptions}`,
      [],
    );
  }

  async read(table: TableName): Promise<RegistryEntry<Fields> | undefined> {
    return (await this.readMany([table]))[0];
  }

  /** Returns the entries in the order of `tables`. */
  async readMany(tables: readonly TableName[]): Promise<(RegistryEntry<Fields> | undefined)[]> {
    if (!(await this.exists())) return tables.map(() => undefined);

    const ids = tables.map(idOf);
    const entries = new Map<string, RegistryEntry<Fields>>();
    for (const chunk of chunks(ids)) {
      const select = `SELECT id, table_name, record, stale FROM ${TABLE} WHERE id IN (${placeholders(chunk)})`;
      for (const [id, name, record, stale] of await this.database.execute(select, chunk)) {
        const store = `the record of ${name} in ${TABLE} of ${this.database.target}`;
        entries.set(String(id), { record: FORMAT.parse<Fields>(store, String(record), []), stale: stale?.toString() });
      }
    }
    return ids.map((id) => entries.get(id));
  }

  /** Replaces the given fields of the table's record, and returns the result. */
  async update(
    table: TableName,
    fields: Partial<Fields> | TableRecord,
    { clearsStale = false } = {},
  ): Promise<Partial<Fields>> {
    await this.create();
    const entry = await this.read(table);
    const record = { ...entry?.record, ...fields } as Partial<Fields>;
    await this.database.execute(
      entry
        ? `UPDATE ${TABLE} SET record = ?, table_name = ?${clearsStale ? ", stale = NULL" : ""} WHERE id = ?`
        : `INSERT INTO ${TABLE} (record, table_name, id) VALUES (?, ?, ?)`,
      [FORMAT.stringify(record), table.written, idOf(table)],
    );
    return record;
  }

  /** Returns the source table whose forwarded events an existing table receives. Without one, that becomes `source`. */
  async claim(table: TableName, source: string): Promise<string> {
    try {
      const known = (await this.read(table))?.record.receives;
      if (known === source || (known !== undefined && (await this.database.describe(table)))) return known;
      await this.update(table, { receives: source });
    } catch (error) {
      // A user who may only write to prepared tables has no registry.
      if (codeOf(error) !== errors.ENVIRONMENT.code) throw error;
    }
    return source;
  }

  /** @param reason `undefined` clears the mark. */
  async setStale(table: TableName, reason: string | undefined): Promise<void> {
    if (!(await this.read(table))) await this.update(table, {});
    await this.database.execute(`UPDATE ${TABLE} SET stale = ? WHERE id = ?`, [reason ?? null, idOf(table)]);
  }

  private async exists(): Promise<boolean> {
    return (this.isKnownToExist ||= await this.database.exists({ table: TABLE, written: TABLE }));
  }
}

function idOf({ schema = "public", table }: TableName): string {
  return hash("sha256", `${schema}\0${table}`).slice(0, 32);
}
