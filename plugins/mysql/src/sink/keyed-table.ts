import { type KeyedTable, type Sql, sqlErrors, type TableInfo } from "@mqb/sql";
import type { MysqlPool } from "../client/pool.ts";
import { quoteName, textLiteral } from "../literal.ts";
import { columnEncoder, kindOf } from "../types.ts";
import { columnStatement, SEVERAL_ROWS } from "./insert.ts";
import { filled, fits, statementsOf } from "./statement.ts";

const DUPLICATE_ENTRY = 1062;

export function keyedTable(pool: MysqlPool, { sql: table, uniqueKeys }: TableInfo, key: readonly string[]): KeyedTable {
  return {
    quote: quoteName,
    encoder: columnEncoder,
    isUniqueViolation(error) {
      const errno = (error as { cause?: { errno?: unknown } }).cause?.errno;
      return errno === DUPLICATE_ENTRY || errno === SEVERAL_ROWS;
    },
    transaction: (work, signal) =>
      pool.transaction(
        (session) =>
          work({
            query: async (sql) => (await session.query(fits(sql.map(render).join(""), session, pool.target))).rows,
            async upsert(columns, rows) {
              const statement = columnStatement({ table, columns, key }, uniqueKeys);
              const groups = rows.map((row) => filled(statement.row, row));
              for (const sql of statementsOf(statement, groups, session, pool.target)) await session.query(sql);
            },
          }),
        signal,
      ),
  };
}

/** MySQL compares a string with a number as doubles, so `id = 'x'` would match row 0. Operands get the column's type. */
function render(part: Sql[number]): string {
  if (typeof part === "string") return part;
  if ("text" in part) return textLiteral(part.text);
  if (part.value === null) return "NULL";
  const { column } = part;
  const literal = part.value as string;
  const kind = kindOf(column);
  if (kind !== "whole" && column.base !== "decimal")
    return kind === "other" && /^[01]$/.test(literal) ? `'${literal}'` : literal;
  const number = /^'?([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)'?$/i.exec(literal)?.[1];
  if (number === undefined) throw sqlErrors.OUT_OF_RANGE({ column: column.name });
  return number;
}
