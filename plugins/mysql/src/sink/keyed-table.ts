import {
  type Bound,
  type ColumnInfo,
  DEFAULT_VALUE,
  type KeyedTable,
  type Sql,
  sqlErrors,
  type TableInfo,
} from "@mqb/sql/unstable";
import type { Connections } from "../client/pool.ts";
import type { Session } from "../client/session.ts";
import { columnEncoder, kindOf } from "../convert.ts";
import { quoteName, textLiteral } from "../literal.ts";
import { checkAutoIncrement } from "./auto-increment.ts";
import { columnStatement, isDuplicate } from "./insert.ts";
import { checkSize, interpolate, statementsOf } from "./statement.ts";

export function keyedTable(
  pool: Connections,
  { sql: table, uniqueKeys }: TableInfo,
  key: readonly string[],
): KeyedTable {
  const run = (session: Session, sql: Sql) => session.query(checkSize(sql.map(render).join(""), session, pool.target));
  return {
    quote: quoteName,
    encoder: columnEncoder,
    identical,
    firstRow: (condition) => [...condition, " LIMIT 1"],
    isUniqueViolation: (error) => isDuplicate((error as Error).cause),
    transaction: (work, signal) =>
      pool.transaction(
        (session) =>
          work({
            query: async (sql) => (await run(session, sql)).rows,
            write: async (sql) => (await run(session, sql)).affectedRows,
            async upsert(columns, rows) {
              const statement = columnStatement({ table, columns, key }, uniqueKeys);
              const tuples = rows.map((row) => interpolate(statement.row, row.map(literalOf)));
              try {
                for (const sql of statementsOf(statement, tuples, session, pool.target)) await session.query(sql);
              } catch (error) {
                if (isDuplicate(error)) await checkAutoIncrement(session, statement.head, pool.target);
                throw error;
              }
            },
          }),
        signal,
      ),
  };
}

function literalOf(value: Bound): Bound {
  return value === DEFAULT_VALUE ? "DEFAULT" : value;
}

function identical(column: ColumnInfo, value: Bound): Sql {
  const name = quoteName(column.name);
  const operand = { column, value };
  // MariaDB has no CAST(… AS JSON), and unquotes one side of a comparison, so that "12" equals 12 but not itself.
  // With two paths, the result is an array, which it compares as it is.
  if (column.base === "json") return [`JSON_EXTRACT(${name}, '$', '$') = JSON_EXTRACT(`, operand, ", '$', '$')"];
  if (column.base === "float") return [`${name} = CAST(`, operand, " AS FLOAT)"];
  if (column.base === "char")
    return [`CAST(CONVERT(${name} USING utf8mb4) AS BINARY) = CAST(RTRIM(`, operand, ") AS BINARY)"];
  if (!/^(?:varchar|\w*text)$/.test(column.base ?? "")) return [`${name} = `, operand];
  return [`CAST(CONVERT(${name} USING utf8mb4) AS BINARY) = CAST(`, operand, " AS BINARY)"];
}

/** MySQL compares a string with a number as doubles, so `id = 'x'` would match row 0. Operands get the column's type. */
function render(part: Sql[number]): string {
  if (typeof part === "string") return part;
  if ("text" in part) return textLiteral(part.text);
  if (part.value === null) return "NULL";
  const { column } = part;
  const literal = part.value as string;
  const kind = kindOf(column);
  if (kind !== "integer" && column.base !== "decimal")
    return kind === "other" && /^[01]$/.test(literal) ? `'${literal}'` : literal;
  const number = /^'?([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)'?$/i.exec(literal)?.[1];
  if (number === undefined) throw sqlErrors.OUT_OF_RANGE({ column: column.name });
  return number;
}
