import { hash } from "node:crypto";
import type { RowDifference, TableComparison } from "@mqb/host";
import { isJsonObject, parseJson } from "@mqb/json";
import { type ColumnInfo, type Conversion, type Conversions, convertValue, type TableInfo } from "@mqb/sql/unstable";
import { columnCanonicalizer, isComparableAsText } from "./canonical.ts";
import { excludeEqualRows, type Remainder, type SummedTable } from "./checksums.ts";
import { RowDiff, type Unmatched } from "./row-diff.ts";

export interface OpenTable {
  readonly info: TableInfo;
  /**
   * Passes each row to `onRow` as a JSON object, with the names of the columns that hold the JSON value `null`.
   * @param where Only with `summed`: a SQL condition that selects rows.
   */
  scan(
    onRow: (row: Uint8Array, jsonNulls?: readonly string[]) => void,
    signal: AbortSignal,
    where?: string,
  ): Promise<void>;
  readonly summed?: SummedTable | undefined;
  /** Those of a target apply to the values of the source before they are compared. */
  readonly conversions?: Conversions | undefined;
}

export interface CompareOptions {
  readonly maxExamples: number;
  readonly signal: AbortSignal;
}

const MAX_MEMORY_BYTES = 8 * 1024 * 1024;
const MAX_KEY_LENGTH = 200;
const MAX_VALUE_LENGTH = 24;

/** Reads the rows that may differ in any order, so the result does not depend on the collations of the tables. */
export async function compareTable(
  source: OpenTable,
  target: OpenTable | undefined,
  { maxExamples, signal }: CompareOptions,
): Promise<TableComparison> {
  const counterparts = matchColumns(source.info.columns, target?.info.columns ?? []);
  const counterpart = (column: ColumnInfo): ColumnInfo | undefined => counterparts.get(column);
  // PostgreSQL does not publish generated columns, so a correct mirror may lack one. The report names it.
  const columns = source.info.columns.filter((column) => !column.generated || counterpart(column));
  const key = [
    source.info.primaryKey?.map((name) => columns.find((column) => column.name === name)),
    target?.info.primaryKey?.map((name) => columns.find((column) => counterpart(column)?.name === name)),
  ].find((candidate) => candidate?.length && !candidate.includes(undefined));
  const isKey = (column: ColumnInfo): boolean => key?.includes(column) ?? true;
  const [keys, values] = [columns.filter(isKey), columns.filter((column) => !isKey(column))];

  const remainder = target && (await compareChecksums(source, target, { columns, keys, counterpart }, signal));
  const diff = new RowDiff(MAX_MEMORY_BYTES);
  const failed = new AbortController();
  const scan = async (table: OpenTable, sign: number, stored: (column: ColumnInfo) => ColumnInfo | undefined) => {
    if (remainder && !remainder.conditions) return remainder.equalRows;

    const where = remainder?.conditions?.[table === source ? 0 : 1];
    const conversion = (column: ColumnInfo): Conversion | undefined =>
      table === source && counterpart(column) ? target?.conversions?.(counterpart(column)!, column.neutral) : undefined;
    const encoder = (list: readonly ColumnInfo[], maxLength: number) =>
      rowEncoder(
        list.map((column) => [
          column.neutral ? column : (counterpart(column) ?? column),
          stored(column),
          conversion(column),
        ]),
        maxLength,
      );
    const [encodeKey, encodeValues] = [encoder(keys, MAX_KEY_LENGTH), encoder(values, MAX_VALUE_LENGTH)];
    let rows = remainder?.equalRows ?? 0;
    try {
      await table.scan(
        (bytes, nulls) => {
          signal.throwIfAborted();
          failed.signal.throwIfAborted();
          const row = parseJson(bytes);
          diff.add(encodeKey(row, nulls), encodeValues(row, nulls), sign);
          rows++;
        },
        signal,
        where,
      );
    } catch (error) {
      failed.abort(error);
    }
    return rows;
  };
  try {
    const [sourceRows, targetRows] = await Promise.all([
      scan(source, 1, (column) => column),
      target ? scan(target, -1, counterpart) : 0,
    ]);
    failed.signal.throwIfAborted();
    const counts = { missing: 0, extra: 0, changed: 0 };
    const examples: RowDifference[] = [];
    for await (const unmatched of diff.unmatched()) {
      signal.throwIfAborted();
      const changed = Math.min(unmatched.source.count, unmatched.target.count);
      counts.changed += changed;
      counts.missing += unmatched.source.count - changed;
      counts.extra += unmatched.target.count - changed;
      if (examples.length < maxExamples) examples.push(toExample(unmatched, keys, values));
    }
    const missingColumns = target ? columns.filter((column) => !counterpart(column)).map(({ name }) => name) : [];
    const omitted = target ? source.info.columns.filter((column) => !columns.includes(column)) : [];
    const missingGeneratedColumns = omitted.map(({ name }) => name);
    return { sourceRows, targetRows, ...counts, missingColumns, missingGeneratedColumns, examples };
  } finally {
    diff.dispose();
  }
}

/** The columns of the source that are compared. */
interface ComparedColumns {
  readonly columns: readonly ColumnInfo[];
  readonly keys: readonly ColumnInfo[];
  readonly counterpart: (column: ColumnInfo) => ColumnInfo | undefined;
}

/** Returns `undefined` if equal checksums would not prove that rows are equal. */
function compareChecksums(
  source: OpenTable,
  target: OpenTable,
  { columns, keys, counterpart }: ComparedColumns,
  signal: AbortSignal,
): Promise<Remainder> | undefined {
  if (!source.summed || source.summed.checksums !== target.summed?.checksums) return undefined;

  const isComparable = (column: ColumnInfo): boolean => {
    const stored = counterpart(column);
    return stored !== undefined && isComparableAsText(column, stored) && !target.conversions?.(stored, column.neutral);
  };
  if (!columns.every(isComparable)) return undefined;

  const stored = (list: readonly ColumnInfo[]): ColumnInfo[] => list.map((column) => counterpart(column)!);
  return excludeEqualRows(
    { ...source.summed, columns, key: keys },
    { ...target.summed, columns: stored(columns), key: stored(keys) },
    signal,
  );
}

/** A name may differ in case, unless that target column belongs to another source column. */
function matchColumns(source: readonly ColumnInfo[], target: readonly ColumnInfo[]): Map<ColumnInfo, ColumnInfo> {
  const matches = new Map<ColumnInfo, ColumnInfo>();
  const free = new Set(target);
  for (const fold of [String, (name: string) => name.toLowerCase()])
    for (const column of source.filter((item) => !matches.has(item))) {
      const match = [...free].find(({ name }) => fold(name) === fold(column.name));
      if (match && free.delete(match)) matches.set(column, match);
    }
  return matches;
}

/** Encodes some columns of a row as a JSON array on one line. */
function rowEncoder(
  columns: readonly (readonly [
    compareAs: ColumnInfo,
    stored: ColumnInfo | undefined,
    conversion: Conversion | undefined,
  ])[],
  maxLength: number,
): (row: ReturnType<typeof parseJson>, jsonNulls: readonly string[] | undefined) => string {
  const fields = columns.map(([compareAs, stored, conversion]) => ({
    name: stored?.name,
    conversion,
    isJsonText: stored?.neutral?.kind === "json" && stored.neutral.serialized === true,
    convert: columnCanonicalizer(compareAs, stored),
  }));
  return (row, jsonNulls) => {
    const encoded = fields.map(({ name, conversion, isJsonText, convert }) => {
      let value = name !== undefined && isJsonObject(row) ? row.get(name) : undefined;
      if (conversion && value !== undefined) value = convertValue(conversion, value, isJsonText);
      if (value === undefined || (value === null && !jsonNulls?.includes(name!))) return null;
      const text = convert(value);
      // A hash is longer than a short value, so that the two cannot be confused.
      return text.length <= maxLength
        ? text
        : `${text.slice(0, maxLength - 20)}…${hash("sha256", text, "base64").slice(0, 22)}`;
    });
    // readline would treat these separators as line breaks.
    return JSON.stringify(encoded).replace(/[\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16)}`);
  };
}

function toExample(
  { key, source, target }: Unmatched,
  keys: readonly ColumnInfo[],
  values: readonly ColumnInfo[],
): RowDifference {
  const [keyValues, before, after] = [key, source.values, target.values].map(
    (json) => JSON.parse(json ?? "[]") as (string | null)[],
  );
  let kind: RowDifference["kind"] = "changed";
  if (target.count === 0) kind = "missing";
  else if (source.count === 0) kind = "extra";
  return {
    kind,
    key: JSON.stringify(Object.fromEntries(keys.map(({ name }, i) => [name, keyValues![i]]))),
    columns: kind === "changed" ? values.filter((_, i) => before![i] !== after![i]).map(({ name }) => name) : [],
  };
}
