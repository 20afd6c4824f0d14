import type { DuckDBResult } from "@duckdb/node-api";
import type { DriverColumn, DriverConnection, DriverSettings, TextRow } from "@mqb/sql";
import { neutralType } from "./types.ts";

const IN_SCHEMA = "database_name = current_database() AND lower(schema_name) = lower(coalesce($1, current_schema()))";
const OF_TABLE = `${IN_SCHEMA} AND lower(table_name) = lower($2)`;

const TABLES = `SELECT table_name AS name FROM duckdb_tables() WHERE ${IN_SCHEMA} ORDER BY 1`;
const COLUMNS = `
  SELECT column_name AS name, data_type AS type, NOT is_nullable AS "notNull", is_generated AS "generated",
    column_default AS "default"
  FROM duckdb_columns() WHERE ${OF_TABLE} ORDER BY column_index`;
const KEYS = `
  SELECT constraint_type = 'PRIMARY KEY' AS "isPrimary", constraint_column_names AS names
  FROM duckdb_constraints() WHERE ${OF_TABLE} AND constraint_type IN ('PRIMARY KEY', 'UNIQUE')`;
const CHECKS = `SELECT expression FROM duckdb_constraints() WHERE ${OF_TABLE} AND constraint_type = 'CHECK'`;
const REFERENCES = `SELECT 1 FROM duckdb_constraints() WHERE ${IN_SCHEMA} AND lower(referenced_table) = lower($2)`;

export async function connect({ path, readOnly }: DriverSettings): Promise<DriverConnection> {
  const { DuckDBInstance } = await import("@duckdb/node-api");

  // A process must open a file only once, so its connections share a cached instance.
  const instance = await DuckDBInstance.fromCache(path, {
    // Otherwise a query could read any file, including those that the host protects.
    enable_external_access: "false",
  });
  const connection = await instance.connect();
  await connection.run("SET TimeZone = 'UTC'");

  async function select<Row>(sql: string, ...values: TextRow): Promise<Row[]> {
    const result = await connection.runAndReadAll(sql, [...values]);
    return result.getRowObjectsJson() as Row[];
  }

  return {
    async execute(sql, values) {
      const result = await connection.run(sql, [...values]);
      return result.rowsChanged;
    },

    async *query(sql, values) {
      // The access mode belongs to the instance, which a running route may share.
      if (readOnly) await connection.run("BEGIN TRANSACTION READ ONLY");
      let result: DuckDBResult | undefined;
      try {
        result = await connection.stream(sql, [...values]);
        for await (const rows of result.yieldRows()) {
          yield rows.map((row) => row.map((value) => (value === null ? null : String(value))));
        }
      } finally {
        result?.closeSync();
        if (readOnly) await connection.run("ROLLBACK");
      }
    },

    async listTables(schema) {
      const tables = await select<{ name: string }>(TABLES, schema ?? null);
      return tables.map(({ name }) => name);
    },

    async describeTable(table, schema) {
      const name = [schema ?? null, table];
      const columns = await select<Omit<DriverColumn, "neutral">>(COLUMNS, ...name);
      if (columns.length === 0) return undefined;

      const keys = await select<{ isPrimary: boolean; names: string[] }>(KEYS, ...name);
      const checks = await select<{ expression: string }>(CHECKS, ...name);
      const references = await select(REFERENCES, ...name);
      return {
        columns: columns.map((column) => ({ ...column, neutral: neutralType(column.type) })),
        primaryKey: keys.find(({ isPrimary }) => isPrimary)?.names ?? [],
        uniqueKeys: keys.filter(({ isPrimary }) => !isPrimary).map(({ names }) => names),
        checks: checks.map(({ expression }) => expression),
        isReferenced: references.length > 0,
      };
    },

    async describeQuery(sql) {
      const columns = await select<{ column_name: string; column_type: string }>(`DESCRIBE ${sql}`);
      return columns.map(({ column_name: name, column_type: type }) => ({
        name,
        type,
        neutral: neutralType(type),
        default: null,
      }));
    },

    interrupt: () => connection.interrupt(),

    close() {
      connection.closeSync();
      instance.closeSync();
    },
  };
}
