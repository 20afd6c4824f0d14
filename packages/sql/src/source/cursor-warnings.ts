import { type ConnectorContext, sessionKey } from "@mqb/sdk";
import type { SqlxConfig } from "../config.ts";
import type { PreparedPages, SqlDatabase } from "../contract.ts";
import type { TableName } from "../table-name.ts";
import { hasNulls, nullModeOf } from "./null-rows.ts";

const WARNED = sessionKey("cursor warnings");
/** Any UUID except versions 6 and 7, which begin with a timestamp. */
const UNORDERED_UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-58-9a-f][0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

/**
 * Logs each way in which this cursor skips or repeats rows, once per route.
 * @param limitation See `Fences.limitation`.
 */
export async function warnAboutCursor(
  context: Context,
  table: TableName,
  pages: PreparedPages,
  limitation: string | undefined,
): Promise<void> {
  const { config, client, session, log, target, drain } = context;
  if (session.has(WARNED)) return;
  const column = config.cursor_column!;
  const warn = (problem: string): void => log.warn(`cursor_column ${column} of ${target} ${problem}`);
  const info = await client.describe(table);
  const columns = pages.columns ?? [column];
  if (info && config.cursor_nulls == null && nullModeOf(context) === "skip" && (await hasNulls(context, info, columns)))
    warn("contains NULL, and those rows are skipped; use a NOT NULL column, or set cursor_nulls");
  // The other problems affect only rows that are inserted after the first pass.
  if (!drain || config.cursor_id != null) {
    if (pages.kind === "str" && columns.length === 1 && UNORDERED_UUID.test((await pages.last(context.signal)) ?? ""))
      warn("contains random UUIDs: most new rows sort before the position and are skipped; use an increasing column");
    if (limitation !== undefined)
      warn(`can skip a row that is committed late: ${limitation}; set cursor_safety: lag, or none to accept the risk`);
    if (config.cursor_id == null && config.last == null)
      warn("has no cursor_id: the position is not stored, and a restart repeats all rows");
  }
  session.set(WARNED, true);
}
