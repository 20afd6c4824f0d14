import { setTimeout as pause } from "node:timers/promises";
import { kindOf } from "@mqb/core/plugin";
import type { Claim, SqlQueue } from "@mqb/sql";
import type pg from "pg";
import type { PostgresPool } from "../client/pool.ts";

const MAX_ATTEMPTS = 5;
const PAUSE_MS = 50;

/** Claims rows in an open transaction. */
type Take = (client: pg.PoolClient, max: number, leaseMs: number) => Promise<Claim>;

/** Implements the claim methods of a queue. */
export function claiming(pool: PostgresPool, take: Take): Pick<SqlQueue, "claim" | "takeUncertain"> {
  const uncertain: Claim[] = [];
  return {
    async claim(max, leaseMs, signal) {
      // Commits only after the rows have arrived, so that rows lost in transit are free again immediately.
      return retryOnConflict(async () => {
        let claim: Claim | undefined;
        try {
          return await pool.transaction(async (client) => (claim = await take(client, max, leaseMs)), signal);
        } catch (error) {
          // The server may have committed.
          if (claim && claim.ids.length > 0) uncertain.push(claim);
          throw error;
        }
      });
    },
    takeUncertain: () => uncertain.splice(0),
  };
}

export function arrayOf(ids: readonly string[]): string {
  return `{${ids.join(",")}}`;
}

/** Retries after a deadlock. */
export async function retryOnConflict<T>(work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (tries === MAX_ATTEMPTS || kindOf(error, "connection") !== "retryable") throw error;
    }
    await pause(PAUSE_MS);
  }
}
