import { randomUUID } from "node:crypto";
import type { Clock, StateStore, WriteResult } from "@mqb/sdk";
import { currentProcess, hasExited, type ProcessIdentity } from "@mqb/sdk";
import { errors } from "../errors.ts";

/** The lease duration. A holder on another host is only known to have exited when its lease expires. */
const LEASE_MS = 15_000;
const RENEW_MS = 5_000;

/** The stored lease. */
interface Holder extends ProcessIdentity {
  readonly id: string;
  /** Unix milliseconds. */
  readonly until: number;
}

export interface LeaseSetup {
  readonly store: StateStore;
  /** One store key per entry. */
  readonly keys: readonly string[];
  readonly clock: Clock;
  /** The id used before a reconnect, whose lease can be taken over. */
  readonly id?: string;
}

/**
 * Rejects a second single writer at startup. The lease is advisory: the versions of the states still guard each write.
 */
export class Lease {
  readonly id: string;
  private readonly setup: LeaseSetup;
  private readonly identity: ProcessIdentity;
  private versions: (string | null)[];
  /** When the lease expires. */
  private until = 0;
  private cancel: () => void = () => {};
  private renewing: Promise<void> | undefined;
  private lost: Error | undefined;
  private closed = false;

  private constructor(setup: LeaseSetup, id: string, identity: ProcessIdentity, versions: (string | null)[]) {
    this.setup = setup;
    this.id = id;
    this.identity = identity;
    this.versions = versions;
  }

  /** Rejects with LEASED if another process holds it, or with the store's error. */
  static async acquire(setup: LeaseSetup): Promise<Lease> {
    const { store, keys, clock, id = randomUUID() } = setup;
    const entries = await store.getMany(keys);
    for (const entry of entries) {
      const holder = entry && parse(entry.value);
      if (!holder || holder.id === id || holder.until <= clock.now() || (await hasExited(holder))) continue;
      throw leasedBy(holder);
    }
    const lease = new Lease(
      setup,
      id,
      await currentProcess(),
      entries.map((entry) => entry?.version ?? null),
    );
    await lease.write();
    if (lease.lost) throw lease.lost;
    lease.scheduleRenewal();
    return lease;
  }

  /** Throws if the lease was lost or may have expired, for example while the process was paused. */
  check(): void {
    if (this.lost) throw this.lost;
    if (this.until <= this.setup.clock.now()) throw errors.LEASE_LOST({});
  }

  /**
   * Releases the lease if it is still held. Never rejects, because it expires anyway. The entry is kept, so that its
   * versions never repeat.
   */
  async release(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.cancel();
    await this.renewing;
    await this.put(0).catch(() => {});
  }

  private scheduleRenewal(): void {
    this.cancel = this.setup.clock.timer(RENEW_MS, () => {
      // An unreachable store is retried. State writes report the outage.
      this.renewing = this.write()
        .catch(() => {})
        .finally(() => {
          if (!this.closed && !this.lost) this.scheduleRenewal();
        });
    });
  }

  private async write(): Promise<void> {
    const until = this.setup.clock.now() + LEASE_MS;
    const results = await this.put(until);
    this.versions = results.map((result, i) => {
      if (result.type === "written") return result.version;
      const other = result.current && parse(result.current.value);
      this.lost ??= other ? leasedBy(other) : errors.LEASE_LOST({});
      return this.versions[i]!;
    });
    if (!this.lost) this.until = until;
  }

  private put(until: number): Promise<readonly WriteResult[]> {
    const { store, keys } = this.setup;
    const holder: Holder = { ...this.identity, id: this.id, until };
    const value = Buffer.from(JSON.stringify(holder));
    return store.putMany(keys.map((key, i) => ({ key, value, expectedVersion: this.versions[i]! })));
  }
}

function leasedBy({ pid, host }: ProcessIdentity): Error {
  return errors.LEASED({ holder: `process ${pid} on ${host}` });
}

/** Returns undefined for a value that is not a lease. */
function parse(value: Uint8Array): Holder | undefined {
  try {
    const holder = JSON.parse(Buffer.from(value).toString()) as Partial<Holder> | null;
    const isValid = typeof holder?.id === "string" && typeof holder.pid === "number" && typeof holder.host === "string";
    return isValid && typeof holder.until === "number" ? (holder as Holder) : undefined;
  } catch {
    return undefined;
  }
}
