import type { Side } from "@mqb/core/plugin";
import { failedProbe, type ProbeContext, type ProbeResult } from "@mqb/sdk/commands";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { TableInfo } from "../contract/table.ts";
import { driverFor, settingsOf } from "../connection/database.ts";
import { isTemplated } from "../sink/mode.ts";
import { rejectCascades } from "../source/cascades.ts";
import { outboxLayout } from "../source/outbox-table.ts";
import { parseTableName } from "../options/table-name.ts";

/** Connects and checks that the table exists. */
export async function probe(config: SqlxConfig, context: ProbeContext): Promise<readonly ProbeResult[]> {
  const results: ProbeResult[] = [];
  try {
    const driver = driverFor(config.url, context.service);
    const target = driver.target(config.url);
    if (driver.wouldCreate?.(settingsOf(config, context.side), context.baseDir))
      return [missingFile(`${target} does not exist`, config, context.side)];
    const database = await driver.connect(
      { ...settingsOf(config, "input"), maxConnections: 1, minConnections: 0 },
      { ...context, readOnly: true },
    );
    try {
      results.push({ check: "reachable", ok: true, detail: `connected to ${target}` });
      if (config.table == null || isTemplated(config)) return results;
      const table = parseTableName(config.table, "table");
      const info = await database.describe(table);
      const willCreate = context.side === "output" && config.auto_create_table === true;
      const identity = `${target} ${table.written.toLowerCase()}`;
      const found = info ? `has ${info.columns.length} columns` : "does not exist and will be created";
      if (info || willCreate)
        results.push({ check: "exists", ok: true, detail: `table ${config.table} ${found}`, identity });
      else results.push(missing(`there is no table ${config.table}`));
      if (info && config.outbox_order != null)
        results.push(...(await probeOutbox(config, database, info, `${target} ${config.table}`)));
      if (info && context.side === "input") results.push(...(await probeCursor(config, database, context.signal)));
    } finally {
      await database.close();
    }
  } catch (error) {
    results.push(failedProbe("reachable", error));
  }
  return results;
}

/** Reports a missing database file without creating it. */
function missingFile(problem: string, config: SqlxConfig, side: Side): ProbeResult {
  const { table } = config;
  if (side === "input" || config.auto_create_table !== true)
    return missing(table == null ? problem : `${problem}, and with it no table ${table}`);
  const detail = `${problem}, and will be created${table == null ? "" : ` with the table ${table}`}`;
  return { check: "exists", ok: true, detail };
}

function missing(detail: string): ProbeResult {
  return { check: "exists", ok: false, detail, hint: "create it first" };
}

async function probeOutbox(
  config: SqlxConfig,
  database: SqlDatabase,
  table: TableInfo,
  target: string,
): Promise<ProbeResult[]> {
  try {
    outboxLayout(config, table, target);
    if (!config.peek) await rejectCascades(database, parseTableName(config.table, "table"), table, target);
    return [];
  } catch (error) {
    return [failedProbe("outbox", error)];
  }
}

/** Reports what the catalog shows against a cursor. */
async function probeCursor(config: SqlxConfig, database: SqlDatabase, signal: AbortSignal): Promise<ProbeResult[]> {
  const { cursor_column: cursor, cursor_safety: safety } = config;
  if (cursor == null || safety === "none") return [];
  const pages = await database.preparePages({ table: parseTableName(config.table, "table"), cursor, rfc3339: false });
  const { disorder, limitation } = (await pages.prepareFences?.(signal)) ?? {};
  // Whether the source will be read only once is unknown here, so this is no failure.
  if (disorder !== undefined)
    return [
      { check: "cursor", ok: true, detail: `${cursor} can be read once, but not resumed or followed: ${disorder}` },
    ];
  if (limitation === undefined || safety !== "snapshot") return [];
  const detail = `cursor_safety: snapshot is not supported: ${limitation}`;
  return [{ check: "cursor", ok: false, detail, hint: "remove that option" }];
}
