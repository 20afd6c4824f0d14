import type { SqlDatabase } from "../contract/database.ts";
import { chunks, placeholders } from "../state/batches.ts";
import { type DueRow, type DueSql, HEADER_ID } from "./layout.ts";

/** A process that dies delays its claimed rows by this long. */
export const CLAIM_MS = 30_000;

/** The operations that need no lock. */
export type DueReader<Row extends DueRow, Header> = Pick<DueTransaction<Row, Readonly<Header>>, "header" | "existing">;

/** The operations on a `DueTable` while its header row is locked. */
export class DueTransaction<Row extends DueRow, Header> {
  /** Changes to it are stored with the transaction. */
  readonly header: Header;
  /** When the lock was acquired, in whole milliseconds. */
  readonly now: number;
  private readonly execute: SqlDatabase["execute"];
  private readonly sql: DueSql<Row>;
  private readonly owner: string;

  constructor(execute: SqlDatabase["execute"], sql: DueSql<Row>, owner: string, header: Header, now: number) {
    this.execute = execute;
    this.sql = sql;
    this.owner = owner;
    this.header = header;
    this.now = Math.floor(now);
  }

  /** Returns the rows that exist, by id. */
  async get(ids: readonly string[]): Promise<Map<string, Row>> {
    const rows = new Map<string, Row>();
    for (const chunk of chunks(ids)) {
      for (const values of await this.execute(`${this.sql.select} id IN (${placeholders(chunk)})`, chunk)) {
        const row = this.sql.decode(values);
        rows.set(row.id, row);
      }
    }
    return rows;
  }

  /** Returns those of the ids that have a row. */
  async existing(ids: readonly string[]): Promise<Set<string>> {
    const found = new Set<string>();
    for (const chunk of chunks(ids)) {
      const select = `SELECT id FROM ${this.sql.table} WHERE id IN (${placeholders(chunk)})`;
      for (const [id] of await this.execute(select, chunk)) found.add(String(id));
    }
    return found;
  }

  /** Returns the first rows whose id is between the two, exclusively. */
  async between(after: string, before: string, limit: number): Promise<Row[]> {
    const found = await this.execute(`${this.sql.select} id > ? AND id < ? ORDER BY id LIMIT ${limit}`, [
      after,
      before,
    ]);
    return found.map((values) => this.sql.decode(values));
  }

  /** Runs a query that `build` writes for the table's quoted name. */
  query(build: (table: string) => string): ReturnType<SqlDatabase["execute"]> {
    return this.execute(build(this.sql.table), []);
  }

  /**
   * Returns the unclaimed rows that are due at `time`, the earliest first. It first ends the expired claims of others.
   * @param onExpiry Further SQL assignments for the rows of those claims.
   */
  async findDue(time: number, limit: number, onExpiry?: string): Promise<Row[]> {
    const release = onExpiry ? `${RELEASE}, ${onExpiry}` : RELEASE;
    await this.update(release, `${CLAIMED} AND claimed_until <= ${this.now} AND claimed_by <> ?`, this.owner);
    const found = await this.execute(`${this.sql.select} ${dueAt(time)} ORDER BY due_at, id LIMIT ${limit}`, []);
    return found.map((values) => this.sql.decode(values));
  }

  /** Inserts or replaces rows. */
  async put(rows: readonly Row[]): Promise<void> {
    for (const chunk of chunks(rows)) await this.execute(...this.sql.upsert(chunk));
  }

  async delete(ids: readonly string[]): Promise<void> {
    for (const chunk of chunks(ids))
      await this.execute(`DELETE FROM ${this.sql.table} WHERE id IN (${placeholders(chunk)})`, chunk);
  }

  /** Changes the rows that meet a SQL condition, among those that are claimed or due at `time`. It reads no others. */
  async updateDue(time: number, assignments: string, condition: string): Promise<void> {
    for (const range of [dueAt(time), CLAIMED]) await this.update(assignments, `${range} AND ${condition}`);
  }

  hasRows(): Promise<boolean> {
    return this.exists("id > ?", HEADER_ID);
  }

  /** Stores the rows as claimed by this process, until it stores them as `UNCLAIMED` or closes the table. */
  claim(rows: readonly Row[]): Promise<void> {
    for (const row of rows) {
      row.claimed_by = this.owner;
      row.claimed_until = this.now + CLAIM_MS;
    }
    return this.put(rows);
  }

  /** It is `false` if the claim has expired, so that another process may have delivered the row. */
  holdsClaim(row: Row): boolean {
    return row.claimed_by === this.owner;
  }

  hasClaimsOfOthers(): Promise<boolean> {
    return this.exists(`${CLAIMED} AND claimed_by <> ?`, this.owner);
  }

  renewClaims(): Promise<void> {
    return this.update(`claimed_until = ${this.now + CLAIM_MS}`, OWN_CLAIM, this.owner);
  }

  releaseClaims(): Promise<void> {
    return this.update(RELEASE, OWN_CLAIM, this.owner);
  }

  private async update(assignments: string, condition: string, ...values: string[]): Promise<void> {
    await this.execute(`UPDATE ${this.sql.table} SET ${assignments} WHERE ${condition}`, values);
  }

  private async exists(condition: string, value: string): Promise<boolean> {
    return (await this.execute(`SELECT id FROM ${this.sql.table} WHERE ${condition} LIMIT 1`, [value])).length > 0;
  }
}

const dueAt = (time: number): string => `claimed_until = 0 AND due_at <= ${Math.floor(time)}`;
const CLAIMED = "claimed_until > 0";
const OWN_CLAIM = `${CLAIMED} AND claimed_by = ?`;
const RELEASE = "claimed_by = '', claimed_until = 0";
