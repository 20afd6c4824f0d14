import { describeError, isMqbError, type ProbeContext, type ProbeResult, type Side } from "@mqb/core/plugin";
import { keyNames, type SqlxConfig } from "./config.ts";
import { settingsOf } from "./database.ts";
import { driverFor } from "./driver.ts";
import { isTemplated } from "./sink/mode.ts";
import { lateCommitWarning } from "./source/cursor-warnings.ts";
import { isUnique } from "./source/keyset.ts";
import { parseTableName } from "./table-name.ts";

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
      context,
    );
    try {
      results.push({ check: "reachable", ok: true, detail: `connected to ${target}` });
      if (config.table == null || isTemplated(config)) return results;
      const table = parseTableName(config.table, "table");
      const info = await database.describe(table);
      const willCreate = context.side === "output" && config.auto_create_table === true;
      const identity = `${target} ${table.written.toLowerCase()}`;
      if (info)
        results.push({
          check: "exists",
          ok: true,
          detail: `table ${config.table} has ${info.columns.length} columns`,
          identity,
        });
      else if (willCreate)
        results.push({
          check: "exists",
          ok: true,
          detail: `table ${config.table} does not exist and will be created`,
          identity,
        });
      else
        results.push({
          check: "exists",
          ok: false,
          detail: `there is no table ${config.table}`,
          hint: "create it first",
        });
      const lateCommit = context.side === "input" ? lateCommitWarning(config, driver) : undefined;
      if (lateCommit) results.push({ check: "cursor", ok: true, detail: lateCommit });
      if (
        info &&
        context.side === "input" &&
        config.cursor_column != null &&
        !isUnique(info, keyNames(config.cursor_column))
      ) {
        const detail = `${config.cursor_column} has no unique index: a new row with a value that was already read is skipped`;
        results.push({ check: "cursor", ok: true, detail });
      }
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
  if (side === "output" && config.auto_create_table === true)
    return {
      check: "exists",
      ok: true,
      detail: `${problem}, and will be created${config.table == null ? "" : ` with the table ${config.table}`}`,
    };
  return {
    check: "exists",
    ok: false,
    detail: config.table == null ? problem : `${problem}, and with it no table ${config.table}`,
    hint: "create it first",
  };
}

/** Reports an error as a failed check. */
export function failedProbe(check: string, error: unknown): ProbeResult {
  const hint = isMqbError(error) ? error.hint : undefined;
  return { check, ok: false, detail: describeError(error), ...(hint !== undefined && { hint }) };
}
