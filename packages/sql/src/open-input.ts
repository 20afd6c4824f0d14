import {
  acquireClient,
  type Checkpoint,
  type CheckpointContext,
  type Consumer,
  type OpenContext,
  once,
  sessionKey,
} from "@mqb/sdk";
import { cursorCheckpoint } from "./checkpoint/checkpoint.ts";
import type { SqlxConfig } from "./config.ts";
import type { SqlDatabase, SqlDriver } from "./contract.ts";
import { driverFor, settingsOf, toDescription } from "./database.ts";
import { errors } from "./errors.ts";
import { tableCursorSource } from "./source/cursor.ts";
import { queueSource } from "./source/queue.ts";
import { Scan } from "./source/scan.ts";
import { checkedQuery, isQueue, isQueueTable } from "./statement/select.ts";
import { parseTableName } from "./table-name.ts";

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

/** Holds the scan in progress, or `null` once the table is known to be a queue. */
const SCAN = sessionKey<Scan | null>("scan");

/** Opens a table as a cursor source or as a queue, or reads a table or query once. */
export async function openInput(config: SqlxConfig, context: OpenContext): Promise<Consumer> {
  const driver = driverFor(config.url, context.service);
  const target = `${driver.target(config.url)} ${config.table ?? "query"}`;
  const scan = config.cursor_column == null && !isQueue(config) && (await openScan(config, context, driver, target));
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
async function openScan(
  config: SqlxConfig,
  context: OpenContext,
  driver: SqlDriver,
  target: string,
): Promise<Consumer | undefined> {
  const { session } = context;
  if (!session.has(SCAN)) session.set(SCAN, await startScan(config, context, driver, target));
  const scan = session.get(SCAN);
  return scan?.consumer(async () => {
    if (context.willReconnect() && !scan.canRestart) return;
    session.delete(SCAN);
    await scan[Symbol.asyncDispose]();
  });
}

async function startScan(
  config: SqlxConfig,
  context: OpenContext,
  driver: SqlDriver,
  target: string,
): Promise<Scan | null> {
  // A scan occupies its connection until it ends, so it does not share a pool.
  const database = await driver.connect(
    { ...settingsOf(config, "input"), maxConnections: 1, minConnections: 0 },
    context,
  );
  let scan: Scan | null = null;
  try {
    const from =
      checkedQuery(config) ?? (await database.describe(parseTableName(config.table, "table"), context.signal));
    if (from === undefined) throw errors.NO_TABLE({ target });
    if (typeof from !== "string" && isQueueTable(from)) return null;
    const prepared = await database.prepareScan({
      from,
      readOnly: context.readOnly,
      rfc3339: config.timestamps === "rfc3339",
    });
    const names = prepared.table.columns.map(({ name }) => name);
    const repeated = names.find((name, index) => names.indexOf(name) !== index);
    if (repeated !== undefined)
      throw errors.STATEMENT({ field: "query", reason: `it has two columns named ${repeated}; rename one with AS` });
    context.signal.throwIfAborted();
    return (scan = new Scan(database, prepared, toDescription(prepared.table, driver.dialect), target, context));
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
