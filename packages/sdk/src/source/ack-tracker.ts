import type { Disposition } from "@mqb/core/plugin";

/** The messages from index `from` up to `to` of an item, such as a page or a decoded chunk. */
export interface Span<Item> {
  readonly item: Item;
  readonly from: number;
  readonly to: number;
  /** The messages before this index are acked. It starts at `from`, and `settlePart` raises it. */
  readonly ackedTo: number;
  readonly state: "queued" | "inFlight" | "acked" | "nacked" | "stale";
}

/**
 * What follows a nack.
 * - `rewind`: the tracker forgets every message after the acked prefix, and the source reads them again.
 * - `requeue`: the delivery is queued again from its first nacked message. Other deliveries are not affected.
 */
export type NackPolicy = "rewind" | "requeue";

type Entry<Item> = { -readonly [Key in keyof Span<Item>]: Span<Item>[Key] };

function createSpan<Item>(item: Item, from: number, to: number, state: Span<Item>["state"]): Entry<Item> {
  return { item, from, to, ackedTo: state === "acked" ? to : from, state };
}

/** Returns how many leading messages of a `commitPart` are finished. */
export function finishedPrefix(dispositions: readonly (Disposition | undefined)[]): number {
  let count = 0;
  while (dispositions[count]) count += 1;
  return count;
}

/** Returns the index of the first nack, or `undefined` if there is none. */
export function firstNack(dispositions: readonly Disposition[] | undefined): number | undefined {
  const index = dispositions?.findIndex(({ type }) => type === "nack") ?? -1;
  return index < 0 ? undefined : index;
}

/**
 * Finds the end of the acked prefix of a source with a cumulative position. The source adds items in its own order and
 * derives its position from the span that `settle` returns. The cost is per delivery, never per message.
 *
 * States of a span: `queued` → `inFlight` → `acked`, or `nacked` if its commit has a nack. A span in flight becomes `stale`
 * if a rewind or a requeue overtakes it; its commit then changes nothing. The last three states are final, so a redelivery
 * is always a new span.
 *
 * Invariants:
 * - `spans` covers the messages after the acked prefix exactly once, in source order. The acked part of a delivery in flight
 *   is a span of its own.
 * - The prefix only grows, and never passes a message that is queued, in flight or nacked, in whatever order commits arrive.
 * - Messages after the first nack of a delivery count as nacked.
 * - `take` returns the oldest queued messages, so redeliveries precede new messages.
 *
 * @example
 * const span = tracker.deliver(page, page.batch.length);
 * const commit = async (dispositions) => {
 *   const nacked = firstNack(dispositions);
 *   const acked = tracker.settle(span, nacked);
 *   if (acked) stored = acked.item.positionAfter(acked.to);
 *   if (span.state === "nacked") reader.seek(stored);
 * };
 */
export class AckTracker<Item> {
  private readonly policy: NackPolicy;
  private readonly spans: Entry<Item>[] = [];
  private readonly uncommitted = new Set<Entry<Item>>();
  private queuedCount = 0;
  private rewinds = 0;

  constructor(policy: NackPolicy) {
    this.policy = policy;
  }

  /** The number of rewinds so far. Compare it before and after a read to detect that the result is obsolete. */
  get epoch(): number {
    return this.rewinds;
  }

  /** Whether the acked prefix covers every tracked message. */
  get isEmpty(): boolean {
    return this.spans.length === 0;
  }

  get hasQueued(): boolean {
    return this.queuedCount > 0;
  }

  /** The spans that await delivery, in source order. */
  get queued(): readonly Span<Item>[] {
    return this.spans.filter(({ state }) => state === "queued");
  }

  /** The spans whose commit is still expected, in order of delivery. After a rewind, that includes stale ones. */
  get inFlight(): ReadonlySet<Span<Item>> {
    return this.uncommitted;
  }

  /** Appends an item of `count` messages that the source delivers now, as a whole. */
  deliver(item: Item, count: number): Span<Item> {
    const span = createSpan(item, 0, count, "inFlight");
    this.spans.push(span);
    this.uncommitted.add(span);
    return span;
  }

  /** Appends an item of `count` messages for `take`. */
  enqueue(item: Item, count: number): void {
    this.spans.push(createSpan(item, 0, count, "queued"));
    this.queuedCount += 1;
  }

  /**
   * Appends an item that is never delivered, such as a skipped record.
   * @returns The last span of the acked prefix, if the prefix grew.
   */
  skip(item: Item): Span<Item> | undefined {
    this.spans.push(createSpan(item, 0, 0, "acked"));
    return this.advance();
  }

  /** Delivers up to `max` of the oldest queued messages, all of one item. */
  take(max: number): Span<Item> | undefined {
    if (this.queuedCount === 0) return undefined;
    const at = this.spans.findIndex(({ state }) => state === "queued");
    const { item, from, to } = this.spans[at]!;
    const span = createSpan(item, from, Math.min(to, from + max), "inFlight");
    this.spans[at] = span;
    if (span.to < to) this.spans.splice(at + 1, 0, createSpan(item, span.to, to, "queued"));
    else this.queuedCount -= 1;
    this.uncommitted.add(span);
    return span;
  }

  /**
   * Records a `commitPart`. The span stays in flight until `settle`.
   * @param count How many of its leading messages are acked, as `finishedPrefix` returns it.
   * @returns Like `settle`. If an earlier delivery holds back the prefix, the call that settles it returns this part.
   */
  settlePart(span: Span<Item>, count: number): Span<Item> | undefined {
    if (span.state !== "inFlight") return undefined;
    this.ackUpTo(span, span.from + count);
    return this.advance();
  }

  /**
   * Records the commit of a delivery. Afterwards `span.state` is `acked`, `nacked` or `stale`.
   * @param nacked The index of the first nack within the span, as `firstNack` returns it.
   * @returns The last span of the acked prefix, if the prefix grew. It can end within its item.
   */
  settle(span: Span<Item>, nacked: number | undefined): Span<Item> | undefined {
    const entry: Entry<Item> = span;
    this.uncommitted.delete(span);
    if (entry.state !== "inFlight") return undefined;
    if (nacked === undefined || entry.ackedTo === entry.to) {
      entry.ackedTo = entry.to;
      entry.state = "acked";
      return this.advance();
    }
    entry.state = "nacked";
    this.ackUpTo(entry, entry.from + nacked);
    this.requeueRest(entry);
    const acked = this.advance();
    if (this.policy === "rewind") this.rewind();
    return acked;
  }

  /** Forgets every message after the acked prefix, because the source reads from another position. */
  rewind(): void {
    for (const span of this.uncommitted) span.state = "stale";
    this.spans.length = 0;
    this.queuedCount = 0;
    this.rewinds += 1;
  }

  /** Queues the messages in flight again, because their deliveries were abandoned and will not be committed. */
  requeueInFlight(): void {
    for (const span of this.spans.filter(({ state }) => state === "inFlight")) this.requeueRest(span);
    for (const span of this.uncommitted) span.state = "stale";
    this.uncommitted.clear();
  }

  /** Splits off the newly acked messages before `index`. A span with no other message left is replaced by them. */
  private ackUpTo(span: Entry<Item>, index: number): void {
    if (index <= span.ackedTo) return;
    const acked = createSpan(span.item, span.ackedTo, index, "acked");
    this.spans.splice(this.spans.indexOf(span), index === span.to ? 1 : 0, acked);
    span.ackedTo = index;
  }

  private requeueRest(span: Entry<Item>): void {
    this.spans[this.spans.indexOf(span)] = createSpan(span.item, span.ackedTo, span.to, "queued");
    this.queuedCount += 1;
  }

  /** Removes the acked prefix. An empty delivery has no message to lose, so it does not hold back a later ack. */
  private advance(): Span<Item> | undefined {
    let count = 0;
    for (const [at, { state, from, to }] of this.spans.entries()) {
      if (state === "acked") count = at + 1;
      else if (state === "queued" || from < to) break;
    }
    return count === 0 ? undefined : this.spans.splice(0, count).at(-1);
  }
}
