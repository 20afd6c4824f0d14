import { hash, randomUUID } from "node:crypto";
import { codeOf, errors as commonErrors, describeError, kindOf, orAborted, systemClock } from "@mqb/sdk";
import { Coverage, within } from "@mqb/sdk/unstable";
import type { SqlConnection, SqlDatabase } from "../../contract/database.ts";
import { errors, notImplemented } from "../../errors.ts";
import type { TableName } from "../../options/table-name.ts";
import { quoteString } from "../../options/table-name.ts";
import { type Evict, POSITIONS_TABLE, type RowLocks } from "./row-locks.ts";

/** How long a former holder has to finish its transaction, and the interval between attempts to terminate it. */
const EVICT_AFTER_MS = 2000;

/** Identifies the writer whose positions the rows hold. */
export interface PositionOwner {
  readonly route: string;
  readonly sink: string;
}

interface Held {
  readonly id: string;
  /** Unique to the epoch. Unlike the counter, it does not repeat after the row has been deleted. */
  readonly owner: string;
}

/**
 * The table `mqb_positions` of a target, with one row per route, sink and stream partition. A partition is in `held`
 * from `acquire` on, until the next `acquire` replaces its epoch. Only the latest epoch of all processes passes `lock`,
 * and a new epoch waits for the row's lock, so no transaction of a former holder commits after `acquire` has resolved.
 */
export class PositionTable {
  private readonly database: SqlDatabase;
  private readonly writer: PositionOwner;
  private readonly locks: RowLocks;
  private readonly held = new Map<string, Held>();
  private exists = false;

  /** Call `create` before any other method. */
  constructor(database: SqlDatabase, writer: PositionOwner) {
    const { dialect } = database;
    if (!dialect.positionLocks) throw notImplemented(dialect, "storing positions with the rows");
    this.database = database;
    this.writer = writer;
    this.locks = dialect.positionLocks;
  }

  static async open(database: SqlDatabase, writer: PositionOwner, signal: AbortSignal): Promise<PositionTable> {
    const table = new PositionTable(database, writer);
    await table.create(signal);
    return table;
  }

  /**
   * Creates the table unless it exists.
   * @throws An environment fault that contains the statement to run, if the user may not create the table.
   */
  async create(signal: AbortSignal): Promise<void> {
    if (this.exists) return;
    try {
      // IF NOT EXISTS would require the CREATE privilege even for a table that exists.
      if (!(await this.database.describe({ table: POSITIONS_TABLE, written: POSITIONS_TABLE }, signal)))
        await orAborted(this.database.execute(this.locks.createTable, []), signal);
    } catch (error) {
      throw this.explain(error);
    }
    this.exists = true;
  }

  /** Throws if a newer release has stored one of the writer's positions. It needs no `create`. */
  async checkFormat(signal: AbortSignal): Promise<void> {
    for (const [, position] of await this.storedRows(signal)) this.checkPosition(position);
  }

  /** Whether the writer has stored a position. It needs no `create`. */
  async hasPositions(signal: AbortSignal): Promise<boolean> {
    return (await this.storedRows(signal)).length > 0;
  }

  /**
   * Clears the writer's positions if `table` is missing, because the rows that they describe are gone. They are read
   * first, so a position that another process stores after it has created the table is kept.
   * @returns Whether any position was cleared.
   */
  async clearIfMissing(table: TableName, signal: AbortSignal): Promise<boolean> {
    const { database } = this;
    const own = await this.storedRows(signal);
    if (own.length === 0 || (await database.describe(table, signal))) return false;
    const clear = `UPDATE ${POSITIONS_TABLE} SET last_position = NULL WHERE id = ? AND last_position = ?`;
    for (const [id, position] of own) await orAborted(database.execute(clear, [id!, position!]), signal);
    return true;
  }

  /** The statement with which a user makes the writer forget the positions of all its partitions. */
  get deleteStatement(): string {
    const { route, sink } = this.writer;
    return `DELETE FROM ${POSITIONS_TABLE} WHERE route = ${quoteString(route)} AND sink = ${quoteString(sink)}`;
  }

  /**
   * Takes a new epoch in a transaction of its own, so the caller must have none open. If a former holder keeps the row
   * locked for two seconds, its session is terminated.
   * @throws A `connection` error if the lock is not released, as when a suspended process holds that of a SQLite file.
   */
  async acquire(partition: string, signal: AbortSignal): Promise<void> {
    const { held, values } = this.newClaim(partition);
    const connection = await this.database.reserve(signal);
    let evictionError: unknown;
    try {
      await connection.atomically(async () => {
        const evict = await this.locks.prepareEviction?.(connection, held.id);
        const claim = connection.execute(this.locks.claim, values);
        const settled = claim.catch(() => {});
        while (evict && !(await within(systemClock, EVICT_AFTER_MS, settled)))
          await this.evict(evict, signal).catch((error: unknown) => (evictionError = error));
        await claim;

        // A newer replica may have had the partition since this sink opened. The error rolls the claim back.
        const row = await this.locks.lock(connection, held.id, held.owner);
        this.checkPosition(row?.[0]);
      }, signal);
    } catch (error) {
      throw codeOf(error) === commonErrors.THROTTLED.code
        ? this.stillLocked(error, evictionError)
        : this.explain(error);
    } finally {
      await connection.close();
    }
    this.held.set(partition, held);
  }

  /**
   * Locks the partition's row until the open transaction of `connection` ends, and returns the stored position.
   * @throws A `connection` error if another process has acquired the partition since this one did.
   */
  async lock(connection: SqlConnection, partition: string): Promise<string | undefined> {
    const { id, owner } = this.heldRow(partition);
    const row = await this.locks.lock(connection, id, owner);
    if (row) return row[0] === null ? undefined : String(row[0]);
    throw errors.FENCED({ target: this.database.target, route: this.writer.route });
  }

  /**
   * Like `lock`, for a partition that several processes write in turn. It needs no `acquire` and fences no process. The lock of a
   * suspended process ends with the idle timeout of its transaction.
   */
  async lockShared(connection: SqlConnection, partition: string): Promise<string | undefined> {
    const { held, values } = this.newClaim(partition);
    await connection.executeOrAbort(this.locks.claim, values);
    this.held.set(partition, held);
    return this.lock(connection, partition);
  }

  /** Sets or clears the position, in a transaction that has called `lock`. */
  async store(connection: SqlConnection, partition: string, position: string | undefined): Promise<void> {
    const update = `UPDATE ${POSITIONS_TABLE} SET last_position = ? WHERE id = ?`;
    await connection.executeOrAbort(update, [position ?? null, this.heldRow(partition).id]);
  }

  /** The id and the position of each of the writer's rows that has one. */
  private async storedRows(signal: AbortSignal) {
    const { database, writer } = this;
    if (!(await database.describe({ table: POSITIONS_TABLE, written: POSITIONS_TABLE }, signal))) return [];

    const select = `SELECT id, last_position, stream FROM ${POSITIONS_TABLE} WHERE route = ? AND last_position IS NOT NULL`;
    const rows = await orAborted(database.execute(select, [writer.route]), signal).catch((error: unknown) =>
      Promise.reject(this.explain(error)),
    );
    return rows.filter(([id, , stream]) => String(id) === this.idOf(String(stream)));
  }

  private checkPosition(position: unknown): void {
    const store = `the position of route ${this.writer.route} in ${POSITIONS_TABLE} of ${this.database.target}`;
    if (position != null) Coverage.checkFormat(store, String(position));
  }

  private newClaim(partition: string): { readonly held: Held; readonly values: readonly string[] } {
    const { route, sink } = this.writer;
    const held = { id: this.idOf(partition), owner: randomUUID() };
    const labels = [route, sink, partition].map((label) => label.replaceAll("\0", " "));
    return { held, values: [held.id, ...labels, held.owner] };
  }

  private idOf(partition: string): string {
    return hash("sha256", JSON.stringify([this.writer.route, this.writer.sink, partition]));
  }

  private heldRow(partition: string): Held {
    const held = this.held.get(partition);
    if (!held) throw new Error(`the partition ${partition} has not been acquired`);
    return held;
  }

  private async evict(evict: Evict, signal: AbortSignal): Promise<void> {
    const connection = await this.database.reserve(signal);
    try {
      await orAborted(evict(connection), signal);
    } finally {
      await connection.close();
    }
  }

  private stillLocked(cause: unknown, evictionError: unknown): Error {
    const { target, dialect } = this.database;
    const locked =
      dialect.defaultPort === undefined
        ? "the database file"
        : `the row of route ${this.writer.route} in ${POSITIONS_TABLE}`;
    const denied = evictionError ? `, and its session cannot be terminated: ${describeError(evictionError)}` : "";
    const reason = `another process, such as a suspended former leader, keeps ${locked} locked${denied}`;
    return errors.ENVIRONMENT({ target, reason }, { cause, hint: "resume or kill that process" });
  }

  private explain(cause: unknown): unknown {
    if (codeOf(cause) !== errors.ENVIRONMENT.code && kindOf(cause, "retryable") !== "permanent") return cause;
    const reason = `positions are stored in the table ${POSITIONS_TABLE}: ${describeError(cause)}`;
    const hint = `grant the user SELECT, INSERT and UPDATE on it; if it is missing, first run: ${this.locks.createTable}`;
    return errors.ENVIRONMENT({ target: this.database.target, reason }, { cause, hint });
  }
}
