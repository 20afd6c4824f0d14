import { describeError, isMqbError, type ProbeContext, type ProbeResult } from "@mqb/core/plugin";
import type { MysqlPool } from "../client/pool.ts";
import { target as targetOf } from "../client/url.ts";
import { type CdcConfig, consumeOf } from "./config.ts";
import { connectCdc } from "./resources.ts";
import { formatPosition } from "./binlog-position.ts";
import { withSession, checkServer, endOfLog, logFiles } from "./server.ts";
import { errors } from "../errors.ts";
import { findSelectedTables, tablePatterns } from "./tables.ts";

/** Checks the connection, the server's settings, the privileges and the tables. */
export async function probeCdc(config: CdcConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const target = targetOf(config.url);
  const found: ProbeResult[] = [];
  const failing = (check: string, error: unknown): void => {
    context.signal.throwIfAborted();
    const hint = isMqbError(error) ? error.hint : undefined;
    found.push({ check, ok: false, detail: describeError(error), ...(hint === undefined ? {} : { hint }) });
  };
  let pool: MysqlPool;
  try {
    pool = await connectCdc(config, context);
  } catch (error) {
    failing("reachable", error);
    return found;
  }
  const consume = consumeOf(config);
  try {
    const { rows } = await withSession(pool, (session) => session.query("SELECT UNIX_TIMESTAMP(NOW(3)) * 1000"));
    const time = Math.round(Number(rows[0]![0]));
    found.push({ check: "reachable", ok: true, detail: `${target} answers`, serverTime: time });
    if (consume !== "snapshot") await probeLog(pool, target, found, failing);
    const { tables, unmatched } = await withSession(pool, async (session) =>
      findSelectedTables(session, await tablePatterns(session, config)),
    );
    if (config.tables != null && unmatched[0] !== undefined) throw errors.NO_TABLE({ table: unmatched[0], target });
    found.push({ check: "exists", ok: true, detail: `${tables.length} tables` });
  } catch (error) {
    failing("readable", error);
  } finally {
    await pool.close();
  }
  return found;
}

async function probeLog(
  pool: MysqlPool,
  target: string,
  found: ProbeResult[],
  failing: (check: string, error: unknown) => void,
): Promise<void> {
  await withSession(pool, (session) => checkServer(session, target)).then(
    () => found.push({ check: "settings", ok: true, detail: "the log contains full rows and column names" }),
    (error) => failing("settings", error),
  );
  await withSession(pool, async (session) => ({ end: await endOfLog(session), files: await logFiles(session) })).then(
    ({ end, files }) => {
      const detail = `the log extends from file ${Math.min(...files.keys())} to ${formatPosition(end.base, end.position)}`;
      found.push({ check: "rights", ok: true, detail });
    },
    (error) => failing("rights", error),
  );
}
