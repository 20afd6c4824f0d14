import { StoredFormat } from "@mqb/sdk/unstable";
import type { SqlDatabase } from "../contract.ts";
import type { TableName } from "../table-name.ts";

const FORMAT = new StoredFormat(1);

export const MARKER_TABLE = "mqb_switchovers";

/** The record of a switchover in its target. It keeps every mirror away from the tables, which the application now owns. */
export interface SwitchoverMarker {
  /** See `mirrorName`. */
  readonly mirror: string;
  /** An RFC 3339 timestamp. */
  readonly time: string;
  /** The target tables. */
  readonly tables: readonly TableName[];
}

/** The mirrors of two servers into one target can have the same slot or cursor. */
export function mirrorName(owner: string, origin: string): string {
  return `${owner} of ${origin}`;
}

/** Returns the switchover of this mirror, or of any of these target tables. Creates nothing. */
export async function findSwitchover(
  database: SqlDatabase,
  mirror: string,
  tables: readonly TableName[],
): Promise<SwitchoverMarker | undefined> {
  if (!(await hasMarkerTable(database))) return undefined;
  const rows = await database.execute(`SELECT mirror, switched_at, table_names FROM ${MARKER_TABLE}`, []);
  const store = `${MARKER_TABLE} of ${database.target}`;
  const markers = rows.map(([owner, time, names]) => ({
    mirror: String(owner),
    time: String(time),
    tables: FORMAT.parse<{ tables: TableName[] }>(`the row of ${owner} in ${store}`, String(names)).tables,
  }));
  return (
    markers.find((marker) => marker.mirror === mirror) ??
    markers.find((marker) => marker.tables.some((own) => tables.some(({ written }) => written === own.written)))
  );
}

/** An empty table has no effect. */
export async function createMarkerTable(database: SqlDatabase): Promise<void> {
  if (await hasMarkerTable(database)) return;
  const { columnType, tableOptions = "" } = await database.schemaDialect();
  const text = columnType({ kind: "string" }, undefined, 0);
  const columns = `mirror VARCHAR(700) PRIMARY KEY, switched_at VARCHAR(32) NOT NULL, table_names ${text} NOT NULL`;
  await database.execute(`CREATE TABLE IF NOT EXISTS ${MARKER_TABLE} (${columns})${tableOptions}`, []);
}

export async function writeMarker(database: SqlDatabase, { mirror, time, tables }: SwitchoverMarker): Promise<void> {
  const insert = `INSERT INTO ${MARKER_TABLE} (mirror, switched_at, table_names) VALUES (?, ?, ?)`;
  await database.execute(insert, [mirror, time, FORMAT.stringify({ tables })]);
}

async function hasMarkerTable(database: SqlDatabase): Promise<boolean> {
  return (await database.describe({ table: MARKER_TABLE, written: MARKER_TABLE })) !== undefined;
}
