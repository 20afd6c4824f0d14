import { type Bound, type KeyedTable, quoteIdentifier, type Sql, type TableInfo } from "@mqb/sql";
import type pg from "pg";
import type { Connections } from "../client/pool.ts";
import { rawRows } from "../client/query.ts";
import { columnEncoder } from "../convert.ts";
import { prepareColumns, typeOf } from "./insert.ts";

const UNIQUE_VIOLATION = "23505";

export function keyedTable(pool: Connections, { sql: table }: TableInfo, key: readonly string[]): KeyedTable {
  return {
    quote: quoteIdentifier,
    encoder: (column) => columnEncoder(typeOf(column), column.name),
    // Types such as json and point have no equality operator.
    identical: (column, value) => [
      `${quoteIdentifier(column.name)}::text = `,
      { column, value },
      `::${column.portableType ?? column.type}::text`,
    ],
    firstRow: (condition) => [
      `(tableoid, ctid) = (SELECT tableoid, ctid FROM ${table} WHERE `,
      ...condition,
      " LIMIT 1)",
    ],
    isUniqueViolation: (error) => (error as { cause?: { code?: unknown } }).cause?.code === UNIQUE_VIOLATION,
    transaction: (work, signal) =>
      pool.transaction(
        (client) =>
          work({
            query: (sql) => query(client, sql),
            async upsert(columns, rows) {
              const plan = { kind: "columns", table, columns, key, copy: false } as const;
              await prepareColumns({ use: (run) => run(client) }, plan).execute(rows, signal);
            },
          }),
        signal,
      ),
  };
}

function query(client: pg.ClientBase, sql: Sql): ReturnType<typeof rawRows> {
  const values: Bound[] = [];
  const parts = sql.map((part) => {
    if (typeof part === "string") return part;
    return "text" in part ? `$${values.push(part.text)}` : `$${values.push(part.value)}::${part.column.type}`;
  });
  return rawRows(client, parts.join(""), values);
}
