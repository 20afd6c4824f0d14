/** Keeps an output from accepting rows that it does not store, which a move would then delete from their only table. */
import { type OpenContext, routeKey } from "@mqb/sdk";
import type { SqlxConfig } from "./config.ts";
import type { SqlDatabase } from "./contract.ts";
import { errors } from "./errors.ts";
import type { TableName } from "./table-name.ts";

type Context = Pick<OpenContext, "local" | "route">;

export const SKIPPED_ROWS = {
  reason: "on_conflict=skip would delete rows from the source that the target has not stored",
  hint: "set on_conflict=update to replace the stored rows, or remove on_conflict to stop at them",
} as const;

/** The table that the input of a route moves rows from, while it is open. */
export const MOVED_TABLE = routeKey<{ identity?: string | undefined }>("@mqb/sql moved table", () => ({}));

/**
 * Asks the server, so that the result is the same through every host name, proxy, user and link. The partitions of a
 * PostgreSQL table share its identity. Returns `undefined` if there is no such table.
 */
export async function tableIdentity(database: SqlDatabase, table: TableName): Promise<string | undefined> {
  const info = await database.describe(table);
  if (!info) return undefined;
  const name = table.table.toLowerCase();
  if (database.dialect === "postgres") {
    const sql = `SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(),
      coalesce(pg_partition_root(t), t)::oid) FROM to_regclass(CAST(? AS text)) t`;
    return String(await database.execute(sql, [info.sql]));
  }
  if (database.dialect === "sqlite") {
    const sql = "SELECT file FROM pragma_database_list WHERE name = 'main'";
    return `${String(await database.execute(sql, [])) || database.target} ${name}`;
  }
  const sql = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('hostname', 'port', 'server_uuid', 'server_uid')";
  const schema = table.schema ?? (await database.execute("SELECT DATABASE()", []));
  return `${await database.execute(sql, [])} ${schema} ${name}`.toLowerCase();
}

/** Returns the check that precedes each write. It throws a `config` error, and does no I/O unless the input is a move. */
export function moveGuard(config: SqlxConfig, context: Context, database: SqlDatabase, table: TableName) {
  const moved = MOVED_TABLE.of(context);
  const refuse = ({ reason, hint }: { reason: string; hint: string }): Error =>
    errors.UNSAFE_MOVE({ target: `${database.target} ${table.written}`, reason }, { hint });
  let checked: string | undefined;
  return async (): Promise<void> => {
    const { identity } = moved;
    if (identity === undefined || identity === checked || config.lookup_query != null) return;
    if (config.on_conflict === "skip") throw refuse(SKIPPED_ROWS);
    if (identity === (await tableIdentity(database, table)))
      throw refuse({
        reason: "the rows would be deleted from this same table",
        hint: "name another table in the target",
      });
    checked = identity;
  };
}
