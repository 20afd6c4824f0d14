import {
  codeOf,
  errors as commonErrors,
  describeError,
  kindOf,
  type MessageBatch,
  MqbError,
  type OpenContext,
} from "@mqb/sdk";
import { onlyInserts, replayErrors } from "@mqb/sdk/commands";
import { changeToApply, isOneTimeCopy } from "@mqb/sdk/tables";
import { explainUnappended, storeErrors } from "@mqb/sdk/unstable";
import { keyNames } from "../options/config.ts";
import type { Rejections } from "../contract/dialect.ts";
import type { PreparedInsert } from "../contract/statements.ts";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { changeMetadata } from "../copy-pipe.ts";
import { errors, invalidConfig } from "../errors.ts";
import { checkQueueFormat } from "../queue-format.ts";
import { plainColumns, planInsert, tokenColumns } from "../statement/insert.ts";
import { writingVerb } from "../statement/lookup.ts";
import { parseStatement } from "../statement/parse.ts";
import { parseTableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { type BatchWriter, rowWriter } from "./attempt.ts";
import { ChangeWriter, hasChangeEvents } from "./changes/writer.ts";
import { ColumnMap } from "./rows/column-map.ts";
import { ColumnRows } from "./rows/column-rows.ts";
import type { FieldTypes } from "./values/convert.ts";
import { dependsOnOtherRows } from "./rows/groups.ts";
import { keyTokens } from "./idempotence.ts";
import { lookupWriter } from "./lookup.ts";
import { changeModeOf, logsChanges, storedPositionsOf, writesColumns } from "./mode.ts";
import { allowsCopyPipe, CopyPipe } from "./pipe.ts";
import { SqlPublisher } from "./publisher.ts";
import { payloadRows } from "./rows/rows.ts";
import { refreshInferred } from "./schema/infer.ts";
import { hasUniqueKey } from "./schema/keys.ts";
import type { SchemaSetup, SchemaState } from "./schema/setup.ts";
import { TableSchema } from "./schema/table-schema.ts";
import { type Loaded, SchemaCache } from "./schema-cache.ts";
import { LACKS_ROLLBACK } from "./table-sink.ts";
import type { TableVersions } from "./table-versions.ts";
import { TokenValues, templateRows } from "./rows/token-values.ts";
import { conversionsOf, explainingRejections } from "./values/unstorable.ts";
import { Warnings } from "./warnings.ts";

/** The state of one table that survives reconnects. */
export interface TableState {
  readonly warnings: Warnings;
  readonly sourceTables: Set<string>;
  readonly addedColumns: AddedColumns;
  readonly schemaState: SchemaState;
}

export interface TableSetup extends Omit<SchemaSetup, "schemaState" | "mode"> {
  readonly context: OpenContext;
  readonly release: () => Promise<void>;
  /** Shared by the tables of a sink that has several. */
  readonly versions?: TableVersions | undefined;
}

interface Sink extends TableSetup, TableState, Pick<SchemaSetup, "mode"> {
  readonly schema: TableSchema;
}

const MAX_TABLE_STATES = 10_000;

/** Creates the publisher for one table, without any I/O. */
export function openTable(setup: TableSetup, states: Map<string, TableState>): SqlPublisher {
  const { config, context, database, dialect, table, target, release } = setup;
  const state: TableState = states.get(table.written) ?? {
    warnings: new Warnings(context.log, target),
    sourceTables: new Set<string>(),
    addedColumns: new AddedColumns(),
    schemaState: { inferred: new Map() },
  };
  if (states.size < MAX_TABLE_STATES) states.set(table.written, state);
  const mode = changeModeOf(config, context);
  const schema = new TableSchema({ ...setup, ...state, mode, isOneTime: isOneTimeCopy(setup.context) });
  const sink = { ...setup, ...state, mode, schema };
  // `TableSchema` records the faults of single messages. No message may be rejected for an error that it throws.
  const asEnvironmentFault = (cause: unknown): never => {
    if (kindOf(cause, "retryable") !== "permanent") throw cause;
    throw errors.ENVIRONMENT({ target, reason: describeError(cause) }, { cause });
  };
  let needsQueueTable = config.auto_create_table === true && !writesColumns(config);
  const load = async (signal: AbortSignal): Promise<Loaded<BatchWriter>> => {
    if (needsQueueTable) await database.createQueueTable(table);
    needsQueueTable = false;
    return await loadWriter(sink, signal).catch(asEnvironmentFault);
  };
  // A statement may use any table.
  const versions = config.insert_query == null && config.lookup_query == null ? setup.versions : undefined;
  let foreignKeys: boolean | undefined;
  return new SqlPublisher({
    writers: new SchemaCache(load, context.clock, target, versions && { table, versions }),
    target,
    details: () => ({ driver: dialect.name, ...state.warnings.counts }),
    reclassify(cause, batch) {
      if (isEnvironmentFault(sink, cause, batch)) {
        // The general hint about privileges would hide the remedy for an invalid option.
        const hint = codeOf(cause) === commonErrors.INVALID_CONFIG.code ? (cause as MqbError).hint : undefined;
        return errors.ENVIRONMENT({ target, reason: describeError(cause) }, hint ? { cause, hint } : { cause });
      }
      if (onlyInserts(context) && isDuplicate(sink, cause)) return replayErrors.MAY_OVERWRITE({ target }, { cause });
      return isDuplicateWithoutKey(sink, cause) ? suggestKey(cause as MqbError) : cause;
    },
    explain: logsChanges(config, context)
      ? (error, batch, index) => explainUnappended(error, changeMetadata(batch, index))
      : undefined,
    release,
    screen: mode === "reject" ? (batch, index) => changeToApply(changeMetadata(batch, index), mode) : undefined,
    stopsAtFailure: context.stopsAtFailure,
    schema: {
      prepare: (input) => schema.prepare(input).catch(asEnvironmentFault),
      mayWiden: () => state.schemaState.inferred.size > 0,
      evolve: (batch) => schema.evolve(batch).catch(asEnvironmentFault),
      rejectionWithoutTable: (batch, index) => schema.rejectionWithoutTable(batch, index),
      describeInput: async () =>
        writesColumns(config) && config.auto_create_table && !state.schemaState.writes
          ? context.tables.describeInput()
          : [],
      hasForeignKeys: async () =>
        !setup.managed && (foreignKeys ??= (await database.describe(table))?.hasForeignKeys === true),
    },
  });
}

function isDuplicateWithoutKey(sink: Sink, error: unknown): boolean {
  const { config, context, mode, schemaState, managed } = sink;
  // A managed table's rows are distinct in the source, so an update would lose one.
  if (managed || config.key != null || mode === "apply" || schemaState.writes !== "columns") return false;
  // The remedy for a change event is `apply_changes`.
  return !logsChanges(config, context) && isDuplicate(sink, error);
}

function isDuplicate({ dialect }: Sink, error: unknown): boolean {
  return (
    codeOf(error) === commonErrors.REJECTED.code && dialect.rejections?.duplicate.test(describeError(error)) === true
  );
}

/** The remedy is also in the message, because an error that wraps this one has its own hint. */
function suggestKey({ code, kind, message, cause }: MqbError): MqbError {
  const hint = "set key to the columns of the unique index, as in key=id";
  return new MqbError(code, kind, `${message}; set key to update the stored row, or on_conflict=skip to keep it`, {
    cause,
    hint,
  });
}

const FATAL_CODES = [
  "MQB_SQLITE_FILE_REMOVED",
  "MQB_SQL_DEFINITION",
  "MQB_SQL_MISSING_COLUMNS",
  storeErrors.NEWER.code,
  storeErrors.HEADER_LOST.code,
];

function isEnvironmentFault(sink: Sink, error: unknown, batch: MessageBatch): boolean {
  const { config, mode, addedColumns, schemaState } = sink;
  const { rejections } = sink.dialect;
  switch (kindOf(error, "retryable")) {
    case "config":
      // The configuration worked when the sink opened. A deleted SQLite file stays fatal: reopening would hide the loss.
      return !FATAL_CODES.includes(codeOf(error) ?? "");
    case "retryable":
      // Only a reconnect keeps later batches from overtaking nacked change events.
      return mode === "apply" && hasChangeEvents(batch);
    case "permanent":
      if (!rejections) return false;
      if (addedColumns.isRequiredBy(error, rejections)) return true;
      if (config.insert_query == null && config.lookup_query == null && rejections.isFailedDefault?.(error))
        return true;
      return (
        schemaState.writes !== "columns" &&
        omitsRequiredColumn(config.insert_query ?? config.lookup_query, error, rejections)
      );
    default:
      return false;
  }
}

/** No message can supply a value for a column that the statement does not list. */
function omitsRequiredColumn(statement: string | null | undefined, error: unknown, rejections: Rejections): boolean {
  const column = rejections.missingValue.exec(describeError(error))?.[1]?.toLowerCase();
  if (column === undefined) return false;
  if (statement == null) return column !== "payload";
  return /\binto\s+[^\s(]+\s*\(/i.test(statement) && !statement.toLowerCase().split(/\W+/).includes(column);
}

async function loadWriter(sink: Sink, signal: AbortSignal): Promise<Loaded<BatchWriter>> {
  const { config, database, table, target } = sink;
  if (config.lookup_query != null) return loadLookup(sink, config.lookup_query, signal);
  if (config.insert_query != null) return loadTemplate(sink, config.insert_query, signal);
  const info = await database.describe(table, signal);
  if (!info) throw errors.NO_TABLE({ target });
  checkEngine(sink, info);
  if (!writesColumns(config) || sink.schemaState.writes === "payload") {
    checkQueueFormat(info, target);
    return { value: await payloadWriter(sink, info, signal), signature: JSON.stringify(info) };
  }
  sink.addedColumns.update(info.columns);
  refreshInferred(sink.schemaState.inferred, info);
  const types = sink.schema.fieldTypes;
  const signature = JSON.stringify([info, sink.schema.sourceKey, types, [...types.described], [...types.inferred]]);
  const map = new ColumnMap(info.columns, undefined);
  return { value: explainingRejections(columnWriter(sink, info, types), { ...sink, map }), signature };
}

/** A position can only be committed together with rows that a rollback would remove. */
function checkEngine({ config, context, target, warnings }: Sink, info: TableInfo | undefined): void {
  if (info?.nonTransactionalEngine === undefined || !storedPositionsOf(config, context)) return;
  context.session.set(LACKS_ROLLBACK, true);
  const problem = `its engine, ${info.nonTransactionalEngine}, has no transactions`;
  const remedy = `run ALTER TABLE ${info.sql} ENGINE = InnoDB`;
  if (config.exactly_once)
    throw invalidConfig(`exactly_once is not possible for ${target}: ${problem}`, { hint: remedy });
  warnings.warn(`${problem}, so changes can be applied twice after a crash or a takeover; ${remedy}`);
}

async function loadLookup(
  { config, database, warnings, target }: Sink,
  query: string,
  signal: AbortSignal,
): Promise<Loaded<BatchWriter>> {
  const statement = parseStatement(query, "lookup_query");
  const lookup = await database.prepareLookup(statement.pieces, valueOptionsOf(config), signal);
  const writes = /\b(?:insert|update|merge|replace\s+into)\b/i.test(statement.outline);
  const values = new TokenValues(statement, lookup, writes ? warnings : undefined);
  const writer = lookupWriter(lookup, values, warnings, writingVerb(statement) === undefined ? undefined : target);
  return { value: writer, signature: lookup.signature ?? "" };
}

async function loadTemplate(sink: Sink, query: string, signal: AbortSignal): Promise<Loaded<BatchWriter>> {
  const { config, context, database, dialect, target, warnings } = sink;
  const statement = parseStatement(query, "insert_query");
  const plan = planInsert(statement);
  const plain = config.bulk_copy ? plainColumns(statement) : undefined;
  const copy = plain && { table: parseTableName(plain.table, "insert_query"), columns: plain.columns };
  const insert = await database.prepareInsert(copy ? { ...plan, copy } : plan, signal);
  const inserted = tokenColumns(statement);
  const info = inserted && (await database.describe(parseTableName(inserted.table, "insert_query"), signal));
  checkEngine(sink, info);
  const map = new ColumnMap(info?.columns ?? [], undefined);
  const columns = inserted?.columns.map((name) => (name === undefined ? undefined : map.find(name)));
  const key =
    context.tables.requiredDelivery === "effectively_once" ? await keyTokens(statement, database, signal) : [];
  const isLenient = config.value_format === "mq_bridge";
  const values = new TokenValues(statement, insert, warnings, columns, key, conversionsOf(config, dialect), isLenient);
  const rows = templateRows(insert, values);
  // Finds the column of a token that is a top-level field.
  const find = (field: string): ColumnInfo | undefined =>
    columns?.[statement.sources.findIndex((source) => source.from === "payload" && source.path.join(".") === field)];
  const value = explainingRejections(rowWriter(rows), { config, dialect, target, map: { find } });
  return { value, signature: JSON.stringify([insert.signature, columns]) };
}

async function payloadWriter(sink: Sink, { sql, columns }: TableInfo, signal: AbortSignal): Promise<BatchWriter> {
  const { database, target } = sink;
  if (!new ColumnMap(columns, undefined).find("payload"))
    throw invalidConfig(`${target} has no column "payload" for whole messages`, {
      hint: `set columns: auto to write each field to the column of its name (${columns.map(({ name }) => name).join(", ")})`,
    });
  const head = `INSERT INTO ${sql} (payload) VALUES `;
  const repeated = { head, row: ["(", 0, ")"], tail: "" };
  const plan = { kind: "template", values: 1, whole: [head, ...repeated.row], repeated, payloadsInto: sql } as const;
  return rowWriter(payloadRows(await database.prepareInsert(plan, signal)));
}

function columnWriter(sink: Sink, info: TableInfo, types: FieldTypes): BatchWriter {
  const { config, context, database, target, warnings, sourceTables } = sink;
  const { sql, columns } = info;
  const map = new ColumnMap(columns, undefined);
  const resolve = (field: string, name: string): string => {
    const column = map.find(name);
    if (!column) throw errors.NO_COLUMN({ field, column: name, target, columns: columns.map((column) => column.name) });
    return column.name;
  };
  const key = config.key == null ? defaultKey(sink, info) : keyNames(config.key).map((name) => resolve("key", name));
  if (key.length > 0 && !hasUniqueKey(info, key)) throw errors.NO_UNIQUE_KEY({ key, target });
  const skipsDuplicates = config.on_conflict === "skip";
  const extra = config.extra_column == null ? undefined : resolve("extra_column", config.extra_column);
  // A table that this route created has no rules or row security, which COPY would bypass.
  const copy =
    config.bulk_copy ??
    (sink.dialect.hasCopy === true && key.length === 0 && !skipsDuplicates && sink.schemaState.isCreated === true);
  const upsertKey = onlyInserts(context) && !skipsDuplicates ? [] : key;
  const prepare = (used: readonly ColumnInfo[]): Promise<PreparedInsert> =>
    database.prepareInsert({ kind: "columns", table: sql, columns: used, key: upsertKey, skipsDuplicates, copy });
  const conversions = conversionsOf(config, sink.dialect);
  const setup = { columns, key, extra, warnings, types, conversions, jsonStrings: config.json_strings ?? undefined };
  // Inserts keep their order if a failure stops the route, or if the first of two duplicates must win. Upserts can be
  // repeated after a stop, so they keep their order only if the table relates the rows of different keys.
  const isOrdered = (used: readonly ColumnInfo[]): boolean =>
    key.length === 0 ? context.stopsAtFailure === true || skipsDuplicates : dependsOnOtherRows(info, key, used);
  const writeRows = rowWriter(new ColumnRows({ ...setup, prepare, target, isOrdered }));
  const mayPipe = key.length === 0 && info.copiesAsInserts && allowsCopyPipe(config, sink.dialect);
  if (sink.mode !== "apply") {
    if (!mayPipe) return writeRows;
    const pipe = new CopyPipe(database, info, []);
    return async (batch, attempt) => ((await pipe.write(batch, attempt)) ? undefined : writeRows(batch, attempt));
  }
  const { route, log } = context;
  const { managed } = sink;
  const rowKey = key.length > 0 ? key : (managed?.key ?? info.primaryKey ?? []);
  const table = database.keyedTable(info, rowKey);
  const changes = new ChangeWriter({
    ...setup,
    key: rowKey,
    database,
    name: sink.table,
    // A controller writes as a replica, which no foreign key observes.
    info: managed ? { ...info, hasForeignKeys: false } : info,
    managed,
    table,
    sourceTables,
    addsColumns: config.auto_create_table === true,
    fieldsVary: sink.schema.fieldsVary,
    pool: sink.pool,
    tables: context.tables,
    hasHandler: context.hasHandler,
    isForwarded: context.routeInput?.forwardsChanges,
    usesJournal:
      !isOneTimeCopy(context) && !(context.acks.positionLink?.isIntact && storedPositionsOf(config, context)),
    route,
    log,
    pipe: mayPipe && isOneTimeCopy(context) && !info.rejectsUpserts ? new CopyPipe(database, info, rowKey) : undefined,
  });
  return (batch, attempt) => (hasChangeEvents(batch) ? changes.write(batch, attempt) : writeRows(batch, attempt));
}

function defaultKey(sink: Sink, info: TableInfo): readonly string[] {
  const { on_conflict: policy } = sink.config;
  if (policy == null || sink.mode === "apply") return inheritedKey(sink, info);
  if (policy === "fail" || (policy === "skip" && info.uniqueKeys.length > 0)) return [];
  const key = info.primaryKey?.length ? info.primaryKey : info.uniqueKeys[0];
  if (key && (info.primaryKey?.length || info.uniqueKeys.length === 1)) return key;
  throw invalidConfig(`on_conflict is ${policy}, and ${sink.target} has no primary key`, {
    hint: "set key=COLUMN; a table that exists needs a unique index on it, and a missing one is created with that key",
  });
}

/** The key by which `columns: detect` upserts the rows of a cursor: the source's primary key, if the table has it. */
function inheritedKey({ config, context, schema, warnings }: Sink, info: TableInfo): string[] {
  const { columns, uniqueKeys } = info;
  if (!inheritsKey(config, context)) return [];
  const map = new ColumnMap(columns, undefined);
  const key = schema.sourceKey.map((name) => map.find(name)?.name ?? name);
  if (key.length > 0 && hasUniqueKey(info, key)) return key;
  if (uniqueKeys.length === 0)
    warnings.warn(
      "a source row that is updated is added a second time; to update it, create a unique index and set key=COLUMN",
    );
  return [];
}

/** Whether a row that the input reads again replaces itself in the table. */
export async function upsertsRows({
  config,
  context,
  database,
  table,
}: Pick<TableSetup, "config" | "context" | "database" | "table">): Promise<boolean> {
  const idempotent = context.declared?.idempotent;
  if (config.exactly_once || config.on_conflict === "fail") return false;
  if (idempotent) return idempotent.key.length > 0 && idempotent.key.every((part) => part.startsWith("payload"));
  if (!inheritsKey(config, context) || config.load_mode != null) return false;
  const key = (await context.tables.describeInput())[0]?.primaryKey ?? [];
  if (key.length === 0) return false;
  const info = await database.describe(table);
  if (!info) return config.auto_create_table === true;
  const map = new ColumnMap(info.columns, undefined);
  return hasUniqueKey(
    info,
    key.map((name) => map.find(name)?.name ?? name),
  );
}

function inheritsKey({ columns, bulk_copy }: TableSetup["config"], { routeInput }: OpenContext): boolean {
  return columns === "detect" && !bulk_copy && routeInput?.rereadsRows === true;
}

/** Tracks the columns that migrations have added since the route first opened the table. */
class AddedColumns {
  private initial: ReadonlySet<string> | undefined;
  private added: readonly string[] = [];

  update(columns: readonly ColumnInfo[]): void {
    const names = columns.map(({ name }) => name);
    const initial = (this.initial ??= new Set(names));
    this.added = names.filter((name) => !initial.has(name));
  }

  /** Whether `error` is a NOT NULL violation in an added column. The message was valid before the migration. */
  isRequiredBy(error: unknown, rejections: Rejections): boolean {
    return this.added.some((column) => rejections.violatesNotNull(describeError(error), column));
  }
}
