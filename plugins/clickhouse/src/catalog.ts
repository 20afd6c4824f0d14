/** Queries for the definitions of tables and results. */
import type { TableDescription } from "@mqb/sdk/tables";
import { type Client, type QueryOptions, quoteString, quoteTable } from "./client.ts";
import type { DescribedColumn } from "./column-types.ts";
import { parseType } from "./types.ts";

/** Captures the version column and the deletion flag, which follow the path and the name of a replica. */
const REPLACING_COLUMNS =
  /^\w*ReplacingMergeTree\((?:'[^']*', )*(\w+|`(?:[^`\\]|\\.)*`)(?:, (\w+|`(?:[^`\\]|\\.)*`))?\)/;

export interface TableEngine {
  /** Its name, such as `MergeTree`. */
  readonly engine: string;
  /** A ReplacingMergeTree, also a replicated or shared one. With FINAL, its sorting key is unique. */
  readonly isReplacing: boolean;
  readonly isMergeTree: boolean;
  /** Its replicas copy parts from each other, unlike those of ClickHouse Cloud. */
  readonly isReplicated: boolean;
  /** The columns of ORDER BY. An expression is returned as its text. */
  readonly sortingKey: readonly string[];
  /** The column whose greatest value wins in a ReplacingMergeTree, if it has one. */
  readonly version: string | undefined;
  /** The version column and the deletion flag, if the table can take change events. */
  readonly versioning: { readonly version: string; readonly deleted: string } | undefined;
  readonly comment: string;
}

export async function tableExists(client: Client, table: string, signal: AbortSignal): Promise<boolean> {
  const [found] = await client.objects<{ result: number }>(`EXISTS TABLE ${quoteTable(table)}`, { signal });
  return Boolean(found?.result);
}

export function describeTable(client: Client, table: string, signal: AbortSignal): Promise<DescribedColumn[]> {
  return client.objects(`DESCRIBE TABLE ${quoteTable(table)}`, { signal });
}

/** @param stored The columns of the table that the query reads. A result has no comments, so it gets theirs. */
export async function describeQuery(
  client: Client,
  query: string,
  stored: readonly DescribedColumn[],
  options: QueryOptions,
): Promise<DescribedColumn[]> {
  const columns = await client.objects<DescribedColumn>(`DESCRIBE ${subquery(query)}`, options);
  return columns.map(({ name, type }) => ({
    name,
    type,
    comment: stored.find((column) => column.name === name && column.type === type)?.comment,
  }));
}

/** The line break ends a trailing comment. */
export function subquery(query: string): string {
  return `(${query.trimEnd().replace(/;$/, "")}\n)`;
}

export async function loadEngine(
  client: Client,
  table: string,
  columns: readonly Pick<DescribedColumn, "name" | "type">[],
  signal: AbortSignal,
): Promise<TableEngine> {
  const [info] = await client.objects<Record<"engine" | "engine_full" | "sorting_key" | "comment", string>>(
    `SELECT engine, engine_full, sorting_key, comment FROM system.tables WHERE ${isTable(table, "name")}`,
    { signal },
  );
  const { engine_full: engine = "", sorting_key: key = "", comment = "" } = info ?? {};
  const [, version, deleted] = REPLACING_COLUMNS.exec(engine)?.map((name) => name && unquote(name)) ?? [];
  const isWide = parseType(columns.find((column) => column.name === version)?.type ?? "").name === "UInt128";
  return {
    engine: info?.engine ?? "",
    isReplacing: /^\w*ReplacingMergeTree\b/.test(engine),
    isMergeTree: /^\w*MergeTree\b/.test(engine),
    isReplicated: engine.startsWith("Replicated"),
    sortingKey: parseType(`Key(${key})`).args.map(unquote),
    version,
    versioning: version && deleted && isWide ? { version, deleted } : undefined,
    comment,
  };
}

function unquote(name: string): string {
  return /^`(?:[^`\\]|\\.)*`$/s.test(name) ? name.slice(1, -1).replace(/\\(.)/gs, "$1") : name;
}

/** Returns the partition, primary and sorting keys of a MergeTree table, if it has any. */
export async function loadLayout(
  client: Client,
  table: string,
  signal: AbortSignal,
): Promise<TableDescription["layout"]> {
  const used = await client.objects<{ name: string }>(
    `SELECT name FROM system.columns WHERE ${isTable(table, "table")} AND (is_in_sorting_key OR is_in_partition_key)`,
    { signal },
  );
  const [keys] = await client.objects<Record<"partition_key" | "primary_key" | "sorting_key", string>>(
    `SELECT partition_key, primary_key, sorting_key FROM system.tables WHERE ${isTable(table, "name")}`,
    { signal },
  );
  if (!keys || used.length === 0) return undefined;
  return { system: "clickhouse", keys, columns: used.map(({ name }) => name) };
}

/** A condition for a system table whose column `column` names tables. */
function isTable(table: string, column: string): string {
  const [name, database] = table.split(".").reverse();
  return `database = ${database ? quoteString(database) : "currentDatabase()"} AND ${column} = ${quoteString(name!)}`;
}
