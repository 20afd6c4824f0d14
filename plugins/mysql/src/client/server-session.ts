import type { RowQuery, ServerSession } from "@mqb/sql/unstable";
import { findBlocker, isAwaited } from "./locks.ts";

const UNKNOWN_THREAD = 1094;
const SERVER = "CONCAT(@@hostname, ':', @@port, ':', @@server_id)";
/** The states of a thread that waits for its client, in MySQL and in MariaDB. */
const WAITS_FOR_CLIENT = "('Sending to client', 'Receiving from client', 'Writing to net', 'Reading from net')";
const IS_EXECUTING = `COMMAND NOT IN ('Sleep', 'Binlog Dump') AND COALESCE(STATE, '') NOT IN ${WAITS_FOR_CLIENT}`;

/** Whether the server itself reported the error. */
export function isServerError(error: unknown): boolean {
  return typeof (error as { readonly sqlState?: unknown }).sqlState === "string";
}

/**
 * Identifies the session of a new connection by its server and id, which another session can have after a restart.
 * A named lock would be simpler, but MariaDB omits a table that is being altered from the catalog of a session with a lock.
 */
export async function identifySession(query: RowQuery): Promise<ServerSession> {
  const identity = await query(`SELECT CONNECTION_ID(), ${SERVER}, @@read_only, UNIX_TIMESTAMP()`).catch(
    (error: unknown) => {
      if (!isServerError(error)) throw error;
    },
  );
  if (!identity)
    return { state: async () => ({ unknown: "the server does not identify sessions" }), terminate: async () => false };
  const [id, server, readOnly, openedAt] = identity;
  const inspect = async (other: RowQuery) => {
    const thread = `SELECT ${IS_EXECUTING} FROM information_schema.PROCESSLIST WHERE ID = ${Number(id)}`;
    const [executes, otherServer, otherReadOnly, now] = (await other(
      `SELECT (${thread}), ${SERVER}, @@read_only, UNIX_TIMESTAMP()`,
    ))!;
    const [, uptime] = (await other("SHOW GLOBAL STATUS LIKE 'Uptime'")) ?? [];
    const isSameServer = otherServer === server;
    const hasRestarted = Number(now) - Number(uptime) > Number(openedAt);
    const exists = isSameServer && !hasRestarted && executes != null;
    return { isSameServer, exists, executes: exists && executes === "1", otherReadOnly };
  };
  return {
    blocker: async (other) => ((await inspect(other)).executes ? findBlocker(other, Number(id)) : undefined),
    async waiter(other, { tables, inTransaction }) {
      const { exists, executes } = await inspect(other);
      if (!exists || executes) return undefined;

      // The rest of a result may be in the network's buffers, and then its locks are already released.
      const isRunning = `SELECT 1 FROM information_schema.PROCESSLIST WHERE ID = ${Number(id)} AND COMMAND <> 'Sleep'`;
      if (!inTransaction && !(await other(isRunning))) return undefined;
      return (await isAwaited(other, tables())) ? "another session" : undefined;
    },
    async state(other) {
      const { isSameServer, executes, otherReadOnly } = await inspect(other);
      if (executes) return "executing";
      // Another primary has replaced the session's server, but a load balancer may choose among replicas.
      const canTell = isSameServer || [readOnly, otherReadOnly].every((flag) => flag === "0" || flag === "OFF");
      return canTell ? "stalled" : { unknown: "a new connection reached another server" };
    },
    async terminate(other) {
      if (!(await inspect(other)).exists) return false;
      await other(`KILL CONNECTION ${Number(id)}`).catch((error: { readonly errno?: number }) => {
        if (error.errno !== UNKNOWN_THREAD) throw error;
      });
      return true;
    },
  };
}
