import { type Checkpoint, type CheckpointContext, type Consumer, once, type OpenContext } from "@mqb/sdk";
import { openScan, type ScanReader } from "@mqb/sdk/tables";
import { acquireClient } from "@mqb/sdk/unstable";
import { cursorCheckpoint } from "../checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { SqlDriver } from "../contract/driver.ts";
import type { ScanSource } from "../contract/scan.ts";
import type { TableInfo } from "../contract/table.ts";
import { isCopyPipeOffered } from "../copy-pipe.ts";
import { driverFor, settingsOf } from "../connection/database.ts";
import { errors, invalidConfig } from "../errors.ts";
import { tableCursorSource } from "./cursor.ts";
import { cursorColumns } from "./keyset.ts";
import { hasNulls } from "./null-rows.ts";
import { scanOrder } from "./order.ts";
import { outboxSource, queueSource } from "./queue.ts";
import { pipedScanReader, scanReader } from "./scan.ts";
import { checkWhere, selectedColumns } from "./selection.ts";
import { tablesReader } from "./tables.ts";
import { checkedQuery, isOutbox, isQueue, isQueueTable } from "../statement/select.ts";
import { parseTableName } from "../options/table-name.ts";
import { valueOptionsOf } from "../options/value-format.ts";

const POOL_FIELDS = [
  "url",
  "username",
  "password",
  "tls",
  "max_connections",
  "min_connections",
  "acquire_timeout_ms",
  "response_timeout_ms",
  "idle_timeout_ms",
  "max_lifetime_ms",
  "test_before_acquire",
  "outbox_order",
] as const;

/** Opens a table as a cursor source or as a queue, or reads a table or query once. */
export async function openInput(config: SqlxConfig, context: OpenContext): Promise<Consumer> {
  const driver = driverFor(config.url, context.service);
  const target = `${driver.target(config.url)} ${config.table ?? "query"}`;
  const isScan = config.cursor_column == null ? !isQueue(config) : mayScanCursor(config, context);
  const scan = isScan && (await openScan(context, () => prepareScan(config, context, driver, target)));
  if (scan) return scan;
  if (config.select_columns != null)
    throw invalidConfig("select_columns cannot be combined with a cursor that stores its position or keeps polling", {
      hint: `append '|edit?keep=${config.select_columns}' to the source instead`,
    });
  const connect = () =>
    acquireClient<SqlxConfig, SqlDatabase>(
      {
        name: "sqlx",
        target: () => target,
        client: {
          shareBy: () => (config.shared === false ? undefined : POOL_FIELDS),
          connect: () => driver.connect(settingsOf(config, "input"), context),
          close: (database) => database.close(),
        },
      },
      config,
      context,
    );
  if (isOutbox(config)) return outboxSource.open(config, context, connect);
  return (config.cursor_column == null ? queueSource : tableCursorSource).open(config, context, connect);
}

/**
 * Whether one sorted statement can replace the pages of a cursor. A drain without a stored position needs that: a row that is
 * updated meanwhile moves beyond the end of the cursor, and no later run would copy it.
 */
export function mayScanCursor(config: SqlxConfig, context: OpenContext): boolean {
  if (config.cursor_id != null || config.source_metadata || context.positions) return false;
  return config.last == null
    ? context.drain?.endsAtBacklog === true && config.cursor_safety == null
    : context.drain !== undefined;
}

/** Returns `undefined` if the table must be read as a queue or with a cursor. */
async function prepareScan(
  config: SqlxConfig,
  context: OpenContext,
  driver: SqlDriver,
  target: string,
): Promise<ScanReader | undefined> {
  // A scan occupies its connection until it ends, so it does not share a pool.
  const database = await driver.connect(
    { ...settingsOf(config, "input"), maxConnections: 1, minConnections: 0 },
    context,
  );
  let scan: ScanReader | undefined;
  try {
    if (config.tables != null) return (scan = await tablesReader(database, config, context));
    const from =
      checkedQuery(config) ?? (await database.describe(parseTableName(config.table, "table"), context.signal));
    if (from === undefined) throw errors.NO_TABLE({ target });
    if (typeof from !== "string" && !isScanned(config, from, target)) return undefined;
    const prepared = await database.prepareScan({
      ...(typeof from === "string"
        ? { from }
        : await tableScan({ config, client: database, target, log: context.log }, from)),
      readOnly: context.readOnly,
      ...valueOptionsOf(config),
    });
    const names = prepared.table.columns.map(({ name }) => name);
    const repeated = names.find((name, index) => names.indexOf(name) !== index);
    if (repeated !== undefined)
      throw errors.STATEMENT({ field: "query", reason: `it has two columns named ${repeated}; rename one with AS` });
    context.signal.throwIfAborted();
    const readerOf = isCopyPipeOffered(context) ? pipedScanReader : scanReader;
    return (scan = readerOf(database, prepared, target, context.log));
  } finally {
    if (!scan) await database.close();
  }
}

async function tableScan(
  context: { readonly config: SqlxConfig; readonly client: SqlDatabase; readonly target: string } & Pick<
    OpenContext,
    "log"
  >,
  info: TableInfo,
): Promise<Pick<ScanSource, "from" | "where" | "order">> {
  const { config, client, target, log } = context;
  await checkWhere(config, client, info);
  const scan = {
    from: selectedColumns(config, info, target),
    where: config.where,
    order: scanOrder(config, info, target),
  };
  const { order } = scan;
  if (order?.last === undefined || config.cursor_nulls === "skip") return scan;
  if (!(await hasNulls(context, info, order.columns.slice(0, 1)))) return scan;
  log.warn(`rows of ${target} whose ${order.columns[0]} is NULL count as the oldest`);
  return { ...scan, order: { ...order, nullsFirst: true } };
}

function isScanned(config: SqlxConfig, info: TableInfo, target: string): boolean {
  const { cursor_column: cursor } = config;
  if ((config.last ?? config.select_columns) != null || (cursor == null && config.where != null)) return true;
  if (cursor == null) return !isQueueTable(info);
  // An update does not move a row in the order of its key, and pages survive a lost connection.
  return !cursorColumns(cursor, info, target).every(({ name }) => info.primaryKey?.includes(name));
}

/** Returns the cursor's checkpoint for `mqb checkpoint`. It connects to the database only if the position is there. */
export function openCheckpoint(config: SqlxConfig, context: CheckpointContext): Checkpoint | undefined {
  let database: SqlDatabase | undefined;
  const connect = once(async () => {
    const settings = { ...settingsOf(config, "input"), maxConnections: 1, minConnections: 0 };
    const { signal } = new AbortController();
    const driver = driverFor(config.url, context.service);
    return (database = await driver.connect(settings, { ...context, path: "input.sqlx", signal }));
  });
  const checkpoint = cursorCheckpoint(config, context, connect);
  if (!checkpoint) return undefined;
  return {
    ...checkpoint,
    async close() {
      await checkpoint.close?.();
      await database?.close();
    },
  };
}
