import type { SqlDatabase } from "../contract.ts";

/** Never rejects: another process may have dropped the table, and an empty one that belongs to another user is harmless. */
export async function dropIfEmpty(database: SqlDatabase, table: string): Promise<boolean> {
  try {
    if ((await database.execute(`SELECT 1 FROM ${table} LIMIT 1`, [])).length > 0) return false;
    await database.execute(`DROP TABLE ${table}`, []);
    return true;
  } catch {
    return false;
  }
}
