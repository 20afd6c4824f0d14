import type { Drops } from "./drops.ts";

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

/** How a received message ended. */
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
 * Counts what became of every received message of a route:
 * received = delivered + replied + filtered + deduplicated + deadLettered + dropped + nacked + inFlight, always.
 * `inFlight` is counted, not computed, so that a lost message shows as an imbalance.
 */
export class Accounting {
  private readonly counts = Object.fromEntries(
    ["received", ...SETTLEMENTS, "inFlight"].map((name) => [name, 0]),
  ) as Counts;
  private readonly parent: Accounting | undefined;
  /** Where the causes are kept; nobody asks for them of an endpoint that is opened by itself. */
  readonly drops: Drops | undefined;
  private closed = false;
  private closing = false;
  readonly source: SourceActivity;

  /** A part of `parent` counts there too. */
  constructor(parent?: Accounting, drops = parent?.drops, source: SourceActivity = { reads: 0, acks: 0, rereads: 0 }) {
    this.parent = parent;
    this.drops = drops;
    this.source = source;
  }

  /** Messages came from the source, or more of them were made out of a received one. */
  receive(count: number): void {
    if (this.closed) return;
    this.counts.received += count;
    this.counts.inFlight += count;
    this.parent?.receive(count);
  }

  /** Messages in flight have ended this way. Called once per message, by whoever decides its end. */
  settle(settlement: Settlement, count: number): void {
    if (this.closed) return;
    this.counts[settlement] += count;
    this.counts.inFlight -= count;
    this.parent?.settle(settlement, count);
  }

  /**
   * Counts invalid messages that an input middleware removes and acks. Unlike `filtered`, this is a failure: it appears in
   * the route's status and makes a drain exit non-zero.
   * @param id The id of the first rejected message.
   * @param options Set `log: false` if the caller logs the failure itself.
   */
  reject(count: number, id: string, error: unknown, options: { readonly log?: boolean } = {}): void {
    if (!this.closed && count > 0) this.drops?.add(id, error, count, options.log);
    this.settle("rejected", count);
  }

  /** Called by the route when it starts to stop or reconnect. */
  beginClosing(): void {
    this.closing = true;
  }

  /** Messages in flight have failed for good, the first of them `id`: the route says so, and ends as failed for it. */
  drop(count: number, id: string, error: unknown): void {
    if (!this.closed) this.drops?.add(id, error, count);
    this.settle("dropped", count);
  }

  /** What is nacked now may not have been tried, whatever its error says: no source may give a message up for that. */
  get isClosing(): boolean {
    return this.closing || this.parent?.isClosing === true;
  }

  /**
   * What is in flight is given up: it returns to its source, or is lost where that takes nothing back. Whatever somebody
   * reports after this is ignored.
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
 * For a source inside another one. What its middlewares take out of a batch never comes out of the outer source, which
 * counts as received what it hands on; so these messages count as received when they end.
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
