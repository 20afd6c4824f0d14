import { describeError, type MessageBatch, type OpenContext, sessionKey } from "@mqb/sdk";
import { outageOf, type Ticket } from "@mqb/sdk/unstable";
import type { Holds } from "./holds.ts";
import type { Postponement } from "./queues.ts";
import { OVERLOADED, storable } from "./rows.ts";

const PARTITION = { id: "retry", isTransient: true, settled: undefined };
const WARNING_INTERVAL_MS = 60_000;
/** The monotonic time of the latest warning. */
const WARNED_AT = sessionKey<number>("retry has warned");

export type History = Pick<Ticket, "attempts" | "wasPassed" | "overloadsAlone">;

const NO_HISTORY: History = { attempts: 0, wasPassed: false, overloadsAlone: false };

/** Describes the messages of one batch, by index. */
export interface TicketSource {
  readonly batch: MessageBatch;
  /** The number of the first message in `holds`. */
  readonly first: number;
  readonly holds: Holds;
  /** Returns the id of the message's head, or `undefined` if it has no key. It is called only when that is needed. */
  keyAt(index: number): string | undefined;
  /** For stored messages: what the store knows about one. */
  historyAt?(index: number): History;
  /** For stored messages: whether another replica may have them by now. They then stay in the store. */
  hasLapsed?(): boolean;
}

/** The tickets of one batch, and what the route has done with them. */
export class Tickets {
  readonly route: string;
  /** By index. */
  readonly postponements = new Map<number, Postponement>();
  readonly source: TicketSource;
  private readonly context: OpenContext;

  constructor(source: TicketSource, context: OpenContext) {
    this.route = context.route;
    this.source = source;
    this.context = context;
  }

  /**
   * Gives each message of `batch` its ticket.
   * @param indices For each message, its index in the source. Default: the same index.
   */
  attach(batch: MessageBatch, indices?: ArrayLike<number>): void {
    batch.positions = (at) => ({
      partition: PARTITION,
      offset: 0n,
      ticket: new BatchTicket(this, indices?.[at] ?? at),
    });
  }

  /** Whether the message is postponed, or follows one that is. */
  mustWait(index: number): boolean {
    const { first, holds, keyAt } = this.source;
    return this.postponements.has(index) || (!holds.isEmpty && holds.covers(keyAt(index), first + index));
  }

  postpone(index: number, delayMs: number, error: unknown, attempts: number): void {
    const { first, holds, keyAt } = this.source;
    const { clock, redact = (text) => text } = this.context;
    // An outage is never postponed, so the route has found that this one is the message's own.
    const prefix = outageOf(error) === "overloaded" ? OVERLOADED : "";
    const postponement = {
      due_at: Math.ceil(clock.now() + delayMs),
      attempts,
      last_error: prefix + storable(redact(describeError(error))),
    };
    this.postponements.set(index, postponement);
    this.warn(index, postponement, error);

    const key = keyAt(index);
    if (key !== undefined) holds.add(key, first + index);
  }

  private warn(index: number, { due_at, attempts, last_error }: Postponement, error: unknown): void {
    const { clock, log, session } = this.context;
    if (clock.monotonic() - (session.get(WARNED_AT) ?? Number.NEGATIVE_INFINITY) < WARNING_INTERVAL_MS) return;
    session.set(WARNED_AT, clock.monotonic());

    const { batch } = this.source;
    const record = batch.locate?.(index) ?? `message ${batch.id(index)}`;
    const next = `attempt ${attempts + 1} is due at ${new Date(due_at).toISOString()}`;
    log.warn(`${record} failed: ${last_error}; ${next} (logged once a minute)`, { error });
  }
}

/** It has no state, so a batch creates one whenever it is asked. */
class BatchTicket implements Ticket {
  private readonly tickets: Tickets;
  private readonly index: number;

  constructor(tickets: Tickets, index: number) {
    this.tickets = tickets;
    this.index = index;
  }

  get route(): string {
    return this.tickets.route;
  }

  get key(): string | undefined {
    return this.tickets.source.keyAt(this.index);
  }

  get attempts(): number {
    return this.history.attempts;
  }

  get wasPassed(): boolean {
    return this.history.wasPassed;
  }

  get overloadsAlone(): boolean {
    return this.history.overloadsAlone;
  }

  get isBehind(): boolean {
    return this.tickets.mustWait(this.index) || this.tickets.source.hasLapsed?.() === true;
  }

  postpone(delayMs: number, error: unknown, attempts: number): void {
    this.tickets.postpone(this.index, delayMs, error, attempts);
  }

  private get history(): History {
    return this.tickets.source.historyAt?.(this.index) ?? NO_HISTORY;
  }
}
