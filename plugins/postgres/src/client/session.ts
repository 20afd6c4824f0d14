import { randomBytes } from "node:crypto";
import { onAbort } from "@mqb/sdk";
import {
  type ConnectContext,
  type ConnectionWatch,
  quoteString,
  type RowQuery,
  type ServerSession,
  SessionMonitor,
} from "@mqb/sql";
import type pg from "pg";
import { type Candidate, destroyConnection, establish, socketOf } from "./connect.ts";
import { lastRows } from "./query.ts";
import { isSqlState } from "./redact.ts";

/** Identifies one run of one server. */
const SERVER_START = "round(extract(epoch FROM pg_postmaster_start_time())::numeric, 3)::text";
const IDENTITY = `SELECT pg_backend_pid(), extract(epoch FROM now())::numeric, ${SERVER_START}, pg_is_in_recovery()`;
const WAITS_FOR_CLIENT = "('ClientRead', 'ClientWrite', 'WalSenderWriteData')";
/** A role that the URL or the user's settings assume cannot see the sessions of the user. */
const AS_LOGIN = "SET LOCAL ROLE NONE";

export interface MonitorSetup extends Pick<ConnectContext, "log" | "local" | "clock"> {
  readonly target: string;
  readonly timeoutMs: number;
}

/** The watch of a client whose session has started. */
export function watchOf(client: pg.ClientBase): ConnectionWatch | undefined {
  return (client as { readonly watch?: ConnectionWatch }).watch;
}

/** Creates the monitor for the connections to one host. */
export function monitorOf(Client: typeof pg.Client, candidate: Candidate, setup: MonitorSetup): SessionMonitor {
  const { host, port, database, user } = candidate.config;
  const connect = async (signal: AbortSignal) => {
    const client = new Client(candidate.config);
    onAbort(signal, () => destroyConnection(client));
    await establish(client, { ...candidate, role: "any", timeoutMs: 0 }, () => client.connect());
    return { query: queryOn(client), close: () => client.end() };
  };
  const login = JSON.stringify(["postgres", host, port, database, user]);
  return new SessionMonitor({ target: setup.target, connect, isServerError }, login, setup.timeoutMs, setup);
}

/**
 * Identifies the session of a new connection and starts watching it.
 * @param isReplication No pooler shares such a session.
 */
export async function startSession(
  client: pg.Client,
  { config }: Candidate,
  monitor: SessionMonitor,
  isReplication = false,
): Promise<void> {
  const query = queryOn(client);
  const [pid, now, serverStart, isStandby] = (await query(IDENTITY).catch((error: unknown) => {
    if (!isServerError(error)) throw error;
    return query("SELECT pg_backend_pid()");
  }))!.map(String);
  const internals = client as unknown as { readonly processID?: number; readonly readyForQuery?: boolean };
  // A pooler handles cancel requests itself, so it announces a process id of its own.
  const isShared = Number(pid) !== internals.processID && !isReplication;
  const tag = isShared ? tagOf(config.application_name!) : undefined;
  const isSameServer = `${SERVER_START} = ${quoteString(serverStart ?? "")}`;
  // A process that reuses the id started later.
  const isOwn =
    tag === undefined
      ? `pid = ${Number(pid)} AND ${isSameServer} AND extract(epoch FROM backend_start) <= ${Number(now ?? 0)}`
      : `application_name = ${tag} AND backend_type = 'client backend'`;
  // Another primary has replaced the session's server, but a load balancer may choose among standbys.
  const isAuthoritative = isStandby === "t" ? isSameServer : `${isSameServer} OR NOT pg_is_in_recovery()`;
  await monitor.terminateAbandoned(query);
  const watch = monitor.watch({
    socket: socketOf(client),
    session: serverSession(isOwn, isAuthoritative),
    isWaiting: () => internals.readyForQuery === false,
  });
  Object.assign(client, { watch, tagStatement: tag && `SET LOCAL application_name = ${tag}` });
}

function serverSession(isOwn: string, isAuthoritative: string): ServerSession {
  const own = `FROM pg_stat_activity WHERE usename = session_user AND ${isOwn}`;
  return {
    async state(query) {
      const isExecuting = `SELECT bool_or(coalesce(wait_event, '') NOT IN ${WAITS_FOR_CLIENT}) ${own}`;
      const [executes, canTell] = (await query(`${AS_LOGIN}; SELECT (${isExecuting}), ${isAuthoritative}`))!;
      if (executes === "t") return "executing";
      return executes === "f" || canTell === "t" ? "stalled" : { unknown: "a new connection reached another server" };
    },
    terminate: async (query) => (await query(`${AS_LOGIN}; SELECT pg_terminate_backend(pid) ${own}`)) !== undefined,
  };
}

/** The server truncates an application name to 63 bytes, and replaces other characters than ASCII. */
function tagOf(applicationName: string): string {
  return quoteString(`${applicationName.replace(/[^ -~]|\\/g, "?").slice(0, 46)} ${randomBytes(8).toString("hex")}`);
}

function queryOn(client: pg.Client): RowQuery {
  return async (sql) => (await lastRows(client, sql))[0];
}

function isServerError(error: unknown): boolean {
  return isSqlState((error as { readonly code?: unknown }).code);
}
