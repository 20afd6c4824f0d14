import { randomUUID } from "node:crypto";
import { type OpenContext, sessionKey, stateStorage, type StateStore } from "@mqb/sdk";
import { Lease, type LeasedRecord, type LeaseHolder } from "@mqb/sdk/unstable";
import { errors } from "../errors.ts";

/** Reused across reconnects, in case the leases could not be released. */
const LEASE_ID = sessionKey<string>("lease id");

/** The leases of a single writer. They are advisory: the versions of the states still guard each write. */
export interface WriterLease {
  /** Throws if a lease was lost or may have expired, for example while the process was paused. */
  check(): void;
  /** Never rejects, because the leases expire anyway. */
  release(): Promise<void>;
}

/**
 * Takes the lease stored under each key.
 * @throws `LEASED` if another writer holds one of them, or the store's error.
 */
export async function acquireWriterLease(
  store: StateStore,
  keys: readonly string[],
  { route, clock, session }: OpenContext,
): Promise<WriterLease> {
  const id = session.ensure(LEASE_ID, randomUUID);
  const leases: Lease[] = [];
  const release = async (): Promise<void> => void (await Promise.allSettled(leases.map((lease) => lease.release())));
  try {
    for (const key of new Set(keys)) {
      const result = await Lease.tryAcquire(leasedRecord(store, key), { route, clock }, id);
      if (!(result instanceof Lease)) throw errors.LEASED({ holder: `process ${result.pid} on ${result.host}` });
      leases.push(result);
    }
  } catch (error) {
    await release();
    throw error;
  }
  return {
    check() {
      if (!leases.every((lease) => lease.isValid)) throw errors.LEASE_LOST({});
    },
    release,
  };
}

/** A record that holds only the lease. It is not deleted on release, so that its versions never repeat. */
function leasedRecord(store: StateStore, key: string): LeasedRecord {
  const storage = stateStorage(store);
  return {
    key,
    read: () => storage.read(key),
    compareAndSet: (expected, value) => storage.compareAndSet(key, expected, value),
    holderOf: parseHolder,
    withHolder: (_, holder) => JSON.stringify(holder ?? { until: 0 }),
  };
}

/** Returns `undefined` for a value that is not a lease. */
function parseHolder(text: string | undefined): LeaseHolder | undefined {
  try {
    const holder = JSON.parse(text ?? "null") as LeaseHolder | null;
    return typeof holder?.pid === "number" && typeof holder.until === "number" ? holder : undefined;
  } catch {
    return undefined;
  }
}
