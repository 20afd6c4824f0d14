import type { Clock } from "@mqb/core/plugin";
import { integer } from "@mqb/sdk";

const KIB = 1024;
const MIB = 1024 * KIB;
/** Requests up to this size may use the reserve, and displace larger unfinished ones. */
const SMALL_BYTES = MIB;
/** The share of a budget that only small requests may use. */
const RESERVE_SHARE = 1 / 8;
/** A request is stalled if it grows by less than `PROGRESS_BYTES` in `STALL_MS`. */
const PROGRESS_BYTES = 64 * KIB;
const STALL_MS = 1000;
const DEFAULT_BUDGET_BYTES = 96 * MIB;
/** A budget has room for its largest message, its compressed form and the reserve. */
const BUDGET_PER_MESSAGE = 1.5;

/** The approximate memory of a request without its body. */
export const REQUEST_OVERHEAD_BYTES = 8 * KIB;

/** The `max_buffered_bytes` option of a listener. */
export const maxBufferedBytesSchema = integer(MIB).nullish().meta({
  description:
    "The memory limit for all messages that a listening source is receiving, measured after decompression. At the limit, stalled and large requests are rejected first. One message can use at most two thirds of it. Default: 96 MiB, or 1.5 times the maximum message size if that is more.",
  "x-mqb-side": "input",
});

/** The size limits of a listener, in bytes. */
export interface MessageLimits {
  readonly budgetBytes: number;
  /** A message of this size fits into an otherwise empty budget. */
  readonly messageBytes: number;
}

/** Applies the default of `max_buffered_bytes`, or lowers the limit for one message to what a configured one can hold. */
export function messageLimits(maxBufferedBytes: number | null | undefined, maxMessageBytes: number): MessageLimits {
  const budgetBytes =
    maxBufferedBytes ?? Math.max(DEFAULT_BUDGET_BYTES, Math.ceil(maxMessageBytes * BUDGET_PER_MESSAGE));
  return { budgetBytes, messageBytes: Math.min(maxMessageBytes, Math.floor(budgetBytes / BUDGET_PER_MESSAGE)) };
}

/** The owner of a {@link Reservation}. */
export interface Evictable {
  /** Rejects the request and discards its data. The reservation is already released. */
  evict(): void;
}

/**
 * The memory that the requests of one listener share. `used` is the sum of all reservations. A reservation is evictable
 * while it waits for its client, and pinned while it waits for the route. When the budget is full, a request displaces
 * stalled ones, and a small request also larger ones, so that slow clients cannot lock out a valid request.
 */
export class MemoryBudget {
  used = 0;
  /** In order of age. */
  readonly evictable = new Set<Reservation>();
  readonly clock: Pick<Clock, "monotonic">;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.clock = clock;
  }

  /**
   * Creates an empty, evictable reservation.
   * @param limit The size of the budget in bytes. Routes that share a listener each apply their own to the total.
   */
  reserve(limit: number, owner: Evictable): Reservation {
    return new Reservation(this, limit, owner);
  }
}

/** The part of a {@link MemoryBudget} that one request holds. */
export class Reservation {
  bytes = 0;
  private readonly budget: MemoryBudget;
  private readonly limit: number;
  private readonly owner: Evictable;
  private progressAt = 0;
  private sinceProgress = 0;
  private pinned = false;
  private released = false;

  constructor(budget: MemoryBudget, limit: number, owner: Evictable) {
    this.budget = budget;
    this.limit = limit;
    this.owner = owner;
  }

  /** Adds `bytes`, evicting others if necessary. Returns `false` if they do not fit or the reservation is released. */
  grow(bytes: number): boolean {
    if (this.released) return false;
    const size = this.bytes + bytes;
    const ceiling = size <= SMALL_BYTES ? this.limit : this.limit * (1 - RESERVE_SHARE);
    while (bytes > 0 && this.budget.used + bytes > ceiling) {
      const victim = this.findVictim(size);
      if (!victim) return false;
      victim.release();
      victim.owner.evict();
    }
    this.resize(size);
    return true;
  }

  /** Sets the size without checking the limit: for freed memory, or for data that can no longer be rejected. */
  resize(bytes: number): void {
    if (this.released) return;
    const { budget } = this;
    this.sinceProgress += Math.max(0, bytes - this.bytes);
    if (this.bytes === 0 || this.sinceProgress >= PROGRESS_BYTES) this.markProgress();
    budget.used += bytes - this.bytes;
    this.bytes = bytes;
    if (bytes > 0 && !this.pinned) budget.evictable.add(this);
    else budget.evictable.delete(this);
  }

  /** Protects the request from eviction while it waits for the route, or ends that protection. */
  setPinned(pinned: boolean): void {
    if (pinned === this.pinned) return;
    this.pinned = pinned;
    if (!pinned) this.markProgress();
    this.resize(this.bytes);
  }

  /** Frees the reservation permanently. Idempotent. */
  release(): void {
    this.resize(0);
    this.released = true;
  }

  private markProgress(): void {
    this.progressAt = this.budget.clock.monotonic();
    this.sinceProgress = 0;
  }

  private findVictim(size: number): Reservation | undefined {
    const now = this.budget.clock.monotonic();
    let largest: Reservation | undefined;
    for (const other of this.budget.evictable) {
      if (other === this) continue;
      if (now - other.progressAt > STALL_MS) return other;
      if (other.bytes >= size && other.bytes > (largest?.bytes ?? 0)) largest = other;
    }
    return size <= SMALL_BYTES ? largest : undefined;
  }
}
