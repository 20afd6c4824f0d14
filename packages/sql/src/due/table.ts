import { randomUUID } from "node:crypto";
import { errors as commonErrors, Mutex, type OpenContext, sessionKey } from "@mqb/sdk";
import { rethrowFormatError, storeErrors } from "@mqb/sdk/unstable";
import type { SqlDatabase } from "../contract/database.ts";
import { retryOnConflict } from "../state/batches.ts";
import { type DueDatabase, openDueStore } from "./database.ts";
import { type DueLayout, type DueRow, DueSql, HEADER_ID } from "./layout.ts";
import { CLAIM_MS, type DueReader, DueTransaction } from "./transaction.ts";

/** It survives reconnects, so that a route takes back the rows that it had claimed without waiting for their expiry. */
const OWNER = sessionKey<string>("owner of claims");

/** A claim is trusted for less time than it lasts, so that a write that has begun can end, and clocks may differ. */
const TRUSTED_MS = CLAIM_MS - 5000;

type Work<Row extends DueRow, Header, Result> = (transaction: DueTransaction<Row, Header>) => Promise<Result>;

/**
 * A table of rows that become due, which the replicas of a route share.
 *
 * Each transaction first locks the header row, so they run one after another and need no other locks. Nothing is cached between
 * them, so a commit with an unknown outcome leaves no stale state. The claims of this process are renewed until it closes.
 */
export class DueTable<Row extends DueRow, Header extends object> {
  /** Names the table in messages. */
  readonly name: string;
  /** Identifies this route in this process. */
  readonly owner: string;
  private readonly database: DueDatabase;
  private readonly sql: DueSql<Row>;
  private readonly layout: DueLayout<Row, Header>;
  private readonly context: OpenContext;
  private readonly mutex = new Mutex();
  private cancelRenewal: (() => void) | undefined;
  /** The claims that have been renewed without a gap. A renewal that comes too late does not extend it. */
  private lease = { until: 0 };

  private constructor(database: DueDatabase, sql: DueSql<Row>, layout: DueLayout<Row, Header>, context: OpenContext) {
    this.name = `the table ${sql.table} in ${database.target}`;
    this.owner = context.session.ensure(OWNER, randomUUID);
    this.database = database;
    this.sql = sql;
    this.layout = layout;
    this.context = context;
  }

  /**
   * Connects to a store, and creates the table if it is missing.
   * @param prepare Runs in the first transaction. An error that it throws fails the opening.
   */
  static async open<Row extends DueRow, Header extends object>(
    url: string,
    layout: DueLayout<Row, Header>,
    context: OpenContext,
    prepare: (transaction: DueTransaction<Row, Header>, name: string) => Promise<void>,
  ): Promise<DueTable<Row, Header>> {
    const { database, dialect, table: name } = await openDueStore(layout.step, url, context);
    try {
      const info = await database.describe(name, context.signal);
      const sql = new DueSql<Row>(info?.sql ?? dialect.quote(name.table), dialect, layout.columns);
      const table = new DueTable(database, sql, layout, context);
      // IF NOT EXISTS would require the CREATE privilege even for a table that exists.
      if (!info) await database.execute(sql.create(layout.indexed), []);
      else if (!["header", "claimed_until"].every((column) => info.columns.some(({ name }) => name === column)))
        throw commonErrors.INVALID_CONFIG(
          { target: layout.step, reason: `${table.name} has other columns than a store of this step` },
          { hint: "remove the table from the URL of `store`, so that the step creates its own" },
        );

      await table.ensureHeader();
      await table.run(async (transaction) => {
        await prepare(transaction, table.name);
        await transaction.releaseClaims();
      });
      table.renewLater();
      return table;
    } catch (error) {
      await database.close();
      throw error;
    }
  }

  /**
   * Runs `work` atomically. It runs again after a lock conflict.
   * @throws A `connection` error, so that the route reconnects and acknowledges nothing, or one of `storeErrors`.
   */
  transaction<Result>(work: Work<Row, Header, Result>): Promise<Result> {
    return this.orUnavailable(this.run(work));
  }

  /** Reads without the lock, so other processes may write between the statements. It throws like `transaction`. */
  read<Result>(work: (reader: DueReader<Row, Header>) => Promise<Result>): Promise<Result> {
    const execute: SqlDatabase["execute"] = (sql, values) => this.database.execute(sql, values);
    const attempt = async (): Promise<Result> => work((await this.begin(execute)).transaction);
    return this.orUnavailable(this.mutex.run(() => retryOnConflict(this.context.clock, attempt)));
  }

  /**
   * Returns a function that tells whether another process may have taken over what this transaction claims, because the renewals
   * have failed. It needs no store, and stays true once it has been.
   */
  watchClaims({ now }: DueTransaction<Row, Header>): () => boolean {
    if (now >= this.lease.until) this.lease = { until: now + TRUSTED_MS };

    const { lease } = this;
    let hasLapsed = false;
    return () => (hasLapsed ||= this.context.clock.now() >= lease.until);
  }

  /** Gives back the claimed rows if the store is reachable, and disconnects. */
  async close(): Promise<void> {
    this.cancelRenewal?.();
    this.cancelRenewal = undefined;
    await this.run((transaction) => transaction.releaseClaims()).catch(() => {});
    await this.database.close();
  }

  private async orUnavailable<Result>(result: Promise<Result>): Promise<Result> {
    try {
      return await result;
    } catch (cause) {
      rethrowFormatError(cause);
      throw commonErrors.UNAVAILABLE({ target: `the store of ${this.layout.step}` }, { cause });
    }
  }

  private run<Result>(work: Work<Row, Header, Result>): Promise<Result> {
    const { database, sql, layout, context } = this;
    const attempt = async (execute: SqlDatabase["execute"]): Promise<Result> => {
      const { transaction, stored } = await this.begin(execute, sql.dialect.lockClause);
      const result = await work(transaction);
      const changed = layout.format.stringify(transaction.header);
      if (changed !== stored) await execute(`UPDATE ${sql.table} SET header = ? WHERE id = ?`, [changed, HEADER_ID]);
      return result;
    };
    return this.mutex.run(() => retryOnConflict(context.clock, () => database.transaction(attempt)));
  }

  /** Reads the header, and also returns its text. */
  private async begin(
    execute: SqlDatabase["execute"],
    lockClause = "",
  ): Promise<{ transaction: DueTransaction<Row, Header>; stored: string }> {
    const { sql, layout, context, owner } = this;
    const [row] = await execute(`SELECT header FROM ${sql.table} WHERE id = ? ${lockClause}`, [HEADER_ID]);
    // The table was emptied, and the next connection starts it again.
    if (!row) throw new Error(`${this.name} has no header row`);

    const stored = String(row[0]);
    const header = layout.format.parse<Header>(this.name, stored, Object.keys(layout.header));
    return { transaction: new DueTransaction(execute, sql, owner, header, context.clock.now()), stored };
  }

  /** Inserts the header into an empty table. Rows without one cannot be read, because their options are unknown. */
  private async ensureHeader(): Promise<void> {
    const { database, layout, sql } = this;
    const [first] = await database.execute(`SELECT id FROM ${sql.table} ORDER BY id LIMIT 1`, []);
    if (first && first[0] !== HEADER_ID) throw storeErrors.HEADER_LOST({ store: this.name });
    if (first) return;

    const insert = `INSERT INTO ${sql.table} (id, header) VALUES (?, ?) ${sql.dialect.upsertClause(["id"])}`;
    await database.execute(insert, [HEADER_ID, layout.format.stringify(layout.header)]);
  }

  private async renew(): Promise<void> {
    const now = await this.run(async (transaction) => {
      await transaction.renewClaims();
      return transaction.now;
    });
    if (now < this.lease.until) this.lease.until = now + TRUSTED_MS;
  }

  /** A failure is ignored, because the step's next transaction reports it. See also `watchClaims`. */
  private renewLater(): void {
    this.cancelRenewal = this.context.clock.timer(CLAIM_MS / 3, () => {
      this.renew()
        .catch(() => {})
        .finally(() => this.cancelRenewal && this.renewLater());
    });
  }
}
