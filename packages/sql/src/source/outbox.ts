/**
 * The queue source with `outbox_order`. One process holds a lease on the whole table, so rows need no lease of their own. Each
 * poll starts at the first row: a transaction that commits late is found by the next one, and no position can pass it.
 */
import { randomUUID } from "node:crypto";
import { type ConnectorContext, errors as commonErrors, type Message, Mutex, type Poller } from "@mqb/sdk";
import { outboxCheckpoint } from "../checkpoint/checkpoint.ts";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { OutboxRow } from "../contract/outbox.ts";
import { errors } from "../errors.ts";
import { chunks } from "../state/batches.ts";
import { retryOnDeadlock } from "./claims.ts";
import { type OutboxTable, openOutboxTable } from "./outbox-table.ts";

/** MariaDB turns a list of 1,000 values into a join, which may scan and lock other rows. */
const ROWS_PER_DELETE = 500;
const LEASE_CHECK_MS = 1000;

type Context = ConnectorContext<SqlxConfig, SqlDatabase>;

export interface OutboxEntry {
  readonly row: OutboxRow;
  readonly message: Message;
}

export async function openOutbox(context: Context): Promise<Poller<OutboxEntry>> {
  const { config, client } = context;
  const readOnly = Boolean(config.peek || context.readOnly);
  const table = await openOutboxTable(context, readOnly);
  const relay = new Relay(context, table);

  let last: OutboxRow | undefined;
  try {
    await relay.start(readOnly);
    if (context.drain?.endsAtBacklog) [last] = await table.rows.read(1, "DESC", new Set(), context.signal);
  } catch (error) {
    await relay.close();
    throw error;
  }

  const reader: Poller<OutboxEntry> = {
    intervalMs: config.polling_interval_ms ?? undefined,
    maxIntervalMs: config.max_polling_interval_ms ?? undefined,
    backlogEnd: last ? ({ row }) => row.key === last.key : 0,
    details: () => ({ driver: client.dialect.name, mode: "outbox" }),
    locate: ({ row }) => `the outbox row with the key ${row.key}`,
    poll: (max, signal) => relay.poll(max, signal),
    close: () => relay.close(),
  };
  if (readOnly) return { ...reader, keepsItems: true };

  // Without `nack`, a failed message is redelivered from memory, ahead of newer ones.
  return {
    ...reader,
    ack: (entries) => relay.remove(entries),
    lease: { renewEveryMs: LEASE_CHECK_MS, renew: async () => relay.holdsLease },
  };
}

class Relay {
  private readonly context: Context;
  private readonly table: OutboxTable;
  private readonly checkpoint: ReturnType<typeof outboxCheckpoint>;
  /** A poll that overlapped a deletion could not tell a deleted row from a new one with the same key. */
  private readonly mutex = new Mutex();
  /** The keys of the rows that were read and are not yet deleted, in the order of delivery. */
  private readonly inFlight = new Set<string>();
  /** Acked rows that wait for an earlier one, by key. */
  private readonly acked = new Map<string, OutboxEntry>();
  /** The message ids of the deletions since the last poll that missed a row. */
  private readonly maybeKept = new Set<string>();
  /** Part of every message id. It is random, so that equal rows of two databases get different ids. */
  private salt = "";
  private isCaughtUp = false;
  private leaseError: Error | undefined;

  constructor(context: Context, table: OutboxTable) {
    this.context = context;
    this.table = table;
    this.checkpoint = outboxCheckpoint(context.config, context, context.client);
  }

  get holdsLease(): boolean {
    return this.leaseError === undefined;
  }

  /** Waits as a standby while another process relays the table. */
  async start(readOnly: boolean): Promise<void> {
    const onLost = (error: Error): void => {
      this.leaseError = error;
    };
    await this.checkpoint.acquire?.({ ...this.context, readOnly, onLost });

    const stored = await this.checkpoint.read();
    if (stored && (await this.table.count(1)) > 0) this.salt = stored.value;
    else await this.replaceSalt();
  }

  poll(max: number, signal: AbortSignal): Promise<OutboxEntry[]> {
    return this.mutex.run(async () => {
      const { table, inFlight } = this;
      if (this.leaseError) throw this.leaseError;

      // While a slow target holds all rows, counting them is cheaper than reading them again.
      const isWaiting = this.isCaughtUp && inFlight.size > 0 && !this.context.drain;
      if (isWaiting && (await table.count(inFlight.size + 1)) <= inFlight.size) return [];

      // The result includes the rows in flight. Asking for as many new ones keeps the total work linear.
      const limit = inFlight.size + Math.max(max, inFlight.size);
      const rows = await table.rows.read(limit, "ASC", inFlight, signal);
      this.isCaughtUp = inFlight.size + rows.length < limit;

      if (rows.length > 0 && (await table.hasOtherColumns()))
        throw commonErrors.UNAVAILABLE({ target: this.context.target, reason: "its columns have changed" });

      const entries = rows.map((row) => ({ row, message: table.toMessage(row, this.salt) }));
      this.rejectKeptRows(entries);
      for (const { key } of rows) inFlight.add(key);
      return entries;
    });
  }

  remove(entries: readonly OutboxEntry[]): Promise<void> {
    return this.mutex.run(async () => {
      const { table, inFlight } = this;
      for (const chunk of chunks(this.takeDeletable(entries), ROWS_PER_DELETE)) {
        if (this.leaseError) throw this.leaseError;
        const deleted = await retryOnDeadlock(() => table.rows.remove(chunk.map(({ row }) => row)));

        for (const { row, message } of chunk) {
          inFlight.delete(row.key);
          if (deleted < chunk.length) this.maybeKept.add(message.id);
        }
      }

      // An empty table may start its keys again, and no stored row depends on the old salt.
      if (!table.rows.hasGenerations && inFlight.size === 0 && (await table.count(1)) === 0) await this.replaceSalt();
    });
  }

  async close(): Promise<void> {
    await this.mutex.run(async () => await this.checkpoint.close?.());
  }

  /**
   * A target can accept the rest of a batch after it has rejected one message. Those rows stay until that one is settled.
   * Otherwise a restart would deliver it alone, and its key would end with an old event.
   */
  private takeDeletable(entries: readonly OutboxEntry[]): readonly OutboxEntry[] {
    if (!this.context.keepsOrder) return entries;
    for (const entry of entries) this.acked.set(entry.row.key, entry);

    const deletable: OutboxEntry[] = [];
    for (const key of this.inFlight) {
      const entry = this.acked.get(key);
      if (!entry) break;
      deletable.push(entry);
      this.acked.delete(key);
    }
    return deletable;
  }

  private async replaceSalt(): Promise<void> {
    const salt = randomUUID();
    await this.checkpoint.write(salt);
    this.salt = salt;
  }

  /** A row that survives its DELETE unchanged would be delivered again without end. */
  private rejectKeptRows(entries: readonly OutboxEntry[]): void {
    const kept = entries.find(({ message }) => this.maybeKept.has(message.id));
    this.maybeKept.clear();
    if (!kept) return;

    const reason = `DELETE left the row with the key ${kept.row.key} in ${this.context.target}`;
    const hint = "check the triggers, rules and row-level security policies of the table";
    throw errors.STATEMENT({ field: "outbox_order", reason }, { hint });
  }
}
