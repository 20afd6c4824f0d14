import {
  type Bound,
  DEFAULT_VALUE,
  type KeyedTable,
  type PreparedInsert,
  quoteIdentifier,
  type Sql,
  type TableInfo,
} from "@mqb/sql/unstable";
import type pg from "pg";
import type { Connections } from "../client/pool.ts";
import { raw } from "../client/query.ts";
import { columnEncoder } from "../convert.ts";
import { prepareColumns, typeOf } from "./insert.ts";
import { readDefaults } from "./optional-columns.ts";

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
              const defaulted = columns.filter((_, index) => rows.some((row) => row[index] === DEFAULT_VALUE));
              const defaults = defaulted.length > 0 ? await readDefaults(client, table, defaulted) : undefined;
              const insert = prepareColumns({ use, overwrite: use }, plan, defaults);
              await insert.execute(defaults ? rows.map((row) => withFlags(row, insert)) : rows, signal);
            },
          }),
        signal,
      ),
  };
}

/** Replaces each `DEFAULT_VALUE` with NULL and a flag. The statement has no flags if the defaults were just dropped. */
function withFlags(row: readonly Bound[], { takesFlags }: PreparedInsert): Bound[] {
  const values = row.map((value) => (value === DEFAULT_VALUE ? null : value));
  return takesFlags ? [row.map((value) => (value === DEFAULT_VALUE ? "1" : "0")).join(""), ...values] : values;
}

function query(client: pg.ClientBase, sql: Sql): ReturnType<typeof raw> {
  const values: Bound[] = [];
  const parts = sql.map((part) => {
    if (typeof part === "string") return part;
    return "text" in part ? `$${values.push(part.text)}` : `$${values.push(part.value)}::${part.column.type}`;
  });
  return raw(client, parts.join(""), values);
}
