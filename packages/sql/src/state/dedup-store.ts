import { randomInt } from "node:crypto";
import type { Clock, StateEntry, StateWrite, WriteResult } from "@mqb/core/plugin";
import type { SqlDatabase, SqlValue } from "../contract/database.ts";
import { errors } from "../errors.ts";
import { quoteIdentifier } from "../options/table-name.ts";
import { chunks, groupsOf, inKeyOrder, placeholders } from "./batches.ts";
import { deleteRows, type Execute, type Groups, TableStore } from "./table-store.ts";

interface Statement {
  readonly sql: string;
  readonly values: readonly SqlValue[];
}

/** The value of a leased key. Any other value marks a key as seen. */
const CLAIMED = Buffer.from("claimed");
const EMPTY = Buffer.alloc(0);
/** The range of the low bits that distinguish leases with the same expiry. */
const OWNER_RANGE = 1n << 22n;
const MAX_SWEPT_ROWS = 10_000;
/** Expands an array parameter to one row per key. */
const UNNEST_KEYS = "unnest(CAST(? AS text[])) AS mqb_keys(column1)";
/** The maximum number of keys per statement. */
const MAX_KEYS = 2000;

/**
 * Deduplication keys in mq-bridge's table layout: `dedup_key`, and `expire_at` in Unix seconds. A leased key has a
 * negative `expire_at` that encodes its expiry in milliseconds and its owner, so mq-bridge treats it as expired. This
 * number is also the version, so only the owner can settle the key.
 */
export class DedupStore extends TableStore {
  protected override readonly maxStatementWrites: number = MAX_KEYS;
  private readonly table: string;
  private readonly name: string;
  private readonly supportsArrays: boolean;

  constructor(database: SqlDatabase, { name, sql }: { readonly name: string; readonly sql: string }, clock: Clock) {
    super(database, clock);
    this.name = name;
    this.table = sql;
    this.supportsArrays = database.supportsArrays ?? false;
  }

  protected createStatements(): readonly string[] {
    const name = `${this.name}_expire_idx`;
    const index = this.table === this.name ? name : quoteIdentifier(name);
    const columns = "dedup_key VARCHAR(255) PRIMARY KEY, expire_at BIGINT NOT NULL";
    return [
      `CREATE TABLE IF NOT EXISTS ${this.table} (${columns})`,
      `CREATE INDEX IF NOT EXISTS ${index} ON ${this.table} (expire_at)`,
    ];
  }

  protected override groups(writes: readonly StateWrite[]): Groups {
    return groupsOf(writes, canShareStatement);
  }

  protected remove(execute: Execute, keys: readonly string[]): Promise<void> {
    return deleteRows(execute, { table: this.table, key: "dedup_key", batchSize: MAX_KEYS }, keys);
  }

  protected async read(execute: Execute, keys: readonly string[]): Promise<Map<string, StateEntry>> {
    const found = new Map<string, StateEntry>();
    const now = this.clock.now();
    for (const chunk of chunks([...new Set(keys)], MAX_KEYS)) {
      const select = `SELECT dedup_key, expire_at FROM ${this.table} WHERE ${this.matchesKeys(chunk)}`;
      for (const [key, expireAt] of await execute(select, this.valuesOf(chunk))) {
        const entry = entryOf(String(key), BigInt(String(expireAt)));
        if (entry.expiresAt! > now) found.set(entry.key, entry);
      }
    }
    return found;
  }

  protected async write(execute: Execute, writes: readonly StateWrite[], groups: Groups): Promise<WriteResult[]> {
    const results = new Array<WriteResult>(writes.length);
    for (const group of groups) {
      const { expectedVersion, expiresAt } = writes[group[0]!]!;
      const isExpired = expiresAt !== undefined && expiresAt <= this.clock.now();
      for (const chunk of chunks(inKeyOrder(group, writes), MAX_KEYS)) {
        const keys = chunk.map((i) => writes[i]!.key);
        const number = numberOf(writes[chunk[0]!]!);
        let statement: Statement;
        if (typeof expectedVersion !== "string") statement = this.insert(keys, number, expectedVersion);
        else if (isExpired) statement = this.deleteLeases(keys, expectedVersion);
        else statement = this.replace(keys, number, expectedVersion);
        const accepted = await this.changedKeys(execute, statement, keys);
        const expireAt: WriteResult = { type: "written", version: String(number) };
        for (const i of chunk) results[i] = !accepted || accepted.has(writes[i]!.key) ? expireAt : { type: "conflict" };
      }
    }
    return results;
  }

  /** Returns the keys that a statement changed, or `undefined` if it changed all of them. */
  private async changedKeys(
    execute: Execute,
    { sql, values }: Statement,
    keys: readonly string[],
  ): Promise<ReadonlySet<string> | undefined> {
    const returning = `${sql} RETURNING dedup_key`;
    if (!this.supportsArrays) return new Set((await execute(returning, values)).map(([key]) => String(key)));
    // Lists the keys only after a conflict, which is rare.
    const query = `WITH mqb_taken AS (${returning}) SELECT count(*), CASE WHEN count(*) < CAST(? AS BIGINT) THEN CAST(to_json(array_agg(dedup_key)) AS text) END FROM mqb_taken`;
    const [[count, list] = []] = await execute(query, [...values, BigInt(keys.length)]);
    if (String(count) === String(keys.length)) return undefined;
    return new Set(typeof list === "string" ? (JSON.parse(list) as (string | null)[] | null)?.map(String) : []);
  }

  private insert(keys: readonly string[], number: bigint, expected: null | undefined): Statement {
    const guard = expected === null ? ` WHERE ${this.expired()}` : "";
    const from = this.supportsArrays ? UNNEST_KEYS : `(VALUES ${placeholders(keys, "(?)")}) AS mqb_keys`;
    const rows = `SELECT column1, CAST(? AS BIGINT) FROM ${from} WHERE 1 = 1`;
    const sql = `INSERT INTO ${this.table} (dedup_key, expire_at) ${rows} ON CONFLICT (dedup_key) DO UPDATE SET expire_at = excluded.expire_at${guard}`;
    return { sql, values: [number, ...this.valuesOf(keys), ...(expected === null ? this.now() : [])] };
  }

  /** Also replaces an expired lease, unless another process has taken it. */
  private replace(keys: readonly string[], number: bigint, version: string): Statement {
    const values = [number, ...this.valuesOf(keys), versionNumber(version)];
    // A join looks up each key. With a list in the condition, PostgreSQL would also scan the expiry index.
    const [from, matchesKeys] = this.supportsArrays
      ? [` FROM ${UNNEST_KEYS}`, "dedup_key = mqb_keys.column1"]
      : ["", `dedup_key IN (${placeholders(keys)})`];
    const update = `UPDATE ${this.table} SET expire_at = CAST(? AS BIGINT)${from}`;
    return { sql: `${update} WHERE ${matchesKeys} AND expire_at = CAST(? AS BIGINT)`, values };
  }

  private deleteLeases(keys: readonly string[], version: string): Statement {
    const where = `${this.matchesKeys(keys)} AND expire_at = CAST(? AS BIGINT)`;
    return {
      sql: `DELETE FROM ${this.table} WHERE ${where}`,
      values: [...this.valuesOf(keys), versionNumber(version)],
    };
  }

  private matchesKeys(keys: readonly string[]): string {
    return this.supportsArrays ? "dedup_key = ANY(CAST(? AS text[]))" : `dedup_key IN (${placeholders(keys)})`;
  }

  private valuesOf(keys: readonly string[]): readonly string[] {
    if (!this.supportsArrays) return keys;
    return [`{${keys.map((key) => `"${key.replace(/[\\"]/g, "\\$&")}"`).join(",")}}`];
  }

  /** The condition for an expired row. Its parameters are the values of `now`. */
  private expired(): string {
    const at = `${this.table}.expire_at`;
    return `((${at} >= 0 AND ${at} <= CAST(? AS BIGINT)) OR (${at} < 0 AND ${at} > CAST(? AS BIGINT)))`;
  }

  private now(): [seconds: bigint, claim: bigint] {
    const { seconds, claim } = expiredNumbers(this.clock.now());
    return [seconds, claim];
  }

  protected override async sweep(execute: Execute): Promise<void> {
    const chunk = `SELECT dedup_key FROM ${this.table} WHERE ${this.expired()} LIMIT ${MAX_SWEPT_ROWS}`;
    await execute(`DELETE FROM ${this.table} WHERE dedup_key IN (${chunk}) AND ${this.expired()}`, [
      ...this.now(),
      ...this.now(),
    ]);
  }
}

function canShareStatement(a: StateWrite, b: StateWrite): boolean {
  if (a.expectedVersion !== b.expectedVersion || a.expiresAt !== b.expiresAt) return false;
  return a.value === b.value || isClaim(a) === isClaim(b);
}

function isClaim({ value }: StateWrite): boolean {
  return CLAIMED.equals(value);
}

/** Returns the `expire_at` value for a write. */
export function numberOf(write: StateWrite): bigint {
  const { key, expiresAt } = write;
  if (expiresAt === undefined) throw errors.STORE_VALUE({ key, reason: "a deduplication key requires an expiry" });
  if (!isClaim(write)) return BigInt(Math.max(0, Math.ceil(expiresAt / 1000)));
  return -(BigInt(Math.floor(expiresAt)) * OWNER_RANGE + BigInt(randomInt(Number(OWNER_RANGE))));
}

/** An expired row has a number from 0 to `seconds`, or between `claim` and 0. */
export function expiredNumbers(now: number): { readonly seconds: bigint; readonly claim: bigint } {
  // Includes the leases of all owners that expire in this millisecond.
  return { seconds: BigInt(Math.floor(now / 1000)), claim: -(BigInt(now + 1) * OWNER_RANGE) };
}

/** Converts a row to a state entry. */
export function entryOf(key: string, number: bigint): StateEntry {
  const claimed = number < 0n;
  return {
    key,
    value: claimed ? CLAIMED : EMPTY,
    version: String(number),
    expiresAt: Number(claimed ? -number / OWNER_RANGE : number * 1000n),
  };
}

function versionNumber(version: string): bigint {
  return /^-?\d{1,19}$/.test(version) ? BigInt(version) : 0n;
}
