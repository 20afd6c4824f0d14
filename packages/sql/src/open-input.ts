import {
  acquireClient,
  type Checkpoint,
  type CheckpointContext,
  type Consumer,
  type OpenContext,
  once,
} from "@mqb/sdk";
import { cursorCheckpoint } from "./checkpoint/checkpoint.ts";
import type { SqlxConfig } from "./config.ts";
import type { SqlDatabase } from "./contract.ts";
import { settingsOf } from "./database.ts";
import { driverFor } from "./driver.ts";
import { tableCursorSource } from "./source/cursor.ts";
import { queueSource } from "./source/queue.ts";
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

/** Opens a table as a cursor source if `cursor_column` is set, otherwise as a queue. */
export function openInput(config: SqlxConfig, context: OpenContext): Promise<Consumer> {
  const driver = driverFor(config.url, context.service);
  const target = `${driver.target(config.url)} ${parseTableName(config.table, "table").written}`;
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
