import { BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import {
  andWhere,
  type ColumnInfo,
  countUpTo,
  cursorColumns,
  orderColumns,
  type PageSource,
  type PreparedPages,
  type PreparedScan,
  positionOf,
  positionValues,
  quoteIdentifier,
  quoteString,
  type ScanSource,
  scanClause,
  sqlErrors,
  type TableInfo,
  type ValueOptions,
} from "@mqb/sql/unstable";
import { columnTypes, describeQuery } from "../catalog.ts";
import { copyOut } from "../client/copy.ts";
import type { Connections } from "../client/pool.ts";
import { rawRows } from "../client/query.ts";
import { locksOf } from "../client/session.ts";
import { withoutQuotes } from "../convert.ts";
import { CopyPages, copyColumns } from "../values/copy-pages.ts";
import { ValueForms } from "../values/forms.ts";
import { JsonRows, type ResultColumn } from "../values/json-rows.ts";
import { prepareFences } from "./fences.ts";

const INTEGER = /^pg_catalog\.int[248]$/;
const NO_CURSOR = /^pg_catalog\.(?:float[48]|bytea|jsonb?|bool|point|line|lseg|box|path|polygon|circle|xml|_.*)$/;
const FIRST_BYTES = 64 * 1024;
const SCAN_PAGE_BYTES = 1024 * 1024;

/** Reads pages with COPY and converts its output to JSON lines without creating a value per field. */
export async function preparePages(pool: Connections, source: PageSource, table: TableInfo): Promise<PreparedPages> {
  const { target } = pool;
  const key = cursorColumns(source.cursor, table, target);
  const order = orderColumns(source, table, target);
  const invalid = order.find((column) => NO_CURSOR.test(baseOf(column)));
  if (invalid)
    throw sqlErrors.CURSOR_TYPE({ column: invalid.name, target, type: baseOf(invalid).replace("pg_catalog.", "") });
  const types = await pool.use((client) => columnTypes(client, table));
  const columns = await resultColumns(pool, table, types, source);
  const qualified = (list: readonly ColumnInfo[]): string[] =>
    list.map(({ name }) => `mqb_row.${quoteIdentifier(name)}`);
  const cursor = qualified(key);
  const hasKey = cursor.map((name) => `${name} IS NOT NULL`).join(" AND ") + andWhere(source.where);
  const compare = (list: readonly ColumnInfo[], operator: string, position: string | undefined): string => {
    if (position === undefined) return "";
    const values = positionValues(position, list.length).map((value, i) => literalOf(value, list[i]!));
    return ` AND (${qualified(list).join(", ")}) ${operator} (${values.join(", ")})`;
  };
  const buffers = new BufferPool();
  let pageBytes = 0;
  return {
    kind: key.length === 1 && INTEGER.test(baseOf(key[0]!)) ? "int" : "str",
    columns: key.map(({ name }) => name),
    recycle: (page) => buffers.release(page.bytes),
    async read(after, limit, signal, upTo, start) {
      const lower = compare(order, ">", after) + compare(key, start?.inclusive ? ">=" : ">", start?.position);
      const where = hasKey + lower + compare(key, "<=", upTo);
      const sql = copyOf(
        columns,
        `${table.sql} AS mqb_row WHERE ${where} ORDER BY ${qualified(order).join(", ")} LIMIT ${limit}`,
      );
      const rows = new JsonRows(columns, new GrowingBuffer(Math.max(pageBytes, FIRST_BYTES), buffers));
      await pool.use((client) => copyOut(client, sql, target, (chunk) => rows.addChunk(chunk)), signal);
      const page = rows.take();
      // After a partial page the source is polling, and the next page is probably small.
      pageBytes = page.starts.length === limit ? page.bytes.length : 0;
      return page;
    },
    async count(after, limit, signal) {
      const select = countUpTo(`FROM ${table.sql} AS mqb_row WHERE ${hasKey}${compare(key, ">", after)}`, limit);
      const [row] = await pool.use((client) => rawRows(client, select), signal);
      return Number(row![0]);
    },
    async last(signal) {
      const each = (suffix: string): string => cursor.map((name) => name + suffix).join(", ");
      const select = `SELECT ${each("")} FROM ${table.sql} AS mqb_row WHERE ${hasKey} ORDER BY ${each(" DESC")} LIMIT 1`;
      const [row] = await pool.use((client) => rawRows(client, select), signal);
      return row && positionOf(row as string[]);
    },
    prepareFences: (signal) => prepareFences(pool, table, key, signal),
  };
}

/** Reads a table or query with one COPY, so that all rows come from one snapshot. */
export async function prepareScan(pool: Connections, source: ScanSource): Promise<PreparedScan> {
  const { from, readOnly } = source;
  const { target } = pool;
  const { table, types } = await pool.use(async (client) =>
    typeof from === "string" ? describeQuery(client, from) : { table: from, types: await columnTypes(client, from) },
  );
  const columns = await resultColumns(pool, table, types, source);
  const read = (onChunk: (chunk: Buffer) => Promise<void>, signal: AbortSignal): Promise<void> =>
    pool[readOnly ? "transaction" : "use"](async (client) => {
      if (readOnly) await client.query("SET TRANSACTION READ ONLY");
      const sql = copyOf(columns, scanClause(table, source, quoteIdentifier));
      const stopYielding = locksOf(client).yieldToWaiters();
      await copyOut(client, sql, target, onChunk).finally(stopYielding);
    }, signal);
  const piped = copyColumns(
    table.columns,
    columns.map(({ form }) => form),
  );
  return {
    table,
    piped: piped && {
      async run(onPage, signal) {
        const pages = new CopyPages(piped);
        await read(async (chunk) => {
          for (const page of await pages.add(chunk)) await onPage(page);
        }, signal);
        await onPage(pages.take());
      },
      convert(lines) {
        const rows = new JsonRows(columns, new GrowingBuffer(2 * lines.length));
        // The parser removes escapes in place.
        rows.addChunk(Buffer.from(lines));
        return rows.take();
      },
    },
    async run(onPage, signal) {
      const rows = new JsonRows(columns);
      const onChunk = async (chunk: Buffer): Promise<void> => {
        rows.addChunk(chunk);
        if (rows.size >= SCAN_PAGE_BYTES) await onPage(rows.take(Math.ceil(1.5 * SCAN_PAGE_BYTES)));
      };
      await read(onChunk, signal);
      await onPage(rows.take());
    },
  };
}

function copyOf(columns: readonly ResultColumn[], from: string): string {
  return `COPY (SELECT ${columns.map(({ name }) => quoteIdentifier(name)).join(", ")} FROM ${from}) TO STDOUT`;
}

/** @param types The OID of each column's type. */
async function resultColumns(
  pool: Connections,
  { columns }: TableInfo,
  types: ReadonlyMap<string, number>,
  options: ValueOptions,
): Promise<ResultColumn[]> {
  const forms = ValueForms.forQueries(options);
  await pool.use((client) => forms.load(client, types.values()));
  return columns.map(({ name }) => ({ name, form: forms.of(types.get(name) ?? 0) }));
}

function baseOf({ base, type }: ColumnInfo): string {
  return base ?? withoutQuotes(type);
}

/** COPY takes no parameters, so a position is a literal of the column's type. */
function literalOf(value: string, column: ColumnInfo): string {
  return `${quoteString(value)}::${INTEGER.test(baseOf(column)) ? "int8" : column.type}`;
}
