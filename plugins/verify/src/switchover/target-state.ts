import { dropIfEmpty, PositionTable, type SqlDatabase, type SwitchoverMarker, TableRegistry } from "@mqb/sql/unstable";

/** Other routes may share these tables. */
const STATE_TABLES = ["mqb_positions", "mqb_tables", "mqb_applied_changes", "mqb_state"];

export async function existingStateTables(database: SqlDatabase): Promise<string[]> {
  const tables: string[] = [];
  for (const table of STATE_TABLES) if (await database.describe({ table, written: table })) tables.push(table);
  return tables;
}

/** Describes the privileges that `removeTargetState` would lack. */
export async function targetStateProblems(database: SqlDatabase): Promise<string[]> {
  const problems: string[] = [];
  for (const table of await existingStateTables(database))
    await database.execute(`DELETE FROM ${table} WHERE 1 = 0`, []).catch((error: Error) => {
      problems.push(`cannot remove the mirror's rows from ${table}: ${error.message}; grant DELETE on it`);
    });
  return problems;
}

/** Deletes a mirror's rows from mqb's tables, drops those that are empty then, and names them. */
export async function removeTargetState(
  database: SqlDatabase,
  route: string,
  owner: string,
  { tables }: SwitchoverMarker,
): Promise<string[]> {
  await PositionTable.remove(database, route, (partition) => partition.endsWith(`/${owner}`));
  for (const table of tables) await TableRegistry.remove(database, table);
  const dropped: string[] = [];
  for (const table of await existingStateTables(database)) if (await dropIfEmpty(database, table)) dropped.push(table);
  return dropped;
}
