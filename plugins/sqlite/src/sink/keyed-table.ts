import {
  type Bound,
  DEFAULT_VALUE,
  type KeyedTable,
  quoteIdentifier,
  type StatementPieces,
  type TableInfo,
  type TableTransaction,
} from "@mqb/sql/unstable";
import type { Access } from "../client/session.ts";
import { columnEncoder } from "../convert.ts";
import { columnStatement, sqlOf, valuesOf } from "./insert.ts";

export function keyedTable(session: Access, { sql: table }: TableInfo, key: readonly string[]): KeyedTable {
  const run = (pieces: StatementPieces, values: readonly Bound[]): unknown[][] => {
    const { sql, order } = sqlOf(pieces);
    return session.prepare(sql).all(...valuesOf(order, values)) as unknown[][];
  };
  const transaction: TableTransaction = {
    async query(sql) {
      const values: Bound[] = [];
      const pieces = sql.map((part) =>
        typeof part === "string" ? part : values.push("text" in part ? part.text : part.value) - 1,
      );
      return run(pieces, values);
    },
    async write(sql) {
      await transaction.query(sql);
      return Number(run(["SELECT changes()"], [])[0]![0]);
    },
    async upsert(columns, rows) {
      const { whole } = columnStatement({ kind: "columns", table, columns, key, copy: false });
      // A column that needs its default in some row gets a flag, which is bound after the row's values.
      const flagged = [...columns.keys()].filter((index) => rows.some((row) => row[index] === DEFAULT_VALUE));
      const pieces = whole.flatMap((piece) => {
        const flag = typeof piece === "number" ? flagged.indexOf(piece) : -1;
        if (flag < 0) return piece;
        return ["iif(", columns.length + flag, `, ${columns[piece as number]!.defaultSql}, `, piece, ")"];
      });

      const { sql, order } = sqlOf(pieces);
      for (const row of rows) {
        const values = row.map((value) => (value === DEFAULT_VALUE ? null : value));
        for (const index of flagged) values.push(row[index] === DEFAULT_VALUE ? 1 : 0);
        session.prepare(sql).all(...valuesOf(order, values));
      }
    },
  };
  return {
    quote: quoteIdentifier,
    encoder: columnEncoder,
    identical: (column, value) => [`${quoteIdentifier(column.name)} COLLATE BINARY = `, { column, value }],
    firstRow: (condition) => [`_rowid_ = (SELECT _rowid_ FROM ${table} WHERE `, ...condition, " LIMIT 1)"],
    isUniqueViolation: (error) => (error as Error).message.includes("UNIQUE constraint failed"),
    transaction: (work) => session.transaction(() => work(transaction)),
  };
}
