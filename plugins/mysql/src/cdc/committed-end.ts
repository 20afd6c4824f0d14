import type { Session } from "../client/session.ts";
import { endOfLog, type LogEnd } from "./server.ts";

/**
 * An end of the log before which everything can be seen in the tables. MySQL logs a transaction before it commits it: one
 * between the two would be neither in rows that are read now nor in the changes behind this position.
 */
export async function committedEnd(session: Session, signal: AbortSignal): Promise<LogEnd> {
  const end = await endOfLog(session);
  if (session.isMariaDb) return end;
  // A busy server always has some under way. They commit in the order of the log, and each move of its end is at least one
  // more: when no more are under way than came later, none is before our position.
  let [later, last] = [0, end.position];
  while ((await countInFlight(session)) > later) {
    signal.throwIfAborted();
    await session.query("DO SLEEP(0.005)");
    const { position } = await endOfLog(session);
    if (position > last) later++;
    last = position;
  }
  return end;
}

/** How many transactions are logged and not committed: those without a GTID, and those with one (`uuid:7#thread`). */
async function countInFlight(session: Session): Promise<number> {
  const anonymous = await session.query("SHOW GLOBAL STATUS LIKE 'Ongoing_anonymous_transaction_count'");
  const owned = await session.query("SELECT @@GLOBAL.gtid_owned");
  return Number(anonymous.rows[0]?.[1] ?? 0) + String(owned.rows[0]![0]).split("#").length - 1;
}
