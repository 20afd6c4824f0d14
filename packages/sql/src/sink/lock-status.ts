import { type OpenContext, type Publisher, wrapPublisher } from "@mqb/sdk";
import type { SqlDatabase } from "../contract/database.ts";

/** Below the time after which a lock wait is noticed. */
const STALLED_MS = 1000;

/**
 * Makes a sink unhealthy while it waits for a lock. Routes share pools, so a wait counts only if this sink is stalled.
 * Mirrors and loads also write between their batches, so for them every wait counts.
 */
export function reportingLockWaits(inner: Publisher, database: SqlDatabase, context: OpenContext): Publisher {
  const { clock, routeInput, acks } = context;
  if (!database.lockWait) return inner;

  let pending = 0;
  let progressAt = 0;
  return wrapPublisher(inner, {
    async send(batch, signal) {
      if (pending++ === 0) progressAt = clock.monotonic();
      try {
        return await inner.send(batch, signal);
      } finally {
        pending--;
        progressAt = clock.monotonic();
      }
    },
    status() {
      const status = inner.status?.() ?? { healthy: true, target: database.target };
      const isStalled = pending > 0 && clock.monotonic() - progressAt >= STALLED_MS;
      const error = isStalled || routeInput?.mirrors || acks.load ? database.lockWait?.() : undefined;
      return error === undefined ? status : { ...status, healthy: false, error };
    },
  });
}
