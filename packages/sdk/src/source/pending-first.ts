import { type OpenContext, sessionKey } from "@mqb/core/plugin";
import { Mutex, Notifier } from "../async.ts";
import { type AckHandlers, leaseLost } from "./buffered-source.ts";

/**
 * How a poll source sees the messages that were delivered earlier and never acknowledged. On a route that keeps an order, the
 * SDK does not poll while there are any, so that the messages of a crashed process precede newer ones.
 */
export interface PendingMessages<Item> {
  /** Milliseconds after which the messages of a dead reader become available. */
  readonly timeoutMs: number;
  /**
   * Inspects the server. It overlaps neither `poll` nor `ack`.
   * - `count`: the unacknowledged messages that this poller does not hold, and that `poll` could overtake.
   * - `isActive`: another reader has received, renewed or acknowledged a message since the previous call.
   */
  inspect(): Promise<{ readonly count: number; readonly isActive: boolean }>;
  /**
   * For a server that cannot tell whether a message is available without delivering it: requests up to `count` redeliveries,
   * and returns all items that have arrived, also newer ones. The SDK holds and sorts them, which requires `compare`. Omit it
   * if `poll` returns the oldest available messages.
   */
  fetch?(count: number, signal: AbortSignal): Promise<readonly Item[]>;
  /** Compares the original positions of two items, as for `Array.sort`. */
  compare?(a: Item, b: Item): number;
  /** For a server that numbers its deliveries: one was found missing after the latest `inspect` began. Requires `compare`. */
  hasGap?(): boolean;
}

interface Reader<Item> extends Pick<AckHandlers<Item>, "lease"> {
  poll(max: number, signal: AbortSignal): Promise<readonly Item[]>;
}

const WAIT_INTERVAL_MS = 250;
/** How often a busy source looks for a reader that has joined. */
const WATCH_INTERVAL_MS = 10_000;
/** Servers expire leases late, for example at the next full second. */
const EXPIRY_GRACE_MS = 3000;
/** The last requests of a dead reader can take effect late, so one sign of activity proves nothing. */
const SIGNS_OF_LIVE_READER = 3;
const HAS_WARNED = sessionKey<true>("warned of a competing reader");

/**
 * Polls so that unacknowledged messages precede newer ones.
 *
 * - `recovering`: nothing is delivered until no message is pending elsewhere. A new connection and a gap start here.
 * - `ordered`: this is the only reader.
 * - `competing`: another reader is alive. Waiting would starve this one, so polls pass through until the next connection.
 */
export class PendingFirst<Item> {
  private readonly reader: Reader<Item>;
  private readonly pending: PendingMessages<Item>;
  private readonly context: OpenContext;
  private readonly target: string;
  private readonly acks = new Mutex();
  /** Stays rejected after a failure, so that no later ack is sent. */
  private lastAck = Promise.resolve();
  private state: "recovering" | "ordered" | "competing" = "recovering";
  private signsOfLife = 0;
  private inspectedAt = 0;
  private newest: Item | undefined;

  constructor(reader: Reader<Item>, pending: PendingMessages<Item>, context: OpenContext, target: string) {
    this.reader = reader;
    this.pending = pending;
    this.context = context;
    this.target = target;
  }

  /** Passes the next items to `accept`. It does not resolve while it waits, so that a drain does not end. */
  async poll(max: number, signal: AbortSignal, accept: (items: readonly Item[]) => void): Promise<void> {
    let items: readonly Item[] = this.state === "recovering" ? await this.recover([], signal) : [];
    if (items.length === 0 && !signal.aborted) {
      items = await this.reader.poll(max, signal);
      if (this.state === "ordered" && this.pending.hasGap?.()) items = await this.recover(items, signal);
    }

    accept(items);
    if (this.state === "ordered" && items.length > 0 && !signal.aborted) await this.watch(items);
  }

  /** Runs acks one at a time. If a later one overtook an earlier one, a crash would replay only the older value. */
  inOrder(ack: () => Promise<void>): Promise<void> {
    return this.acks.run(() => (this.lastAck = this.lastAck.then(ack)));
  }

  /** Waits for the pending messages. Returns those that it has fetched together with `received`, in their original order. */
  private async recover(received: readonly Item[], signal: AbortSignal): Promise<readonly Item[]> {
    const { pending } = this;
    const wait = new ExpiryWait(this.context, this.target, pending.timeoutMs);
    const renewIfDue = this.renewal();
    let held = received;

    this.state = "recovering";
    while (!signal.aborted) {
      const { count, isActive } = await this.inspect();
      const fetched = (await pending.fetch?.(count, signal)) ?? [];
      held = held.concat(fetched);

      if (isActive) this.signsOfLife += 1;
      const isShared = this.signsOfLife >= SIGNS_OF_LIVE_READER;
      if (count === 0 && !isShared && !pending.hasGap?.()) {
        this.state = "ordered";
        break;
      }
      if (isShared || wait.isOver(count)) {
        this.abandonOrder();
        break;
      }
      await renewIfDue(held);
      await wait.pause(count, signal);
    }
    return held.toSorted((a, b) => pending.compare?.(a, b) ?? 0);
  }

  /** The source renews only the items that have reached its buffer. */
  private renewal(): (held: readonly Item[]) => Promise<void> {
    const { clock } = this.context;
    const { lease } = this.reader;
    let renewedAt = clock.monotonic();
    return async (held) => {
      if (!lease || held.length === 0 || clock.monotonic() - renewedAt < lease.renewEveryMs) return;
      renewedAt = clock.monotonic();
      if ((await lease.renew(held)) === false) throw leaseLost(this.target);
    };
  }

  /** Notices a reader that has joined after the recovery. */
  private async watch(items: readonly Item[]): Promise<void> {
    const { pending, newest } = this;
    this.newest = items.at(-1);
    const isLate = newest !== undefined && (pending.compare?.(items[0]!, newest) ?? 0) < 0;
    const isDue = !pending.hasGap && this.context.clock.monotonic() - this.inspectedAt >= WATCH_INTERVAL_MS;
    if (isLate || (isDue && (await this.inspect()).count > 0)) this.abandonOrder();
  }

  private inspect(): ReturnType<PendingMessages<Item>["inspect"]> {
    this.inspectedAt = this.context.clock.monotonic();
    return this.acks.run(() => this.pending.inspect());
  }

  private abandonOrder(): void {
    const { log, session } = this.context;
    this.state = "competing";
    if (session.has(HAS_WARNED)) return;

    session.set(HAS_WARNED, true);
    log.warn(
      `${this.target} has another reader, so the order does not hold and an older message can overwrite a newer one; run one reader to keep the order`,
    );
  }
}

/** One wait for the messages of a dead reader to become available. */
class ExpiryWait {
  private readonly context: OpenContext;
  private readonly target: string;
  private readonly timeoutMs: number;
  private readonly startedAt: number;
  private grewAt: number;
  private count = 0;
  private pauses = 0;

  constructor(context: OpenContext, target: string, timeoutMs: number) {
    this.context = context;
    this.target = target;
    this.timeoutMs = timeoutMs;
    this.startedAt = this.grewAt = context.clock.monotonic();
  }

  /** Whether `count` messages have outlasted the timeout, which means that a reader renews them. */
  isOver(count: number): boolean {
    const now = this.context.clock.monotonic();
    // A server delivers to a dead reader's open request until it notices, and those messages expire later.
    if (count > this.count) this.grewAt = Math.min(now, this.startedAt + this.timeoutMs);
    this.count = count;
    return now > this.grewAt + this.timeoutMs + EXPIRY_GRACE_MS;
  }

  /** The first call does not wait, because one fetch gets everything after a graceful restart. */
  async pause(count: number, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.context;
    this.pauses += 1;
    if (this.pauses === 1) return;

    if (this.pauses === 2)
      log.warn(
        `waiting up to ${this.timeoutMs} ms for ${count} unacknowledged messages of ${this.target}, which an earlier reader received; newer messages must not overtake them`,
      );
    await new Notifier(clock).wait(signal, Math.min(WAIT_INTERVAL_MS, this.timeoutMs / 4 || WAIT_INTERVAL_MS));
  }
}
