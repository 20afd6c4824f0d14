import { OWNER_MARK, type TableName, type TableTraits } from "@mqb/sql";
import type pg from "pg";
import { resolve } from "../catalog.ts";
import { preparedRows } from "../client/query.ts";

/**
 * Foreign keys, in both directions, and deferrable constraints are implemented as triggers. A trigger or rule that the
 * user has enabled for replicas is meant to fire.
 */
const TRAITS = `
WITH tree AS (SELECT $1::text::regclass AS id UNION SELECT relid FROM pg_partition_tree($1::text::regclass))
SELECT $1::text::regclass::oid,
  EXISTS (SELECT FROM pg_constraint WHERE conrelid = $1::text::regclass AND conname = '${OWNER_MARK}'),
  (SELECT json_agg(attname) FROM pg_attribute WHERE attrelid = $1::text::regclass AND attnum > 0 AND NOT attisdropped),
  (SELECT min('the trigger ' || tgname) FROM tree JOIN pg_trigger ON tgrelid = id WHERE tgenabled = 'O' AND NOT tgisinternal),
  (SELECT min('the rule ' || rulename) FROM tree JOIN pg_rewrite ON ev_class = id WHERE ev_enabled = 'O' AND ev_type <> '1'),
  (SELECT min('the constraint ' || conname) FROM tree JOIN pg_trigger ON tgrelid = id
    JOIN pg_constraint c ON c.oid = tgconstraint WHERE tgenabled = 'O'),
  row_security_active($1::text::regclass)`;

export async function traitsOf(client: pg.ClientBase, name: TableName): Promise<TableTraits | undefined> {
  const sql = await resolve(client, name);
  if (sql === undefined) return undefined;
  const [id, isMarked, columns, trigger, rule, constraint, hidesRows] = (await preparedRows(client, TRAITS, [sql]))[0]!;
  return {
    id: id!,
    isMarked: isMarked === "t",
    columns: JSON.parse(columns ?? "[]") as string[],
    trigger: trigger ?? rule ?? undefined,
    constraint: constraint ?? undefined,
    hidesRows: hidesRows === "t",
  };
}
