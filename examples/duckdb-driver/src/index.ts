import type { ErrorCode } from "@mqb/sdk";
import { defineSqlDriver } from "@mqb/sql";
import { connect } from "./connection.ts";
import { columnType } from "./types.ts";

/** DuckDB names the class of an error in its message, as in "Constraint Error: Duplicate key". */
const ERROR_CODES = new Map<string | undefined, ErrorCode>([
  ["Constraint", "REJECTED"],
  ["Conversion", "REJECTED"],
  ["Parser", "INVALID_CONFIG"],
  ["Binder", "INVALID_CONFIG"],
  ["Catalog", "NOT_FOUND"],
  ["Permission", "INVALID_CONFIG"],
  ["TransactionContext", "THROTTLED"],
]);

export default defineSqlDriver({
  name: "mqb-plugin-duckdb",
  scheme: "duckdb",
  ignoresCase: true,
  connect,
  columnType,
  classify: (error) => ERROR_CODES.get(/(\w+) Error: /.exec(String(error))?.[1]),

  // A cast would read and write bytes as escaped text, and not as hex digits.
  fromText: (parameter, { type }) => (type === "BLOB" ? `unhex(CAST(${parameter} AS VARCHAR))` : undefined),
  toText: (value, { type }) => (type === "BLOB" ? `hex(${value})` : undefined),

  upsert({ table, columns, values, key, updated }) {
    const conflict = key.length > 0 ? `ON CONFLICT (${key.join()})` : "ON CONFLICT";
    const assignments = updated.map((column) => `${column} = excluded.${column}`);
    const action = updated.length > 0 ? `UPDATE SET ${assignments.join()}` : "NOTHING";
    return `INSERT INTO ${table} (${columns.join()}) ${values} ${conflict} DO ${action}`;
  },
});
