import {
  ACK,
  type Delivery,
  type Disposition,
  type InputCapabilities,
  type MessageBatch,
  type MiddlewareContext,
  NACK,
  sessionKey,
} from "@mqb/sdk";
import { type KeyReader, toEnvelope } from "@mqb/sdk/unstable";
import { Holds } from "./holds.ts";
import { type Arrival, append } from "./queues.ts";
import { headId, MISSING_KEY, storable } from "./rows.ts";
import type { Store } from "./store.ts";
import { Tickets } from "./tickets.ts";

/** Reading pauses while this much is diverted and not stored. The route does not count those messages as in flight. */
const MAX_UNSTORED = { messages: 4096, bytes: 16 * 1024 * 1024 };

const HAS_WARNED = sessionKey("retry has warned of a missing key");

/** A delivery of the source, from its admission to its commit. */
interface Admitted {
  readonly delivery: Delivery;
  readonly tickets: Tickets;
  /** The indices of the messages that the route gets. */
  readonly passed: Uint32Array;
  /** Aborts when another reader may have the messages. */
  readonly lost: AbortSignal | undefined;
  /** The commit has acknowledged every message. */
  isAcked: boolean;
}

/**
 * Takes the deliveries of the source: diverts the messages whose key is waiting, and at the commit stores them together with
 * those that the route has postponed.
 *
 * Invariants:
 * - Deliveries are admitted and committed in the order of receipt.
 * - A message is acknowledged only after it is finished or stored.
 * - A message follows the previous one of its key into the store, or back to the source, even if it has succeeded. The earlier
 *   one would otherwise take effect last.
 */
export class Intake {
  private readonly store: Store;
  private readonly keyOf: KeyReader | undefined;
  private readonly context: MiddlewareContext<InputCapabilities>;
  private readonly onCommit: (hasDueRow: boolean) => void;
  /** The source keeps a nacked message. Otherwise, storing one out of order is better than losing it. */
  private readonly mayReturn: boolean;
  private readonly toStore = new Holds();
  private readonly toSource = new Holds();
  private readonly unstored = { messages: 0, bytes: 0 };
  /** The number of admitted messages. */
  private admitted = 0;
  private latestLost: AbortSignal | undefined;

  constructor(
    store: Store,
    keyOf: KeyReader | undefined,
    context: MiddlewareContext<InputCapabilities>,
    onCommit: (hasDueRow: boolean) => void,
  ) {
    this.store = store;
    this.keyOf = keyOf;
    this.context = context;
    this.onCommit = onCommit;
    this.mayReturn = context.below.redelivery === "durable" && !context.below.isPipe;
  }

  get isBackedUp(): boolean {
    return this.unstored.messages >= MAX_UNSTORED.messages || this.unstored.bytes >= MAX_UNSTORED.bytes;
  }

  /**
   * Returns the delivery for the route. Calls must not overlap.
   * @param lost See `Ownership.signals`, at the time when the source returned the delivery.
   */
  async admit(delivery: Delivery, lost: AbortSignal | undefined): Promise<Delivery> {
    const { batch } = delivery;
    // Number the messages before the query, so that a commit during it extends its holds to them.
    const first = this.admitted;
    this.admitted += batch.length;

    const tickets = new Tickets({ batch, first, holds: this.toStore, keyAt: this.keysOf(batch) }, this.context);
    await this.holdWaitingKeys(batch, tickets, lost);

    const passed = this.divert(batch, tickets, lost);
    const selected = batch.select(passed);
    tickets.attach(selected, passed);

    const messages = batch.length - passed.length;
    const bytes = messages > 0 ? batch.byteLength : 0;
    this.context.accounting.settle(this.isLost(lost) ? "nacked" : "postponed", messages);
    this.unstored.messages += messages;
    this.unstored.bytes += bytes;

    const admitted: Admitted = { delivery, tickets, passed, lost, isAcked: false };
    return {
      batch: selected,
      // A source may redeliver a nacked message from its memory.
      unsafeRecycle: () => admitted.isAcked && delivery.unsafeRecycle?.(),
      commit: async (dispositions) => {
        const hasDueRow = await this.commit(admitted, dispositions);
        this.unstored.messages -= messages;
        this.unstored.bytes -= bytes;
        this.onCommit(hasDueRow);
      },
    };
  }

  private isLost(lost: AbortSignal | undefined): boolean {
    return this.mayReturn && lost?.aborted === true;
  }

  /** Returns a function that reads each key once, and only if it is asked for. */
  private keysOf(batch: MessageBatch): (index: number) => string | undefined {
    const { keyOf } = this;
    const ids: (string | null)[] = [];
    return (index) => {
      if (ids.length === 0) ids.length = batch.length;
      if (ids[index] === undefined) {
        const key = keyOf?.(batch, index);
        ids[index] = key === undefined ? null : headId(key);
      }
      return ids[index] ?? undefined;
    };
  }

  /** Holds the messages whose key has rows. */
  private async holdWaitingKeys(
    batch: MessageBatch,
    { source }: Tickets,
    lost: AbortSignal | undefined,
  ): Promise<void> {
    if (!this.keyOf || batch.length === 0) return;

    // After a rebalance, take the lock once, to wait for rows that the previous owner is still storing.
    if (lost !== this.latestLost) await this.store.transaction(async () => {});
    this.latestLost = lost;

    const keys = (): string[] =>
      [...new Set(Array.from({ length: batch.length }, (_, index) => source.keyAt(index)))].filter(
        (key) => key !== undefined,
      );
    const waiting = await this.store.keysWithRows(keys);
    for (let index = 0; waiting.size > 0 && index < batch.length; index++) {
      const key = source.keyAt(index);
      if (key !== undefined && waiting.has(key)) this.toStore.add(key, source.first + index);
    }
  }

  /** Returns the indices of the messages that need not wait. */
  private divert(batch: MessageBatch, tickets: Tickets, lost: AbortSignal | undefined): Uint32Array {
    const { first, keyAt } = tickets.source;
    // Pass on nothing after a rebalance has taken the messages away, or the route would still write them.
    if (this.isLost(lost)) return new Uint32Array(0);

    const passed = new Uint32Array(batch.length);
    let count = 0;
    for (let index = 0; index < batch.length; index++) {
      if (tickets.mustWait(index)) this.toStore.add(keyAt(index)!, first + index);
      else passed[count++] = index;
    }
    return passed.subarray(0, count);
  }

  /** Stores the messages that must wait, and then commits the source. Returns whether a row is due at once. */
  private async commit(admitted: Admitted, ofRoute: readonly Disposition[] | undefined): Promise<boolean> {
    const { delivery, tickets, passed, lost } = admitted;
    const { length } = delivery.batch;
    const isPlain =
      passed.length === length && tickets.postponements.size === 0 && this.toStore.isEmpty && this.toSource.isEmpty;
    if (isPlain && !ofRoute) {
      admitted.isAcked = true;
      await delivery.commit();
      return false;
    }

    const dispositions = new Array<Disposition>(length).fill(this.isLost(lost) ? NACK : ACK);
    for (const [at, index] of passed.entries()) dispositions[index] = ofRoute?.[at] ?? ACK;
    this.followReturned(tickets, dispositions);

    const waiting = [...dispositions.keys()].filter((at) => dispositions[at]!.type !== "nack" && tickets.mustWait(at));
    const result = waiting.length > 0 ? await this.storeAll(admitted, waiting) : undefined;
    if (result === "lost") {
      for (const index of waiting) dispositions[index] = NACK;
      this.followReturned(tickets, dispositions);
    }

    for (const holds of [this.toStore, this.toSource]) holds.committed(tickets.source.first + length - 1);
    admitted.isAcked = dispositions.every((disposition) => disposition === ACK);
    await delivery.commit(admitted.isAcked ? undefined : dispositions);
    return result === "due";
  }

  /** Nacks the messages behind a nacked one of their key. */
  private followReturned({ source }: Tickets, dispositions: Disposition[]): void {
    if (!this.mayReturn) return;

    for (const [index, { type }] of dispositions.entries()) {
      const number = source.first + index;
      const key = type === "nack" || !this.toSource.isEmpty ? source.keyAt(index) : undefined;
      if (key === undefined) continue;

      // A message that follows does not extend the hold, or its redelivery would be nacked again, without end.
      const follows = this.toSource.covers(key, number);
      if (follows && type !== "nack") dispositions[index] = NACK;
      if (!follows && type === "nack") this.toSource.add(key, number, this.admitted - 1);
    }
  }

  /** Returns `due` if a new row is due at once, and `lost` if nothing was stored, because the messages have a new owner. */
  private async storeAll(
    { delivery: { batch }, tickets, lost }: Admitted,
    indices: readonly number[],
  ): Promise<"stored" | "due" | "lost"> {
    const { first, keyAt } = tickets.source;
    const arrivals = indices.map(
      (index): Arrival => ({
        key: keyAt(index),
        postponement: tickets.postponements.get(index),
        location: storable(batch.locate?.(index) ?? ""),
        message: toEnvelope(batch.at(index)),
      }),
    );

    // The new owner may already have finished newer messages of these keys, which a stored one would overwrite.
    const result = await this.store.transaction(async (transaction) => {
      if (this.isLost(lost)) return "lost";
      return (await append(transaction, arrivals)) ? "due" : "stored";
    });
    if (result === "lost") return result;

    if (arrivals.some(({ key }) => key === MISSING_KEY) && this.context.session.first(HAS_WARNED)) {
      const hint = "check the spelling of the key, and that no step removes that field";
      this.context.log.warn("a waiting message lacks the route's key, so all that lack it wait behind each other", {
        hint,
      });
    }

    // The queries of the batches that have been admitted so far may have missed the new rows.
    for (const [at, { key }] of arrivals.entries())
      if (key !== undefined) this.toStore.add(key, first + indices[at]!, this.admitted - 1);
    return result;
  }
}
