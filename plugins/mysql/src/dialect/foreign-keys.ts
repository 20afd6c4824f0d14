import {
  catalogName,
  type ListedForeignKey,
  qualifiedName,
  type SqlDatabase,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";

const KEYS = `
SELECT CONSTRAINT_NAME, TABLE_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME, COLUMN_NAME, REFERENCED_COLUMN_NAME, TABLE_SCHEMA
FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = DATABASE() AND REFERENCED_TABLE_NAME IS NOT NULL
ORDER BY TABLE_NAME, CONSTRAINT_NAME, ORDINAL_POSITION`;

/** MariaDB shows the key but not its action to a user who has privileges only on single tables. */
const REFERENCES = `
SELECT u.table_name, coalesce(k.delete_rule, 'hidden')
FROM information_schema.key_column_usage u LEFT JOIN information_schema.referential_constraints k
  USING (constraint_schema, constraint_name, table_name)
WHERE u.referenced_table_name = ? AND u.referenced_table_schema = coalesce(?, DATABASE())`;

export async function listForeignKeys(target: SqlDatabase): Promise<ListedForeignKey[]> {
  const { quote } = await target.schemaDialect();
  const rows = await textRows(target, KEYS);
  const firsts = rows.filter(([name, table], i) => name !== rows[i - 1]?.[0] || table !== rows[i - 1]?.[1]);
  return firsts.map(([name, table, parentSchema, parent, , , schema]) => {
    const parts = rows.filter((row) => row[0] === name && row[1] === table);
    const columns = parts.map((part) => `c.${quote(part[4]!)}`);
    const matches = parts.map((part, i) => `p.${quote(part[5]!)} = ${columns[i]}`).join(" AND ");
    const referenced = catalogName(parent!, parentSchema!);
    return {
      name: name!,
      child: catalogName(table!),
      parent: parentSchema === schema ? catalogName(parent!) : referenced,
      columns: parts.map((part) => part[4]).join(", "),
      violations: `SELECT COUNT(*), MIN(CONCAT_WS(', ', ${columns.join(", ")})) FROM ${quote(table!)} c
          WHERE ${columns.map((column) => `${column} IS NOT NULL`).join(" AND ")}
          AND NOT EXISTS (SELECT 1 FROM ${qualifiedName(referenced, quote)} p WHERE ${matches})`,
    };
  });
}

export function listReferences(database: SqlDatabase, name: TableName): Promise<string[][]> {
  return textRows(database, REFERENCES, name.table, name.schema ?? null);
}
