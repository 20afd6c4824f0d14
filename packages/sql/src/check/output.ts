import type { CheckContext } from "@mqb/sdk";
import { isOneTimeCopy } from "@mqb/sdk/tables";
import { parseTemplate } from "@mqb/sdk/unstable";
import { keyNames, type SqlxConfig } from "../options/config.ts";
import type { Dialect } from "../contract/dialect.ts";
import type { SqlDriver } from "../contract/driver.ts";
import { errors, notImplemented } from "../errors.ts";
import { loadedTable } from "../sink/load/load-publisher.ts";
import { CONVERSION_OPTIONS } from "../sink/values/unstorable.ts";
import { insertedColumns, plainColumns, tailOf } from "../statement/insert.ts";
import { checkLookup } from "../statement/lookup.ts";
import { parseStatement, type Statement } from "../statement/parse.ts";
import { parseTableName } from "../options/table-name.ts";
import type { OutputMode } from "./mode.ts";
import type { Report } from "./report.ts";

const COLUMN_OPTIONS = ["key", "on_conflict", "add_columns", "extra_column", "json_strings", "apply_changes"] as const;
const WRITE_OPTIONS = [
  "insert_query",
  "columns",
  "auto_create_table",
  "bulk_copy",
  "exactly_once",
  "load_mode",
  "advance_sequences",
] as const;

export function checkOutput(
  mode: OutputMode,
  config: SqlxConfig,
  driver: SqlDriver | undefined,
  report: Report,
  context: CheckContext,
): void {
  checkTable(mode, config, driver, report, context);
  if (config.schema != null) checkSchema(mode, driver, report);

  switch (mode.type) {
    case "columns":
      checkColumns(config, report);
      break;
    case "statement":
      checkStatement(mode.statement, config, report);
      break;
    case "payloads":
      checkWithoutColumns(undefined, config, report);
      if (config.bulk_copy) checkCopyStatement(undefined, report);
      break;
    case "lookup":
      checkLookupOutput(mode.query, config, report);
  }

  checkDuplicates(mode, config, report, context);
  if (mode.isLoad) checkLoad(mode, config, report, context);

  if (driver) checkFeatures(mode, config, driver.dialect, report);
  if (mode.type !== "lookup" && config.timestamps === "rfc3339")
    report.unused("timestamps", "a target that has no lookup_query");
}

function checkFeatures(mode: OutputMode, config: SqlxConfig, dialect: Dialect, report: Report): void {
  const { name } = dialect;
  if (config.bulk_copy && !dialect.hasCopy) report.unsupported("bulk_copy", `${name} has no COPY`);
  if (config.advance_sequences && !dialect.reconcileSequences)
    report.unused("advance_sequences", `${name}, which advances its counters itself`);

  if (dialect.positionLocks) return;
  if (config.exactly_once)
    report.error(
      "exactly_once",
      notImplemented(dialect, "exactly_once", { hint: "set key, so that a repeated row replaces itself" }),
    );
  if (mode.type === "columns" && (mode.changes === "apply" || (mode.table === "source" && mode.isLoad))) {
    const hint = "copy one table at a time, or set apply_changes=false to append each row";
    report.error("apply_changes", notImplemented(dialect, "a target for change events or several tables", { hint }));
  }
}

function checkTable(
  mode: OutputMode,
  config: SqlxConfig,
  driver: SqlDriver | undefined,
  report: Report,
  context: CheckContext,
): void {
  const table = config.table ?? "";
  switch (mode.table) {
    case "fixed":
      report.attempt("table", () => parseTableName(table, "table"));
      break;
    case "template":
      if (mode.type === "lookup" || mode.type === "statement")
        report.conflict("table", "a query", "the query names its own table", "a templated table");
      else report.attempt("table", () => parseTemplate(table, process.env));
      break;
    case "source":
      if (context.routeInput && mode.type === "columns" && mode.changes === "reject")
        report.error("table", errors.NO_DESTINATION({ target: driver?.dialect.name ?? "sqlx" }));
      break;
    case "query":
      if (mode.type === "statement" && config.auto_create_table) report.needs("auto_create_table", "table");
  }
}

function checkSchema(mode: OutputMode, driver: SqlDriver | undefined, report: Report): void {
  if (mode.table !== "source") report.conflict("schema", "a table or a query", "write the name as SCHEMA.TABLE");
  else if (driver && driver.dialect.namespaces !== "schemas")
    report.unsupported("schema", `${driver.dialect.name} puts the tables into the database of the URL`);
}

function checkColumns(config: SqlxConfig, report: Report): void {
  if (config.insert_query != null)
    report.conflict("columns", "insert_query", "both define what is written", `columns: ${config.columns}`);
  if (config.bulk_copy && keyNames(config.key).length > 0)
    report.conflict("bulk_copy", "key", "COPY cannot update rows");
}

function checkStatement(text: string, config: SqlxConfig, report: Report): void {
  const statement = report.attempt("insert_query", () => parseStatement(text, "insert_query"));
  checkWithoutColumns(statement, config, report);

  if (statement?.tokens.length === 0) {
    const reason = "it has no token, so every message would write the same values";
    report.error("insert_query", errors.STATEMENT({ field: "insert_query", reason }));
  } else if (statement && config.auto_create_table) {
    const reason = `the table that is created has no column for ${statement.tokens[0]}`;
    report.conflict("auto_create_table", "insert_query", reason);
  }
  if (config.bulk_copy) checkCopyStatement(statement, report);
}

function checkCopyStatement(statement: Statement | undefined, report: Report): void {
  const clause = statement && /\bon\s+conflict\b|\breturning\b/i.exec(tailOf(statement))?.[0].toUpperCase();
  if (!statement) report.needs("bulk_copy", "columns: auto, or an insert_query with tokens");
  else if (clause)
    report.conflict("bulk_copy", `insert_query with ${clause.replace(/\s+/g, " ")}`, "COPY only appends rows");
  else if (report.attempt("bulk_copy", () => plainColumns(statement) === undefined))
    report.needs("bulk_copy", "an insert_query of the form INSERT INTO table (column, …) VALUES (${…}, …)");
}

function checkLookupOutput(text: string, config: SqlxConfig, report: Report): void {
  checkWithoutColumns(undefined, config, report);
  for (const option of report.enabled(WRITE_OPTIONS))
    report.conflict(option, "lookup_query", "a target either writes or replies");

  const query = report.attempt("lookup_query", () => parseStatement(text, "lookup_query"));
  if (query) report.diagnostics.push(...checkLookup(query));
}

/** Rejects the options that need to know the column of each value. */
function checkWithoutColumns(statement: Statement | undefined, config: SqlxConfig, report: Report): void {
  for (const option of report.enabled(COLUMN_OPTIONS)) report.needs(option, "columns: auto");

  // A conversion depends on the type of the column that receives the value.
  const conversions = CONVERSION_OPTIONS.filter((option) => (config[option] ?? "reject") !== "reject");
  if (conversions.length === 0) return;
  if (statement && report.attempt("insert_query", () => insertedColumns(statement))) return;
  for (const option of conversions)
    report.needs(option, "columns: auto, or an insert_query with one token for each column that it lists");
}

/** Checks the options that decide what happens to a row that the table already has. */
function checkDuplicates(mode: OutputMode, config: SqlxConfig, report: Report, context: CheckContext): void {
  const { key, on_conflict: policy } = config;
  const { routeInput } = context;
  const appliesChanges = mode.type === "columns" && mode.changes === "apply";
  if (key != null && keyNames(key).length === 0) report.needs("key", "the name of a column");

  const readsSnapshot = routeInput?.changes && routeInput.positions === "transient";
  if (config.exactly_once && readsSnapshot && !appliesChanges && key == null)
    report.needs(
      "exactly_once",
      "consume: capture_new on the source, or a key, because the rows of a snapshot have no position",
    );

  if (policy == null) return;
  if (config.bulk_copy && policy !== "fail") report.conflict("on_conflict", "bulk_copy", "COPY only appends rows");
  if (key != null && policy === "fail") report.conflict("on_conflict", "key", "a key makes the insert an upsert");
  if (policy !== "update" && appliesChanges)
    report.conflict("on_conflict", "a source of changes", "they update rows; set apply_changes: false to insert them");
}

function checkLoad(mode: OutputMode, config: SqlxConfig, report: Report, context: CheckContext): void {
  if (config.exactly_once) report.conflict("load_mode", "exactly_once", "a load stores no positions in its table");
  if (mode.table === "template") report.conflict("load_mode", "a templated table", "a load writes one table");
  else if (mode.table === "source") {
    if (!isOneTimeCopy(context)) report.needs("load_mode", "table, or a source that reads several tables once");
  } else if (mode.type !== "lookup" && report.attempt("load_mode", () => loadedTable(config) === undefined))
    report.needs("load_mode", "table");
}
