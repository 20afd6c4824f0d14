import {
  type ColumnRule,
  type Constraint,
  type Definitions,
  qualifiedName,
  referentialActions,
  type SqlDatabase,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";

/** The default of a domain is part of the type, which a table that mqb creates does not have. */
const RULES = `
SELECT attname, kind, expression, format_type(atttypid, atttypmod)
  || CASE attgenerated WHEN '' THEN '' ELSE format(' GENERATED ALWAYS AS (%s)', expression) END
  || CASE attgenerated WHEN 's' THEN ' STORED' ELSE '' END
FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum,
LATERAL (SELECT coalesce(pg_get_expr(adbin, adrelid), t.typdefault) AS expression,
  CASE WHEN attidentity <> '' THEN 'counter' WHEN attgenerated <> '' THEN 'generated' ELSE 'default' END AS kind) rule
WHERE attrelid = CAST(? AS text)::regclass AND attnum > 0 AND NOT attisdropped AND (attidentity <> '' OR expression !~ '^NULL(::|$)')
ORDER BY attnum`;

const columnNames = (table: string, numbers: string): string => `(
  SELECT coalesce(json_agg(attname ORDER BY n), '[]') FROM unnest(${numbers}) WITH ORDINALITY AS u(number, n)
  JOIN pg_attribute ON attrelid = ${table} AND attnum = u.number)`;

/** A foreign key to a partitioned table is repeated for its partitions. */
const CONSTRAINTS = `
WITH subject AS (SELECT CAST(? AS text)::regclass AS relation)
SELECT CASE contype WHEN 'f' THEN 'foreign key' WHEN 'c' THEN 'check' WHEN 'x' THEN 'exclusion' ELSE 'unique' END, conname::text,
  CASE WHEN contype IN ('c', 'x') THEN '[]' ELSE ${columnNames("conrelid", "conkey")} END, pg_get_constraintdef(k.oid), false,
  n.nspname, p.relname, ${columnNames("confrelid", "confkey")}
FROM subject JOIN pg_constraint k ON conrelid = relation
LEFT JOIN pg_class p ON p.oid = confrelid LEFT JOIN pg_namespace n ON n.oid = p.relnamespace
WHERE contype IN ('p', 'u', 'f', 'c', 'x') AND conparentid = 0
UNION ALL
SELECT 'unique', c.relname::text,
  CASE WHEN indpred IS NULL AND indexprs IS NULL THEN ${columnNames("indrelid", "(indkey::int2[])[0:indnkeyatts - 1]")} ELSE '[]' END,
  substring(pg_get_indexdef(indexrelid) FROM ' (USING .*)'), true, NULL, NULL, NULL
FROM subject JOIN pg_index ON indrelid = relation JOIN pg_class c ON c.oid = indexrelid
WHERE indisunique AND indisvalid AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid AND contype IN ('p', 'u'))
ORDER BY 1 DESC, 2`;

export async function readDefinitions(database: SqlDatabase, tableName: TableName): Promise<Definitions> {
  const table = qualifiedName(tableName);
  const rules = (await textRows(database, RULES, table)).map(
    ([column = "", kind, expression = "", definition = ""]) => ({
      column,
      kind: kind as ColumnRule["kind"],
      expression,
      definition,
    }),
  );

  const constraints = (await textRows(database, CONSTRAINTS, table)).map(
    ([kind, name = "", columns = "", definition = "", isIndex, schema = "", parent, keys = ""]): Constraint => {
      const constraint = {
        kind: kind as Constraint["kind"],
        name,
        columns: JSON.parse(columns) as string[],
        definition,
        isIndex: isIndex === "t",
      };
      if (!parent) return constraint;

      const referenced = { schema, table: parent, written: `${schema}.${parent}` };
      const actions = referentialActions(definition);
      return { ...constraint, parent: { table: referenced, columns: JSON.parse(keys) as string[], actions } };
    },
  );
  return { rules, constraints };
}
