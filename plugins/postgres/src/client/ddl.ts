import { DDL_LOCK_TIMEOUT_SECS } from "@mqb/sql/unstable";
import type { Connections } from "./pool.ts";
import { locksOf } from "./session.ts";

const LOCK_NOT_AVAILABLE = "55P03";
const BEFORE = `SAVEPOINT mqb_ddl; SET LOCAL lock_timeout = '${DDL_LOCK_TIMEOUT_SECS}s'`;
const AFTER = "SET LOCAL lock_timeout = DEFAULT; RELEASE mqb_ddl";

/** Whether new queries of a table wait while this statement waits for its lock. */
export function locksTable(sql: string): boolean {
  return /^\s*(?:(?:ALTER|DROP)\s+TABLE|LOCK|TRUNCATE)\s/i.test(sql);
}

/** Runs a statement that needs an exclusive lock. See `LockWatch.untilLocked`. */
export async function alter(pool: Connections, sql: string, signal?: AbortSignal): Promise<void> {
  await pool.transaction(
    (client) =>
      locksOf(client).untilLocked(async () => {
        try {
          // The statement may end with a comment.
          return await client.query(`${BEFORE}; ${sql}\n; ${AFTER}`);
        } catch (error) {
          if ((error as { readonly code?: unknown }).code !== LOCK_NOT_AVAILABLE) throw error;
          await client.query("ROLLBACK TO mqb_ddl; RELEASE mqb_ddl");
          return undefined;
        }
      }),
    signal,
  );
}
