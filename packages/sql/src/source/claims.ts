import { setTimeout as sleep } from "node:timers/promises";
import { kindOf } from "@mqb/core/plugin";
import type { Claim, SqlQueue } from "../contract.ts";

const MAX_ATTEMPTS = 5;
const RETRY_DELAY_MS = 50;

interface Transactional<Connection> {
  transaction<T>(work: (connection: Connection) => Promise<T>, signal?: AbortSignal): Promise<T>;
}

/**
 * Implements the claim methods of a queue on a database server.
 * @param lease Leases rows in an open transaction.
 */
export function claimMethods<Connection>(
  pool: Transactional<Connection>,
  lease: (connection: Connection, max: number, leaseMs: number) => Promise<Claim>,
): Pick<SqlQueue, "claim" | "takeUncertain"> {
  const uncertain: Claim[] = [];
  return {
    async claim(max, leaseMs, signal) {
      // Commits only after the rows have arrived, so that rows lost in transit are free again immediately.
      return retryOnDeadlock(async () => {
        let claim: Claim | undefined;
        try {
          return await pool.transaction(async (connection) => (claim = await lease(connection, max, leaseMs)), signal);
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

/** Retries after a deadlock or another `retryable` error. */
export async function retryOnDeadlock<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || kindOf(error, "connection") !== "retryable") throw error;
    }
    await sleep(RETRY_DELAY_MS);
  }
}
