import { randomBytes } from "node:crypto";
import { type ConnectorContext, errors, logStart, type PendingMessages, type Poller, sessionKey } from "@mqb/sdk";
import { ackAndDelete } from "./ack-delete.ts";
import { groupInfo } from "./client.ts";
import { type Config, groupOf, streamOf } from "./config.ts";
import type { Client } from "./connection.ts";
import type { Entry } from "./convert.ts";
import { ignore } from "./errors.ts";
import { compareIds, newestId, readsFromStart, START, startPosition, timeOfId } from "./position.ts";
import { type RawEntry, Readers, read } from "./reader.ts";
import { countTrimmed } from "./trimmed.ts";

type Context = ConnectorContext<Config, Client>;

/** The state that survives reconnects. */
interface GroupState {
  readonly consumer: string;
  /** With `endsAtBacklog`: the newest entry at the start. */
  readonly end: string | undefined;
  lostTrimmed: number;
}

/** A row of XPENDING. */
type PendingEntry = readonly [id: string, consumer: string, idleMs: number];

const SESSION_KEY = sessionKey<GroupState>("redis group");
const MIN_CLAIM_INTERVAL_MS = 1000;
export const DRAIN_POLL_MS = 100;
const PAGE_SIZE = 1000;
/** Ten years. Only released entries, whose delivery time is set to 1970, are idle for this long. */
const RELEASED_IDLE_MS = 10 * 365 * 86_400_000;

/** Atomic, because XGROUP DELCONSUMER discards the consumer's pending entries. */
const DELETE_IDLE_CONSUMER = `
if #redis.call('XPENDING', KEYS[1], ARGV[1], '-', '+', 1, ARGV[2]) == 0 then
  redis.call('XGROUP', 'DELCONSUMER', KEYS[1], ARGV[1], ARGV[2])
end`;

/** Joins a consumer group, creating it if necessary. */
export async function openGroup(context: Context): Promise<Poller<Entry>> {
  const { client, config, session } = context;
  const end = context.drain?.endsAtBacklog ? await newestId(client, streamOf(config, context)) : undefined;
  await ensureGroup(context, session.has(SESSION_KEY));
  const state = session.ensure(SESSION_KEY, () => ({
    consumer: config.consumer_name ?? `mq-bridge-${randomBytes(16).toString("hex")}`,
    end,
    lostTrimmed: 0,
  }));
  const readers = await Readers.open(context, config.reader_connections);
  return new GroupConsumer(context, readers, state);
}

async function ensureGroup(context: Context, existed: boolean): Promise<void> {
  const { client, config, log, target } = context;
  const [stream, group] = [streamOf(config, context), groupOf(config, context)];
  // XGROUP CREATE fails on a full server or without permission even if the group exists.
  const exists = await client.xpending(stream, group).catch(ignore("NOGROUP"));
  const first = readsFromStart(config) && config.start_from == null ? "the first entry" : "the configured start";
  logStart(context, `group ${group}`, exists ? "after the acknowledged entries" : undefined, first);
  if (exists) {
    if (existed || !config.read_from_start) return;
    if (!(await groupInfo(client, stream, group).catch(ignore("NOPERM")))?.startsLate) return;
    const remedy = "to read the older entries, set another group";
    log.warn(`read_from_start has no effect, because the group "${group}" of ${target} already exists; ${remedy}`);
    return;
  }
  const fromStart = existed || readsFromStart(config);
  let position = fromStart ? "0" : "$";
  if (!existed && config.start_from != null)
    position = await startPosition(client, stream, config, await newestId(client, stream));
  const created = await client.xgroup("CREATE", stream, group, position, "MKSTREAM").catch(ignore("BUSYGROUP"));
  if (created && existed)
    log.warn(`the group "${group}" of ${target} was deleted; created it again at the oldest entry`);
}

/**
 * Reads this consumer's pending entries first, then new entries, and periodically claims abandoned ones. An entry is in `held`
 * from the poll that returns it until its XACK succeeds, and the lease keeps other consumers from claiming it meanwhile.
 * On a route that keeps an order, the first poll adds all abandoned entries to its own pending ones, which Redis sorts by id.
 */
class GroupConsumer implements Poller<Entry> {
  readonly intervalMs: number;
  readonly lease: Poller<Entry>["lease"];
  readonly pendingMessages: PendingMessages<Entry>;
  private readonly context: Context;
  private readonly client: Client;
  private readonly readers: Readers;
  private readonly session: GroupState;
  private readonly stream: string;
  private readonly group: string;
  private readonly timeoutMs: number;
  private readonly claimIntervalMs: number;
  /** The ids of entries that were returned by `poll` and not yet acknowledged. */
  private readonly held = new Set<string>();
  /** Held entries that were deleted from the stream. They are lost unless this consumer delivers them. */
  private readonly lastCopies = new Set<string>();
  /** The position in this consumer's pending list; `undefined` once it has been read. */
  private pendingCursor: string | undefined = START;
  private claimCursor = START;
  /** The start of the latest pass over the group's pending list. */
  private claimedAt = -Infinity;
  /** When the entries that other consumers held at the end of a drain have timed out. */
  private drainDeadline: number | undefined;
  /** The entries of other consumers at the latest inspection. */
  private others: { readonly range: string; readonly idleMs: number } | undefined;
  private hasBacklog = false;
  private canCountTrimmed = true;
  /** The group has received the backlog's last entry, so only pending entries remain to be read. */
  private reachedEnd = false;
  private readonly deleteAcked: ((ids: readonly string[]) => Promise<void>) | undefined;

  constructor(context: Context, readers: Readers, session: GroupState) {
    const { config } = context;
    this.context = context;
    this.client = context.client;
    this.readers = readers;
    this.session = session;
    this.stream = streamOf(config, context);
    this.group = groupOf(config, context);
    this.deleteAcked = config.delete_acked ? ackAndDelete(this.client, this.stream, this.group) : undefined;
    this.timeoutMs = config.redelivery_timeout_ms;
    this.claimIntervalMs = Math.max(MIN_CLAIM_INTERVAL_MS, Math.min(this.timeoutMs || Infinity, readers.blockMs));
    this.intervalMs = context.drain ? DRAIN_POLL_MS : 0;
    // Resetting the idle time keeps other consumers from claiming entries that a slow sink still holds.
    this.lease = {
      renewEveryMs: Math.ceil((this.timeoutMs || 60_000) / 3),
      renew: (entries) => this.renew(idsOf(entries)),
    };
    this.pendingMessages = {
      timeoutMs: this.timeoutMs,
      inspect: () => this.inspectOthers(),
      compare: (a, b) => compareIds(a.id, b.id),
    };
  }

  async poll(max: number, signal: AbortSignal): Promise<readonly Entry[]> {
    this.readers.interruptOn(signal);
    const count = this.readers.count(max);
    if (this.context.keepsOrder && this.pendingCursor === START) await this.adoptAbandoned();
    let entries: Entry[] = [];
    while (entries.length === 0 && this.pendingCursor !== undefined) entries = await this.readPending(count);
    while (entries.length === 0 && this.isClaimDue() && !signal.aborted) entries = await this.claim(count);
    if (entries.length === 0 && !this.reachedEnd) {
      entries = await this.readNew(count);
      const [last, { end }] = [entries.at(-1), this.session];
      this.reachedEnd = last !== undefined && end !== undefined && compareIds(last.id, end) >= 0;
    }
    for (const { id } of entries) this.held.add(id);
    return entries;
  }

  locate({ id }: Entry): string {
    return `entry ${id} of stream ${this.stream}`;
  }

  ack(entries: readonly Entry[]): Promise<void> {
    return this.settle(idsOf(entries), this.deleteAcked);
  }

  /** The stream has the only copy of a dropped entry, so it is never deleted. */
  reject(entries: readonly Entry[]): Promise<void> {
    return this.settle(idsOf(entries), undefined);
  }

  private async settle(ids: readonly string[], deleteAcked: GroupConsumer["deleteAcked"]): Promise<void> {
    await (deleteAcked?.(ids) ?? this.client.call("xack", [this.stream, this.group, ...ids]));
    for (const id of ids) {
      this.held.delete(id);
      this.lastCopies.delete(id);
    }
  }

  /** Waits until the entries of other consumers are acknowledged, claimed, or known to be renewed. */
  async isDrained(): Promise<boolean> {
    if (this.timeoutMs === 0 || !(await this.othersHavePending())) return true;
    if (this.drainDeadline === undefined) {
      this.drainDeadline = this.context.clock.monotonic() + this.timeoutMs;
      this.context.log.warn(
        `waiting up to ${this.timeoutMs} ms for entries that are pending at other consumers (redelivery_timeout_ms)`,
      );
    }
    return this.claimedAt > this.drainDeadline;
  }

  private async othersHavePending(): Promise<boolean> {
    const { client, stream, group } = this;
    const { end = "+" } = this.session;
    const others = await this.otherConsumers();
    const pages = await Promise.all(others.map((name) => client.xpending(stream, group, "-", end, 1, name)));
    return pages.some((page) => page.length > 0);
  }

  /** The other consumers that have pending entries. */
  private async otherConsumers(): Promise<string[]> {
    const consumers = ((await this.client.xpending(this.stream, this.group))[3] ?? []) as [name: string][];
    return consumers.map(([name]) => name).filter((name) => name !== this.session.consumer);
  }

  private async pendingOf(consumer: string): Promise<PendingEntry[]> {
    const entries: PendingEntry[] = [];
    for (let from = "-"; ; from = `(${entries.at(-1)![0]}`) {
      const page = await this.client.xpending(this.stream, this.group, from, "+", PAGE_SIZE, consumer);
      entries.push(...(page as PendingEntry[]));
      if (page.length < PAGE_SIZE) return entries;
    }
  }

  /** Counts the entries of other consumers that cannot be claimed yet. Those of a dead consumer only grow older. */
  private async inspectOthers(): Promise<{ count: number; isActive: boolean }> {
    const consumers = await this.otherConsumers();
    const entries = (await Promise.all(consumers.map((name) => this.pendingOf(name)))).flat();
    const range = `${entries[0]?.[0]} ${entries.at(-1)?.[0]}`;
    const idleMs = entries.reduce((least, [, , idle]) => Math.min(least, idle), Infinity);

    const previous = this.others;
    this.others = { range, idleMs };
    return {
      count: entries.filter(([, , idle]) => idle < this.minIdleMs).length,
      isActive: previous !== undefined && (range !== previous.range || idleMs < previous.idleMs),
    };
  }

  /** The idle time after which an entry can be claimed. */
  private get minIdleMs(): number {
    return this.timeoutMs || RELEASED_IDLE_MS;
  }

  private async adoptAbandoned(): Promise<void> {
    const { client, stream, group } = this;
    let cursor = START;
    do {
      const args = [stream, group, this.session.consumer, this.minIdleMs, cursor, "COUNT", PAGE_SIZE, "JUSTID"];
      const [next, , deleted = []] = (await client.call("xautoclaim", args)) as [string, string[], string[]?];
      this.onDeleted(deleted);
      cursor = next;
    } while (cursor !== START);
  }

  /** Returns `false` if another consumer has claimed an entry. XCLAIM alone would take it back. */
  private async renew(ids: readonly string[]): Promise<boolean> {
    const own = new Set((await this.pendingOf(this.session.consumer)).map(([id]) => id));
    const missing = ids.filter((id) => !own.has(id) && !this.lastCopies.has(id));
    // An entry also leaves the pending list if it was trimmed, and then only this consumer can still deliver it.
    const stored = await Promise.all(missing.map((id) => this.client.xrange(this.stream, id, id)));
    if (stored.some((entries) => entries.length > 0)) return false;

    await this.setDeliveryTime(ids, "IDLE", 0);
    return true;
  }

  timeOf({ id }: Entry): number | undefined {
    return timeOfId(id);
  }

  details(): Record<string, unknown> {
    return { group: this.group, consumer: this.session.consumer, lost_trimmed: this.session.lostTrimmed };
  }

  /** Makes this consumer's pending entries claimable at once, including those of an interrupted read. */
  async close(): Promise<void> {
    const { client, stream, group } = this;
    const { consumer } = this.session;
    this.reportLost([...this.lastCopies]);
    this.held.clear();
    await this.readers.close();
    const ids = (await this.pendingOf(consumer)).map(([id]) => id);
    for (let start = 0; start < ids.length; start += PAGE_SIZE)
      await this.setDeliveryTime(ids.slice(start, start + PAGE_SIZE), "TIME", 1);
    if (!this.context.config.consumer_name) await client.eval(DELETE_IDLE_CONSUMER, 1, stream, group, consumer);
  }

  private readGroup(client: Client, count: number, from: string, blockMs?: number): Promise<readonly RawEntry[]> {
    const options = ["COUNT", count, ...(blockMs === undefined ? [] : ["BLOCK", blockMs])];
    const args = ["GROUP", this.group, this.session.consumer, ...options, "STREAMS", this.stream, from];
    return read(client, "xreadgroup", args);
  }

  private async readPending(count: number): Promise<Entry[]> {
    const reply = await this.readGroup(this.client, count, this.pendingCursor!);
    this.pendingCursor = reply.at(-1)?.[0].toString();
    const deleted = reply.filter(([, fields]) => !fields).map(([id]) => id.toString());
    this.onDeleted(deleted);
    if (deleted.length > 0) await this.client.call("xack", [this.stream, this.group, ...deleted]);
    return this.readers.toEntries(reply);
  }

  private isClaimDue(): boolean {
    return this.claimCursor !== START || this.context.clock.monotonic() - this.claimedAt >= this.claimIntervalMs;
  }

  private async claim(count: number): Promise<Entry[]> {
    const startedAt = this.context.clock.monotonic();
    const args = [this.stream, this.group, this.session.consumer, this.minIdleMs, this.claimCursor, "COUNT", count];
    // Redis 6.2 has no list of deleted ids and returns null entries instead.
    type Reply = [cursor: Buffer, claimed: (RawEntry | null)[], deleted?: Buffer[]];
    const [cursor, claimed, deleted = []] = (await this.client.callBuffer("xautoclaim", args)) as Reply;
    if (this.claimCursor === START) this.claimedAt = startedAt;
    this.claimCursor = cursor.toString();
    this.onDeleted(deleted.map(String));
    return this.readers.toEntries(claimed.filter((entry) => entry !== null)).filter(({ id }) => !this.held.has(id));
  }

  private async readNew(count: number): Promise<Entry[]> {
    const { clients } = this.readers;
    if (this.hasBacklog && clients.length > 1) {
      await this.reportTrimmed();
      const replies = await Promise.all(clients.map((client) => this.readGroup(client, count, ">")));
      this.hasBacklog = replies.every((reply) => reply.length === count);
      // Each reply is a contiguous range, but the server may have served the connections in any order.
      const ranges = replies
        .filter((reply) => reply.length > 0)
        .sort((a, b) => compareIds(`${a[0]![0]}`, `${b[0]![0]}`));
      return this.readers.toEntries(ranges.flat());
    }
    const blockMs = this.context.drain ? undefined : Math.min(this.readers.blockMs, this.claimIntervalMs);
    // Both commands use one connection, so they run in this order and share a round trip.
    const [, reply] = await Promise.all([this.reportTrimmed(), this.readGroup(clients[0]!, count, ">", blockMs)]);
    this.hasBacklog = reply.length === count;
    return this.readers.toEntries(reply);
  }

  /** JUSTID leaves the delivery count unchanged. XCLAIM removes deleted entries from the pending list. */
  private async setDeliveryTime(ids: readonly string[], option: "IDLE" | "TIME", ms: number): Promise<void> {
    const args = [this.stream, this.group, this.session.consumer, 0, ...ids, option, ms, "JUSTID"];
    const existing = new Set((await this.client.call("xclaim", args)) as string[]);
    this.onDeleted(ids.filter((id) => !existing.has(id)));
  }

  private onDeleted(ids: readonly string[]): void {
    for (const id of ids) if (this.held.has(id)) this.lastCopies.add(id);
    this.reportLost(ids.filter((id) => !this.held.has(id)));
  }

  private async reportTrimmed(): Promise<void> {
    if (!this.canCountTrimmed) return;

    const trimmed = await countTrimmed(this.readers.clients[0]!, this.stream, this.group);
    this.canCountTrimmed = trimmed !== undefined;
    if (!trimmed?.count) return;
    this.report(
      `after ${trimmed.after}`,
      trimmed.count,
      `they were trimmed or deleted before the group "${this.group}" read them`,
    );
  }

  private reportLost(ids: readonly string[]): void {
    if (ids.length === 0) return;
    const listed = ids.length > 10 ? `${ids[0]} to ${ids.at(-1)}` : ids.join(", ");
    this.report(ids[0]!, ids.length, `pending entries were trimmed or deleted: ${listed}`);
  }

  private report(first: string, count: number, reason: string): void {
    const hint = "keep more entries in the stream than the longest backlog";
    this.session.lostTrimmed += count;
    this.context.reportDropped(first, errors.MESSAGES_LOST({ target: this.context.target, reason }, { hint }), count);
  }
}

function idsOf(entries: readonly Entry[]): string[] {
  return entries.map(({ id }) => id);
}
