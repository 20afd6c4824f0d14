import { type Delivery, EMPTY_DELIVERY, type MiddlewareContext, sleep } from "@mqb/sdk";
import { CLAIM_MS, type DueRows } from "@mqb/sql/due";
import type { Counter } from "./counter.ts";
import type { Intake } from "./intake.ts";
import { ReadUntil } from "./read-until.ts";
import type { Sender } from "./sender.ts";
import type { Store } from "./store.ts";

type Context = MiddlewareContext<unknown>;

const MIN_POLL_MS = 50;
const MAX_POLL_MS = 1000;
/** A `readUntil` at which every row is due. */
export const END_OF_TIME = Number.MAX_SAFE_INTEGER;

/**
 * Decides up to which time rows are due. A continuous route follows the source's backlog. A drain sends nothing until its
 * source has ended, because the rest of its input may belong to any window.
 */
export class Schedule implements DueRows {
  readonly pollMs: number;
  readonly readUntil: ReadUntil;
  private readonly store: Store;
  private readonly sender: Sender;
  private readonly counter: Counter;
  private readonly intake: Intake;
  private readonly context: Context;
  /** Set at the end of the source: the monotonic time until which it waits for the rows that another process has claimed. */
  private waitsUntil: number | undefined;

  constructor(store: Store, sender: Sender, counter: Counter, intake: Intake, context: Context) {
    const { everyMs, graceMs } = store.plan;
    this.pollMs = Math.max(MIN_POLL_MS, Math.min(MAX_POLL_MS, (everyMs + graceMs) / 8));
    this.readUntil = new ReadUntil(graceMs, this.pollMs, context);
    this.store = store;
    this.sender = sender;
    this.counter = counter;
    this.intake = intake;
    this.context = context;
  }

  async claim(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    const { readUntil, waitsUntil } = this;
    const { clock, drain } = this.context;
    if (!drain && waitsUntil === undefined) readUntil.poll(this.intake.busyMs());
    if (readUntil.time === -Infinity) return undefined;

    const delivery = await this.sender.claim(readUntil.time, max);
    if (delivery || waitsUntil === undefined || clock.monotonic() >= waitsUntil) return delivery;

    // The rows of a process that has died become free when its claims expire.
    if (!(await this.store.transaction((transaction) => transaction.hasClaimsOfOthers()))) return undefined;
    await sleep(clock, this.pollMs, signal);
    return EMPTY_DELIVERY;
  }

  async finish(): Promise<boolean> {
    const { store, readUntil, context } = this;
    // At a stop, the source ends when its buffer is empty. The stored rows wait for the next start.
    if (context.closing() && !store.isTemporary) return false;

    store.run.hasEnded = store.isTemporary;
    if (store.isTemporary) readUntil.time = END_OF_TIME;
    else if (!(await this.isOtherReplicaBehind())) readUntil.time = Math.max(readUntil.time, store.openedAt);

    const { time } = readUntil;
    if (time > -Infinity) await store.transaction((transaction) => this.sender.ignoreLastChange(transaction, time));
    this.waitsUntil = context.clock.monotonic() + CLAIM_MS + 2 * this.pollMs;
    return true;
  }

  /** The end of this source says nothing about the partitions of another process. */
  private async isOtherReplicaBehind(): Promise<boolean> {
    const { messages, partitions } = (await this.readUntil.measure()) ?? {};
    if (partitions) return partitions.values().some(({ acked, end }) => acked < end);
    if (!messages) return false;

    // A count includes the messages that have arrived after the end of this source, so it matters only if others are writing.
    const batches = await this.store.transaction(async ({ header }) => header.batches);
    return batches - this.store.batchesAtOpen > this.counter.batches;
  }
}
