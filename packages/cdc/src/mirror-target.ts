import { randomInt } from "node:crypto";
import { endOfInput, type OpenContext, sessionKey } from "@mqb/sdk";
import {
  type Dialect,
  dropIfEmpty,
  findSwitchover,
  MARKER_TABLE,
  mirrorName,
  quoteString,
  type SourceTable,
  sourceTableName,
  TABLE_SINKS,
} from "@mqb/sql/unstable";
import type { CaptureConfig } from "./config.ts";
import { cdcErrors } from "./errors.ts";
import type { CaptureSource } from "./source.ts";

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

/** Set once the route has found its target without a switchover. */
const HAS_STARTED = sessionKey("started before a switchover");

/**
 * Keeps a mirror away from a target that the application owns since `mqb switchover`. A route that was running at the
 * time ends, and any other fails. Call it before anything is created, and again with the tables once the lease is held.
 */
export async function rejectSwitchedOver(
  { context, owner, target, checkpoint }: CaptureSource<CaptureConfig>,
  tables: readonly SourceTable[] = [],
): Promise<void> {
  const mirror = mirrorName(owner, target);
  for (const { database, tableFor } of TABLE_SINKS.of(context)) {
    const marker = await findSwitchover(database, mirror, tables.map(sourceTableName).map(tableFor));
    if (!marker) continue;
    const error = cdcErrors.SWITCHED_OVER(
      { target: database.target, time: marker.time },
      {
        hint: `to mirror into these tables again, run in the target: DELETE FROM ${MARKER_TABLE} WHERE mirror = ${quoteString(marker.mirror)}`,
      },
    );
    if (marker.mirror !== mirror || !context.session.has(HAS_STARTED)) throw error;
    context.log.warn(error.message);
    if (checkpoint) {
      // A standby gets the lease when the switchover removes it, and so creates its record again.
      await checkpoint.remove();
      await dropIfEmpty(database, "mqb_state");
    }
    throw endOfInput();
  }
  context.session.set(HAS_STARTED, true);
}
