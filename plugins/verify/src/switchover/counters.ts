import { type Counter, type CounterColumn, qualifiedName, textRows } from "@mqb/sql/unstable";
import type { OpenDatabase } from "../verify/databases.ts";

/** The value of a column that is farthest in the counter's direction, among those that it could generate. */
export async function farthestValue(
  side: OpenDatabase,
  counter: Counter,
  use: CounterColumn,
): Promise<bigint | undefined> {
  const { quote } = await side.database.schemaDialect();
  const column = quote(use.column);
  const [[value] = []] = await textRows(
    side.database,
    `SELECT ${counter.increment > 0n ? "max" : "min"}(${column}) FROM ${qualifiedName(use.table, quote)} WHERE ${column} BETWEEN ${counter.min} AND ${counter.max}`,
  );
  // A decimal column has a fraction, and a large floating-point number an exponent.
  return value ? BigInt(/^-?\d+(?=$|\.\d+$)/.exec(value)?.[0] ?? Number(value)) : undefined;
}
