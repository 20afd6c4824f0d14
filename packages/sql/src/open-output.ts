import {
  CHANGE_METADATA,
  codeOf,
  describeError,
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Publisher,
} from "@mqb/sdk";
import type { SqlxConfig } from "./config.ts";
import type { ColumnInfo, PreparedInsert, SqlDatabase, TableInfo } from "./contract.ts";
import { openDatabase } from "./database.ts";
import { driverFor } from "./driver.ts";
import { errors } from "./errors.ts";
import { keyNames } from "./key.ts";
import { AddedColumns } from "./sink/added-columns.ts";
import { type BatchWriter, rowWriter } from "./sink/attempt.ts";
import { ColumnMap } from "./sink/column-map.ts";
import { ColumnRows } from "./sink/column-rows.ts";
import { lookupWriter } from "./sink/lookup.ts";
import { ChangeWriter, hasChangeEvents } from "./sink/mirror/writer.ts";
import { PayloadRows } from "./sink/payload-rows.ts";
import { SqlPublisher } from "./sink/publisher.ts";
import { type Loaded, SchemaCache } from "./sink/schema-cache.ts";
import { TemplateRows } from "./sink/template-rows.ts";
import { TokenValues } from "./sink/token-values.ts";
import { Warnings } from "./sink/warnings.ts";
import { insertedColumns, plainColumns, planInsert } from "./statement/insert.ts";
import { parseStatement } from "./statement/parse.ts";
import { parseTableName, type TableName } from "./table-name.ts";

/** State that survives reconnects. */
interface SinkState {
  readonly warnings: Warnings;
  readonly sourceTables: Set<string>;
  readonly addedColumns: AddedColumns;
}

interface Sink extends SinkState {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
  readonly table: TableName;
  /** Database and table, for messages. */
  readonly target: string;
}

const STATE = "sqlx.sink";
/** A NOT NULL violation in PostgreSQL, MySQL and SQLite. */
const REQUIRED_COLUMN =
  /(?:null value in column "|Field '(?=\w+' doesn't have a default)|NOT NULL constraint failed: \w+\.)(\w+)/;

export async function openOutput(config: SqlxConfig, context: OpenContext): Promise<Publisher> {
  const driver = driverFor(config.url, context.service);
  const table = parseTableName(config.table, "table");
  const target = `${driver.target(config.url)} ${table.written}`;
  const state = (context.session.get(STATE) as SinkState | undefined) ?? {
    warnings: new Warnings(context.log, target),
    sourceTables: new Set<string>(),
    addedColumns: new AddedColumns(),
  };
  const shared = await openDatabase(driver, config, context);
  try {
    const sink = { ...state, config, context, database: shared.value, table, target };
    if (config.auto_create_table) await sink.database.createQueueTable(table);
    const load = (signal: AbortSignal): Promise<Loaded<BatchWriter>> =>
      loadWriter(sink, signal).catch((cause: unknown) => {
        // No message takes part in reading the schema or preparing a statement.
        if (kindOf(cause, "retryable") !== "permanent") throw cause;
        throw errors.ENVIRONMENT({ target, reason: describeError(cause) }, { cause });
      });
    const writers = new SchemaCache(load, context.clock, target);
    await writers.get(context.signal);
    context.session.set(STATE, state);
    return new SqlPublisher({
      writers,
      target,
      details: () => ({ driver: driver.dialect, ...state.warnings.counts }),
      reclassify: (error, batch) =>
        isEnvironmentFault(sink, error, batch)
          ? errors.ENVIRONMENT({ target, reason: describeError(error) }, { cause: error })
          : error,
      release: () => shared.release(),
    });
  } catch (error) {
    await shared.release();
    throw error;
  }
}

function isEnvironmentFault({ config, addedColumns }: Sink, error: unknown, batch: MessageBatch): boolean {
  switch (kindOf(error, "retryable")) {
    case "config":
      // The configuration worked when the sink opened. A deleted SQLite file stays fatal: reopening would hide the loss.
      return codeOf(error) !== "MQB_SQLITE_GONE";
    case "retryable":
      // Only a reconnect keeps later batches from overtaking nacked change events.
      return appliesChanges(config) && hasChangeEvents(batch);
    case "permanent":
      if (addedColumns.isRequiredBy(error)) return true;
      if (config.insert_query == null && config.lookup_query == null && overflowsDefault(error)) return true;
      return config.columns == null && omitsRequiredColumn(config.insert_query ?? config.lookup_query, error);
    default:
      return false;
  }
}

/**
 * PostgreSQL parses supplied values as their column's type, so a failed cast from bigint comes from a default: an
 * integer key has outgrown its type, while its sequence has not.
 */
function overflowsDefault(error: unknown): boolean {
  return /^int8[24]$/.test(String((error as { cause?: { routine?: unknown } }).cause?.routine));
}

/** No message can supply a value for a column that the statement does not list. */
function omitsRequiredColumn(statement: string | null | undefined, error: unknown): boolean {
  const column = REQUIRED_COLUMN.exec(describeError(error))?.[1]?.toLowerCase();
  if (column === undefined) return false;
  if (statement == null) return column !== "payload";
  return /\binto\s+[^\s(]+\s*\(/i.test(statement) && !statement.toLowerCase().split(/\W+/).includes(column);
}

function appliesChanges(config: SqlxConfig): boolean {
  return config.key != null && config.apply_changes !== false;
}

async function loadWriter(sink: Sink, signal: AbortSignal): Promise<Loaded<BatchWriter>> {
  const { config, database, table, target } = sink;
  if (config.lookup_query != null) return loadLookup(sink, config.lookup_query, signal);
  if (config.insert_query != null) return loadTemplate(sink, config.insert_query, signal);
  const info = await database.describe(table, signal);
  if (!info) throw errors.NO_TABLE({ target });
  if (config.columns === "auto") sink.addedColumns.update(info.columns);
  const value = config.columns === "auto" ? columnWriter(sink, info) : await payloadWriter(sink, info, signal);
  return { value, signature: JSON.stringify(info) };
}

async function loadLookup(
  { database, warnings }: Sink,
  query: string,
  signal: AbortSignal,
): Promise<Loaded<BatchWriter>> {
  const statement = parseStatement(query, "lookup_query");
  const lookup = await database.prepareLookup(statement.pieces, signal);
  const writes = /\b(?:insert|update|merge|replace\s+into)\b/i.test(statement.outline);
  const values = new TokenValues(statement, lookup, writes ? warnings : undefined);
  return { value: lookupWriter(lookup, values, warnings), signature: lookup.signature ?? "" };
}

async function loadTemplate(
  { config, database, warnings }: Sink,
  query: string,
  signal: AbortSignal,
): Promise<Loaded<BatchWriter>> {
  const statement = parseStatement(query, "insert_query");
  const plan = planInsert(statement);
  const plain = config.bulk_copy ? plainColumns(statement) : undefined;
  const copy = plain && { table: parseTableName(plain.table, "insert_query"), columns: plain.columns };
  const insert = await database.prepareInsert(copy ? { ...plan, copy } : plan, signal);
  const inserted = insertedColumns(statement);
  const info = inserted && (await database.describe(parseTableName(inserted.table, "insert_query"), signal));
  const map = new ColumnMap(info?.columns ?? [], undefined);
  const columns = inserted?.columns.map((name) => map.find(name));
  const rows = new TemplateRows(insert, new TokenValues(statement, insert, warnings, columns));
  return { value: rowWriter(rows), signature: JSON.stringify([insert.signature, columns]) };
}

async function payloadWriter({ database }: Sink, { sql }: TableInfo, signal: AbortSignal): Promise<BatchWriter> {
  const head = `INSERT INTO ${sql} (payload) VALUES `;
  const repeated = { head, row: ["(", 0, ")"], tail: "" };
  const plan = { kind: "template", values: 1, whole: [head, ...repeated.row], repeated, payloadsInto: sql } as const;
  return rowWriter(new PayloadRows(await database.prepareInsert(plan, signal)));
}

function columnWriter(sink: Sink, info: TableInfo): BatchWriter {
  const { config, context, database, target, warnings, sourceTables } = sink;
  const { sql, columns, uniqueKeys } = info;
  const map = new ColumnMap(columns, undefined);
  const resolve = (field: string, name: string): string => {
    const column = map.find(name);
    if (!column) throw errors.NO_COLUMN({ field, column: name, target, columns: columns.map((one) => one.name) });
    return column.name;
  };
  const key = keyNames(config.key).map((name) => resolve("key", name));
  if (key.length > 0 && !uniqueKeys.some((unique) => sameNames(unique, key)))
    throw errors.NO_UNIQUE_KEY({ key, target });
  const extra = config.extra_column == null ? undefined : resolve("extra_column", config.extra_column);
  const prepare = (used: readonly ColumnInfo[]): Promise<PreparedInsert> =>
    database.prepareInsert({ kind: "columns", table: sql, columns: used, key, copy: config.bulk_copy ?? false });
  const setup = { columns, key, extra, warnings, jsonStrings: config.json_strings ?? undefined };
  const writeRows = rowWriter(new ColumnRows({ ...setup, prepare, target }));
  if (config.apply_changes === false) return writeRows;
  if (key.length === 0)
    return (batch, attempt) => {
      if (batch.metadata(0).has(CHANGE_METADATA.position))
        warnings.warn(
          "every change event, even a delete, is inserted as a new row; set key to mirror the source table, or apply_changes: false to keep a change log",
        );
      return writeRows(batch, attempt);
    };
  const { route, log } = context;
  const table = database.keyedTable(info, key);
  const changes = new ChangeWriter({ ...setup, database, name: sink.table, info, table, sourceTables, route, log });
  return (batch, attempt) => (hasChangeEvents(batch) ? changes.write(batch, attempt) : writeRows(batch, attempt));
}

function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((name) => b.includes(name));
}
