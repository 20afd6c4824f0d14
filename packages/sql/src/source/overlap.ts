import { type ConnectorContext, sessionKey } from "@mqb/sdk";
import { OverlappingCursor, outputUpserts } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../config.ts";
import type { PreparedPages, SqlDatabase } from "../contract.ts";
import type { TableName } from "../table-name.ts";
import { findColumn, isUnique } from "./keyset.ts";

const WARNED = sessionKey("late time warning");
/** Seconds, milliseconds, microseconds and nanoseconds. */
const UNITS_PER_SECOND = [1, 1e3, 1e6, 1e9];
/** September 2001. */
const MIN_EPOCH_SECS = 1e9;
const DAY_SECS = 86_400;

/**
 * Whether a cursor reads with an overlap, which is the default for a time if the target upserts. Warns about a time that
 * gets none. Returns `undefined` while the table is empty and only its values can show whether they are times.
 */
export async function needsOverlap(
  context: ConnectorContext<SqlxConfig, SqlDatabase>,
  table: TableName,
  pages: PreparedPages,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const { config, client, session, log, target, draining } = context;
  // A drain without a stored position has no later read that could miss a row.
  if (config.cursor_safety != null || (draining && config.cursor_id == null)) return false;

  const columns = pages.columns ?? [config.cursor_column!];
  const info = await client.describe(table, signal);
  const kind = findColumn(info?.columns ?? [], columns[0]!)?.neutral?.kind;
  const isSingleText = pages.kind === "str" && columns.length === 1;
  if (kind !== "timestamp" && pages.kind === "int") {
    // An id can be as large as a Unix time, but it is unique.
    if (!info || isUnique(info, columns) || !isUnixTime(await pages.last(signal), context.clock.now())) return false;
  } else if (kind !== "timestamp") {
    // SQLite has no type for times.
    if (!isSingleText || (kind ?? "string") !== "string") return false;
    const last = await pages.last(signal);
    if (last === undefined) return undefined;
    if (!OverlappingCursor.isTime(last)) return false;
  }

  if (isSingleText && !context.positionLink?.isRequired && (await outputUpserts(context))) return true;

  if (!session.has(WARNED) && !context.readOnly)
    log.warn(
      `cursor_column ${config.cursor_column} of ${target} skips a row whose time the application takes before its transaction, as ORMs do; set cursor_safety: lag with cursor_lag_ms, or cursor_safety: snapshot if the database assigns the time`,
    );
  session.set(WARNED, true);
  return false;
}

function isUnixTime(value: string | undefined, nowMs: number): boolean {
  return UNITS_PER_SECOND.some((units) => {
    const seconds = Number(value) / units;
    return seconds >= MIN_EPOCH_SECS && seconds <= nowMs / 1000 + DAY_SECS;
  });
}
