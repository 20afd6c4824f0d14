import { BufferPool, GrowingBuffer } from "@mqb/sdk/unstable";
import {
  andWhere,
  countUpTo,
  cursorColumns,
  isUnique,
  orderColumns,
  type PageSource,
  type PreparedPages,
  positionOf,
  positionValues,
  sqlErrors,
} from "@mqb/sql/unstable";
import type { MysqlColumn, MysqlTable } from "../catalog.ts";
import type { Connections } from "../client/pool.ts";
import type { Cell } from "../client/session.ts";
import { kindOf } from "../convert.ts";
import { quoteName, textLiteral } from "../literal.ts";
import { JsonRows } from "../values/json-rows.ts";
import { checksumOf, prepareFences } from "./fences.ts";

const FIRST_BYTES = 64 * 1024;

export type PagePool = Pick<Connections, "target" | "use" | "transaction">;

/** Reads pages as JSON lines, converted directly from the protocol's bytes. */
export function preparePages(pool: PagePool, source: PageSource, table: MysqlTable): PreparedPages {
  const key = cursorColumns(source.cursor, table, pool.target);
  const keyNames = key.map(({ name }) => name);
  const order = orderColumns(source, table, pool.target);
  // Tie-breakers complete a unique key.
  const ordered = order.map((column, i) => cursorOf(column, i >= key.length || isUnique(table, keyNames), pool.target));
  const cursors = ordered.slice(0, key.length);
  const from = `SELECT ${selectList(table.columns)} FROM ${table.sql}`;
  const hasKey = keyNames.map((name) => `${quoteName(name)} IS NOT NULL`).join(" AND ") + andWhere(source.where);
  const orderBy = (list: readonly Cursor[], direction = ""): string =>
    list.map(({ sql }) => sql + direction).join(", ");
  const bound = (list: readonly Cursor[], operator: Operator, position: string | undefined): string =>
    position === undefined ? "" : ` AND ${compare(list, operator, positionValues(position, list.length))}`;
  const selectPosition = `SELECT ${selectList(key)} FROM ${table.sql} WHERE ${hasKey}`;
  // A position has the same text as the values in a payload.
  const readPosition = async (clauses: string, signal: AbortSignal): Promise<string | undefined> => {
    const [row] = (await pool.use((session) => session.query(selectPosition + clauses), signal)).rows;
    const textOf = (cell: Cell, i: number): string => {
      const json = new JsonRows([{ name: "", base: key[i]!.base }], source).addCells([cell]).toString();
      const value = json.slice('{"":'.length, -1);
      return value.startsWith('"') ? (JSON.parse(value) as string) : value;
    };
    return row && positionOf(row.map(textOf));
  };
  const buffers = new BufferPool();
  return {
    kind: key.length === 1 ? cursors[0]!.kind : "str",
    columns: keyNames,
    recycle: (page) => buffers.release(page.bytes),
    async read(after, limit, signal, upTo, start) {
      const lower = bound(ordered, ">", after) + bound(cursors, start?.inclusive ? ">=" : ">", start?.position);
      const sql = `${from} WHERE ${hasKey}${lower}${bound(cursors, "<=", upTo)} ORDER BY ${orderBy(ordered)} LIMIT ${limit}`;
      const bytes = new JsonRows(table.columns, source, new GrowingBuffer(FIRST_BYTES, buffers));
      await pool.use((session) => session.rows(sql, bytes), signal);
      return bytes.slab();
    },
    async count(after, limit, signal) {
      const select = countUpTo(`FROM ${table.sql} WHERE ${hasKey}${bound(cursors, ">", after)}`, limit);
      return Number((await pool.use((session) => session.query(select), signal)).rows[0]![0]);
    },
    last: (signal) => readPosition(` ORDER BY ${orderBy(cursors, " DESC")} LIMIT 1`, signal),
    prepareFences: (preparing) =>
      prepareFences(pool, preparing, {
        skip(after, upTo, rows, signal) {
          const range = bound(cursors, ">", after) + bound(cursors, "<=", upTo);
          return readPosition(`${range} ORDER BY ${orderBy(cursors)} LIMIT 1 OFFSET ${rows}`, signal);
        },
        checksumQuery(first, last) {
          // An update can leave a value that is not unique unchanged, as a second one within the same second does.
          const compared = isUnique(table, keyNames) ? key : table.columns;
          const range = bound(cursors, ">=", first) + bound(cursors, "<=", last);
          return `SELECT ${modeFor(order)}${checksumOf(compared)} FROM ${table.sql} WHERE ${hasKey}${range}`;
        },
      }),
  };
}

/** Selects the rows after a position in the order of a unique column. Returns `undefined` if its type has no order. */
export function selectInOrder(
  table: MysqlTable,
  key: string,
  after: string | undefined,
  target: string,
): string | undefined {
  const column = table.columns.find(({ name }) => name === key);
  if (
    !column ||
    ![/int$/, NUMBERS, PLAIN, TEXT_TYPES].some((types) => types.test(column.base)) ||
    kindOf(column) === "geometry"
  )
    return undefined;
  const cursor = cursorOf(column, true, target);
  const where = after === undefined ? "" : ` WHERE ${cursor.sql} > ${cursor.literal(after)}`;
  return `SELECT ${selectList(table.columns)} FROM ${table.sql}${where} ORDER BY ${cursor.sql}`;
}

interface Cursor {
  readonly kind: "int" | "str";
  /** The expression to compare and sort by. */
  readonly sql: string;
  literal(position: string): string;
}

const NUMBERS = /^(?:tinyint|mediumint|decimal|year)$/;
const PLAIN = /^(?:date|datetime|timestamp|time|uuid|inet4|inet6)$/;
const TEXT_TYPES = /^(?:char|varchar|tinytext|text|mediumtext|longtext|enum|set)$/;

function cursorOf(column: MysqlColumn, isUniqueKey: boolean, target: string): Cursor {
  const { base, name, type } = column;
  const sql = quoteName(name);
  const invalidPosition = (): Error =>
    sqlErrors.STATEMENT({
      field: "cursor_id",
      reason: `its position is not a valid value of ${name}, which has the type ${type}`,
    });
  const checked = (pattern: RegExp, format: (text: string) => string) => (position: string) => {
    if (!pattern.test(position)) throw invalidPosition();
    return format(position);
  };
  const asIs = (text: string): string => text;
  if (/^(?:smallint|int|bigint)$/.test(base)) return { kind: "int", sql, literal: checked(/^-?\d+$/, asIs) };
  if (NUMBERS.test(base)) return { kind: "str", sql, literal: checked(/^-?\d+(?:\.\d+)?$/, asIs) };
  // The server does not accept the `Z` of RFC 3339.
  if (PLAIN.test(base))
    return { kind: "str", sql, literal: checked(/^[\w:.\- ]+$/, (text) => `'${text.replace(/Z$/, "")}'`) };
  if (!TEXT_TYPES.test(base)) throw sqlErrors.CURSOR_TYPE({ column: name, target, type });
  // Unique values differ under the column's collation, so its index can be used. Otherwise compare bytes, because
  // values that the collation treats as equal could be skipped.
  if (isUniqueKey && !/^(?:enum|set)$/.test(base)) return { kind: "str", sql, literal: textLiteral };
  const bytes = (text: string): string => `X'${Buffer.from(text).toString("hex")}'`;
  return { kind: "str", sql: `CAST(CONVERT(${sql} USING utf8mb4) AS BINARY)`, literal: bytes };
}

type Operator = ">" | ">=" | "<=";

/** MySQL does not use an index for a row comparison such as `(a, b) > (1, 2)`, so it is expanded. */
function compare(
  [cursor, ...cursors]: readonly Cursor[],
  operator: Operator,
  [value, ...values]: readonly string[],
): string {
  const { sql } = cursor!;
  const literal = cursor!.literal(value!);
  if (cursors.length === 0) return `${sql} ${operator} ${literal}`;
  const strict = operator.replace("=", "");
  return `(${sql} ${strict} ${literal} OR (${sql} = ${literal} AND ${compare(cursors, operator, values)}))`;
}

/**
 * Returns a hint for a statement that selects dates. By default, MySQL rejects a comparison with a zero date, and turns
 * 2024-00-15 into 0000-00-00 in a subquery, even if the table contains these values.
 */
export function modeFor(columns: readonly MysqlColumn[]): string {
  const hasDates = columns.some(({ base }) => /^(?:date|datetime|timestamp)$/.test(base));
  return hasDates ? "/*+ SET_VAR(sql_mode = 'ALLOW_INVALID_DATES') */ " : "";
}

export function selectList(columns: readonly MysqlColumn[]): string {
  // mysql2 rejects a result with a column named like `__proto__`.
  const list = columns.map((column, i) => selected(column) + (column.name.startsWith("__") ? ` AS mqb_${i}` : ""));
  return modeFor(columns) + list.join(", ");
}

/** Selects floats with all of their digits. */
function selected({ name, base }: MysqlColumn): string {
  return base === "float" || base === "double" ? `${quoteName(name)} * 1e0` : quoteName(name);
}
