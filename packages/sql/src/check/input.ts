import type { Diagnostic } from "@mqb/sdk";
import { captureOf, settingsOf } from "../source/change-capture.ts";
import { checkpointLocation } from "../checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDriver } from "../contract/driver.ts";
import { invalidConfig } from "../errors.ts";
import { checkedQuery, checkSelect, codeOf } from "../statement/select.ts";
import { parseTableName } from "../options/table-name.ts";
import { TablePatterns } from "../options/table-pattern.ts";
import type { InputMode } from "./mode.ts";
import type { Report } from "./report.ts";

const CURSOR_OPTIONS = [
  "cursor_id",
  "checkpoint_store",
  "restart_if_empty",
  "cursor_nulls",
  "cursor_safety",
  "cursor_lag_ms",
  "cursor_wait_ms",
] as const;
const TABLE_OPTIONS = [
  "query",
  "where",
  "select_columns",
  "peek",
  "last",
  "select_query",
  "delete_after_read",
  "outbox_order",
  "cursor_column",
  ...CURSOR_OPTIONS,
] as const;
const POOL_AND_POLL_OPTIONS = [
  "polling_interval_ms",
  "max_polling_interval_ms",
  "max_connections",
  "min_connections",
  "acquire_timeout_ms",
  "idle_timeout_ms",
  "max_lifetime_ms",
  "test_before_acquire",
] as const;

export function checkInput(mode: InputMode, config: SqlxConfig, driver: SqlDriver | undefined, report: Report): void {
  if (mode.type === "tables") {
    checkTables(mode.tables, driver, report);
    return;
  }

  const { table, query } = config;
  if ((table == null) === (query == null)) report.needs("table", "either table or query", "a source");
  else if (table != null) report.attempt("table", () => parseTableName(table, "table"));

  if (mode.type === "changes") {
    checkChanges(config, mode.publication, driver, report);
    return;
  }

  for (const option of report.enabled(["slot_name", "create_publication"])) report.needs(option, "publication");
  switch (mode.type) {
    case "outbox":
      checkOutbox(config, report);
      break;
    case "cursor":
      checkSelection(config, driver, report);
      checkCursor(config, report);
      break;
    case "queue":
      checkSelection(config, driver, report);
      if (config.timestamps === "rfc3339")
        report.needs("timestamps", "cursor_column: a queue emits its payloads unchanged");
      rejectCursorOptions(report);
      break;
    case "scan":
      checkSelection(config, driver, report);
      rejectCursorOptions(report);
  }
}

function checkTables(tables: string, driver: SqlDriver | undefined, report: Report): void {
  const problem = TablePatterns.validate(tables);
  if (problem !== undefined) report.error("tables", invalidConfig(`tables: ${problem}`));
  if (driver?.dialect.snapshotEndpoint)
    report.unsupported("tables", `use the endpoint ${driver.dialect.snapshotEndpoint} with consume: snapshot`);
  for (const option of report.enabled(["table", "publication", "source_metadata", ...TABLE_OPTIONS]))
    report.conflict(option, "tables", "it applies to one table");
}

/** Checks the options that choose the rows and columns of one table. */
function checkSelection(config: SqlxConfig, driver: SqlDriver | undefined, report: Report): void {
  if (config.where != null && config.delete_after_read) {
    const hint =
      "copy the rows with where, and then DELETE them in SQL; to relay and delete all rows, set outbox_order=COLUMN instead";
    report.error("where", invalidConfig("where cannot be combined with delete_after_read", { hint }));
  }
  report.attempt("select_query", () => checkSelect(config, driver));
  report.attempt("query", () => checkedQuery(config));
  for (const option of report.enabled(["where", "select_columns"]))
    for (const other of report.enabled(["query", "select_query"]))
      report.conflict(option, other, "it applies only to a table that is not read as a queue");
  if (config.select_columns != null && config.delete_after_read)
    report.conflict("select_columns", "delete_after_read", "the other columns would be lost");
  if (config.where != null && /;/.test(codeOf(config.where)))
    report.needs("where", "one condition, without a semicolon");
  if (config.peek && config.select_query != null)
    report.conflict("peek", "select_query", "the statement may change rows");
  if (config.last != null) checkLast(config, report);
}

function rejectCursorOptions(report: Report): void {
  for (const option of report.enabled([...CURSOR_OPTIONS, "source_metadata"])) report.needs(option, "cursor_column");
}

function checkOutbox(config: SqlxConfig, report: Report): void {
  for (const option of report.enabled(["query", "select_query", "where", "select_columns", "last"]))
    report.conflict(option, "outbox_order", "an outbox delivers all rows and columns of its table");
  for (const option of report.enabled(["cursor_column", ...CURSOR_OPTIONS, "source_metadata"]))
    report.conflict(option, "outbox_order", "an outbox has no position, because it deletes the delivered rows");
  if (config.delete_after_read === false)
    report.conflict("delete_after_read", "outbox_order", "set peek to keep the rows", "delete_after_read: false");
}

function checkLast(config: SqlxConfig, report: Report): void {
  if ((config.cursor_nulls ?? "skip") !== "skip")
    report.conflict("last", "cursor_nulls", "a row without a cursor value is not among the last ones");
  if (config.query != null) report.conflict("last", "query", `end the query with ORDER BY … DESC LIMIT ${config.last}`);
  for (const option of report.enabled(["delete_after_read", "select_query", "cursor_id"]))
    report.conflict("last", option, "the rows before the last ones would never be read");
}

function checkCursor(config: SqlxConfig, report: Report): void {
  const { cursor_id: id, cursor_safety: safety, cursor_lag_ms: lag } = config;
  if (config.delete_after_read)
    report.conflict(
      "delete_after_read",
      "cursor_column",
      "a cursor never writes to the table; outbox_order=COLUMN reads rows in order and deletes them",
    );
  if (config.checkpoint_store != null && id == null)
    report.needs("checkpoint_store", "cursor_id, the name of the position");
  report.attempt("checkpoint_store", () => checkpointLocation(config));
  if (safety === "lag" && !lag)
    report.needs("cursor_safety", "cursor_lag_ms, longer than any transaction takes", "cursor_safety: lag");
  if (lag != null && safety !== "lag") report.needs("cursor_lag_ms", "cursor_safety: lag");
  if (config.cursor_wait_ms != null && (safety ?? "snapshot") !== "snapshot")
    report.needs("cursor_wait_ms", "cursor_safety: snapshot");
  if (id == null)
    report.diagnostics.push({
      level: "note",
      path: ["cursor_column"],
      code: "MQB_SQL_NO_CURSOR_ID",
      message: "the position is not stored, so every start reads the table from its beginning",
      hint: "set cursor_id to a name for the position",
    });
}

function checkChanges(config: SqlxConfig, publication: string, driver: SqlDriver | undefined, report: Report): void {
  const reason = "changes come from a replication slot, which stores the position; postgres_cdc has more settings";
  for (const option of report.enabled(TABLE_OPTIONS)) report.conflict(option, "publication", reason);
  for (const option of report.enabled(POOL_AND_POLL_OPTIONS))
    report.unused(option, "publication: a slot is read on one connection");
  const cdcDiagnostics =
    driver && report.attempt("publication", () => captureOf(driver).check(settingsOf(config, publication)));
  // The CDC source validates the URL and TLS again.
  const keyOf = ({ level, path }: Diagnostic): string => JSON.stringify([level, path]);
  const reported = new Set(report.diagnostics.map(keyOf));
  report.diagnostics.push(...(cdcDiagnostics ?? []).filter((diagnostic) => !reported.has(keyOf(diagnostic))));
}
