import {
  type ColumnRule,
  type Constraint,
  type Definitions,
  type SqlDatabase,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";

/** A single INTEGER key is the rowid, which SQLite generates. */
const RULES = `
WITH columns AS (SELECT * FROM pragma_table_xinfo(?))
SELECT * FROM (
  SELECT name, CASE WHEN hidden IN (2, 3) THEN 'generated'
    WHEN type LIKE 'integer' AND pk = 1 AND (SELECT max(pk) FROM columns) = 1 THEN 'counter'
    WHEN upper(dflt_value) <> 'NULL' THEN 'default' END AS kind, dflt_value
  FROM columns) WHERE kind IS NOT NULL`;

const CONSTRAINTS = `
SELECT 'foreign key', id, json_group_array("from") FROM pragma_foreign_key_list(?) GROUP BY id
UNION ALL SELECT 'unique', i.name, CASE WHEN i.partial OR count(c.name) < count(*) THEN '[]' ELSE json_group_array(c.name) END
FROM pragma_index_list(?) i, pragma_index_info(i.name) c WHERE i."unique" GROUP BY i.name`;

/** SQLite is never the source of a mirror, so the definitions themselves are not needed. */
export async function readDefinitions(database: SqlDatabase, { table }: TableName): Promise<Definitions> {
  const rules = await textRows(database, RULES, table);
  const constraints = await textRows(database, CONSTRAINTS, table, table);
  return {
    rules: rules.map(([column = "", kind, expression = ""]) => ({
      column,
      kind: kind as ColumnRule["kind"],
      expression,
      definition: "",
    })),
    constraints: constraints.map(([kind, name = "", columns = ""]) => ({
      kind: kind as Constraint["kind"],
      name,
      columns: JSON.parse(columns) as string[],
      definition: "",
    })),
  };
}
