import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { errors } from "../errors.ts";
import { followsSourceTables } from "./mode.ts";
import type { TableName } from "../options/table-name.ts";

/** A table that an application does not find by its bare name, because the search path leads to another. */
interface ShadowedTable {
  readonly table: TableName;
  /** The schema of the other table. */
  readonly visibleSchema: string;
}

/**
 * Finds the target tables that were probably meant to be other ones, as `shop.users` where the application's migrations
 * have created `public.users`. A name that several of `tables` share needs its schema, and a table that mqb created is
 * no application's, so neither counts.
 */
async function findShadowedTables(database: SqlDatabase, tables: readonly TableName[]): Promise<ShadowedTable[]> {
  const { visibleTables } = database.dialect;
  if (visibleTables === undefined || tables.length === 0) return [];
  const rows = await database.execute(visibleTables, []);
  const visibleSchemas = new Map(rows.map(([table, schema]) => [String(table).toLowerCase(), String(schema)]));

  const shadowed: ShadowedTable[] = [];
  for (const table of tables) {
    const name = table.table.toLowerCase();
    const visibleSchema = visibleSchemas.get(name);
    if (visibleSchema === undefined || visibleSchema === (table.schema ?? visibleSchema)) continue;
    if (tables.some((other) => other !== table && other.table.toLowerCase() === name)) continue;

    const visible = await database.traits({ table: table.table, written: table.table });
    if (visible && !visible.isMarked) shadowed.push({ table, visibleSchema });
  }
  return shadowed;
}

/** @throws A `config` error if writing these tables would create one that is shadowed. */
export async function rejectShadowedTables(
  config: SqlxConfig,
  database: SqlDatabase,
  tables: readonly TableName[],
): Promise<void> {
  // With `schema` or `table`, the user has chosen the names.
  if (config.schema != null || !followsSourceTables(config)) return;

  for (const { table, visibleSchema } of await findShadowedTables(database, tables)) {
    if (await database.traits(table)) continue;
    throw errors.SHADOWED_TABLE({
      target: database.target,
      schema: table.schema ?? "",
      table: table.table,
      visibleSchema,
    });
  }
}
