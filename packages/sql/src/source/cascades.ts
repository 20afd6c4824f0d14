import type { SqlDatabase } from "../contract/database.ts";
import type { TableInfo } from "../contract/table.ts";
import { errors, notImplemented } from "../errors.ts";
import type { TableName } from "../options/table-name.ts";

const UNSAFE_ACTIONS = new Set(["CASCADE", "SET NULL", "SET DEFAULT", "hidden"]);

/** @throws A `config` error if deleting a row of the outbox would delete or change other rows. */
export async function rejectCascades(
  database: SqlDatabase,
  name: TableName,
  table: TableInfo,
  target: string,
): Promise<void> {
  const references = await database.dialect.listReferences?.(database, name, table);
  if (!references) throw notImplemented(database.dialect, "outbox_order");

  const cascade = references.find(([, action]) => UNSAFE_ACTIONS.has(String(action)));
  if (!cascade) return;

  const [child, action] = cascade;
  const rule =
    action === "hidden"
      ? "an ON DELETE action that is hidden without the REFERENCES privilege on the database"
      : `ON DELETE ${action}`;
  const reason = `deleting a row of ${target} can affect other rows, because ${child} references it with ${rule}`;
  const hint = "drop that foreign key, or set cursor_column instead of outbox_order to keep the rows";
  throw errors.STATEMENT({ field: "outbox_order", reason }, { hint });
}
