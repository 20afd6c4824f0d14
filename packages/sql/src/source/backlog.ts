import { countUpTo } from "./selection.ts";
import type { BacklogContext, OpenContext, Shared, SourceBacklog } from "@mqb/sdk";
import { type BacklogProbe, backlogProbe, MAX_COUNTED } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import { driverFor, openDatabase } from "../connection/database.ts";
import { mayScanCursor } from "./open-input.ts";
import { isQueue } from "../statement/select.ts";
import { parseTableName } from "../options/table-name.ts";
import { cursorBacklog, tableCursorSource } from "./cursor.ts";

/** The size of the pool that the probes of one database share. A locked table occupies a connection until the deadline. */
const MAX_CONNECTIONS = 4;

/** Counts the rows after a cursor or in a queue table, outside the pool of the route. A scan has no backlog. */
export function openBacklog(config: SqlxConfig, context: OpenContext): BacklogProbe | undefined {
  const isCursor = config.cursor_column != null;
  // Only a custom statement knows which rows are waiting.
  if (isCursor ? mayScanCursor(config, context) : !isQueue(config) || config.select_query != null || config.peek)
    return undefined;
  const driver = driverFor(config.url, context.service);
  const max_connections = Math.min(config.max_connections ?? MAX_CONNECTIONS, MAX_CONNECTIONS);
  let pool: Shared<SqlDatabase> | undefined;
  const connect = async (): Promise<SqlDatabase> => {
    pool = await openDatabase(driver, { ...config, max_connections, min_connections: 0 }, context);
    return pool.value;
  };
  return backlogProbe<SqlxConfig, SqlDatabase>(
    {
      name: "sqlx",
      target: () => `${driver.target(config.url)} ${config.table}`,
      client: { connect, close: () => pool?.release() },
      source: tableCursorSource,
      backlog: isCursor ? cursorBacklog() : queueBacklog,
    },
    config,
    context,
  );
}

async function queueBacklog(context: BacklogContext<SqlxConfig, SqlDatabase>): Promise<SourceBacklog | undefined> {
  const { client, config, signal } = await context.connect();
  const table = await client.describe(parseTableName(config.table, "table"), signal);
  if (!table) return undefined;
  const [row] = await client.execute(countUpTo(`FROM ${table.sql}`, MAX_COUNTED), [], signal);
  return { messages: Number(row![0]) };
}
