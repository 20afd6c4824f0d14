import { type ConnectorContext, type CursorReader, checkpointErrors, cursorSource, parseTypedPosition } from "@mqb/sdk";
import { cursorCheckpoint } from "../checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../config.ts";
import type { PreparedPages, SqlDatabase } from "../contract.ts";
import { toDescription } from "../database.ts";
import { driverFor } from "../driver.ts";
import { Warnings } from "../sink/warnings.ts";
import { parseTableName } from "../table-name.ts";
import { warnAboutCursor } from "./cursor-warnings.ts";
import { Horizon, lagFence, writersFence } from "./horizon.ts";
import { PageReader } from "./page-reader.ts";

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

const WARNINGS_KEY = "sqlx cursor value warnings";

/** Reads a table in the order of `cursor_column` without modifying it. */
export const tableCursorSource = cursorSource<SqlxConfig, SqlDatabase>({
  capabilities: () => ({ positions: "replayable" }),
  checkpoint: cursorCheckpoint,
  open: openCursor,
});

async function openCursor(context: Context, position: string | undefined): Promise<CursorReader> {
  const { config, client, target } = context;
  const column = config.cursor_column!;
  const table = parseTableName(config.table, "table");
  const pages = await client.preparePages({ table, cursor: column, rfc3339: config.timestamps === "rfc3339" });
  const id = config.cursor_id ?? column;
  if (position !== undefined && !position.startsWith(`${pages.kind}:`)) {
    const reason = `its type is ${parseTypedPosition(position, id).type}, but the type of ${column} is ${pages.kind}`;
    throw checkpointErrors.INVALID({ id, reason });
  }
  // Fails now rather than at the first read if the server does not reveal its open transactions.
  if (config.cursor_safety === "snapshot") await pages.writers?.(context.signal);
  await warnAboutCursor(context, table, pages);
  const horizon = createHorizon(context, pages);
  const addPositions = context.positions || config.source_metadata === true;
  const warnings = (context.session.get(WARNINGS_KEY) as Warnings | undefined) ?? new Warnings(context.log, target);
  context.session.set(WARNINGS_KEY, warnings);
  const reader = new PageReader({ pages, column, table: table.written, target, horizon, addPositions, warnings });
  const { dialect: driver } = driverFor(config.url, context.service);
  return {
    intervalMs: config.polling_interval_ms ?? undefined,
    maxIntervalMs: config.max_polling_interval_ms ?? undefined,
    read: (after, max, signal) => reader.read(after?.slice(pages.kind.length + 1), max, signal),
    async describe() {
      const info = await client.describe(table);
      return info ? [toDescription(info, driver)] : [];
    },
    isDrained: () => !horizon?.isWaiting,
    close: () => reader.close(),
    details: () => ({
      driver,
      mode: "cursor_column",
      cursor_column: column,
      ...warnings.counts,
      ...(horizon?.isWaiting && { waits_for_transactions: true }),
    }),
  };
}

function createHorizon({ config, clock, draining, log, target }: Context, pages: PreparedPages): Horizon | undefined {
  const { cursor_safety: safety, cursor_lag_ms: lagMs } = config;
  if (safety == null || safety === "none") return undefined;
  const fence = safety === "lag" ? lagFence(clock, lagMs!) : writersFence(pages);
  return new Horizon({ pages, fence, once: draining, clock, log, target });
}
