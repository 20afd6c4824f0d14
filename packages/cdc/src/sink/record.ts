import { hash } from "node:crypto";
import { type SqlDatabase, type TableName, type TableRecord, TableRegistry } from "@mqb/sql/unstable";

/** A table of a mirror's source. */
export interface SourceId {
  /** See `MirrorTarget.origin`. */
  readonly origin: string;
  readonly table: string;
}

/** What a mirror stores about one target table, in `mqb_tables`. */
export interface MirrorRecord extends TableRecord {
  /** `TableTraits.id` at the last copy. */
  readonly id?: string | undefined;
  /** The source tables whose copies the table holds. */
  readonly sources?: readonly SourceId[] | undefined;
  /** The source tables whose first copy has begun. A `switch` or filter may have sent none of their rows here. */
  readonly known?: readonly SourceId[] | undefined;
  /** The source tables whose rows another source has replaced. */
  readonly displaced?: readonly SourceId[] | undefined;
  /** The table has the columns and the key of its source, because the route does not reshape the rows. */
  readonly isDescribed?: boolean | undefined;
  /** The source may have columns that are not in `columns` yet. */
  readonly needsColumns?: boolean | undefined;
  /** The source's key at the last copy. With `isDescribed`, the names are those of the target's columns. */
  readonly key?: readonly string[] | undefined;
  /** The table has rows that did not come from its copy. */
  readonly hasOtherRows?: boolean | undefined;
  /** A row was dropped or dead-lettered since the last copy, so a missing row proves nothing. */
  readonly hasGaps?: boolean | undefined;
}

/** Returns a string for each table that changes with its definition and with its entry in `mqb_tables`. */
export async function readVersions(database: SqlDatabase, tables: readonly TableName[]): Promise<string[]> {
  if (tables.length === 0) return [];
  const definitions = await database.schemaVersions(tables);
  const entries = await new TableRegistry(database).readMany(tables);
  return definitions.map((definition, index) => hash("sha256", JSON.stringify([definition, entries[index]])));
}

/** Whether a mirror has copied the table. Creates nothing. */
export async function isMirrored(database: SqlDatabase, table: TableName): Promise<boolean> {
  const entry = await new TableRegistry<MirrorRecord>(database).read(table);
  return Boolean(entry?.record.sources?.length);
}

/**
 * Makes the mirror that writes this table copy it again, at its next check or start.
 * @returns `false` if no mirror has copied the table. Nothing is changed then.
 */
export async function requestCopy(database: SqlDatabase, table: TableName, reason: string): Promise<boolean> {
  if (!(await isMirrored(database, table))) return false;
  await new TableRegistry(database).setStale(table, reason);
  return true;
}
