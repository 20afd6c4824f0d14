import { randomBytes } from "node:crypto";
import { BufferPool, type Slab } from "@mqb/sdk/unstable";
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
  type RowPage,
  type ScanSource,
  scanClause,
  sqlErrors,
  type TableInfo,
} from "@mqb/sql/unstable";
import { isTransient } from "../client/classify.ts";
import type { Access } from "../client/session.ts";
import { neutralType } from "../column-types.ts";
import { affinityOf, holdsBytes } from "../convert.ts";
import { quotingBytes, quotingText, RowJson } from "./row-json.ts";
import { INEXACT, rowLine } from "./row-line.ts";
import { RowPieces } from "./row-pieces.ts";

const NEWLINE = Buffer.from("\n");
const SCAN_PAGE_BYTES = 1024 * 1024;
const MAX_SCAN_ROWS = 16_384;
const ROWID_NAMES = ["_rowid_", "rowid", "oid"];

export async function preparePages(session: Access, source: PageSource, table: TableInfo): Promise<PreparedPages> {
  const key = cursorColumns(source.cursor, table, session.target);
  const order = orderColumns(source, table, session.target);
  const kinds = await Promise.all(order.map((column) => kindOf(session, table.sql, column)));
  // With a collation that ignores case, rows that differ only in case would be skipped.
  const ordered = order.map(
    ({ name }, i) => `mqb_row.${quoteIdentifier(name)}${kinds[i] === "str" ? " COLLATE BINARY" : ""}`,
  );
  const cursor = ordered.slice(0, key.length);
  const from = `FROM ${table.sql} AS mqb_row WHERE ${cursor.map((name) => `${name} IS NOT NULL`).join(" AND ")}${andWhere(source.where)}`;
  const compare = (list: readonly string[], operator: string, position: string | undefined) => {
    if (position === undefined) return [];
    const values = positionValues(position, list.length).map((value, i) =>
      kinds[i] === "int" && /^-?\d+$/.test(value) ? BigInt(value) : value,
    );
    return [{ sql: ` AND (${list.join(", ")}) ${operator} (${list.map(() => "?").join(", ")})`, values }];
  };
  const buffers = new BufferPool();
  const readRows = rowReader(session, table.columns, buffers);
  return {
    kind: key.length === 1 ? kinds[0]! : "str",
    columns: key.map(({ name }) => name),
    recycle: (page) => buffers.release(page.bytes),
    read(after, limit, _signal, upTo, start) {
      const conditions = [
        ...compare(ordered, ">", after),
        ...compare(cursor, start?.inclusive ? ">=" : ">", start?.position),
        ...compare(cursor, "<=", upTo),
      ];
      const range = conditions.map(({ sql }) => sql).join("");
      const bound = [...conditions.flatMap(({ values }) => values), BigInt(limit)];
      return readRows(`${from}${range} ORDER BY ${ordered.join(", ")} LIMIT ?`, bound);
    },
    async count(after, limit) {
      const [{ sql = "", values = [] } = {}] = compare(cursor, ">", after);
      const select = countUpTo(from + sql, limit);
      return Number(((await session.use(() => session.prepare(select).get(...values))) as [bigint])[0]);
    },
    async last() {
      const greatest = `SELECT ${cursor.join(", ")} ${from} ORDER BY ${cursor.join(" DESC, ")} DESC LIMIT 1`;
      const row = (await session.use(() => session.prepare(greatest).get())) as unknown[] | undefined;
      if (row?.some((value) => value instanceof Uint8Array))
        throw sqlErrors.CURSOR_TYPE({ column: source.cursor, target: session.target, type: "blob" });
      return row && positionOf(row.map(String));
    },
  };
}

/**
 * Reads a table in ranges of its rowid, and holds no lock in between, so that the sink can write to the same file. A
 * query, a view or a table without a rowid is first copied to a temporary table.
 */
export async function prepareScan(session: Access, source: ScanSource): Promise<PreparedScan> {
  const { from, order } = source;
  const table = typeof from === "string" ? await describeQuery(session, from) : from;
  const rowid = ROWID_NAMES.find((alias) => !table.columns.some(({ name }) => name.toLowerCase() === alias));
  if (rowid === undefined)
    throw sqlErrors.STATEMENT({ field: "table", reason: "its columns hide the rowid; rename one in a query" });
  const run = (sql: string, ...values: unknown[]) =>
    session.use(() => session.prepare(sql).all(...values) as unknown[][]);
  const scan = async (sql: string, onPage: (page: RowPage) => Promise<void>): Promise<void> => {
    const readRows = rowReader(session, table.columns, new BufferPool());
    // Rows that are added later are not read, or a copy of a table into itself would never end.
    const [[lowest, highest]] = (await run(
      `SELECT (SELECT min(${rowid}) FROM ${sql}), (SELECT max(${rowid}) FROM ${sql})`,
    )) as [[bigint | null, bigint]];
    const range = `FROM ${sql} AS mqb_row WHERE ${rowid} BETWEEN ? AND ? ORDER BY ${rowid}`;
    for (let start = lowest, limit = 16; start !== null; ) {
      const [next] = (await run(`SELECT ${rowid} ${range} LIMIT 1 OFFSET ?`, start, highest, BigInt(limit))) as [
        bigint,
      ][];
      const page = await readRows(`${range} LIMIT -1`, [start, next ? next[0] - 1n : highest]);
      limit = Math.min(Math.ceil((limit * SCAN_PAGE_BYTES) / (page.bytes.length + 1)), 8 * limit, MAX_SCAN_ROWS);
      start = next?.[0] ?? null;
      await onPage(page);
    }
  };
  return {
    table,
    async run(onPage) {
      const first =
        typeof from === "string" || order || source.where
          ? undefined
          : await run(`SELECT ${rowid} FROM ${table.sql} LIMIT 1`).catch(() => undefined);
      if (first?.length === 0) return;
      if (typeof first?.[0]?.[0] === "bigint") return scan(table.sql, onPage);
      const copy = `temp.mqb_scan_${randomBytes(8).toString("hex")}`;
      const columns = table.columns.map(({ name }) => quoteIdentifier(name)).join(", ");
      await writeTemporary(session, `CREATE TABLE ${copy} (${columns})`);
      try {
        await writeTemporary(
          session,
          `INSERT INTO ${copy} SELECT ${typeof from === "string" ? "*" : columns} FROM ${scanClause(table, source, quoteIdentifier)}`,
        );
        await scan(copy, onPage);
      } finally {
        // It is dropped with the connection otherwise.
        await writeTemporary(session, `DROP TABLE ${copy}`).catch(() => {});
      }
    },
  };
}

/** `query_only`, which a read-only connection has, also forbids changes to temporary tables. */
function writeTemporary(session: Access, sql: string): Promise<void> {
  return session.use(() => {
    const setReadOnly = (value: bigint) => session.prepare(`PRAGMA query_only = ${value}`).run();
    const [isReadOnly] = session.prepare("SELECT * FROM pragma_query_only").get() as [bigint];
    setReadOnly(0n);
    try {
      session.prepare(sql).run();
    } finally {
      setReadOnly(isReadOnly);
    }
  });
}

async function describeQuery(session: Access, query: string): Promise<TableInfo> {
  const columns = await session
    .use(() => session.prepare(query).columns())
    .catch((cause: Error) => {
      if (isTransient(cause)) throw cause;
      throw sqlErrors.STATEMENT({ field: "query", reason: cause.message }, { cause });
    });
  return {
    sql: `(${query}\n)`,
    columns: columns.map(({ name, type }) => ({
      name,
      type: type ?? "",
      neutral: neutralType(type ?? ""),
      generated: false,
    })),
    uniqueKeys: [],
  };
}

/** Returns a function that reads the rows of `SELECT … <from>` as JSON lines. */
function rowReader(
  session: Access,
  columns: readonly ColumnInfo[],
  buffers: BufferPool,
): (from: string, values: readonly unknown[]) => Promise<RowPage> {
  const pieces = new RowPieces(columns);
  const json = new RowJson(columns);
  const line = rowLine(columns);
  const all = columns.map(({ name }) => quotingText(quoteIdentifier(name))).join(", ");
  const allAsBytes = columns.map(({ name }) => quotingBytes(quoteIdentifier(name))).join(", ");
  // Falls back to a slower strategy once a value is found that the faster one cannot format exactly.
  let strategy: "lines" | "pieces" | "values" = "lines";
  return async (from, values) => {
    const select = (list: string): string => `SELECT ${list} ${from}`;
    const rows = (sql: string): Promise<unknown[][]> =>
      session.use(() => session.prepare(sql).all(...values) as unknown[][]);
    // U+FFFD may be the driver's replacement for invalid UTF-8, so such a page is read again as bytes.
    const exact = async (text: string): Promise<Slab> => {
      if (!text.includes("\ufffd")) return slabOf(text, buffers);
      const lines = Buffer.concat((await rows(select(allAsBytes))).flatMap((row) => [json.bytes(row), NEWLINE]));
      const bytes = buffers.take(lines.length);
      return splitLines(bytes.subarray(0, lines.copy(bytes)));
    };
    if (strategy === "lines") {
      // A subquery with a limit is never merged into an aggregate, so it keeps its order.
      const [page] = await rows(`SELECT group_concat(line, char(10)) FROM (${select(`${line} AS line`)})`);
      const text = (page![0] as string | null) ?? "";
      if (!text.includes(INEXACT)) return exact(text);
      strategy = "pieces";
    }
    if (strategy === "pieces") {
      const lines = linesOf(await rows(select(pieces.sql)), pieces);
      if (lines) return exact(lines.join("\n"));
      strategy = "values";
    }
    const found = await rows(select(all));
    const page = await exact(found.map((row) => json.text(row)).join("\n"));
    return Object.assign(page, { ambiguous: ambiguousColumns(found, columns) });
  };
}

/** Finds the values that a sink would take for text although they are bytes, or the reverse. Text arrives quoted. */
function ambiguousColumns(rows: readonly unknown[][], columns: readonly ColumnInfo[]): Map<number, string[]> {
  const isBinary = columns.map(holdsBytes);
  const isAmbiguous = (value: unknown, i: number): boolean =>
    isBinary[i] ? typeof value === "string" && /^"(?:[0-9a-f]{2})+"$/.test(value) : value instanceof Uint8Array;
  const found = new Map<number, string[]>();
  for (const [index, row] of rows.entries())
    if (row.some(isAmbiguous))
      found.set(
        index,
        columns.filter((_, i) => isAmbiguous(row[i], i)).map(({ name }) => name),
      );
  return found;
}

/** Uses the declared type or, if that is inconclusive, the smallest stored value. */
async function kindOf(session: Access, tableSql: string, { name, type }: ColumnInfo): Promise<"int" | "str"> {
  const affinity = affinityOf(type);
  if (affinity === "integer") return "int";
  if (affinity === "text") return "str";
  const column = quoteIdentifier(name);
  const sample = `SELECT typeof(${column}) FROM ${tableSql} WHERE ${column} IS NOT NULL ORDER BY ${column} LIMIT 1`;
  const [found] = ((await session.use(() => session.prepare(sample).get())) as [string] | undefined) ?? [];
  if (found === "text") return "str";
  if (found === "integer" || found === undefined) return "int";
  throw sqlErrors.CURSOR_TYPE({ column: name, target: session.target, type: type === "" ? found : type });
}

/** Returns `undefined` if a row must be read value by value. */
function linesOf(rows: readonly unknown[][], pieces: RowPieces): string[] | undefined {
  const lines = new Array<string>(rows.length);
  for (const [i, row] of rows.entries()) {
    const text = pieces.text(row);
    if (text === undefined) return undefined;
    lines[i] = text;
  }
  return lines;
}

/** Rows are separated by line feeds, which their JSON does not contain. */
function slabOf(lines: string, buffers: BufferPool): Slab {
  const size = lines === "" ? 0 : Buffer.byteLength(lines) + 1;
  const bytes = buffers.take(size);
  if (size > 0) bytes[bytes.write(lines)] = 10;
  return splitLines(bytes);
}

function splitLines(bytes: Buffer): Slab {
  const starts: number[] = [];
  const ends: number[] = [];
  for (let at = 0; at < bytes.length; at++) {
    starts.push(at);
    ends.push((at = bytes.indexOf(10, at)));
  }
  return { bytes, starts: new Uint32Array(starts), ends: new Uint32Array(ends), terminator: NEWLINE };
}
