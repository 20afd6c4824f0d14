import {
  type ConnectorContext,
  Message,
  type Metadata,
  type PendingMessages,
  type Poller,
  pollSource,
  sessionKey,
} from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { Claim, SqlQueue } from "../contract/queue.ts";
import { driverFor } from "../connection/database.ts";
import { checkQueueFormat } from "../queue-format.ts";
import { parseTableName, type TableName } from "../options/table-name.ts";
import { type OutboxEntry, openOutbox } from "./outbox.ts";
import { otherColumnsOf } from "./queue-columns.ts";

const LEASE_MS = 60_000;
const RENEW_EVERY_MS = 20_000;
/** A later `locked_until` is no lease: an application has delayed the row. The column may round to seconds. */
const MAX_LEASE_MS = LEASE_MS + 1000;
const MIN_PREVIEW_ROWS = 16;
/** Claims that a broken connection could not release. The next one does, so that they need not wait for expiry. */
const UNRELEASED = sessionKey<Set<Claim>>("unreleased claims");

/** A claimed row. */
interface Row {
  readonly id: string;
  readonly payload: Uint8Array;
  readonly metadata: Metadata | undefined;
  /** Identifies the current lease; it changes with each renewal. */
  token: string;
  nacked?: boolean;
}

type ToRows = (claim: Claim, signal: AbortSignal) => Promise<Row[]>;

/** Reads a table as a queue. Rows are leased for 60 s, and the lease is renewed until they are settled. */
export const queueSource = pollSource<SqlxConfig, SqlDatabase, Row>({
  capabilities: () => ({ redelivery: "durable", orderedCommit: false, bounded: true }),
  toMessage: (row) => new Message(row.payload, row.metadata),
  open: openQueue,
});

/** Reads a table as an outbox. Rows are deleted in order, so that a restart never repeats a row without its successors. */
export const outboxSource = pollSource<SqlxConfig, SqlDatabase, OutboxEntry>({
  capabilities: () => ({ redelivery: "durable", orderedCommit: true, bounded: true }),
  toMessage: ({ message }) => message,
  open: openOutbox,
});

async function openQueue(context: ConnectorContext<SqlxConfig, SqlDatabase>): Promise<Poller<Row>> {
  const { config, client, session } = context;
  const table = parseTableName(config.table, "table");
  const info = await client.describe(table, context.signal);
  checkQueueFormat(info, context.target);

  let queue = await client.queue(table, config.select_query ?? undefined);
  const otherColumns = otherColumnsOf(context, table);
  const toRows: ToRows = async ({ ids, payloads, token }, signal) => {
    const metadata = await otherColumns(ids, signal);
    return ids.map((id, i) => ({ id, payload: payloads[i]!, metadata: metadata.get(id), token }));
  };

  // A claim skips locked rows, so the last row of the backlog can arrive before earlier ones. The drain therefore ignores
  // newer rows, and ends when no other row is pending.
  let lastId: bigint | undefined;
  if (context.drain?.endsAtBacklog && queue.upTo) {
    lastId = await lastIdOf(client, table);
    if (lastId === undefined) return { poll: async () => [] };
    queue = queue.upTo(lastId);
  }

  if (config.peek) return { ...browserOf(queue, toRows, lastId), locate };
  if (context.readOnly) return { ...previewOf(queue, toRows), locate };
  const deletes = config.delete_after_read ?? false;
  const repeats = queue.repeats && new RepeatFilter(deletes);
  const details = { driver: driverFor(config.url, context.service).dialect.name, mode: "queue" };

  const unreleased = session.ensure(UNRELEASED, () => new Set());
  await releasePending(queue, unreleased);
  let heldRows = 0;

  return {
    intervalMs: config.polling_interval_ms ?? undefined,
    maxIntervalMs: config.max_polling_interval_ms ?? undefined,
    details: () => details,
    pendingMessages: deletes ? pendingRows(queue, () => heldRows) : undefined,
    async poll(max, signal) {
      const claimRows = async (): Promise<Row[]> => {
        const claim = await queue.claim(max, LEASE_MS, signal, context.keepsOrder);
        const rows = await toRows(claim, signal).catch((error: unknown) => {
          unreleased.add(claim);
          throw error;
        });
        heldRows += rows.length;
        return rows;
      };
      try {
        return await (repeats ? repeats.filter(claimRows) : claimRows());
      } catch (error) {
        for (const claim of queue.takeUncertain()) unreleased.add(claim);
        throw error;
      }
    },
    // An empty claim is not enough: it skips locked rows, and MariaDB locks every row of a small table to delete one.
    isDrained: async () => !repeats?.sawRepeats && (await queue.pending()) === 0,
    locate,
    async ack(rows) {
      if (deletes) for (const { claim } of byLease(rows)) await queue.remove(claim, claim.ids);
      heldRows -= rows.length;
      repeats?.settled(rows);
    },
    async nack(rows) {
      for (const row of rows) row.nacked = true;
      for (const { claim } of byLease(rows)) await queue.release(claim, claim.ids);
      heldRows -= rows.length;
      repeats?.settled(rows);
    },
    lease: {
      renewEveryMs: RENEW_EVERY_MS,
      async renew(unsettled) {
        for (const { claim, rows } of byLease(unsettled)) {
          const { token, count } = await queue.renew(claim, claim.ids, LEASE_MS);
          for (const row of rows) if (row.token === claim.token) row.token = token;
          if (count < rows.length) return false;
        }
        return true;
      },
    },
    async close(unsettled) {
      for (const { claim } of byLease(unsettled)) unreleased.add(claim);
      await releasePending(queue, unreleased);
    },
  };
}

function locate({ id }: Row): string {
  return `the queue row with id ${id}`;
}

/** A lease does not name its owner, so the rows of other readers are the leased rows beyond those that this one holds. */
function pendingRows(queue: SqlQueue, heldRows: () => number): PendingMessages<Row> | undefined {
  const leases = queue.leases?.bind(queue);
  if (!leases) return undefined;

  let latestExpiry: string | undefined;
  return {
    timeoutMs: LEASE_MS,
    async inspect() {
      const { count, expiry } = await leases(MAX_LEASE_MS);
      const isActive = count > 0 && latestExpiry !== undefined && expiry !== latestExpiry;
      latestExpiry = expiry;
      return { count: Math.max(0, count - heldRows()), isActive };
    },
  };
}

/** Returns `undefined` for an empty table. */
async function lastIdOf(database: SqlDatabase, table: TableName): Promise<bigint | undefined> {
  const { sql } = (await database.describe(table))!;
  const greatest = (await database.execute(`SELECT max(id) FROM ${sql}`, []))[0]?.[0];
  return greatest == null ? undefined : BigInt(String(greatest));
}

/** Implements `peek`: delivers each row once, including those that a consumer has leased. */
function browserOf(queue: SqlQueue, toRows: ToRows, lastId: bigint | undefined): Poller<Row> {
  let after: bigint | undefined;
  return {
    backlogEnd: ({ id }) => lastId !== undefined && BigInt(id) >= lastId,
    async poll(max, signal) {
      const { ids, payloads } = await queue.browse!(after, max);
      if (ids.length > 0) after = BigInt(ids.at(-1)!);
      return await toRows({ ids, payloads, token: "" }, signal);
    },
  };
}

/** Delivers each free row once, without leasing it. Nothing is removed, so each query must reach further than the last. */
function previewOf(queue: SqlQueue, toRows: ToRows): Poller<Row> {
  const seen = new Set<string>();
  let buffered: Row[] = [];
  return {
    async poll(max, signal) {
      if (buffered.length === 0) {
        const { ids, payloads } = await queue.peek(2 * seen.size + Math.max(max, MIN_PREVIEW_ROWS), signal);
        buffered = (await toRows({ ids, payloads, token: "" }, signal)).filter(({ id }) => !seen.has(id));
        for (const id of ids) seen.add(id);
      }
      return buffered.splice(0, max);
    },
  };
}

async function releasePending(queue: SqlQueue, claims: Set<Claim>): Promise<void> {
  for (const claim of claims) {
    await queue.release(claim, claim.ids);
    claims.delete(claim);
  }
}

function byLease(rows: readonly Row[]): { readonly claim: Claim; readonly rows: readonly Row[] }[] {
  return Array.from(
    Map.groupBy(rows, (row) => row.token),
    ([token, rows]) => ({ rows, claim: { token, ids: rows.map(({ id }) => id), payloads: [] } }),
  );
}

/** Removes rows that are still in flight from the result of a `select_query`, which may return them again. */
class RepeatFilter {
  /** The latest claim contained rows in flight, so more rows may follow once they are settled. */
  sawRepeats = false;
  private readonly inFlight = new Set<Row>();
  private readonly deletes: boolean;

  /** @param deletes An ack deletes the row with that id. Otherwise an id with a new payload is a new message. */
  constructor(deletes: boolean) {
    this.deletes = deletes;
  }

  async filter(claim: () => Promise<Row[]>): Promise<Row[]> {
    // Taken before the query, because its result may include rows that are deleted while it runs.
    const before = Map.groupBy(this.inFlight, (row) => row.id);
    const claimed = await claim();
    const fresh = claimed.filter(({ id, payload, token }) => {
      const earlier = before
        .get(id)
        ?.find((row) => !row.nacked && (this.deletes || Buffer.compare(row.payload, payload) === 0));
      if (earlier) earlier.token = token;
      return !earlier;
    });
    this.sawRepeats = fresh.length < claimed.length;
    for (const row of fresh) this.inFlight.add(row);
    return fresh;
  }

  settled(rows: readonly Row[]): void {
    for (const row of rows) this.inFlight.delete(row);
  }
}
