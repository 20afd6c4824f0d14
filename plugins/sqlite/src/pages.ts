import type { Slab } from "@mqb/core/unstable";
import {
  type ColumnInfo,
  type PageSource,
  type PreparedPages,
  quoteIdentifier,
  SparePages,
  sqlErrors,
  type TableInfo,
} from "@mqb/sql";
import type { Session } from "./client/session.ts";
import { quotingBytes, quotingText, RowJson } from "./row-json.ts";
import { INEXACT, rowLine } from "./row-line.ts";
import { RowPieces } from "./row-pieces.ts";
import { affinityOf, holdsBytes } from "./values.ts";

const NEWLINE = Buffer.from("\n");

export async function preparePages(session: Session, source: PageSource, table: TableInfo): Promise<PreparedPages> {
  const column = columnNamed(source.cursor, table, session.target);
  const name = quoteIdentifier(column.name);
  const kind = await kindOf(session, table.sql, column);
  // Where a column compares without regard to case, rows of the other case would be passed over.
  const cursor = `mqb_row.${name}${kind === "str" ? " COLLATE BINARY" : ""}`;
  const pieces = new RowPieces(table.columns);
  const values = new RowJson(table.columns, { textsAreJson: true });
  const line = rowLine(table.columns);
  // A step slower whenever a value is found that the database does not write exactly in this way.
  let way: "lines" | "pieces" | "values" = "lines";
  const from = `FROM ${table.sql} AS mqb_row WHERE`;
  const tail = `ORDER BY ${cursor} LIMIT ?`;
  const greatest = `SELECT ${name} ${from} ${name} IS NOT NULL ORDER BY ${cursor} DESC LIMIT 1`;
  const all = table.columns.map((one) => quotingText(quoteIdentifier(one.name))).join(", ");
  const allAsBytes = table.columns.map((one) => quotingBytes(quoteIdentifier(one.name))).join(", ");
  const bound = (value: string): unknown => (kind === "int" ? BigInt(value) : value);
  const spare = new SparePages();
  return {
    kind,
    giveBack: (page) => spare.giveBack(page),
    async read(after, limit, _signal, upTo) {
      const marks = [after, upTo].filter((value) => value !== undefined).map(bound);
      const behind = after === undefined ? `${name} IS NOT NULL` : `${cursor} > ?`;
      const before = upTo === undefined ? "" : ` AND ${cursor} <= ?`;
      const select = (what: string): string => `SELECT ${what} ${from} ${behind}${before} ${tail}`;
      const rows = (sql: string): Promise<unknown[][]> =>
        session.use(() => session.prepare(sql).all(...marks, BigInt(limit)) as unknown[][]);
      // U+FFFD may be the driver's replacement for invalid UTF-8, so such a page is read again as bytes.
      const exact = async (text: string): Promise<Slab> => {
        if (!text.includes("\ufffd")) return slabOf(text, spare);
        const lines = Buffer.concat((await rows(select(allAsBytes))).flatMap((row) => [values.bytes(row), NEWLINE]));
        const bytes = spare.take(lines.length);
        return splitLines(bytes.subarray(0, lines.copy(bytes)));
      };
      if (way === "lines") {
        // A subquery with a limit is never merged into an aggregate: its order stays.
        const [page] = await rows(`SELECT group_concat(line, char(10)) FROM (${select(`${line} AS line`)})`);
        const text = (page![0] as string | null) ?? "";
        if (!text.includes(INEXACT)) return exact(text);
        way = "pieces";
      }
      if (way === "pieces") {
        const texts = textsOf(await rows(select(pieces.sql)), pieces);
        if (texts) return exact(texts.join("\n"));
        way = "values";
      }
      const found = await rows(select(all));
      const page = await exact(found.map((row) => values.text(row)).join("\n"));
      return Object.assign(page, { ambiguous: ambiguousColumns(found, table.columns) });
    },
    async last() {
      const row = (await session.use(() => session.prepare(greatest).get())) as [unknown] | undefined;
      return row && String(row[0]);
    },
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

function columnNamed(cursor: string, { columns }: TableInfo, target: string): ColumnInfo {
  const lower = cursor.toLowerCase();
  const column = columns.find(({ name }) => name.toLowerCase() === lower);
  if (column) return column;
  throw sqlErrors.NO_COLUMN({
    field: "cursor_column",
    column: cursor,
    target,
    columns: columns.map(({ name }) => name),
  });
}

/** By the declared type, or, where it leaves that open, by what is in the column. */
async function kindOf(session: Session, tableSql: string, { name, type }: ColumnInfo): Promise<"int" | "str"> {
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

/** Undefined when there is a row that has to be read value by value. */
function textsOf(rows: readonly unknown[][], pieces: RowPieces): string[] | undefined {
  const texts = new Array<string>(rows.length);
  for (const [i, row] of rows.entries()) {
    const text = pieces.text(row);
    if (text === undefined) return undefined;
    texts[i] = text;
  }
  return texts;
}

/** JSON has no line feeds in it: they tell the rows apart. */
function slabOf(lines: string, spare: SparePages): Slab {
  const size = lines === "" ? 0 : Buffer.byteLength(lines) + 1;
  const bytes = spare.take(size).subarray(0, size);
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
