import type { ConnectorContext } from "@mqb/sdk";
import type { SqlxConfig } from "../config.ts";
import type { PreparedPages, SqlDatabase, SqlDriver, TableInfo } from "../contract.ts";
import { driverFor } from "../driver.ts";
import { quoteIdentifier, type TableName } from "../table-name.ts";
import { findColumn, isUnique } from "./keyset.ts";

const SESSION_KEY = "sqlx cursor warnings";
/** The route name of an endpoint that `Bridge.openConsumer` opened. */
const NO_ROUTE = "direct";
/** Any UUID except versions 6 and 7, which begin with a timestamp. */
const UNORDERED_UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-58-9a-f][0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** Logs each way in which this cursor skips or repeats rows, once per route. */
export async function warnAboutCursor(
  context: ConnectorContext<SqlxConfig, SqlDatabase>,
  table: TableName,
  pages: PreparedPages,
): Promise<void> {
  const { config, client, session, log, target, draining, route } = context;
  if (session.has(SESSION_KEY)) return;
  const column = config.cursor_column!;
  const driver = driverFor(config.url, context.service);
  const warn = (problem: string): void => log.warn(`cursor_column ${column} of ${target} ${problem}`, { route });
  const info = await client.describe(table);
  const columns = pages.columns ?? [column];
  if (info && (await hasNulls(client, info, columns, driver.dialect)))
    warn("contains NULL, and those rows are skipped; use a NOT NULL column");
  // The other problems affect only rows that are inserted after the first pass.
  if (!draining || config.cursor_id != null) {
    if (info && !isUnique(info, columns))
      warn("has no unique index: a new row with a value that was already read is skipped");
    if (pages.kind === "str" && columns.length === 1 && UNORDERED_UUID.test((await pages.last(context.signal)) ?? ""))
      warn("contains random UUIDs: most new rows sort before the position and are skipped; use an increasing column");
    // A route has already logged this when its configuration was checked.
    const late = route === NO_ROUTE ? lateCommitWarning(config, driver) : undefined;
    if (late) warn(`is not safe with concurrent writers: ${late}`);
    if (config.cursor_id == null) warn("has no cursor_id: the position is not stored, and a restart repeats all rows");
  }
  session.set(SESSION_KEY, true);
}

async function hasNulls(
  database: SqlDatabase,
  info: TableInfo,
  names: readonly string[],
  dialect: string,
): Promise<boolean> {
  const conditions = names.flatMap((wanted) => {
    const { name, notNull } = findColumn(info.columns, wanted) ?? {};
    if (name === undefined || notNull) return [];
    return `${dialect === "mysql" ? `\`${name.replaceAll("`", "``")}\`` : quoteIdentifier(name)} IS NULL`;
  });
  if (conditions.length === 0) return false;
  return (await database.execute(`SELECT 1 FROM ${info.sql} WHERE ${conditions.join(" OR ")} LIMIT 1`, [])).length > 0;
}

/** Describes how a cursor can miss late commits. Undefined if it cannot, or if `cursor_safety` is set explicitly. */
export function lateCommitWarning(
  { cursor_column: column, cursor_safety: safety }: SqlxConfig,
  { singleWriter, reportsWriters }: Pick<SqlDriver, "singleWriter" | "reportsWriters">,
): string | undefined {
  if (column == null || safety != null || singleWriter) return undefined;
  const remedy = `set cursor_safety: ${reportsWriters ? "snapshot" : "lag"}, or none to accept the risk`;
  return `a row is skipped if it is committed after a row with a greater ${column} was read; ${remedy}`;
}
