import { OWNER_MARK, type TableName, type TableTraits } from "@mqb/sql/unstable";
import type pg from "pg";
import { candidateNames, namedTable } from "../catalog.ts";
import { preparedRows } from "../client/query.ts";

const TREE = "c.oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid))";

/**
 * Foreign keys, in both directions, and deferrable constraints are implemented as triggers. A trigger or rule that the
 * user has enabled for replicas is meant to fire.
 */
const TRAITS = namedTable(`c.oid,
  EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND conname = '${OWNER_MARK}'),
  (SELECT json_agg(attname) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
  (SELECT min('the trigger ' || tgname) FROM pg_trigger WHERE tgrelid = ANY (${TREE}) AND tgenabled = 'O' AND NOT tgisinternal),
  (SELECT min('the rule ' || rulename) FROM pg_rewrite WHERE ev_class = ANY (${TREE}) AND ev_enabled = 'O' AND ev_type <> '1'),
  (SELECT min('the constraint ' || conname) FROM pg_trigger JOIN pg_constraint k ON k.oid = tgconstraint
    WHERE tgrelid = ANY (${TREE}) AND tgenabled = 'O'),
  row_security_active(c.oid)`);

export async function traitsOf(client: pg.ClientBase, name: TableName): Promise<TableTraits | undefined> {
  const [row] = await preparedRows(client, TRAITS, candidateNames(name));
  if (!row) return undefined;

  const [, id, isMarked, columns, trigger, rule, constraint, hidesRows] = row;
  return {
    id: id!,
    isMarked: isMarked === "t",
    columns: JSON.parse(columns ?? "[]") as string[],
    trigger: trigger ?? rule ?? undefined,
    constraint: constraint ?? undefined,
    hidesRows: hidesRows === "t",
  };
}
