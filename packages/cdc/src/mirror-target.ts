import { randomInt } from "node:crypto";
import type { OpenContext } from "@mqb/sdk";
import { sqlErrors as errors, mirrorTargets, type SourceTable, sourceTableName } from "@mqb/sql";

type Context = Pick<OpenContext, "local" | "route">;

/** Returns the tables that a sink of the route lacks. */
export async function missingInTarget<T extends SourceTable>(context: Context, tables: readonly T[]): Promise<T[]> {
  const missing = new Set<T>();
  for (const { database, tableFor } of mirrorTargets(context))
    for (const table of tables) if (!(await database.describe(tableFor(sourceTableName(table))))) missing.add(table);
  return [...missing];
}

/** A session lock that only other sessions of the same server (MySQL) or database (PostgreSQL) can see. */
const LOCKS = {
  postgres: {
    take: (id: number) => `SELECT pg_advisory_lock(${id})`,
    probe: (id: number) => `SELECT current_schema() WHERE NOT pg_try_advisory_xact_lock(${id})`,
  },
  mysql: {
    take: (id: number) => `SELECT GET_LOCK('mqb_${id}', 0)`,
    probe: (id: number) => `SELECT DATABASE() FROM DUAL WHERE IS_USED_LOCK('mqb_${id}') IS NOT NULL`,
  },
};

/**
 * Throws if the route would write to one of its own source tables, where a truncate event would delete the original
 * rows. URLs cannot show this, because one server can have many addresses.
 *
 * @param execute Runs a statement on a connection to the source.
 */
export async function rejectSelfMirror(
  context: Context,
  dialect: keyof typeof LOCKS,
  tables: readonly SourceTable[],
  execute: (sql: string) => Promise<unknown>,
): Promise<void> {
  const id = randomInt(2 ** 47);
  await execute(LOCKS[dialect].take(id));
  const names = tables.map(sourceTableName);
  const folded = new Set(names.map((name) => name.toLowerCase()));
  for (const target of mirrorTargets(context)) {
    const [row] = target.dialect === dialect ? await target.database.execute(LOCKS[dialect].probe(id), []) : [];
    if (!row) continue;
    for (const { schema = String(row[0]), table } of names.map(target.tableFor))
      if (folded.has(`${schema}.${table}`.toLowerCase())) throw errors.SELF_MIRROR({ table: `${schema}.${table}` });
  }
}
