import type { SqlxConfig } from "../options/config.ts";
import type { SqlDriver } from "../contract/driver.ts";
import type { TableInfo } from "../contract/table.ts";
import { errors, invalidConfig, notImplemented } from "../errors.ts";
import { sqlSegments } from "./lexer.ts";

const field = "select_query";

/**
 * Validates a `select_query` without connecting.
 * @throws A `config` error.
 */
export function checkSelect(
  { select_query: sql, cursor_column: cursor }: SqlxConfig,
  driver: SqlDriver | undefined,
): void {
  if (sql == null) return;
  if (driver && !driver.dialect.hasCustomClaims) throw notImplemented(driver.dialect, field);
  if (cursor != null) {
    const reason = "it fetches rows of a queue; for a cursor create a view and name it as table";
    throw invalidConfig(`${field} cannot be combined with cursor_column: ${reason}`);
  }
  const code = codeOf(sql);
  const parameters = new Set(code.match(/(?<![\w$])\$\d+/g));
  if (parameters.size !== 1 || !parameters.has("$1"))
    throw invalidConfig(`${field} needs $1 for the batch size, as in LIMIT $1, and no other parameter`);
  if (/;\s*\S/.test(code)) throw errors.STATEMENT({ field, reason: "it is more than one statement" });
}

/** Whether the configuration alone selects queue mode. Otherwise `isQueueTable` decides. */
export function isQueue(config: SqlxConfig): boolean {
  return config.delete_after_read === true || config.select_query != null || isOutbox(config);
}

/** Whether the queue is an outbox, which has one reader and no `locked_until`. */
export function isOutbox(config: SqlxConfig): boolean {
  return config.outbox_order != null;
}

/** Whether a table has the columns of a queue and no others, which reading only its payloads would lose. */
export function isQueueTable({ columns }: TableInfo): boolean {
  const names = columns.map(({ name }) => name.toLowerCase()).filter((name) => name !== "created_at");
  return names.sort().join() === "id,locked_until,payload";
}

/**
 * Returns `query` without a final semicolon, so that it can be a subquery.
 * @throws A `config` error unless it is a single query, and the only way of reading that is configured.
 */
export function checkedQuery(config: SqlxConfig): string | undefined {
  const { query } = config;
  if (query == null) return undefined;
  const other = (["cursor_column", "select_query", "delete_after_read"] as const).find((name) => config[name]);
  if (other)
    throw invalidConfig(
      `query cannot be combined with ${other}: a query runs once; to poll it, create a view and set table, or select the rows of one table with where`,
    );
  const code = codeOf(query);
  if (/;\s*\S/.test(code) || !/^[\s(]*(?:select|with|values|table)\b/i.test(code))
    throw errors.STATEMENT({ field: "query", reason: "it must be a single SELECT statement" });
  return code.includes(";") ? query.slice(0, code.indexOf(";")) : query;
}

/** Replaces literals, quoted names and comments with spaces. */
export function codeOf(sql: string): string {
  return Array.from(sqlSegments(sql), ({ kind, start, end }) =>
    kind === "code" ? sql.slice(start, end) : " ".repeat(end - start),
  ).join("");
}
