import { type OpenContext, sleep } from "@mqb/sdk";
import type pg from "pg";
import { rawRows } from "../../client/query.ts";

/** A session reports its statistics when it becomes idle, but at most once a second, and otherwise 10 s later. */
const IDLE_REPORT_MS = 10_200;
const POLL_MS = 100;

/** The sessions that may not have reported the work that they did before `$1`. A hidden `state` counts as such. */
const UNREPORTED = `
SELECT FROM pg_stat_activity
WHERE datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
  AND coalesce(backend_type = 'client backend' AND backend_start < $1::timestamptz, true)
  AND NOT coalesce(state = 'idle' AND (
    state_change < clock_timestamp() - interval '${IDLE_REPORT_MS} ms' OR state_change > $1::timestamptz + interval '1 s'), false)`;

/**
 * Waits, for at most 10 s, until the cumulative statistics include the transactions that have ended. They are the only
 * evidence of an update or delete in a table without a replica identity.
 */
export async function waitForStatistics(client: pg.ClientBase, { clock }: Pick<OpenContext, "clock">): Promise<void> {
  const [[start] = []] = await rawRows(client, "SELECT now()");
  const deadline = clock.monotonic() + IDLE_REPORT_MS;
  while (clock.monotonic() < deadline && (await rawRows(client, UNREPORTED, [start!])).length > 0)
    await sleep(clock, POLL_MS);
}
