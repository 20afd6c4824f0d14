import { onlyInserts } from "@mqb/sdk/commands";
import { isOneTimeCopy } from "@mqb/sdk/tables";
import type { ColumnInfo, TableInfo } from "../contract/table.ts";
import { errors, invalidConfig } from "../errors.ts";
import { keyNames } from "../options/config.ts";
import { parseTableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";
import { checkQueueFormat } from "../queue-format.ts";
import { plainColumns, planInsert, tokenColumns } from "../statement/insert.ts";
import { writingVerb } from "../statement/lookup.ts";
import { parseStatement } from "../statement/parse.ts";
import { type BatchWriter, rowWriter } from "./attempt.ts";
import { ChangeWriter, hasChangeEvents } from "./changes/writer.ts";
import { keyTokens } from "./idempotence.ts";
import { lookupWriter } from "./lookup.ts";
import { storedPositionsOf, writesColumns } from "./mode.ts";
import { allowsCopyPipe, CopyPipe } from "./pipe.ts";
import type { Prepare } from "./rows/batch-statement.ts";
import { ColumnMap } from "./rows/column-map.ts";
import { ColumnRows } from "./rows/column-rows.ts";
import { columnsThatRelateRows } from "./rows/groups.ts";
import { payloadRows } from "./rows/rows.ts";
import { templateRows, TokenValues } from "./rows/token-values.ts";
import type { Loaded } from "./schema-cache.ts";
import { refreshInferred } from "./schema/infer.ts";
import { hasUniqueKey } from "./schema/keys.ts";
import type { Sink } from "./table-setup.ts";
import { LACKS_ROLLBACK } from "./table-sink.ts";
import { defaultKey } from "./upsert-key.ts";
import type { FieldTypes } from "./values/convert.ts";
import { conversionsOf, explainingRejections } from "./values/unstorable.ts";

/** Prepares the writer that the options ask for, from the current definition of the table. */
export async function loadWriter(sink: Sink, signal: AbortSignal): Promise<Loaded<BatchWriter>> {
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

/** Stored positions and loads write in the transaction of a reserved connection. */
function mayUseTwoConnections({ config, context, database, pool }: Sink, info: TableInfo): boolean {
  const isPooled = database === pool && config.max_connections !== 1;
  return isPooled && info.takesConcurrentUpserts === true && !context.routeInput?.changes;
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
  const plan = { kind: "columns", table: sql, key: upsertKey, skipsDuplicates, copy } as const;
  const prepare: Prepare = (used, count) =>
    database.prepareInsert({ ...plan, columns: used, optional: count > 0 ? { count, table: sink.table } : undefined });
  const conversions = conversionsOf(config, sink.dialect);
  const setup = { columns, key, extra, warnings, types, conversions, jsonStrings: config.json_strings ?? undefined };
  // Inserts keep their order if a failure stops the route, or if the first of two duplicates must win. Upserts can be
  // repeated after a stop, so they keep their order only if the table relates the rows of different keys.
  const relating = columnsThatRelateRows(info, key);
  const isOrdered = (column: ColumnInfo): boolean =>
    key.length === 0 ? context.stopsAtFailure === true || skipsDuplicates : relating.has(column);
  const updatesRows = upsertKey.length > 0 && !skipsDuplicates;
  const isOptional = ({ optionalIn }: ColumnInfo): boolean =>
    optionalIn === "upserts" || (optionalIn === "inserts" && !updatesRows);
  const halves = updatesRows && mayUseTwoConnections(sink, info) ? sink.halves : undefined;
  const writeRows = rowWriter(new ColumnRows({ ...setup, prepare, target, isOrdered, isOptional, halves }));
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
