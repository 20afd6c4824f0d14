import {
  acquireClient,
  type Checkpoint,
  type CheckpointContext,
  type Consumer,
  type OpenContext,
  once,
  openScan,
  type ScanReader,
} from "@mqb/sdk";
import { cursorCheckpoint } from "./checkpoint/checkpoint.ts";
import type { SqlxConfig } from "./config.ts";
import type { SqlDatabase, SqlDriver } from "./contract.ts";
import { driverFor, settingsOf } from "./database.ts";
import { errors } from "./errors.ts";
import { tableCursorSource } from "./source/cursor.ts";
import { queueSource } from "./source/queue.ts";
import { scanReader } from "./source/scan.ts";
import { checkedQuery, isQueue, isQueueTable } from "./statement/select.ts";
import { parseTableName } from "./table-name.ts";
import { valueOptionsOf } from "./value-format.ts";

const POOL_FIELDS = [
  "url",
  "username",
  "password",
  "tls",
  "max_connections",
  "min_connections",
  "acquire_timeout_ms",
  "idle_timeout_ms",
  "max_lifetime_ms",
  "test_before_acquire",
] as const;

/** Opens a table as a cursor source or as a queue, or reads a table or query once. */
export async function openInput(config: SqlxConfig, context: OpenContext): Promise<Consumer> {
  const driver = driverFor(config.url, context.service);
  const target = `${driver.target(config.url)} ${config.table ?? "query"}`;
  const isScan = config.cursor_column == null && !isQueue(config);
  const scan = isScan && (await openScan(context, () => prepareScan(config, context, driver, target)));
  if (scan) return scan;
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
  return (config.cursor_column == null ? queueSource : tableCursorSource).open(config, context, connect);
}

/** Returns `undefined` if the table is a queue. */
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
    const from =
      checkedQuery(config) ?? (await database.describe(parseTableName(config.table, "table"), context.signal));
    if (from === undefined) throw errors.NO_TABLE({ target });
    if (typeof from !== "string" && isQueueTable(from)) return undefined;
    const prepared = await database.prepareScan({
      from,
      readOnly: context.readOnly,
      ...valueOptionsOf(config),
    });
    const names = prepared.table.columns.map(({ name }) => name);
    const repeated = names.find((name, index) => names.indexOf(name) !== index);
    if (repeated !== undefined)
      throw errors.STATEMENT({ field: "query", reason: `it has two columns named ${repeated}; rename one with AS` });
    context.signal.throwIfAborted();
    return (scan = scanReader(database, prepared, target, context.log));
  } finally {
    if (!scan) await database.close();
  }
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
