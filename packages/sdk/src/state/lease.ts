import { randomUUID } from "node:crypto";
import { sleep } from "@mqb/core/plugin";
import type { LeaseContext } from "./checkpoint-types.ts";
import { Mutex } from "../async.ts";
import { checkpointErrors } from "../errors.ts";
import { currentProcess, hasExited, type ProcessIdentity } from "./process-identity.ts";

/** A standby takes over after the record has not changed for this long. The values are those of Kubernetes. */
const LEASE_MS = 15_000;
const RENEW_MS = 5000;
const POLL_MS = 1000;

/** A lease as it is stored. */
export interface LeaseHolder extends ProcessIdentity {
  readonly host: string;
  readonly route: string;
  /** Unique to one acquisition. */
  readonly id: string;
  /** Makes each write different from the previous one. */
  readonly revision: number;
  /** When the lease expires on the clock of its holder, in Unix milliseconds. */
  readonly until: number;
}

/** One stored string that holds a lease, and usually the position that it protects. */
export interface LeasedRecord {
  readonly key: string;
  read(): Promise<string | undefined>;
  /** See `CheckpointStorage.compareAndSet`. */
  compareAndSet(expected: string | undefined, value: string | undefined): Promise<boolean>;
  holderOf(text: string | undefined): LeaseHolder | undefined;
  /** Returns `text` with another holder, or with none. */
  withHolder(text: string | undefined, holder: LeaseHolder | undefined): string | undefined;
}

type HolderContext = Pick<LeaseContext, "route" | "clock"> & Partial<Pick<LeaseContext, "onLost" | "onRenewal">>;

/**
 * The exclusive right to write a record. The lease is part of that record and every write is a compare-and-set, so a
 * former holder cannot change it after a takeover, however long it was paused.
 *
 * A lease is `held` until a write finds another holder (`lost`) or `release` is called (`released`); both are final. Writes
 * run one at a time, each against the text of the previous one. While the lease is held, a renewal is scheduled.
 */
export class Lease {
  private readonly record: LeasedRecord;
  private readonly context: HolderContext;
  /** As last written, except that `revision` also counts failed writes. */
  private holder: LeaseHolder;
  /** The record as last written by this process. */
  private text: string | undefined;
  /** The record before the lease, restored on release if no position was written. It may be in an older format. */
  private original: string | undefined;
  private readonly writes = new Mutex();
  private cancelRenewal: (() => void) | undefined;
  private state: "held" | "lost" | "released" = "held";

  private constructor(record: LeasedRecord, context: HolderContext, holder: LeaseHolder, text: string | undefined) {
    this.record = record;
    this.context = context;
    this.holder = holder;
    this.text = text;
    this.scheduleRenewal();
  }

  /**
   * Waits as a standby until the lease is free, has expired or belongs to a process that has exited. Expiry is measured
   * on the standby's monotonic clock, so hosts need not agree on the time.
   * @throws `MQB_CHECKPOINT_IN_USE` in a drain if the holder is alive, or the reason of `context.signal`.
   */
  static async acquire(record: LeasedRecord, context: LeaseContext): Promise<Lease> {
    const { clock, signal } = context;
    const id = randomUUID();
    let seen: { readonly text: string | undefined; readonly at: number } | undefined;
    let endStandby: (() => void) | undefined;
    try {
      for (;;) {
        signal.throwIfAborted();
        const text = await record.read();
        const holder = record.holderOf(text);
        const wasRenewed = seen !== undefined && seen.text !== text;
        if (seen === undefined || wasRenewed) seen = { text, at: clock.monotonic() };
        const hasExpired = clock.monotonic() - seen.at >= LEASE_MS;
        if (!holder || hasExpired || isSameRoute(holder, context) || hasExited(holder)) {
          const lease = await Lease.take(record, context, id, text);
          if (lease) return lease;
        } else {
          const inUse = checkpointErrors.IN_USE({ ...holder, id: record.key });
          if (context.drain && wasRenewed) throw inUse;
          endStandby ??= context.acks.standby(inUse.message);
        }
        await sleep(clock, POLL_MS, signal);
      }
    } finally {
      endStandby?.();
    }
  }

  /**
   * Acquires the lease without waiting. It judges expiry by the holder's `until`, so it suits only a lease that is advisory.
   * @param id Identifies the caller, which takes over a lease with the same id at once.
   * @returns The lease, or its current holder.
   */
  static async tryAcquire(record: LeasedRecord, context: HolderContext, id: string): Promise<Lease | LeaseHolder> {
    for (;;) {
      const text = await record.read();
      const holder = record.holderOf(text);
      if (holder && holder.id !== id && holder.until > context.clock.now() && !hasExited(holder)) return holder;
      const lease = await Lease.take(record, context, id, text);
      if (lease) return lease;
    }
  }

  /** Returns `undefined` if the record is no longer `text`. */
  private static async take(record: LeasedRecord, context: HolderContext, id: string, text: string | undefined) {
    const { route, clock } = context;
    const holder: LeaseHolder = { ...currentProcess(), route, id, revision: 0, until: clock.now() + LEASE_MS };
    const leased = record.withHolder(text, holder);
    if (!(await record.compareAndSet(text, leased))) return undefined;
    const lease = new Lease(record, context, holder, leased);
    if (!record.holderOf(text)) lease.original = text;
    return lease;
  }

  /** Whether the lease is held and was renewed recently enough that no other process can have taken it. */
  get isValid(): boolean {
    return this.state === "held" && this.context.clock.now() < this.holder.until;
  }

  /**
   * Replaces the position, which also renews the lease.
   * @throws `MQB_CHECKPOINT_LEASE_LOST` if another process has changed the record.
   */
  write(text: string): Promise<void> {
    this.original = undefined;
    return this.update(() => text, true);
  }

  /** @throws `MQB_CHECKPOINT_LEASE_LOST` if another process has changed the record. */
  renew(): Promise<void> {
    return this.update(() => this.text, true);
  }

  /** Removes the lease, so that a standby takes over at once. */
  async release(): Promise<void> {
    if (this.state !== "held") return;
    this.state = "released";
    this.cancelRenewal?.();
    await this.update(() => this.text, false);
  }

  private update(position: () => string | undefined, keepLease: boolean): Promise<void> {
    return this.writes.run(async () => {
      const { record } = this;
      this.holder = { ...this.holder, revision: this.holder.revision + 1 };
      while (this.state === "held" || !keepLease) {
        const renewed = { ...this.holder, until: this.context.clock.now() + LEASE_MS };
        const next = keepLease
          ? record.withHolder(position(), renewed)
          : (this.original ?? record.withHolder(position(), undefined));
        if (await record.compareAndSet(this.text, next)) {
          this.text = next;
          this.holder = renewed;
          this.context.onRenewal?.(undefined);
          if (this.state === "held") this.scheduleRenewal();
          return;
        }
        // An earlier write may have been applied although it reported an error.
        const current = await record.read();
        if (current === this.text || record.holderOf(current)?.id !== this.holder.id) break;
        this.text = current;
      }
      const error = checkpointErrors.LEASE_LOST({ id: record.key });
      if (this.state === "held") {
        this.state = "lost";
        this.context.onLost?.(error);
      }
      throw error;
    });
  }

  private scheduleRenewal(): void {
    this.cancelRenewal?.();
    this.cancelRenewal = this.context.clock.timer(RENEW_MS, () => {
      // While the store is unreachable the route continues. A takeover then causes duplicates, but no loss.
      this.renew().catch((error: unknown) => {
        if (this.state !== "held") return;
        this.context.onRenewal?.(error);
        this.scheduleRenewal();
      });
    });
  }
}

/** True after a reconnect that could not release the lease. */
function isSameRoute(holder: LeaseHolder, { route }: HolderContext): boolean {
  const own = { ...currentProcess(), route };
  return (["host", "pidNamespace", "pid", "started", "route"] as const).every((field) => holder[field] === own[field]);
}
