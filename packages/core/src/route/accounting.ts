import type { DropOptions, Drops } from "./drops.ts";

const SETTLEMENTS = [
  "delivered",
  "replied",
  "filtered",
  "deduplicated",
  "deadLettered",
  "rejected",
  "dropped",
  "nacked",
] as const;

/** The final state of a received message. */
export type Settlement = (typeof SETTLEMENTS)[number];

type Counts = Record<Settlement | "received" | "inFlight", number>;

export type AccountingSnapshot = Readonly<Counts>;

/** Batch counters taken at the transport, below the input middlewares. Written by the runtime. */
export interface SourceActivity {
  /** Non-empty batches received. */
  reads: number;
  /** Non-empty batches committed without a nack. */
  acks: number;
  /** Commits that invalidate an earlier end of input: nacks, and acks that may reopen a prefetch window. */
  rereads: number;
}

/**
 * A route's message counters. `received` always equals `inFlight` plus the sum of all settlements. `inFlight` is
 * counted rather than derived, so that a lost message is detectable.
 */
export class Accounting {
  private readonly counts = Object.fromEntries(
    ["received", ...SETTLEMENTS, "inFlight"].map((name) => [name, 0]),
  ) as Counts;
  private readonly parent: Accounting | undefined;
  /** Records failure causes. `undefined` for an endpoint opened outside a route. */
  readonly drops: Drops | undefined;
  private closed = false;
  private closing = false;
  readonly source: SourceActivity;

  /** Counts are also added to `parent`. */
  constructor(parent?: Accounting, drops = parent?.drops, source: SourceActivity = { reads: 0, acks: 0, rereads: 0 }) {
    this.parent = parent;
    this.drops = drops;
    this.source = source;
  }

  /** Counts messages read from the source or created by splitting a message. */
  receive(count: number): void {
    if (this.closed) return;
    this.counts.received += count;
    this.counts.inFlight += count;
    this.parent?.receive(count);
  }

  /** Settles messages in flight. The component that decides a message's result calls it exactly once. */
  settle(settlement: Settlement, count: number): void {
    if (this.closed) return;
    this.counts[settlement] += count;
    this.counts.inFlight -= count;
    this.parent?.settle(settlement, count);
  }

  /**
   * Counts invalid messages that an input middleware removes and acks. Unlike `filtered`, this is a failure: it appears in
   * the route's status and makes a drain exit non-zero unless it is `tolerated`.
   * @param id The id of the first rejected message.
   */
  reject(count: number, id: string, error: unknown, options?: DropOptions): void {
    if (!this.closed && count > 0) this.drops?.add(id, error, count, options);
    this.settle("rejected", count);
  }

  /** Called by the route when it starts to stop or reconnect. */
  beginClosing(): void {
    this.closing = true;
  }

  /** Logs and counts permanently failed messages. `id` identifies the first one. */
  drop(count: number, id: string, error: unknown): void {
    if (!this.closed) this.drops?.add(id, error, count);
    this.settle("dropped", count);
  }

  /**
   * The route is stopping or reconnecting. Nacks may be for unattempted messages and must not count toward a delivery
   * limit.
   */
  get isClosing(): boolean {
    return this.closing || this.parent?.isClosing === true;
  }

  /**
   * Settles the messages in flight as nacked, or as dropped if the source cannot redeliver. Later updates are ignored.
   */
  close(redelivers: boolean): void {
    this.settle(redelivers ? "nacked" : "dropped", this.counts.inFlight);
    this.closed = true;
  }

  get(name: keyof Counts): number {
    return this.counts[name];
  }

  snapshot(): AccountingSnapshot {
    return { ...this.counts };
  }

  /** 0 when every received message is accounted for. */
  imbalance(): number {
    return this.counts.received - this.counts.inFlight - SETTLEMENTS.reduce((sum, name) => sum + this.counts[name], 0);
  }
}

/**
 * Accounting for a nested source. The outer source counts only the messages that it emits, so those removed by inner
 * middlewares are counted as received when they are settled.
 */
export class NestedAccounting extends Accounting {
  constructor(parent: Accounting) {
    super(parent, parent.drops, parent.source);
  }

  override receive(): void {}

  override settle(settlement: Settlement, count: number): void {
    super.receive(count);
    super.settle(settlement, count);
  }
}

/**
 * Accounting for a source that an output reads. The route never receives its messages, so only `reads` is shared: it lets
 * the output tell an idle source from one whose messages were filtered.
 */
export function sideInputAccounting({ source }: Accounting): Accounting {
  return new Accounting(undefined, undefined, {
    acks: 0,
    rereads: 0,
    get reads() {
      return source.reads;
    },
    set reads(value) {
      source.reads = value;
    },
  });
}
