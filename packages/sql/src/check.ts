import { checkTls } from "@mqb/net";
import { type CheckContext, type Diagnostic, diagnosticOf, isMqbError, type MqbError } from "@mqb/sdk";
import { parseTemplate } from "@mqb/sdk/unstable";
import { captureOf, settingsOf } from "./change-capture.ts";
import { checkpointLocation } from "./checkpoint/checkpoint.ts";
import { keyNames, type SqlxConfig } from "./config.ts";
import type { SqlDriver } from "./contract.ts";
import { driverFor } from "./database.ts";
import { errors, invalidConfig } from "./errors.ts";
import { loadedTable } from "./sink/load/load-publisher.ts";
import { splitScript } from "./sink/load/script.ts";
import { changeModeOf, isLoad, isMirror, isTemplated, writesColumns } from "./sink/mode.ts";
import { CONVERSION_OPTIONS } from "./sink/unstorable.ts";
import { insertedColumns, plainColumns, tailOf } from "./statement/insert.ts";
import { checkLookup } from "./statement/lookup.ts";
import { parseStatement, type Statement } from "./statement/parse.ts";
import { checkedQuery, checkSelect, codeOf, isOutbox, isQueue } from "./statement/select.ts";
import { parseTableName } from "./table-name.ts";
import { TablePatterns } from "./table-pattern.ts";
import { valueOptionsOf } from "./value-format.ts";

type Option = keyof SqlxConfig;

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

const ENDS_TRANSACTION = /^(?:begin|start|commit|end|abort|rollback(?!\s+to\b)|prepare\s+transaction)\b/i;
const ENDS_MYSQL_TRANSACTION =
  /^(?:begin|start|commit|rollback(?!\s+to\b)|lock|alter|rename|truncate|(?:create|drop)(?!\s+temporary\b))\b/i;
/** On MySQL, the statements that these run may commit, which would make the rest of the load visible row by row. */
const RUNS_OTHER_STATEMENTS = /^(?:call|execute|set\s+statement)\b/i;

/** Validates the rules that the schema cannot express, without connecting. */
export function check(config: SqlxConfig, context: CheckContext): readonly Diagnostic[] {
  const report = new Report(config);
  report.diagnostics.push(...checkTls(config.tls, ["tls"], "client"));
  const driver = report.attempt("url", () => driverFor(config.url, context.service));
  const reason = driver?.validateUrl(config.url);
  if (reason !== undefined) report.error("url", invalidConfig(`url: ${reason}`));
  for (const option of (driver?.unused ?? []) as readonly Option[])
    if (config[option] != null) report.unused(option, driver!.dialect);
  // Without a pool, it is the lock timeout, which may be 0.
  if (config.acquire_timeout_ms === 0 && driver && !driver.unused.includes("max_connections"))
    report.needs("acquire_timeout_ms", "more than 0, because it includes the time to connect");
  if (driver?.dialect === "sqlite")
    for (const option of valueOptions(config)) report.unsupported(option, "SQLite returns values as they were stored");

  if (reportMistakenOption(config, context, report)) return report.diagnostics;
  if (context.side === "output") checkOutput(config, driver, report, context);
  else checkInput(config, driver, report);
  return report.diagnostics;
}

/** Reports an option that was written in place of a similar one. Further checks would only report the consequences. */
function reportMistakenOption(config: SqlxConfig, { side }: CheckContext, report: Report): boolean {
  if (side === "output" && config.query != null) {
    const hint = "a lookup takes lookup_query, and a target insert_query";
    report.error("query", invalidConfig("query applies only to a source", { hint }));
    return true;
  }

  const namesSeveralTables = /^[\w.]*[*,][\w.*,]*$/.test(config.table ?? "");
  if (side === "input" && namesSeveralTables && config.publication == null) {
    const hint = "for a pattern or a list, write tables= in the source's URI";
    report.error("table", invalidConfig("table names a single table", { hint }));
    return true;
  }
  return false;
}

/** Returns the options that ask for other than the standard JSON forms. */
function valueOptions(config: SqlxConfig): Option[] {
  const { rfc3339, mqBridge } = valueOptionsOf(config);
  return [...(rfc3339 ? (["timestamps"] as const) : []), ...(mqBridge ? (["value_format"] as const) : [])];
}

class Report {
  readonly diagnostics: Diagnostic[] = [];
  private readonly config: SqlxConfig;

  constructor(config: SqlxConfig) {
    this.config = config;
  }

  /** Returns the options that are set to something other than `false`. */
  enabled(options: readonly Option[]): Option[] {
    return options.filter((option) => this.config[option] != null && this.config[option] !== false);
  }

  /** Reports what `parse` throws. */
  attempt<T>(option: Option, parse: () => T): T | undefined {
    try {
      return parse();
    } catch (error) {
      if (!isMqbError(error)) throw error;
      this.error(option, error);
      return undefined;
    }
  }

  error(option: Option, error: MqbError): void {
    this.diagnostics.push(diagnosticOf([option], error));
  }

  needs(option: Option, needs: string, field: string = option): void {
    this.error(option, invalidConfig(`${field} needs ${needs}`));
  }

  conflict(option: Option, second: string, reason: string, first: string = option): void {
    this.error(option, invalidConfig(`${first} cannot be combined with ${second}: ${reason}`));
  }

  unsupported(option: Option, reason: string, field: string = option): void {
    this.error(option, invalidConfig(`${field} is not supported: ${reason}`));
  }

  unused(option: Option, cause: string): void {
    const message = `${option} has no effect with ${cause}`;
    this.diagnostics.push({ level: "note", path: [option], code: "MQB_CONFIG_NO_EFFECT", message });
  }
}

function checkOutput(config: SqlxConfig, driver: SqlDriver | undefined, report: Report, context: CheckContext): void {
  const { columns, key, insert_query: insert, lookup_query: lookup } = config;
  checkOutputTable(config, driver, report, context);
  if (writesColumns(config)) {
    if (insert != null)
      report.conflict("columns", "insert_query", "both define what is written", `columns: ${columns}`);
    if (config.bulk_copy && keyNames(key).length > 0) report.conflict("bulk_copy", "key", "COPY cannot update rows");
  } else
    for (const option of report.enabled([
      "key",
      "on_conflict",
      "add_columns",
      "extra_column",
      "json_strings",
      "apply_changes",
    ]))
      report.needs(option, "columns: auto");
  if (key != null && keyNames(key).length === 0) report.needs("key", "the name of a column");

  if (config.exactly_once && context.routeInput?.changes && context.routeInput.positions === "transient") {
    const isApplied = changeModeOf(config, context) === "apply";
    const needs = "consume: capture_new on the input, or a key, because the rows of a snapshot have no position";
    if (!isApplied && key == null) report.needs("exactly_once", needs);
  }
  checkConflicts(config, report, context);
  checkInsert(config, driver, report);
  checkLoad(config, driver, report, context);
  checkConversions(config, report);
  if (config.advance_sequences && driver && driver.dialect !== "postgres")
    report.unused("advance_sequences", `${driver.dialect}, which advances its counters itself`);
  if (lookup == null) {
    for (const option of valueOptions(config)) report.unused(option, "an output that has no lookup_query");
    return;
  }
  for (const option of report.enabled([
    "insert_query",
    "columns",
    "auto_create_table",
    "bulk_copy",
    "exactly_once",
    "load_mode",
    "advance_sequences",
  ]))
    report.conflict(option, "lookup_query", "an output either writes or replies");
  const query = report.attempt("lookup_query", () => parseStatement(lookup, "lookup_query"));
  if (query) report.diagnostics.push(...checkLookup(query));
}

function checkConflicts(config: SqlxConfig, report: Report, context: CheckContext): void {
  const { on_conflict: policy } = config;
  if (policy == null) return;
  if (config.bulk_copy && policy !== "fail") report.conflict("on_conflict", "bulk_copy", "COPY only appends rows");
  if (config.key != null && policy === "fail")
    report.conflict("on_conflict", "key", "a key makes the insert an upsert");
  if (policy !== "update" && changeModeOf(config, context) === "apply")
    report.conflict("on_conflict", "an input of changes", "they update rows; set apply_changes: false to insert them");
}

/** A conversion depends on the type of the column that receives the value. */
function checkConversions(config: SqlxConfig, report: Report): void {
  const { insert_query: insert } = config;
  const options = CONVERSION_OPTIONS.filter((option) => (config[option] ?? "reject") !== "reject");
  if (options.length === 0 || writesColumns(config)) return;
  if (insert != null && report.attempt("insert_query", () => insertedColumns(parseStatement(insert, "insert_query"))))
    return;
  for (const option of options)
    report.needs(option, "columns: auto, or an insert_query with one token for each column that it lists");
}

function checkLoad(config: SqlxConfig, driver: SqlDriver | undefined, report: Report, context: CheckContext): void {
  const scripts = report.enabled(["before_load", "after_load"]);
  if (!isLoad(config, context)) {
    for (const option of scripts)
      report.needs(option, config.load_mode ? "an input that is not a mirror" : "load_mode");
    return;
  }
  if (config.exactly_once) report.conflict("load_mode", "exactly_once", "a load stores no positions in its table");
  if (isTemplated(config)) report.conflict("load_mode", "a templated table", "a load writes one table");
  else if (config.lookup_query == null && report.attempt("load_mode", () => loadedTable(config) === undefined))
    report.needs(
      "load_mode",
      isMirror(config)
        ? "table, because it replaces one table; without it, the rows of several tables are updated by their primary keys, and add_columns=true adds their new columns"
        : "table",
    );
  const ending = driver?.dialect === "mysql" ? ENDS_MYSQL_TRANSACTION : ENDS_TRANSACTION;
  for (const option of scripts) {
    const statements = splitScript(config[option] as string, driver?.dialect);
    const reject = (pattern: RegExp, reason: string): void => {
      const verb = statements.find(({ outline }) => pattern.test(outline))?.outline.split(/\s/)[0];
      if (verb !== undefined) report.unsupported(option, reason, `${verb.toUpperCase()} in ${option}`);
    };
    reject(ending, "it would end the load's transaction");
    if (driver?.dialect === "mysql" && option === "before_load")
      reject(
        RUNS_OTHER_STATEMENTS,
        "it could commit the load before its rows are written; list the statements instead",
      );
  }
}

function checkOutputTable(
  config: SqlxConfig,
  driver: SqlDriver | undefined,
  report: Report,
  context: CheckContext,
): void {
  const { table, insert_query: insert, lookup_query: lookup } = config;
  if (table == null) {
    if (insert != null && config.auto_create_table) report.needs("auto_create_table", "table");
    if (isMirror(config) && context.routeInput && changeModeOf(config, context) === "reject")
      report.error("table", errors.NO_DESTINATION({ target: driver?.dialect ?? "sqlx" }));
  } else if (!isTemplated(config)) report.attempt("table", () => parseTableName(table, "table"));
  else if (insert != null || lookup != null)
    report.conflict("table", "a query", "the query names its own table", "a templated table");
  else report.attempt("table", () => parseTemplate(table, process.env));
}

function checkInsert(config: SqlxConfig, driver: SqlDriver | undefined, report: Report): void {
  const { insert_query: insert } = config;
  const statement =
    insert == null ? undefined : report.attempt("insert_query", () => parseStatement(insert, "insert_query"));
  if (statement?.tokens.length === 0) {
    const reason = "it has no token, so every message would write the same values";
    report.error("insert_query", errors.STATEMENT({ field: "insert_query", reason }));
  } else if (statement && config.auto_create_table) {
    const reason = `the table that is created has no column for ${statement.tokens[0]}`;
    report.conflict("auto_create_table", "insert_query", reason);
  }
  if (config.bulk_copy && driver && !driver.bulkCopy) report.unsupported("bulk_copy", `${driver.dialect} has no COPY`);
  if (config.bulk_copy && !writesColumns(config)) checkCopyStatement(statement, report);
}

function checkCopyStatement(statement: Statement | undefined, report: Report): void {
  const clause = statement && /\bon\s+conflict\b|\breturning\b/i.exec(tailOf(statement))?.[0].toUpperCase();
  if (!statement) report.needs("bulk_copy", "columns: auto, or an insert_query with tokens");
  else if (clause)
    report.conflict("bulk_copy", `insert_query with ${clause.replace(/\s+/g, " ")}`, "COPY only appends rows");
  else if (report.attempt("bulk_copy", () => plainColumns(statement) === undefined))
    report.needs("bulk_copy", "an insert_query of the form INSERT INTO table (column, …) VALUES (${…}, …)");
}

function checkInput(config: SqlxConfig, driver: SqlDriver | undefined, report: Report): void {
  const { table, query, publication } = config;
  if (config.tables != null) {
    checkTables(config.tables, driver, report);
    return;
  }
  if ((table == null) === (query == null)) report.needs("table", "either table or query", "an input");
  else if (table != null) report.attempt("table", () => parseTableName(table, "table"));
  if (publication == null) checkTableInput(config, driver, report);
  else checkChanges(config, publication, driver, report);
}

function checkTables(tables: string, driver: SqlDriver | undefined, report: Report): void {
  const problem = TablePatterns.validate(tables);
  if (problem !== undefined) report.error("tables", invalidConfig(`tables: ${problem}`));
  if (driver && driver.dialect !== "sqlite")
    report.unsupported("tables", `use the endpoint ${driver.dialect}_cdc with consume: snapshot`);
  for (const option of report.enabled(["table", "publication", "source_metadata", ...TABLE_OPTIONS]))
    report.conflict(option, "tables", "it applies to one table");
}

function checkTableInput(config: SqlxConfig, driver: SqlDriver | undefined, report: Report): void {
  for (const option of report.enabled(["slot_name", "create_publication"])) report.needs(option, "publication");
  if (isOutbox(config)) {
    checkOutbox(config, report);
    return;
  }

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
  const isCursor = config.cursor_column != null;
  if (!isCursor && isQueue(config))
    for (const option of valueOptions(config))
      report.needs(option, "cursor_column: a queue emits its payloads unchanged");
  if (config.peek && config.select_query != null)
    report.conflict("peek", "select_query", "the statement may change rows");
  if (config.last != null) checkLast(config, report);
  if (isCursor) checkCursor(config, report);
  else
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
