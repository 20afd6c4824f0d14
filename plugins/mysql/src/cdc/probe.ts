import { consumeOf } from "@mqb/cdc";
import type { ProbeContext, ProbeResult } from "@mqb/sdk";
import { failedProbe } from "@mqb/sql";
import type { MysqlPool } from "../client/pool.ts";
import { target as targetOf } from "../client/url.ts";
import { errors } from "../errors.ts";
import { formatPosition } from "./binlog-position.ts";
import type { CdcConfig } from "./config.ts";
import { connectCdc } from "./resources.ts";
import { checkServer, endOfLog, logFiles, withSession } from "./server.ts";
import { findSelectedTables, tablePatterns } from "./tables.ts";

/** Checks the connection, the server's settings, the privileges and the tables. */
export async function probeCdc(config: CdcConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const target = targetOf(config.url);
  const results: ProbeResult[] = [];
  const reportFailure = (check: string, error: unknown): void => {
    context.signal.throwIfAborted();
    results.push(failedProbe(check, error));
  };
  let pool: MysqlPool;
  try {
    pool = await connectCdc(config, context);
  } catch (error) {
    reportFailure("reachable", error);
    return results;
  }
  const consume = consumeOf(config);
  try {
    const { rows } = await withSession(pool, (session) => session.query("SELECT UNIX_TIMESTAMP(NOW(3)) * 1000"));
    const time = Math.round(Number(rows[0]![0]));
    results.push({ check: "reachable", ok: true, detail: `connected to ${target}`, serverTime: time });
    if (consume !== "snapshot") await probeLog(pool, target, results, reportFailure);
    const { tables, unmatched } = await withSession(pool, async (session) =>
      findSelectedTables(session, await tablePatterns(session, config)),
    );
    if (config.tables != null && unmatched[0] !== undefined) throw errors.NO_TABLE({ table: unmatched[0], target });
    results.push({ check: "exists", ok: true, detail: `${tables.length} tables` });
  } catch (error) {
    reportFailure("readable", error);
  } finally {
    await pool.close();
  }
  return results;
}

async function probeLog(
  pool: MysqlPool,
  target: string,
  results: ProbeResult[],
  reportFailure: (check: string, error: unknown) => void,
): Promise<void> {
  await withSession(pool, (session) => checkServer(session, target)).then(
    () => results.push({ check: "settings", ok: true, detail: "the log contains full rows and column names" }),
    (error) => reportFailure("settings", error),
  );
  await withSession(pool, async (session) => ({ end: await endOfLog(session), files: await logFiles(session) })).then(
    ({ end, files }) => {
      const detail = `the log extends from file ${Math.min(...files.keys())} to ${formatPosition(end.base, end.position)}`;
      results.push({ check: "privileges", ok: true, detail });
    },
    (error) => reportFailure("privileges", error),
  );
}
