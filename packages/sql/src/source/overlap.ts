import { type ConnectorContext, type CursorReader, sessionKey } from "@mqb/sdk";
import { type OpenPass, OverlappingCursor, outputUpserts } from "@mqb/sdk/tables";
import type { SqlxConfig } from "../config.ts";
import type { PreparedPages, SqlDatabase } from "../contract.ts";
import type { TableName } from "../table-name.ts";
import { findColumn, positionValues } from "./keyset.ts";
import { fractionDigitsOf, UnixTimeCursor } from "./unix-time.ts";

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

const WARNED = sessionKey("late time warning");

/** How a cursor column stores its time. */
export interface Overlap {
  /** Set for a Unix time: 0 for seconds, 3 for milliseconds, and so on. */
  readonly fractionDigits?: number;
}

/**
 * Whether a cursor reads with an overlap, which is the default for a time if the target upserts. Warns about a time that
 * gets none. Returns `undefined` while the table is empty and only its values can show whether they are times.
 */
export async function overlapOf(
  context: Context,
  table: TableName,
  pages: PreparedPages,
  signal: AbortSignal,
): Promise<Overlap | false | undefined> {
  const { config, session, log, target, drain } = context;
  // A drain without a stored position has no later read that could miss a row.
  if (config.cursor_safety != null || (drain && config.cursor_id == null)) return false;

  const columns = pages.columns ?? [config.cursor_column!];
  const time = await leadingTime(context, table, pages, columns, signal);
  if (!time) return time;

  const canOverlap = columns.length === 1 && (pages.kind === "str" || time.fractionDigits !== undefined);
  if (canOverlap && !context.acks.positionLink?.isRequired && (await outputUpserts(context))) return time;

  if (!session.has(WARNED) && !context.readOnly)
    log.warn(
      `cursor_column ${config.cursor_column} of ${target} skips a row whose time the application takes before its transaction, as ORMs do; set cursor_safety: lag with cursor_lag_ms, or cursor_safety: snapshot if the database assigns the time`,
    );
  session.set(WARNED, true);
  return false;
}

/** Returns the reader for a result of `overlapOf`. */
export function overlappingCursor(
  { fractionDigits }: Overlap,
  openPass: OpenPass,
  context: Context,
): Pick<CursorReader, "read"> {
  if (fractionDigits === undefined) return new OverlappingCursor(openPass, context);
  return new UnixTimeCursor(fractionDigits, openPass, context);
}

/** Returns `false` if the first column is no time, and `undefined` if it has no value yet that could show it. */
async function leadingTime(
  { client, clock }: Context,
  table: TableName,
  pages: PreparedPages,
  columns: readonly string[],
  signal: AbortSignal,
): Promise<Overlap | false | undefined> {
  const info = await client.describe(table, signal);
  const column = findColumn(info?.columns ?? [], columns[0]!);
  // SQLite has no type for times.
  const kind = column?.neutral?.kind ?? "string";
  if (kind === "timestamp") return {};
  if (pages.kind !== "int" && kind !== "string" && kind !== "integer") return false;

  const last = await pages.last(signal);
  if (last === undefined) return undefined;

  const [value = ""] = positionValues(last, columns.length);
  if (OverlappingCursor.isTime(value)) return {};
  if (columns.length === 1 && pages.kind !== "int") return false;

  const isKey = info?.primaryKey?.length === 1 && info.primaryKey[0] === column?.name;
  const fractionDigits = fractionDigitsOf(value, clock.now(), isKey);
  return fractionDigits !== undefined && { fractionDigits };
}
