import { hash } from "node:crypto";
import type { TableName } from "@mqb/sql/unstable";
import type { Session } from "../client/session.ts";
import { textLiteral } from "../literal.ts";

/** The views and columns of `information_schema` that `describe` and `traitsOf` depend on. */
const FACTS = [
  { view: "TABLES", columns: "ENGINE, TABLE_COMMENT" },
  { view: "COLUMNS", columns: "ORDINAL_POSITION, COLUMN_NAME, COLUMN_TYPE, COLLATION_NAME, IS_NULLABLE, EXTRA" },
  { view: "STATISTICS", columns: "INDEX_NAME, NON_UNIQUE, SEQ_IN_INDEX, COLUMN_NAME, SUB_PART" },
  { view: "TABLE_CONSTRAINTS", columns: "CONSTRAINT_NAME, CONSTRAINT_TYPE" },
  { view: "TRIGGERS", columns: "TRIGGER_NAME", schema: "EVENT_OBJECT_SCHEMA", table: "EVENT_OBJECT_TABLE" },
];

export async function schemaVersions(session: Session, tables: readonly TableName[]): Promise<string[]> {
  const facts = new Map<string, string[]>(tables.map((table) => [keyOf(table.schema, table.table), []]));

  // MariaDB opens the tables of every database unless the query names one.
  for (const schema of new Set(tables.map((table) => table.schema))) {
    const database = schema === undefined ? "DATABASE()" : textLiteral(schema);
    const names = tables.filter((table) => table.schema === schema).map(({ table }) => textLiteral(table));
    for (const { view, columns, schema: schemaColumn = "TABLE_SCHEMA", table: nameColumn = "TABLE_NAME" } of FACTS) {
      const { rows } = await session.query(
        `SELECT ${nameColumn}, ${columns} FROM information_schema.${view} WHERE ${schemaColumn} = ${database} AND ${nameColumn} IN (${names.join(", ")})`,
      );
      for (const row of rows)
        facts.get(keyOf(schema, String(row[0])))?.push(JSON.stringify([view, ...row.map(String)]));
    }
  }

  return tables.map(({ schema, table }) => hash("sha256", facts.get(keyOf(schema, table))!.sort().join()));
}

/** The server may store a name in lower case. Tables that differ only in case share a version, which does no harm. */
function keyOf(schema: string | undefined, table: string): string {
  return JSON.stringify([schema, table.toLowerCase()]);
}
