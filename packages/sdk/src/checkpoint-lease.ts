import { randomUUID } from "node:crypto";
import { type LeaseContext, sleep } from "@mqb/core/plugin";
import { checkpointErrors } from "./errors.ts";
import { currentProcess, hasExited, type ProcessIdentity } from "./process-identity.ts";

/** A standby takes over after the record has not changed for this long. The values are those of Kubernetes. */
const LEASE_MS = 15_000;
const RENEW_MS = 5000;
const POLL_MS = 1000;

/** The `lease` member of a checkpoint record. */
export interface LeaseHolder extends ProcessIdentity {
  readonly route: string;
  /** Unique to one acquisition. */
  readonly id: string;
  /** Makes each write different from the previous one. */
  readonly revision: number;
}

/** One stored string that holds both a position and its lease. */
export interface LeasedRecord {
  readonly key: string;
  read(): Promise<string | undefined>;
  /** See `CheckpointStorage.compareAndSet`. */
  compareAndSet(expected: string | undefined, value: string | undefined): Promise<boolean>;
  holderOf(text: string | undefined): LeaseHolder | undefined;
  /** Returns `text` with another holder, or with none. */
  withHolder(text: string | undefined, holder: LeaseHolder | undefined): string | undefined;
}

/**
 * The exclusive right to write a checkpoint. The lease is part of the checkpoint's record and every write is a
 * compare-and-set, so a former holder cannot move the position after a takeover, however long it was paused. Expiry is
 * measured on the standby's monotonic clock, so hosts need not agree on the time.
 */
export class CheckpointLease {
  private readonly record: LeasedRecord;
  private readonly context: LeaseContext;
  private holder: LeaseHolder;
  /** The record as last written by this process. */
  private text: string | undefined;
  /** The record before the lease, restored on release if no position was written. It may be in an older format. */
  private original: string | undefined;
  private writing: Promise<unknown> = Promise.resolve();
  private cancelRenewal: (() => void) | undefined;
  private state: "held" | "lost" | "released" = "held";

  private constructor(record: LeasedRecord, context: LeaseContext, holder: LeaseHolder, text: string | undefined) {
    this.record = record;
    this.context = context;
    this.holder = holder;
    this.text = text;
    this.scheduleRenewal();
  }

  /**
   * Waits as a standby until the lease is free, has expired or belongs to a process that has exited.
   * @throws `MQB_CHECKPOINT_IN_USE` in a drain if the holder is alive, or the reason of `context.signal`.
   */
  static async acquire(record: LeasedRecord, context: LeaseContext): Promise<CheckpointLease> {
    const { clock, route, signal } = context;
    const own: LeaseHolder = { ...(await currentProcess()), route, id: randomUUID(), revision: 0 };
    let seen: { readonly text: string | undefined; readonly at: number } | undefined;
    let endStandby: (() => void) | undefined;
    try {
      for (;;) {
        signal.throwIfAborted();
        const text = await record.read();
        const holder = record.holderOf(text);
        const wasRenewed = seen !== undefined && seen.text !== text;
        if (seen === undefined || wasRenewed) seen = { text, at: clock.monotonic() };
        if (
          !holder ||
          isSameRoute(holder, own) ||
          clock.monotonic() - seen.at >= LEASE_MS ||
          (await hasExited(holder))
        ) {
          const leased = record.withHolder(text, own);
          if (await record.compareAndSet(text, leased)) {
            const lease = new CheckpointLease(record, context, own, leased);
            if (!holder) lease.original = text;
            return lease;
          }
        } else {
          const inUse = checkpointErrors.IN_USE({ ...holder, id: record.key });
          if (context.draining && wasRenewed) throw inUse;
          endStandby ??= context.standby(inUse.message);
        }
        await sleep(clock, POLL_MS, signal);
      }
    } finally {
      endStandby?.();
    }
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
    const done = this.writing.then(async () => {
      const { record } = this;
      this.holder = { ...this.holder, revision: this.holder.revision + 1 };
      while (this.state === "held" || !keepLease) {
        const next = keepLease
          ? record.withHolder(position(), this.holder)
          : (this.original ?? record.withHolder(position(), undefined));
        if (await record.compareAndSet(this.text, next)) {
          this.text = next;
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
        this.context.onLost(error);
      }
      throw error;
    });
    this.writing = done.catch(() => {});
    return done;
  }

  private scheduleRenewal(): void {
    this.cancelRenewal?.();
    this.cancelRenewal = this.context.clock.timer(RENEW_MS, () => {
      // While the store is unreachable the route continues. A takeover then causes duplicates, but no loss.
      this.renew().catch(() => this.state === "held" && this.scheduleRenewal());
    });
  }
}

/** True after a reconnect that could not release the lease. */
function isSameRoute(a: LeaseHolder, b: LeaseHolder): boolean {
  return (["host", "pidNamespace", "pid", "started", "route"] as const).every((field) => a[field] === b[field]);
}
