import { setTimeout as pause } from "node:timers/promises";
import { kindOf } from "@mqb/core/plugin";
import type { Claim, SqlQueue } from "@mqb/sql";
import type pg from "pg";
import type { PostgresPool } from "../client/pool.ts";

const TRIES = 5;
const PAUSE_MS = 50;

/** Begins a transaction and claims rows in it. */
type Take = (client: pg.PoolClient, max: number, leaseMs: number) => Promise<Claim>;

/** The part of a queue that claims. */
export function claiming(pool: PostgresPool, take: Take): Pick<SqlQueue, "claim" | "takeUnsure"> {
  const unsure: Claim[] = [];
  return {
    async claim(max, leaseMs, signal) {
      // Committed when the rows are here: those that were lost on the way are free again at once.
      return patiently(() =>
        pool.use(async (client) => {
          let claim: Claim | undefined;
          try {
            claim = await take(client, max, leaseMs);
            await client.query("COMMIT");
            return claim;
          } catch (error) {
            // Nobody knows whether the server has taken the COMMIT.
            if (claim && claim.ids.length > 0) unsure.push(claim);
            await client.query("ROLLBACK").catch(() => {});
            throw error;
          }
        }, signal),
      );
    },
    takeUnsure: () => unsure.splice(0),
  };
}

export function arrayOf(ids: readonly string[]): string {
  return `{${ids.join(",")}}`;
}

/** A deadlock ends by itself. */
export async function patiently<T>(work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (tries === TRIES || kindOf(error, "connection") !== "retryable") throw error;
    }
    await pause(PAUSE_MS);
  }
}
