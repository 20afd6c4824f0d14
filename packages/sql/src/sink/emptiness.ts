import { codeOf, errors as commonErrors, type OpenContext } from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { invalidConfig } from "../errors.ts";
import { isQueueTable } from "../statement/select.ts";
import type { TableName } from "../options/table-name.ts";

/** Implements `declareEmptiness`. A queue table is empty once it is consumed, so it does not count. */
export async function lacksRows(
  database: SqlDatabase,
  table: TableName,
  config: SqlxConfig,
  context: OpenContext,
): Promise<boolean> {
  const info = await database.describe(table, context.signal);
  if (!info) return true;
  if (isQueueTable(info)) return false;
  const rows = await database.execute(`SELECT 1 FROM ${info.sql} LIMIT 1`, []).catch((error: unknown) => {
    if (codeOf(error) !== commonErrors.PERMISSION_DENIED.code) throw error;
  });
  if (rows?.length !== 0) return false;
  if (!config.exactly_once || context.routeInput?.changes) return true;
  throw invalidConfig(
    `${database.target} ${table.written} is empty, and exactly_once would skip the rows that it had`,
    {
      hint: "drop the table to copy all rows again, or set restart_if_empty=false on the source to copy only new ones",
    },
  );
}
