import type { Dialect, SqlDatabase, TableInfo } from "../contract.ts";
import { errors } from "../errors.ts";
import type { TableName } from "../table-name.ts";

/** The referencing table and the ON DELETE action of each foreign key to a table, or to one of its partitions. */
const REFERENCES: Record<Dialect, string> = {
  postgres: `SELECT conrelid::regclass::text,
      CASE confdeltype WHEN 'c' THEN 'CASCADE' WHEN 'n' THEN 'SET NULL' WHEN 'd' THEN 'SET DEFAULT' END
    FROM to_regclass(CAST(? AS text)) t, pg_constraint
    WHERE confrelid = t OR confrelid IN (SELECT relid FROM pg_partition_tree(t))`,
  // MariaDB shows the key but not its action to a user who has privileges only on single tables.
  mysql: `SELECT u.table_name, coalesce(k.delete_rule, 'hidden')
    FROM information_schema.key_column_usage u LEFT JOIN information_schema.referential_constraints k
      USING (constraint_schema, constraint_name, table_name)
    WHERE u.referenced_table_name = ? AND u.referenced_table_schema = coalesce(?, DATABASE())`,
  sqlite: `SELECT m.name, k.on_delete FROM sqlite_master m, pragma_foreign_key_list(m.name) k
    WHERE m.type = 'table' AND k."table" = ? COLLATE NOCASE`,
};

const UNSAFE_ACTIONS = new Set(["CASCADE", "SET NULL", "SET DEFAULT", "hidden"]);

/** @throws A `config` error if deleting a row of the outbox would delete or change other rows. */
export async function rejectCascades(
  database: SqlDatabase,
  name: TableName,
  table: TableInfo,
  target: string,
): Promise<void> {
  const { dialect } = database;
  const values = { postgres: [table.sql], mysql: [name.table, name.schema ?? null], sqlite: [name.table] }[dialect];
  const references = await database.execute(REFERENCES[dialect], values);
  const cascade = references.find(([, action]) => UNSAFE_ACTIONS.has(String(action)));
  if (!cascade) return;

  const [child, action] = cascade.map(String);
  const rule =
    action === "hidden"
      ? "an ON DELETE action that is hidden without the REFERENCES privilege on the database"
      : `ON DELETE ${action}`;
  const reason = `deleting a row of ${target} can affect other rows, because ${child} references it with ${rule}`;
  const hint = "drop that foreign key, or set cursor_column instead of outbox_order to keep the rows";
  throw errors.STATEMENT({ field: "outbox_order", reason }, { hint });
}
