import { errors, type Logger } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { describeQuery, describeTable, loadEngine, loadLayout, subquery } from "./catalog.ts";
import { type Client, quoteName, quoteTable } from "./client.ts";
import type { DescribedColumn } from "./column-types.ts";
import type { Config } from "./config.ts";
import { queryError } from "./errors.ts";
import { isAlwaysBinary } from "./read-values.ts";
import { hasLeaf, holdsBytes, parseType } from "./types.ts";

/** The rows that an input reads. */
export interface Selection {
  /** The list of a SELECT. */
  readonly select: string;
  /** A table, with FINAL if it needs that, or a subquery. */
  readonly from: string;
  readonly columns: readonly DescribedColumn[];
  /** Empty unless the rows are known to be unique in these columns. */
  readonly primaryKey: readonly string[];
  readonly layout: TableDescription["layout"];
  /** The option `binary_columns`. */
  readonly binary: readonly string[] | undefined;
}

type Options = Pick<Config, "table" | "query" | "where" | "select_columns" | "binary_columns">;

/** Checks that the table or query is valid, without reading it. */
export async function loadSelection(client: Client, options: Options, signal: AbortSignal): Promise<Selection> {
  const { table, query, select_columns: selected, binary_columns: binary } = options;
  const stored = table == null ? [] : await describeTable(client, table, signal);
  const engine = table == null ? undefined : await loadEngine(client, table, stored, signal);
  // FINAL also omits the rows that have the deletion flag.
  const all = table == null ? subquery(query!) : `${quoteTable(table)}${engine?.isReplacing ? " FINAL" : ""}`;
  const select = selected.replace(/\w+/g, quoteName);
  const from = options.where == null ? all : subquery(`SELECT ${select} FROM ${all} WHERE (${options.where}\n)`);
  const columns = await describeQuery(client, `SELECT ${select} FROM ${from}`, stored, { signal }).catch((error) => {
    throw queryError(error, client.target);
  });
  const invalid = (reason: string) => errors.INVALID_CONFIG({ target: client.target, reason });
  const find = (name: string) => columns.find((column) => column.name === name);
  const repeated = columns.find((column) => find(column.name) !== column);
  if (repeated) throw invalid(`the result has two columns named "${repeated.name}"; rename one with AS`);
  const unusable = binary?.find((name) => !hasLeaf(find(name)?.type ?? "", holdsBytes));
  if (unusable !== undefined)
    throw invalid(`binary_columns lists "${unusable}", which is not a selected string column`);
  const isKeyColumn = (name: string) => find(name) !== undefined && !parseType(find(name)!.type).nullable;
  const primaryKey = engine?.isReplacing && engine.sortingKey.every(isKeyColumn) ? engine.sortingKey : [];
  const layout = engine?.isMergeTree ? await loadLayout(client, table!, signal) : undefined;
  return { select, from, columns, primaryKey, layout, binary: binary ?? undefined };
}

/** Returns `binary_columns`, or else has the server search the rows for strings that are not UTF-8. */
export async function binaryColumns(
  client: Client,
  { from, columns, binary }: Selection,
  log: Logger,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const candidates = columns.filter((column) => hasLeaf(column.type, holdsBytes) && !isAlwaysBinary(column));
  if (binary || candidates.length === 0) return binary ?? [];
  const counts = candidates.map(({ name }) => `countIf(NOT isValidUTF8(toString(${quoteName(name)}))) > 0`);
  const query = `SELECT [${counts.join()}] AS _mqb_binary FROM ${from}`;
  const [result] = await client.objects<{ _mqb_binary: number[] }>(query, { signal });
  const found = candidates.filter((_, i) => result?._mqb_binary[i]).map(({ name }) => name);
  for (const name of found)
    log.warn(
      `the column "${name}" of ${client.target} has bytes that are not UTF-8, so it is read as binary (hex digits in JSON); list it in binary_columns to read it that way in every run`,
    );
  return found;
}
