import type { Clock, StateEntry, StateStore, StateWrite, WriteResult } from "@mqb/core/plugin";
import { errors as commonErrors, systemClock } from "@mqb/sdk";
import { within } from "@mqb/sdk/unstable";
import type { SqlDatabase } from "../contract/database.ts";
import { chunks, placeholders, retryOnConflict, withCurrent } from "./batches.ts";

export type Execute = SqlDatabase["execute"];

/** Groups of write indexes. */
export type Groups = readonly (readonly number[])[];

const SWEEP_MS = 60_000;

/** The base class of stores with one row per entry. Subclasses read and write their table layout. */
export abstract class TableStore implements StateStore {
  readonly hasAtomicWrites: boolean = true;
  protected readonly clock: Clock;
  /** The maximum size of a group that needs only one statement. */
  protected readonly maxStatementWrites: number = 0;
  private readonly database: Closable;
  private sweptAt: number;

  constructor(database: SqlDatabase, clock: Clock) {
    this.database = new Closable(database);
    this.clock = clock;
    this.sweptAt = clock.monotonic();
  }

  /** Creates the table. */
  create(): Promise<unknown> {
    return this.database.use(async (database) => {
      for (const statement of this.createStatements()) await database.execute(statement, []);
    });
  }

  getMany(keys: readonly string[]): Promise<readonly (StateEntry | undefined)[]> {
    return this.use(async (execute) => {
      const found = await this.read(execute, keys);
      return keys.map((key) => found.get(key));
    });
  }

  /** Writes in one transaction. A conflict rolls back the other writes only with `atomic`. */
  putMany(writes: readonly StateWrite[], options?: { readonly atomic?: boolean }): Promise<readonly WriteResult[]> {
    return this.use(async (execute, database) => {
      if (writes.length === 0) return [];
      if (options?.atomic) return await this.putAtomically(writes, execute, database);
      const groups = this.groups(writes);
      const write = async (executor: Execute): Promise<readonly WriteResult[]> =>
        withCurrent(await this.write(executor, writes, groups), writes, (keys) => this.read(executor, keys));
      // A single statement is already atomic.
      const isSingleStatement = groups.length === 1 && groups[0]!.length <= this.maxStatementWrites;
      const results = await retryOnConflict(this.clock, () =>
        isSingleStatement ? write(execute) : database.transaction(write),
      );
      await this.sweepIfDue(execute);
      return results;
    });
  }

  deleteMany(keys: readonly string[]): Promise<void> {
    return this.use((execute) => retryOnConflict(this.clock, () => this.remove(execute, keys)));
  }

  close(): Promise<void> {
    return this.database.close();
  }

  /** The statements that create the table unless it exists. */
  protected abstract createStatements(): readonly string[];
  /** Returns the unexpired entries by key. */
  protected abstract read(execute: Execute, keys: readonly string[]): Promise<ReadonlyMap<string, StateEntry>>;
  /** Receives at least one write. A conflict may omit the current entry, which is then looked up. */
  protected abstract write(
    execute: Execute,
    writes: readonly StateWrite[],
    groups: Groups,
  ): Promise<readonly WriteResult[]>;
  protected abstract remove(execute: Execute, keys: readonly string[]): Promise<void>;

  /** Groups the writes that can share a statement. Default: no groups. */
  protected groups(_writes: readonly StateWrite[]): Groups {
    return [];
  }

  /** Deletes expired rows. Called periodically after a write. */
  protected async sweep(_execute: Execute): Promise<void> {}

  private async putAtomically(
    writes: readonly StateWrite[],
    execute: Execute,
    database: SqlDatabase,
  ): Promise<readonly WriteResult[]> {
    // The keys are distinct, so the writes can be sorted by their condition, which lets more of them share a statement.
    const sorted = writes.toSorted((a, b) => conditionRank(a) - conditionRank(b) || (a.key < b.key ? -1 : 1));
    const groups = this.groups(sorted);

    let hasConflict = false;
    const write = async (executor: Execute): Promise<readonly WriteResult[]> => {
      const results = await this.write(executor, sorted, groups);
      hasConflict = results.some(({ type }) => type === "conflict");
      if (hasConflict) throw new Error("rolling back after a conflict");
      return results;
    };
    const results = await retryOnConflict(this.clock, () =>
      database.transaction(write).catch((error: unknown) => {
        if (!hasConflict) throw error;
      }),
    );

    if (!results) {
      const conflicts = writes.map((): WriteResult => ({ type: "conflict" }));
      return await withCurrent(conflicts, writes, (keys) => this.read(execute, keys));
    }
    const byWrite = new Map(sorted.map((one, i) => [one, results[i]!]));
    await this.sweepIfDue(execute);
    return writes.map((one) => byWrite.get(one)!);
  }

  private use<T>(work: (execute: Execute, database: SqlDatabase) => Promise<T>): Promise<T> {
    return this.database.use((database) => work((sql, values) => database.execute(sql, values), database));
  }

  /** Errors are ignored, because the next sweep tries again. */
  private async sweepIfDue(execute: Execute): Promise<void> {
    if (this.clock.monotonic() - this.sweptAt < SWEEP_MS) return;
    this.sweptAt = this.clock.monotonic();
    try {
      await this.sweep(execute);
    } catch {
      // Expired rows are harmless.
    }
  }
}

function conditionRank({ expectedVersion }: StateWrite): number {
  if (typeof expectedVersion === "string") return 0;
  return expectedVersion === null ? 1 : 2;
}

/** Deletes rows in key order, so that concurrent deletes do not deadlock. */
export async function deleteRows(
  execute: Execute,
  { table, key, batchSize }: { readonly table: string; readonly key: string; readonly batchSize?: number },
  keys: readonly string[],
): Promise<void> {
  for (const chunk of chunks([...new Set(keys)].sort(), batchSize))
    await execute(`DELETE FROM ${table} WHERE ${key} IN (${placeholders(chunk)})`, chunk);
}

/** Grace period for operations in flight when the store closes. */
const CLOSE_TIMEOUT_MS = 500;

/** Guards the database of a store. After `close`, operations in flight finish and new ones are rejected. */
export class Closable {
  private readonly database: SqlDatabase;
  private readonly running = new Set<Promise<unknown>>();
  private closing: Promise<void> | undefined;

  constructor(database: SqlDatabase) {
    this.database = database;
  }

  async use<T>(work: (database: SqlDatabase) => Promise<T>): Promise<T> {
    if (this.closing) throw commonErrors.CLOSED({ target: "the state store" });
    const running = work(this.database);
    this.running.add(running);
    try {
      return await running;
    } finally {
      this.running.delete(running);
    }
  }

  close(): Promise<void> {
    return (this.closing ??= this.end());
  }

  private async end(): Promise<void> {
    if (this.running.size > 0) await within(systemClock, CLOSE_TIMEOUT_MS, Promise.allSettled(this.running));
    await this.database.close();
  }
}
