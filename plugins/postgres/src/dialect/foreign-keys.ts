import {
  catalogName,
  type ListedForeignKey,
  type SqlDatabase,
  type TableInfo,
  type TableName,
  textRows,
} from "@mqb/sql/unstable";

/**
 * A constraint of a partitioned table is repeated for its partitions, and one that is NOT VALID promises nothing about
 * existing rows. The comparison is the server's own: the constraint's operators, and the parent's collation.
 */
const KEYS = `
SELECT k.conname, cn.nspname, cr.relname, pn.nspname, pr.relname, f.names,
  format('SELECT count(*), min(concat_ws('', '', %s)) FROM %s %s c WHERE (%s) AND NOT EXISTS (SELECT FROM %s %s p WHERE %s)',
    f.columns, CASE c.relkind WHEN 'r' THEN 'ONLY' END, c.oid::regclass, f.applies,
    CASE p.relkind WHEN 'r' THEN 'ONLY' END, p.oid::regclass, f.matches)
FROM pg_constraint k
JOIN pg_class c ON c.oid = k.conrelid
JOIN pg_class p ON p.oid = k.confrelid
JOIN pg_class cr ON cr.oid = coalesce(pg_partition_root(c.oid), c.oid) JOIN pg_namespace cn ON cn.oid = cr.relnamespace
JOIN pg_class pr ON pr.oid = coalesce(pg_partition_root(p.oid), p.oid) JOIN pg_namespace pn ON pn.oid = pr.relnamespace,
LATERAL (
  SELECT string_agg(ca.attname, ', ' ORDER BY u.n) AS names, string_agg(format('c.%I', ca.attname), ', ' ORDER BY u.n) AS columns,
    string_agg(format('num_nulls(c.%I) = 0', ca.attname), CASE k.confmatchtype WHEN 'f' THEN ' OR ' ELSE ' AND ' END) AS applies,
    string_agg(format('p.%I%s OPERATOR(%s.%s) c.%I%s%s', pa.attname, CASE WHEN l.typtype <> 'p' THEN '::' || format_type(l.oid, -1) END,
      o.oprnamespace::regnamespace, o.oprname, ca.attname, CASE WHEN r.typtype <> 'p' THEN '::' || format_type(r.oid, -1) END,
      (SELECT format(' COLLATE %s.%I', collnamespace::regnamespace, collname) FROM pg_collation
        WHERE oid = pa.attcollation AND oid <> ca.attcollation)), ' AND ') AS matches
  FROM unnest(k.conkey, k.confkey, k.conpfeqop) WITH ORDINALITY AS u(child, parent, operator, n)
  JOIN pg_attribute ca ON ca.attrelid = c.oid AND ca.attnum = u.child
  JOIN pg_attribute pa ON pa.attrelid = p.oid AND pa.attnum = u.parent
  JOIN pg_operator o ON o.oid = u.operator JOIN pg_type l ON l.oid = o.oprleft JOIN pg_type r ON r.oid = o.oprright) f
WHERE k.contype = 'f' AND k.conparentid = 0 AND k.convalidated
ORDER BY 2, 3, 1`;

const REFERENCES = `
SELECT conrelid::regclass::text,
  CASE confdeltype WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL' WHEN 'd' THEN 'SET DEFAULT' END
FROM to_regclass(CAST(? AS text)) t, pg_constraint
WHERE confrelid = t OR confrelid IN (SELECT relid FROM pg_partition_tree(t))`;

export async function listForeignKeys(target: SqlDatabase): Promise<ListedForeignKey[]> {
  return (await textRows(target, KEYS)).map(([name, schema, table, parentSchema, parent, columns, violations]) => ({
    name: name!,
    child: catalogName(table!, schema!),
    parent: catalogName(parent!, parentSchema!),
    columns: columns!,
    violations: violations!,
  }));
}

export function listReferences(database: SqlDatabase, _name: TableName, table: TableInfo): Promise<string[][]> {
  return textRows(database, REFERENCES, table.sql);
}
