import { randomBytes } from "node:crypto";
import { onAbort } from "@mqb/sdk";
import {
  type ConnectContext,
  type ConnectionWatch,
  type LockWatch,
  quoteString,
  type RowQuery,
  type ServerSession,
  SessionMonitor,
} from "@mqb/sql/unstable";
import type pg from "pg";
import { type Candidate, destroyConnection, establish, socketOf } from "./connect.ts";
import { lastRows, tagStatementOf } from "./query.ts";
import { isSqlState } from "./redact.ts";
import { type Settings, type SettingsContext, setStatements } from "./settings.ts";

/** Identifies one run of one server. */
const SERVER_START = "round(extract(epoch FROM pg_postmaster_start_time())::numeric, 3)::text";
const IDENTITY = `SELECT pg_backend_pid(), extract(epoch FROM now())::numeric, ${SERVER_START}, pg_is_in_recovery(),
  current_setting('transaction_timeout', true) IS NOT NULL`;
const WAITS_FOR_CLIENT = "('ClientRead', 'ClientWrite', 'WalSenderWriteData')";
/** A role that the URL or the user's settings assume cannot see the sessions of the user. */
const AS_LOGIN = "SET LOCAL ROLE NONE";

/** Describes the session `a` with the process id `other`. Its start is visible to its own role and to `pg_read_all_stats`. */
const DESCRIPTION = `CASE other WHEN 0 THEN 'a prepared transaction (see pg_prepared_xacts)' ELSE format('pid %s (%s)', other, concat_ws(', ',
  'user ' || to_json(a.usename), 'application ' || to_json(nullif(a.application_name, '')),
  'in a transaction since ' || to_char(a.xact_start AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'))) END`;

interface SessionSetup {
  readonly settings: Settings;
  readonly isWriter?: boolean;
  /** No pooler shares such a session. */
  readonly isReplication?: boolean;
}

/** What `startSession` has set up for a client. */
interface StartedSession extends SettingsContext {
  readonly watch: ConnectionWatch;
  readonly settings: Settings;
}

const sessions = new WeakMap<pg.ClientBase, StartedSession>();

function sessionOf(client: pg.ClientBase): StartedSession {
  const session = sessions.get(client);
  if (!session) throw new Error("the session of this PostgreSQL connection has not started");
  return session;
}

export interface MonitorSetup extends Pick<ConnectContext, "log" | "local" | "clock"> {
  readonly target: string;
  readonly timeoutMs: number;
}

/** The watch of a client whose session has started. */
export function watchOf(client: pg.ClientBase): ConnectionWatch | undefined {
  return sessions.get(client)?.watch;
}

export function locksOf(client: pg.ClientBase): LockWatch {
  return sessionOf(client).watch.locks;
}

/**
 * Returns the statements that must follow BEGIN. A pooler may run each transaction on another server connection, so
 * there each one carries the settings of the session.
 * @param extra Settings for this transaction only.
 */
export function transactionSetup(client: pg.ClientBase, extra?: Settings): string[] {
  const started = sessionOf(client);
  const tag = tagStatementOf(client);
  if (tag !== undefined) return [setStatements("LOCAL", { ...started.settings, ...extra }, started), tag];
  return extra ? [setStatements("LOCAL", extra, started)] : [];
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

/** Identifies the session of a new connection, starts watching it, and applies its settings. */
export async function startSession(
  client: pg.Client,
  { config, overrides }: Candidate,
  monitor: SessionMonitor,
  { settings, isWriter = false, isReplication = false }: SessionSetup,
): Promise<void> {
  const query = queryOn(client);
  const [pid, now, serverStart, isStandby, knowsTimeout] = (await query(IDENTITY).catch((error: unknown) => {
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
    isWriter,
  });
  const started: StartedSession = { watch, settings, overrides, hasTransactionTimeout: knowsTimeout === "t" };
  sessions.set(client, started);
  Object.assign(client, { tagStatement: tag && `SET LOCAL application_name = ${tag}` });
  if (!isShared) await client.query(setStatements("SESSION", settings, started));
}

function serverSession(isOwn: string, isAuthoritative: string): ServerSession {
  const own = `FROM pg_stat_activity WHERE usename = session_user AND ${isOwn}`;
  const describeOldest = async (query: RowQuery, pids: string): Promise<string | undefined> => {
    const sessions = `(${pids}) AS others(other) LEFT JOIN pg_stat_activity a ON a.pid = other`;
    const row = await query(`${AS_LOGIN}; SELECT ${DESCRIPTION} FROM ${sessions} ORDER BY a.xact_start, other LIMIT 1`);
    return row && String(row[0]);
  };
  const paused = `SELECT pid ${own} AND wait_event IN ${WAITS_FOR_CLIENT}`;
  return {
    blocker: (query) =>
      describeOldest(query, `SELECT unnest(pg_blocking_pids(pid)) ${own} AND wait_event_type = 'Lock'`),
    waiter: (query) =>
      describeOldest(query, `SELECT pid FROM pg_locks WHERE NOT granted AND pg_blocking_pids(pid) && ARRAY(${paused})`),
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
