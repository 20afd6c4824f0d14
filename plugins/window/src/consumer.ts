import {
  type Consumer,
  type Delivery,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  type InputCapabilities,
  type MiddlewareContext,
  once,
  sessionKey,
  sleep,
} from "@mqb/sdk";
import { CLAIM_MS, type DueRows, withDueRows } from "@mqb/sql/due";
import { Counter } from "./counter.ts";
import { errors } from "./errors.ts";
import { intakeOf } from "./intake.ts";
import { ReadUntil } from "./read-until.ts";
import { formatTime } from "./rows.ts";
import { Sender } from "./sender.ts";
import type { Store } from "./store.ts";

type Context = MiddlewareContext<InputCapabilities>;

const MIN_POLL_MS = 50;
const MAX_POLL_MS = 1000;
/** A `readUntil` at which every row is due. */
const END_OF_TIME = Number.MAX_SAFE_INTEGER;
const HAS_LOGGED = sessionKey("window has logged its start");

/** Counts the messages of `source`, and delivers rows instead. It owns `store`. */
export function windowConsumer(source: Consumer, store: Store, keepMs: number, context: Context): Consumer {
  const { below, clock, log, session } = context;
  const counter = new Counter(store, below.system?.name === "kafka", context);
  const schedule = new Schedule(store, new Sender(store, keepMs, context), counter, context);
  const intake = intakeOf(source, counter, context);
  // After a reconnect, a source without a position would start again.
  const ended: Consumer = { receive: () => Promise.reject(endOfInput()), close: () => intake.close() };
  const { receive, close } = withDueRows(store.run.hasEnded ? ended : intake, schedule, clock);

  if (session.first(HAS_LOGGED) && !store.isTemporary) {
    const counts = counter.isExact ? "counts are exact" : "a crash counts the unacknowledged messages again";
    log.info(`window keeps its rows in ${store.name}; ${counts}`);
  }

  return {
    receive,
    close: once(async () => {
      schedule.readUntil.close();
      try {
        await close();
        await counter.storePositions().catch(() => {});
        reportUnsent(store, schedule.readUntil.time, context);
      } finally {
        await store.close();
      }
    }),
    status(): EndpointStatus {
      const inner = source.status?.() ?? { healthy: true, target: "" };
      const { time, error } = schedule.readUntil;
      const readUntil = time > 0 && time < END_OF_TIME ? { read_until: formatTime(time) } : {};
      const details = { ...inner.details, unsent_rows: store.unsentRows, ...readUntil };
      return { ...inner, details, ...(error !== undefined && inner.healthy && { healthy: false, error }) };
    },
  };
}

/**
 * Decides up to which time rows are due. A continuous route follows the source's backlog. A drain sends nothing until its
 * source has ended, because the rest of its input may belong to any window.
 */
class Schedule implements DueRows {
  readonly pollMs: number;
  readonly readUntil: ReadUntil;
  private readonly store: Store;
  private readonly sender: Sender;
  private readonly counter: Counter;
  private readonly context: Context;
  private readonly openedAt: number;
  /** Set at the end of the source: the monotonic time until which it waits for the rows that another process has claimed. */
  private waitsUntil: number | undefined;

  constructor(store: Store, sender: Sender, counter: Counter, context: Context) {
    const { everyMs, graceMs } = store.plan;
    this.pollMs = Math.max(MIN_POLL_MS, Math.min(MAX_POLL_MS, (everyMs + graceMs) / 8));
    this.readUntil = new ReadUntil(graceMs, this.pollMs, context);
    this.store = store;
    this.sender = sender;
    this.counter = counter;
    this.context = context;
    this.openedAt = context.clock.now();
  }

  async claim(max: number, signal: AbortSignal): Promise<Delivery | undefined> {
    const { readUntil, waitsUntil } = this;
    const { clock, drain } = this.context;
    if (!drain && waitsUntil === undefined) readUntil.poll();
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
    else if (!(await this.isOtherReplicaBehind())) readUntil.time = Math.max(readUntil.time, this.openedAt);

    const { time } = readUntil;
    if (time > -Infinity) await store.transaction((transaction) => this.sender.ignoreLastChange(transaction, time));
    this.waitsUntil = context.clock.monotonic() + CLAIM_MS + 2 * this.pollMs;
    return true;
  }

  /** The end of this source says nothing about the partitions of another process. */
  private async isOtherReplicaBehind(): Promise<boolean> {
    const batches = await this.store.transaction(async ({ header }) => header.batches);
    if (batches - this.store.batchesAtOpen <= this.counter.batches) return false;
    return Boolean((await this.readUntil.measure())?.messages);
  }
}

/** Says what becomes of the rows that the route has not sent when it ends. */
function reportUnsent({ unsentRows: rows, isTemporary, name, plan }: Store, readUntil: number, context: Context): void {
  const reason = context.closing()?.reason;
  if (rows === 0 || reason === undefined || reason === "reconnect" || context.readOnly) return;

  if (isTemporary && context.below.advances) context.reportDropped("window", errors.UNSENT({ rows }), rows);
  else if (isTemporary && reason === "stop") context.log.warn(errors.UNSENT({ rows }).message);
  else if (reason === "end") {
    const first = Math.floor((readUntil - plan.graceMs) / plan.everyMs) * plan.everyMs;
    const windows = readUntil > 0 ? `the unfinished windows from ${formatTime(first)} on` : "unfinished windows";
    context.log.info(`window keeps ${rows} row(s) of ${windows} in ${name}, and sends them in a later run`);
  }
}
