/** The sink's end of the COPY pipe. See `copy-pipe.ts`. */
import type { MessageBatch, OpenContext } from "@mqb/sdk";
import { isOneTimeCopy } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { CopyColumn } from "../contract/scan.ts";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { copyColumnOf, copyLinesOf } from "../copy-pipe.ts";
import type { Attempt } from "./attempt.ts";
import { changeModeOf, isTemplated, writesColumns } from "./mode.ts";
import { conversionsOf } from "./values/unstorable.ts";

/** Whether the options let the sink insert the values of a row unchanged. */
export function allowsCopyPipe(config: SqlxConfig, dialect: Dialect): boolean {
  if (!dialect.hasCopy || !writesColumns(config) || isTemplated(config) || config.bulk_copy === false) return false;
  const inserts = config.key == null && (config.on_conflict ?? "fail") === "fail";
  return inserts && config.json_strings !== "parse" && !conversionsOf(config, dialect);
}

/** Whether the rows of the route's input can reach the sink as plain inserts. */
export function offersCopyPipe(config: SqlxConfig, context: OpenContext, dialect: Dialect): boolean {
  // A mirror loads its snapshots, but any other snapshot that a stream follows is applied as upserts.
  const upserts = changeModeOf(config, context) === "apply" && !isOneTimeCopy(context) && !context.routeInput?.mirrors;
  return context.tables.receives === "all" && !upserts && allowsCopyPipe(config, dialect);
}

/** Writes the text of a `CopyBatch` to a table that has each of its columns with the same name and type. */
export class CopyPipe {
  private readonly database: SqlDatabase;
  private readonly table: string;
  private readonly columns: ReadonlyMap<string, ColumnInfo>;
  private readonly upsertKey: readonly string[];
  private isOpen = true;

  /** @param upsertKey The key by which the ordinary path would update a row that exists. */
  constructor(database: SqlDatabase, { sql, columns }: TableInfo, upsertKey: readonly string[]) {
    this.database = database;
    this.table = sql;
    this.columns = new Map(columns.map((column) => [column.name, column]));
    this.upsertKey = upsertKey;
  }

  /** Returns `false` if nothing was written, and the batch must take the ordinary path. */
  async write(batch: MessageBatch, attempt: Attempt): Promise<boolean> {
    const lines = copyLinesOf(batch);
    if (!lines || !this.isOpen || !lines.columns.every((column) => this.hasColumn(column))) return false;
    const names = lines.columns.map(({ name }) => name);
    if (!this.upsertKey.every((name) => names.includes(name))) return false;
    const copy = () => this.database.copyLines!(this.table, names, lines.bytes, attempt.signal);
    if (await attempt.writeWhole(batch, copy)) return true;
    // A table that has one of the rows probably has the following ones too.
    this.isOpen = this.upsertKey.length === 0;
    return false;
  }

  private hasColumn({ name, type }: CopyColumn): boolean {
    const column = this.columns.get(name);
    return column !== undefined && !column.generated && copyColumnOf(column).type === type;
  }
}
