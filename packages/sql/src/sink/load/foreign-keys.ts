import type { Dialect, SqlDatabase } from "../../contract.ts";
import { isAmong, qualifiedName, quoteString, type TableName } from "../../table-name.ts";

interface ForeignKey {
  readonly name: string;
  /** For a partition, both are the partitioned table. */
  readonly child: TableName;
  readonly parent: TableName;
  readonly columns: string;
  /** Counts the rows that violate it, and selects the key of one of them. */
  readonly violations: string;
}

/**
 * A constraint of a partitioned table is repeated for its partitions, and one that is NOT VALID promises nothing about
 * existing rows. The comparison is the server's own: the constraint's operators, and the parent's collation.
 */
const POSTGRES_KEYS = `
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

const MYSQL_KEYS = `
SELECT CONSTRAINT_NAME, TABLE_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME, COLUMN_NAME, REFERENCED_COLUMN_NAME, TABLE_SCHEMA
FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = DATABASE() AND REFERENCED_TABLE_NAME IS NOT NULL
ORDER BY TABLE_NAME, CONSTRAINT_NAME, ORDINAL_POSITION`;

const SQLITE_KEYS = `
SELECT t.name, k.id, k."table", group_concat(k."from", ', ') FROM sqlite_master t, pragma_foreign_key_list(t.name) k
WHERE t.type = 'table' GROUP BY t.name, k.id`;

const plain = (table: string): TableName => ({ table, written: table });
const qualified = (schema: string, table: string): TableName => ({ schema, table, written: `${schema}.${table}` });

const LIST_KEYS: Readonly<Record<Dialect, (target: SqlDatabase) => Promise<ForeignKey[]>>> = {
  postgres: async (target) =>
    (await textRows(target, POSTGRES_KEYS)).map(([name, schema, table, parentSchema, parent, columns, violations]) => ({
      name: name!,
      child: qualified(schema!, table!),
      parent: qualified(parentSchema!, parent!),
      columns: columns!,
      violations: violations!,
    })),
  async mysql(target) {
    const { quote } = await target.schemaDialect();
    const rows = await textRows(target, MYSQL_KEYS);
    const firsts = rows.filter(([name, table], i) => name !== rows[i - 1]?.[0] || table !== rows[i - 1]?.[1]);
    return firsts.map(([name, table, parentSchema, parent, , , schema]) => {
      const parts = rows.filter((row) => row[0] === name && row[1] === table);
      const columns = parts.map((part) => `c.${quote(part[4]!)}`);
      const matches = parts.map((part, i) => `p.${quote(part[5]!)} = ${columns[i]}`).join(" AND ");
      const referenced = qualified(parentSchema!, parent!);
      return {
        name: name!,
        child: plain(table!),
        parent: parentSchema === schema ? plain(parent!) : referenced,
        columns: parts.map((part) => part[4]).join(", "),
        violations: `SELECT COUNT(*), MIN(CONCAT_WS(', ', ${columns.join(", ")})) FROM ${quote(table!)} c
          WHERE ${columns.map((column) => `${column} IS NOT NULL`).join(" AND ")}
          AND NOT EXISTS (SELECT 1 FROM ${qualifiedName(referenced, quote)} p WHERE ${matches})`,
      };
    });
  },
  sqlite: async (target) =>
    (await textRows(target, SQLITE_KEYS)).map(([table, id, parent, columns]) => ({
      name: id!,
      child: plain(table!),
      parent: plain(parent!),
      columns: columns!,
      violations: `SELECT count(*), 'rowid ' || min(rowid) FROM pragma_foreign_key_check(${quoteString(table!)}) WHERE fkid = ${id}`,
    })),
};

/** Lists the foreign keys from and to these tables. */
export async function foreignKeysOf(target: SqlDatabase, tables: readonly TableName[]): Promise<ForeignKey[]> {
  const all = await LIST_KEYS[target.dialect](target);
  return all.filter((key) => [key.child, key.parent].some((name) => isAmong(name, tables, target.dialect)));
}

/** Checks the foreign keys from and to these tables, which the server does not check while mqb writes as a replica. */
export async function checkForeignKeys(
  target: SqlDatabase,
  tables: readonly TableName[],
  signal: AbortSignal,
): Promise<{ readonly checked: number; readonly problems: string[] }> {
  const keys = await foreignKeysOf(target, tables);
  const problems: string[] = [];
  for (const { name, child, parent, columns, violations } of keys) {
    signal.throwIfAborted();
    const [[count, example] = []] = await textRows(target, violations);
    if (count === "0") continue;
    const key = `the foreign key ${name} of ${child.written} (${columns})`;
    problems.push(
      `${key} is violated: ${count} of its rows match no row of ${parent.written}${example ? `, such as (${example})` : ""}; correct them in the source, load the missing rows, or drop the constraint`,
    );
  }
  return { checked: keys.length, problems };
}

async function textRows(database: SqlDatabase, sql: string): Promise<string[][]> {
  return (await database.execute(sql, [])).map((row) => row.map((value) => String(value ?? "")));
}
