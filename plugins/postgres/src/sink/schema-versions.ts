import type { TableName } from "@mqb/sql/unstable";
import type pg from "pg";
import { candidateNames } from "../catalog.ts";
import { preparedRows } from "../client/query.ts";

/**
 * `xmin` and `ctid` change with each update of a catalog row, but not with VACUUM or ANALYZE of the table. The query
 * locks none of the tables, which `pg_partition_tree` would. The subqueries hide the number of tables from the planner,
 * which would otherwise plan each call anew, and compile a large one.
 */
const VERSIONS = `
SELECT md5(concat_ws('/', c.oid, c.xmin, c.ctid, row_security_active(c.oid),
  ARRAY(SELECT concat_ws(' ', xmin, ctid, atttypid::regtype) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum),
  ARRAY(SELECT concat_ws(' ', indexrelid, xmin, indisvalid) FROM pg_index WHERE indrelid = c.oid ORDER BY indexrelid),
  ARRAY(SELECT concat_ws(' ', oid, xmin) FROM pg_constraint WHERE conrelid = c.oid ORDER BY oid),
  ARRAY(SELECT concat_ws(' ', oid, xmin) FROM pg_trigger WHERE tgrelid = ANY (tree.ids) ORDER BY oid),
  ARRAY(SELECT concat_ws(' ', oid, xmin) FROM pg_rewrite WHERE ev_class = ANY (tree.ids) ORDER BY oid)))
FROM unnest((SELECT $1::text[]), (SELECT $2::text[])) WITH ORDINALITY AS name(exact, folded, n)
LEFT JOIN LATERAL (
  SELECT oid, xmin, ctid, relkind FROM pg_class WHERE oid = coalesce(to_regclass(exact), to_regclass(folded)) LIMIT 1) c ON true
CROSS JOIN LATERAL (
  SELECT CASE WHEN c.relkind = 'p' THEN ARRAY(
    WITH RECURSIVE part (id) AS (SELECT c.oid UNION ALL SELECT inhrelid FROM part JOIN pg_inherits ON inhparent = id)
    SELECT id FROM part) ELSE ARRAY[c.oid] END AS ids OFFSET 0) tree
ORDER BY n`;

export async function schemaVersions(client: pg.ClientBase, tables: readonly TableName[]): Promise<string[]> {
  const names = tables.map(candidateNames);
  const rows = await preparedRows(client, VERSIONS, [names.map(([exact]) => exact), names.map(([, folded]) => folded)]);
  return rows.map(([version]) => version!);
}
