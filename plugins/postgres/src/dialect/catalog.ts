import type { Catalog } from "@mqb/sql/unstable";
import { checksums } from "./checksums.ts";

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
  publishedTables: PUBLISHED_TABLES,
  checksums,
};
