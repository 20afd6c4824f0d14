import type { HandlerOptions, KeyReader } from "./handler.ts";

/** The `retry` of a route. A list is short for `{ after }`. */
export interface RetryConfig {
  /** The delay before each further attempt after a transient failure, such as `["1s", "1m", "1h"]`. */
  readonly after: readonly string[];
  /**
   * Where a message waits for a delay above 10 seconds: the URL of a SQLite, PostgreSQL or MySQL database, which requires
   * `@mqb/retry`, or `none` for memory.
   */
  readonly store?: string | null | undefined;
  /** Later messages with the same key wait behind a failed one, and all others pass it. Default: the handler's, else the source's. */
  readonly key?: HandlerOptions["key"] | null;
}

/** A validated `retry`. */
export interface RetryPlan {
  /** The delays as they were written. */
  readonly after: readonly string[];
  readonly delaysMs: readonly number[];
  /** The route has no `max_attempts` of its own. */
  readonly hasDefaultAttempts: boolean;
  /** As configured. */
  readonly key: HandlerOptions["key"];
  /** Reads the key whose order the route keeps for `retry`. Absent if `retry` leaves the order as it is. */
  readonly keyOf: KeyReader | undefined;
  /** The URL of the store for long waits. Absent if all messages wait in memory. */
  readonly store: string | undefined;
}

/** A message waits in memory for delays up to this one, even if the route has a store. */
export const MAX_MEMORY_DELAY_MS = 10_000;
/** This file in a route's folder exists while its store has messages, and names that store. */
export const WAITING_FILE = "waiting.json";

/** Messages that wait for another attempt, or behind one that does. */
export interface Waiting {
  readonly messages: number;
  /** When the oldest began to wait, in Unix milliseconds. Absent if none waits. */
  readonly since?: number | undefined;
}
