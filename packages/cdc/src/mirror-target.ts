import { randomInt } from "node:crypto";
import type { OpenContext } from "@mqb/sdk";
import { type Dialect, type SourceTable, sourceTableName, TABLE_SINKS } from "@mqb/sql/unstable";
import { cdcErrors } from "./errors.ts";

type Context = Pick<OpenContext, "local" | "route">;

/** The statements for a session lock that is visible exactly to the sessions that can reach the source's tables. */
export interface SessionLock {
  readonly dialect: Dialect;
  take(id: number): string;
  /** Selects the session's default schema if another session holds the lock, and otherwise no row. */
  probe(id: number): string;
}

/**
 * Throws if the route would write to one of its own source tables, where a truncate event would delete the original
 * rows. URLs cannot show this, because one server can have many addresses.
 *
 * @param execute Runs a statement on a connection to the source.
 */
export async function rejectSelfMirror(
  context: Context,
  lock: SessionLock,
  tables: readonly SourceTable[],
  execute: (sql: string) => Promise<unknown>,
): Promise<void> {
  const id = randomInt(2 ** 47);
  await execute(lock.take(id));
  const names = tables.map(sourceTableName);
  const folded = new Set(names.map((name) => name.toLowerCase()));
  for (const target of TABLE_SINKS.of(context)) {
    const [row] =
      target.database.dialect.name === lock.dialect.name ? await target.database.execute(lock.probe(id), []) : [];
    if (!row) continue;
    for (const { schema = String(row[0]), table } of names.map(target.tableFor))
      if (folded.has(`${schema}.${table}`.toLowerCase())) throw cdcErrors.SELF_MIRROR({ table: `${schema}.${table}` });
  }
}

/** Throws if a table has no unambiguous name in a target. Call it before anything is created. */
export async function checkTargetNames(context: Context, tables: readonly SourceTable[]): Promise<void> {
  for (const { checkNames, tableFor } of TABLE_SINKS.of(context))
    await checkNames(tables.map(sourceTableName).map(tableFor));
}
