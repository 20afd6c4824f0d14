import type { Session } from "../client/session.ts";
import { endOfLog, type LogEnd } from "./server.ts";

/**
 * Returns a position before which all transactions are visible. MySQL logs a transaction before it commits it, so one
 * in between would be in neither the snapshot nor the stream.
 */
export async function committedEnd(session: Session, signal: AbortSignal): Promise<LogEnd> {
  const end = await endOfLog(session);
  if (session.isMariaDb) return end;
  // Transactions commit in log order, and each advance of the log's end is at least one later transaction.
  // Once no more are in flight than started later, none precedes our position.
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

/** Counts transactions that are logged but not committed, both anonymous and with a GTID (`uuid:7#thread`). */
async function countInFlight(session: Session): Promise<number> {
  const anonymous = await session.query("SHOW GLOBAL STATUS LIKE 'Ongoing_anonymous_transaction_count'");
  const owned = await session.query("SELECT @@GLOBAL.gtid_owned");
  return Number(anonymous.rows[0]?.[1] ?? 0) + String(owned.rows[0]![0]).split("#").length - 1;
}
