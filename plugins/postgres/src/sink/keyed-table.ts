import { type Bound, type KeyedTable, quoteIdentifier, type Sql, type TableInfo } from "@mqb/sql/unstable";
import type pg from "pg";
import type { Connections } from "../client/pool.ts";
import { raw } from "../client/query.ts";
import { columnEncoder } from "../convert.ts";
import { prepareColumns, typeOf } from "./insert.ts";

const UNIQUE_VIOLATION = "23505";

export function keyedTable(pool: Connections, info: TableInfo, rowKey: readonly string[]): KeyedTable {
  const { sql: table, ownRows = table } = info;
  const key = info.rejectsUpserts ? [] : rowKey;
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
      `(tableoid, ctid) = (SELECT tableoid, ctid FROM ${ownRows} WHERE `,
      ...condition,
      " LIMIT 1)",
    ],
    isUniqueViolation: (error) => (error as { cause?: { code?: unknown } }).cause?.code === UNIQUE_VIOLATION,
    transaction: (work, signal) =>
      pool.transaction(
        (client) =>
          work({
            query: async (sql) => (await query(client, sql)).rows,
            write: async (sql) => (await query(client, sql)).rowCount,
            async upsert(columns, rows) {
              const plan = { kind: "columns", table, columns, key, copy: false } as const;
              const use: Connections["use"] = (run) => run(client);
              await prepareColumns({ use, overwrite: use }, plan).execute(rows, signal);
            },
          }),
        signal,
      ),
  };
}

function query(client: pg.ClientBase, sql: Sql): ReturnType<typeof raw> {
  const values: Bound[] = [];
  const parts = sql.map((part) => {
    if (typeof part === "string") return part;
    return "text" in part ? `$${values.push(part.text)}` : `$${values.push(part.value)}::${part.column.type}`;
  });
  return raw(client, parts.join(""), values);
}
