import type { MqbErrorOptions, OpenContext } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import {
  type ColumnInfo,
  ColumnMap,
  ColumnNames,
  sqlErrors as errors,
  followsSourceTables,
  hasUniqueKey,
  keyNames,
  type SqlDatabase,
  type SqlxConfig,
  sameNames,
  TableDdl,
  type TableDefinition,
  type TableInfo,
} from "@mqb/sql/unstable";
import { declaredColumns, matchColumns } from "./definition.ts";
import type { MirroredTable } from "./mirrored-table.ts";
import { PreviousRows } from "./previous-rows.ts";
import type { MirrorRecord, SourceId } from "./record.ts";

export interface CopyRequest {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
  readonly table: MirroredTable;
  readonly source: SourceId;
}

/** How a copy changes its target table. */
export interface CopyPlan {
  /** `create`: the table is missing and only its rows can define it, so they are written like changes. */
  readonly mode: "replace" | "append" | "create";
  readonly definition?: TableDefinition | undefined;
  /** The columns that identify a row in the target. */
  readonly key: readonly string[];
  readonly previous?: PreviousRows | undefined;
  /** The table's rows are not the mirror's, so the copy must have all of their keys. */
  readonly keepsKeys?: boolean;
  /** The copy replaces rows that are no earlier copy of this source, so it could not restore them. */
  readonly replacesOtherRows?: boolean;
  /** The table does not exist yet. */
  readonly isMissing?: boolean;
  /** Stored with the rows. */
  readonly record: MirrorRecord;
}

type Shape = Pick<CopyPlan, "definition" | "key"> & {
  readonly columns: MirrorRecord["columns"];
  /** The columns that the user added, and that no source fills. */
  readonly kept: readonly ColumnInfo[];
};

/** Returns the error for a table whose rows only an explicit overwrite may replace. */
export function needsOverwrite(request: CopyRequest, reason: string): Error {
  const copyHint = "to replace its rows, pass --overwrite";
  return refusal(request, reason, "to replace its rows, set `load_mode: replace` on the target", { copyHint });
}

/**
 * Compares a target table with its source. It changes no row, but adds new columns to a table that mqb created.
 * @param eventKey The key's fields in the first row, if there is one.
 * @throws `MQB_SQL_MIRROR` if the copy would lose rows, or the table cannot hold them.
 */
export async function planCopy(request: CopyRequest, eventKey: readonly string[] | undefined): Promise<CopyPlan> {
  const { config, database, table, source } = request;
  const { obstacle } = table;
  if (obstacle) throw refusal(request, obstacle.reason, obstacle.hint);
  const ddl = new TableDdl(database, await database.schemaDialect(), database.dialect, table.name, table.target);
  const info = await database.describe(table.name);
  if (!info) return planCreation(request, ddl, eventKey);

  const { others, isOwn, appends } = claimRows(request);
  const description = appends && others.length > 0 ? undefined : await describeSource(request);
  const hasRows = (await database.execute(`SELECT 1 FROM ${info.ownRows ?? info.sql} LIMIT 1`, [])).length > 0;
  let shape: Shape;
  if (!description) shape = undescribedShape(request, info, eventKey);
  else if (table.isOwned && !(appends && hasRows)) shape = await ownedShape(request, ddl, info, description);
  else shape = preparedShape(request, info, description);
  const { definition, key, columns, kept } = shape;
  const record: MirrorRecord = {
    ...withSources(table, [...(appends ? others : []), source]),
    isCreated: table.record.isCreated === true && table.traits?.isMarked === true,
    isDescribed: description !== undefined,
    hasOtherRows: appends && hasRows,
    columns,
    key: description ? key : eventKey,
  };
  if (appends && hasRows) return { mode: "append", key, record };

  const keepsKeys =
    hasRows && followsSourceTables(config) && !isOwn && config.load_mode !== "replace" && !record.isCreated;
  if (keepsKeys && key.length === 0)
    throw needsOverwrite(request, "it already has rows, and no key to compare them by");
  const needsPrevious = keepsKeys || (hasRows && key.length > 0 && kept.length > 0);
  const previous = needsPrevious ? new PreviousRows(info, key, kept, ddl.dialect.quote) : undefined;
  return { mode: "replace", definition, key, previous, keepsKeys, replacesOtherRows: hasRows && !isOwn, record };
}

/** Throws those errors of `planCopy` that depend only on the definitions of the two tables and on the user. */
export async function checkCopy(request: CopyRequest): Promise<void> {
  const { config, database, table } = request;
  const { obstacle } = table;
  if (obstacle) throw refusal(request, obstacle.reason, obstacle.hint);
  if (table.isOwned || !followsSourceTables(config)) return;

  const info = table.traits && (await database.describe(table.name));
  const description = info && (await describeSource(request));
  if (description) preparedShape(request, info, description);
}

/**
 * Decides whether the copy replaces the table's rows or adds to them. `isOwn`: they include an earlier copy of this source.
 * @throws If it would replace the rows of `others` without being asked to.
 */
function claimRows(request: CopyRequest): { others: readonly SourceId[]; isOwn: boolean; appends: boolean } {
  const { config, table, source } = request;
  const { sources = [] } = table.isReplaced ? {} : table.record;
  const others = sources.filter((other) => !isSame(other, source));
  const isOwn = others.length < sources.length;
  const overwrites = config.load_mode === "replace";
  // With a fixed table, the first copies of several source tables add up.
  const appends = !followsSourceTables(config) && !isOwn && !replacesFirst(request, others);
  if (!appends && others.length > 0 && (!overwrites || table.hasCopied))
    throw refusal(
      request,
      `it holds the rows of ${others[0]!.table} from ${others[0]!.origin}`,
      "mirror into another table or database",
    );
  return { others, isOwn, appends };
}

export function isSame(a: SourceId, b: SourceId): boolean {
  return a.origin === b.origin && a.table === b.table;
}

export function refusal(
  { table, source }: CopyRequest,
  reason: string,
  hint: string,
  options?: MqbErrorOptions,
): Error {
  return errors.MIRROR({ source: source.table, target: table.target, reason, hint }, options);
}

function withSources({ record }: MirroredTable, sources: readonly SourceId[]): MirrorRecord {
  const before = [...(record.displaced ?? []), ...(record.sources ?? [])];
  return { sources, displaced: before.filter((old) => !sources.some((source) => isSame(old, source))) };
}

/** `--overwrite` replaces what the table had before this mirror, but not the rows of the mirror's other tables. */
function replacesFirst({ config, source, table }: CopyRequest, others: readonly SourceId[]): boolean {
  // A later copy of which the target has no record cannot tell its old rows from others.
  if (!table.record.known?.some((other) => isSame(other, source))) return others.length === 0;
  return config.load_mode === "replace" && !others.some(({ origin }) => origin === source.origin);
}

/** Returns the source's description if the table is to have the same columns and key. */
async function describeSource({ config, context, source }: CopyRequest): Promise<TableDescription | undefined> {
  const [description] = config.extra_column == null ? await context.tables.describeInput(source.table) : [];
  return description &&
    !description.partial &&
    (config.key == null || sameNames(keyNames(config.key), description.primaryKey))
    ? description
    : undefined;
}

async function planCreation(
  request: CopyRequest,
  ddl: TableDdl,
  eventKey: readonly string[] | undefined,
): Promise<CopyPlan> {
  const { config, table, source } = request;
  if (!config.auto_create_table) throw errors.NO_TABLE({ target: table.target });
  const description = await describeSource(request);
  const key = description?.primaryKey ?? [];
  const record: MirrorRecord = {
    ...withSources(table, [source]),
    isCreated: true,
    isDescribed: description !== undefined,
    hasOtherRows: false,
    id: undefined,
    columns: declaredColumns(ddl, description?.columns ?? [], key),
    key: description ? key : eventKey,
    // Without a description, the sink records the columns that it infers during the copy.
    ...(description && { inferred: [] }),
  };
  const definition = description && definitionOf(request, ddl, description);
  return { mode: definition ? "replace" : "create", definition, key, record, isMissing: true };
}

function definitionOf(request: CopyRequest, ddl: TableDdl, description: TableDescription): TableDefinition {
  const problem = new ColumnNames(ddl.dialect, []).problem(description.columns.map(({ name }) => name));
  if (problem) throw refusal(request, errors.FIELD_NAME(problem).message, "rename the column, or exclude the table");
  return { ...description, isMarked: true };
}

/** A table that mqb created gets the source's definition, unless that would drop a column that the user added. */
async function ownedShape(
  request: CopyRequest,
  ddl: TableDdl,
  info: TableInfo,
  description: TableDescription,
): Promise<Shape> {
  const { database, table } = request;
  const { primaryKey: key } = description;
  const definition = definitionOf(request, ddl, description);
  const columns = declaredColumns(ddl, description.columns, key);
  const wanted = new Map(columns);
  const recorded = new Map(table.record.isDescribed ? table.record.columns : []);
  const stored = info.columns.filter(({ generated }) => !generated);
  const kept = stored.filter(({ name }) => !recorded.has(name) && !wanted.has(name));
  const changed = stored.find(({ name }) => recorded.get(name) !== wanted.get(name));
  const isRekeyed = !sameNames(info.primaryKey ?? [], key) && (key.length > 0 || table.record.key?.length !== 0);
  if (kept.length > 0 && (changed || isRekeyed))
    throw refusal(
      request,
      `${changed ? `the column ${changed.name}` : "the key"} has changed in the source, and a new definition would lose the column ${kept[0]!.name}, which mqb did not create`,
      "drop the columns that you added, and add them again after the copy",
    );
  const { missing } = matchColumns(info, description, true);
  const isRedefined = changed !== undefined || isRekeyed;
  // After a kill, the new columns must not be taken for the user's, nor their types for certain.
  const pending = isRedefined ? [...wanted.keys(), ...recorded.keys()].map((name) => [name, ""] as const) : columns;
  await table.update(database, { columns: [...new Map(pending)], isDescribed: true });
  if (isRedefined) return { definition, key, columns, kept };
  if (missing.length > 0) await ddl.addColumns(info.sql, missing);
  return { key, columns, kept };
}

/** A table that the user prepared must hold every column and the key. The load checks each value. */
function preparedShape(request: CopyRequest, info: TableInfo, description: TableDescription): Shape {
  const { matched, missing } = matchColumns(info, description, false);
  const required = missing.filter(({ name }) => !request.table.omitsFields || description.primaryKey.includes(name));
  if (required.length > 0)
    throw refusal(
      request,
      `it has no column ${required.map(({ name }) => name).join(", ")}, and mqb alters only the tables that it created`,
      "add or rename the column, or drop the table so that mqb creates it",
    );
  const key = description.primaryKey.map((name) => matched.get(name)?.name ?? name);
  if (key.length > 0 && !hasUniqueKey(info, key))
    throw refusal(
      request,
      `the source's key is (${key.join(", ")}), and the table has no unique index on exactly these columns`,
      "give it the same primary key, or drop the table so that mqb creates it",
    );
  const written = [...matched.values()];
  const kept = info.columns.filter((column) => !column.generated && !column.identity && !written.includes(column));
  return { key, kept, columns: written.map(({ name }) => [name, ""]) };
}

/** The route reshapes the rows, so only a change of the source's key can be detected in advance. */
function undescribedShape(request: CopyRequest, info: TableInfo, eventKey: readonly string[] | undefined): Shape {
  const { config, table } = request;
  const map = new ColumnMap(info.columns, undefined);
  const toColumns = (names: readonly string[]): string[] => names.map((name) => map.find(name)?.name ?? name);
  const key = config.key == null ? (info.primaryKey ?? []) : toColumns(keyNames(config.key));
  const before = table.isExclusive && !table.isReplaced ? table.record.key : undefined;
  if (config.key == null && before && eventKey && !sameNames(before, eventKey) && !sameNames(key, toColumns(eventKey)))
    throw refusal(
      request,
      `the source's key has changed from (${before.join(", ")}) to (${eventKey.join(", ")})`,
      "give the table that primary key, set key, or drop the table so that mqb creates it",
    );
  return { key, kept: [], columns: info.columns.map(({ name }) => [name, ""]) };
}
