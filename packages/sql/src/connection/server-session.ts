/** What a driver provides, so that mqb can inspect its own sessions on the server. */
import type { Socket } from "node:net";
import type { RequestState } from "@mqb/net/unstable";

/** Runs a statement on a connection, and returns the first row as text. */
export type RowQuery = (sql: string) => Promise<readonly unknown[] | undefined>;

/** The server's side of a connection. Its methods run on another connection of the same user. */
export interface ServerSession {
  state(query: RowQuery): Promise<RequestState>;
  /** Ends this session, and never another one that has its id. Returns whether it still existed. */
  terminate(query: RowQuery): Promise<boolean>;
  /** Describes the session for whose lock this one waits. The result contains no statement, which could have row values. */
  blocker?(query: RowQuery): Promise<string | undefined>;
  /** Describes a session that waits for a lock of this one, unless this one is executing. */
  waiter?(query: RowQuery, held: HeldLocks): Promise<string | undefined>;
}

/** The dialect-specific access to one server. */
export interface SessionDriver {
  readonly target: string;
  /** Opens a connection outside the pool, which is destroyed when `signal` aborts. */
  connect(signal: AbortSignal): Promise<{ readonly query: RowQuery; close(): Promise<void> }>;
  /** Whether the server itself reported the error. */
  isServerError(error: unknown): boolean;
}

export interface WatchedConnection {
  readonly socket: Socket;
  readonly session: ServerSession;
  /** Whether a request awaits its response. */
  readonly isWaiting: () => boolean;
  /** Report the lock waits of every statement. */
  readonly isWriter?: boolean;
}

/** The locks of a reader, for a server that does not list who waits for them. */
export interface HeldLocks {
  /** The quoted tables or subqueries that it has read so far. */
  readonly tables: () => Iterable<string>;
  /** The locks outlast the statement. */
  readonly inTransaction: boolean;
}
