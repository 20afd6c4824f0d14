import { randomBytes } from "node:crypto";
import type { RowQuery, ServerSession } from "@mqb/sql";

const UNKNOWN_THREAD = 1094;
const SERVER = "CONCAT(@@hostname, ':', @@port, ':', @@server_id)";
/** The states of a thread that waits for its client, in MySQL and in MariaDB. */
const WAITS_FOR_CLIENT = "('Sending to client', 'Receiving from client', 'Writing to net', 'Reading from net')";
const IS_EXECUTING = `COMMAND NOT IN ('Sleep', 'Binlog Dump') AND COALESCE(STATE, '') NOT IN ${WAITS_FOR_CLIENT}`;

/** Whether the server itself reported the error. */
export function isServerError(error: unknown): boolean {
  return typeof (error as { readonly sqlState?: unknown }).sqlState === "string";
}

/** Marks the session of a new connection with a named lock. Its id alone would match another one after a restart. */
export async function identifySession(query: RowQuery): Promise<ServerSession> {
  const name = `'mqb_session_${randomBytes(12).toString("hex")}'`;
  const identity = await query(`SELECT GET_LOCK(${name}, 0), ${SERVER}, @@read_only`).catch((error: unknown) => {
    if (!isServerError(error)) throw error;
  });
  const [isLocked, server, readOnly] = identity ?? [];
  if (isLocked !== "1")
    return { state: async () => ({ unknown: "the server does not support GET_LOCK" }), terminate: async () => false };
  const idOn = async (other: RowQuery): Promise<number> => Number((await other(`SELECT IS_USED_LOCK(${name})`))![0]);
  return {
    async state(other) {
      const thread = `SELECT ${IS_EXECUTING} FROM information_schema.PROCESSLIST WHERE ID = ${await idOn(other)}`;
      const [executes, otherServer, otherReadOnly] = (await other(`SELECT (${thread}), ${SERVER}, @@read_only`))!;
      if (executes === "1") return "executing";
      // Another primary has replaced the session's server, but a load balancer may choose among replicas.
      const canTell =
        otherServer === server || [readOnly, otherReadOnly].every((flag) => flag === "0" || flag === "OFF");
      return canTell ? "stalled" : { unknown: "a new connection reached another server" };
    },
    async terminate(other) {
      const id = await idOn(other);
      if (id === 0) return false;
      await other(`KILL CONNECTION ${id}`).catch((error: { readonly errno?: number }) => {
        if (error.errno !== UNKNOWN_THREAD) throw error;
      });
      return true;
    },
  };
}
