import { type Catalog, qualifiedName, quoteIdentifier, quoteString } from "@mqb/sql/unstable";
import { listCounters } from "./counters.ts";
import { readDefinitions } from "./definitions.ts";

const USER_SCHEMA = "n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'";

/** The tables of a publication. Like a mirror, it takes partitions for their partitioned table. */
const PUBLISHED_TABLES = `
SELECT DISTINCT n.nspname, c.relname FROM pg_publication p, pg_get_publication_tables(p.pubname::text) published
JOIN pg_class c ON c.oid = coalesce(pg_partition_root(published.relid), published.relid)
JOIN pg_namespace n ON n.oid = c.relnamespace WHERE p.pubname = ?`;

export const catalog: Catalog = {
  tables: `SELECT n.nspname, c.relname, (
      SELECT 'a mirror skips unlogged tables, and tables with unlogged or foreign partitions' FROM pg_class p
      WHERE p.oid = ANY (c.oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid))) AND (p.relpersistence <> 'p' OR p.relkind = 'f') LIMIT 1)
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'`,
  nameSettings: "SELECT current_schema(), 0",
  objects: `
    SELECT 'views', relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('v', 'm') AND ${USER_SCHEMA} AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')
    UNION SELECT 'triggers', tgname FROM pg_trigger WHERE NOT tgisinternal
    UNION SELECT 'routines', proname FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
      WHERE ${USER_SCHEMA} AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype IN ('e', 'i'))
    UNION SELECT 'extensions', extname FROM pg_extension WHERE extname <> 'plpgsql'
    UNION SELECT 'large objects', oid::text FROM (SELECT oid FROM pg_largeobject_metadata ORDER BY oid LIMIT 10000) objects`,
  listCounters,
  readDefinitions,
  publishedTables: PUBLISHED_TABLES,
  searchPath: "SELECT unnest(current_schemas(false))",
  materializedViews: (isPopulated) =>
    `SELECT oid::regclass FROM pg_class WHERE relkind = 'm' AND relispopulated = ${isPopulated} ORDER BY oid`,
  alterations: {
    hasSequences: true,
    addCounter(table, column, sequence) {
      const name = quoteIdentifier(column.name);
      const useSequence = (sql: string): string =>
        `ALTER TABLE ${qualifiedName(table)} ALTER ${name} SET DEFAULT nextval(${quoteString(sql)});`;
      if (sequence) return [useSequence(qualifiedName(sequence))];

      // An identity column would need an integer type, and BIGINT UNSIGNED becomes numeric.
      const own = qualifiedName({ ...table, table: `${table.table}_${column.name}_seq` });
      return [`CREATE SEQUENCE ${own} OWNED BY ${qualifiedName(table)}.${name};`, useSequence(own)];
    },
  },
};
