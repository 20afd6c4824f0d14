import { isMirrored } from "@mqb/cdc";
import {
  compareTables,
  mirrorTableName,
  type SourceTable,
  sourceTableName,
  type TableInfo,
  type TableName,
  TablePatterns,
  textRows,
} from "@mqb/sql/unstable";
import { errors } from "../errors.ts";
import { connectionOf, type OpenDatabase, type Side } from "./databases.ts";
import { openReaderTable } from "./reader-side.ts";

/** A source table and its copy. */
export interface TablePair {
  readonly source: TableName;
  readonly sourceInfo: TableInfo;
  readonly target: TableName;
  /** Absent if the target has no such table. */
  readonly targetInfo: TableInfo | undefined;
  /** Why a mirror skips the table. */
  readonly skipReason: string | undefined;
}

interface ListedTable extends SourceTable {
  readonly skipReason: string | undefined;
}

/** Lists the tables of the server that hold rows of their own. A partitioned table stands for its partitions. */
async function listTables(side: OpenDatabase): Promise<ListedTable[]> {
  const rows = await textRows(side.database, side.catalog.tables);
  return rows
    .map(([schema = "", table = "", reason]) => ({ schema, table, skipReason: reason || undefined }))
    .sort(compareTables);
}

const UNPUBLISHED = "it is no longer in the publication";

async function listSelectable(source: OpenDatabase): Promise<ListedTable[]> {
  const { publication, catalog, database } = source;
  const tables = await listTables(source);
  if (publication === undefined) return tables;

  const rows = catalog.publishedTables ? await textRows(source.database, catalog.publishedTables, publication) : [];
  if (rows.length === 0)
    throw errors.VERIFY({ reason: `${database.target} has no publication "${publication}" with tables` });
  const published = new Set(rows.map(([schema = "", table = ""]) => sourceTableName({ schema, table })));
  return tables.map((table) => (published.has(sourceTableName(table)) ? table : { ...table, skipReason: UNPUBLISHED }));
}

export interface PairOptions {
  /** Patterns as in the `tables` option of a CDC endpoint. Default: the source's `table`, or all tables. */
  readonly tables: readonly string[] | undefined;
  readonly signal: AbortSignal;
}

/** Selects the source's tables and finds their copies. */
export async function pairTables(source: Side, target: Side, options: PairOptions): Promise<TablePair[]> {
  const [[defaultSchema = "", foldsCase] = []] =
    "reader" in source ? [[source.reader.database, "0"]] : await textRows(source.database, source.catalog.nameSettings);
  const selected =
    source.table && !options.tables
      ? [{ name: source.table, skipReason: undefined }]
      : await selectTables(source, options, defaultSchema, foldsCase !== "0");
  if (target.table && selected.length > 1)
    throw errors.VERIFY({ reason: "the source selects several tables, but the target names one" });
  const pairs: TablePair[] = [];
  for (const { name, skipReason } of selected) {
    const sourceInfo = await describe(source, name, options.signal);
    if (!sourceInfo) throw errors.VERIFY({ reason: `${connectionOf(source).target} has no table ${name.written}` });
    const candidates = target.table ? [target.table] : namesInTarget(name, defaultSchema, source, target);
    const copy = await firstExisting(target, candidates, options.signal);

    // A table outside the publication matters only if a mirror has left a copy of it, which may be outdated.
    if (skipReason === UNPUBLISHED && !("database" in target && (await isMirrored(target.database, copy.target))))
      continue;

    const other = pairs.find((pair) => pair.target.written === copy.target.written);
    if (other && "schema" in target && target.schema !== undefined)
      throw errors.VERIFY(
        { reason: `${other.source.written} and ${name.written} would both be compared with ${copy.target.written}` },
        { hint: "select the tables of one schema, or remove schema from the target" },
      );
    pairs.push({ source: name, sourceInfo, skipReason, ...copy });
  }
  if (pairs.length === 0) throw errors.VERIFY({ reason: "the publication has none of the selected tables" });
  return pairs;
}

async function selectTables(source: Side, options: PairOptions, defaultSchema: string, ignoresCase: boolean) {
  const publication = "reader" in source ? undefined : source.publication;
  const { tables: list = [publication === undefined ? "*" : "*.*"] } = options;
  const reason = source.table ? "set either table or tables" : TablePatterns.validate(list);
  if (reason !== undefined) throw errors.VERIFY({ reason });
  const all =
    "reader" in source
      ? (await source.reader.list(options.signal))
          .map((table) => ({ schema: defaultSchema, table, skipReason: undefined }))
          .sort(compareTables)
      : await listSelectable(source);
  const patterns = new TablePatterns(list, defaultSchema, ignoresCase);
  const [unmatched] = patterns.unmatched(all);
  const selected = all.filter((table) => patterns.matches(table));
  if (unmatched !== undefined || selected.length === 0)
    throw errors.VERIFY({
      reason: `${connectionOf(source).target} has no table that matches "${unmatched ?? list.join()}"`,
    });
  return selected.map(({ schema, table, skipReason }): { name: TableName; skipReason: string | undefined } => ({
    name: isFlat(source)
      ? { table, written: table }
      : { schema, table, written: sourceTableName({ schema, table }), exact: true },
    skipReason,
  }));
}

/** The names that a mirror, or a copy of this table alone, gives it. The likelier one is first. */
function namesInTarget(name: TableName, defaultSchema: string, source: Side, target: Side): TableName[] {
  const { schema = defaultSchema, table } = name;
  const unqualified: TableName = { table, written: table };
  if ("reader" in target) return [unqualified, { schema, table, written: `${schema}.${table}` }];
  const mirrored = mirrorTableName(sourceTableName({ schema, table }), target.dialect, target.schema);
  if (target.schema !== undefined) return [mirrored];
  if (name.schema === undefined) return isFlat(source) ? [unqualified] : [unqualified, mirrored];
  // Between different systems, a table that was copied on its own is in the target's default schema.
  return !("reader" in source) && source.dialect === target.dialect ? [mirrored] : [mirrored, unqualified];
}

/** Whether the side's tables are copied without the name of their schema. */
function isFlat(side: Side): boolean {
  return "reader" in side || side.dialect.namespaces === undefined;
}

function describe(side: Side, name: TableName, signal: AbortSignal): Promise<TableInfo | undefined> {
  return "reader" in side ? openReaderTable(side, name, signal) : side.database.describe(name, signal);
}

async function firstExisting(
  side: Side,
  names: readonly TableName[],
  signal: AbortSignal,
): Promise<Pick<TablePair, "target" | "targetInfo">> {
  for (const target of names) {
    const targetInfo = await describe(side, target, signal);
    if (targetInfo) return { target, targetInfo };
  }
  return { target: names[0]!, targetInfo: undefined };
}
