import { DatabaseSync, type StatementSync } from "node:sqlite";
import { MqbError } from "@mqb/sdk";
import type { SqlDatabase, SqlDriver, SqlValue } from "@mqb/sql/unstable";
import sqlite from "@mqb/sqlite";
import type { Process, World } from "./world.ts";

/** The server ends the transaction of a process that has died or is paused. */
const TRANSACTION_TIMEOUT_MS = 4000;

type Statement = readonly [sql: string, values?: readonly SqlValue[]];

class Database {
  readonly connection = new DatabaseSync(":memory:", { returnArrays: true });
  private readonly statements = new Map<string, StatementSync>();

  /** @returns No rows for a write, and `undefined` if it has changed nothing. */
  run(...[sql, values = []]: Statement): SqlValue[][] | undefined {
    // The times in a statement become parameters, so that it can be reused.
    const times: Record<string, bigint> = {};
    const text = sql.replace(/\d{13}/g, (time, offset: number) => {
      times[`t${offset}`] = BigInt(time);
      return `$t${offset}`;
    });
    if (!this.statements.has(text)) this.statements.set(text, this.connection.prepare(text));

    const statement = this.statements.get(text)!;
    if (isQuery(sql)) return statement.all(times, ...values) as unknown as SqlValue[][];
    return statement.run(times, ...values).changes === 0 && sql.startsWith("UPDATE") ? undefined : [];
  }
}

function isQuery(sql: string): boolean {
  return sql.startsWith("SELECT");
}

// Runs follow each other in the same databases, because preparing their statements again would take a fifth of the time.
const current = new Database();
/** What a query outside a transaction sees. Each commit repeats its writes here. */
const committed = new Database();

/** The right to use the database, which one transaction has at a time. */
interface Lock {
  readonly process: Process;
  readonly grant: () => void;
}

export interface StoreSettings {
  /** A transaction takes a step before it has the lock. A query outside one takes no lock, and sees what is committed. */
  readonly hasUnlockedSteps?: boolean;
  /** Called after each commit that has inserted or deleted rows. */
  onWrite(process: Process): void;
}

/** A SQLite database that the replicas share like a server. Each statement and both sides of a commit are steps. */
export class SimulatedStore {
  private readonly world: World;
  private readonly settings: StoreSettings;
  /** The first is the holder. */
  private locks: Lock[] = [];
  private cancelTimeout = (): void => {};

  constructor(world: World, settings: StoreSettings) {
    this.world = world;
    this.settings = settings;
    if (current.connection.isTransaction) current.run("ROLLBACK");
    for (const [table] of this.query("SELECT name FROM sqlite_schema WHERE type = 'table'"))
      for (const database of [current, committed]) database.run(`DELETE FROM ${table}`);
  }

  /** Reads what is committed. */
  query(sql: string, values?: readonly SqlValue[]): SqlValue[][] {
    return committed.run(sql, values)!;
  }

  driverFor(process: Process): SqlDriver {
    const database: Partial<SqlDatabase> = {
      target: "the simulated store",
      describe: async () => undefined,
      execute: (sql, values) =>
        this.settings.hasUnlockedSteps && isQuery(sql)
          ? this.read(process, sql, values)
          : this.transaction(process, (execute) => execute(sql, values)),
      transaction: (work) => this.transaction(process, work),
      close: async () => {},
    };
    return { ...sqlite.services!["sql:sqlite"]!, connect: async () => database as SqlDatabase };
  }

  /** The result may be out of date when it arrives. */
  private async read(process: Process, sql: string, values: readonly SqlValue[]): Promise<SqlValue[][]> {
    const isRoutine = sql.startsWith("SELECT header");
    await process.step("store", isRoutine);
    const rows = this.query(sql, values);
    await process.step("store", isRoutine);
    return rows;
  }

  private async transaction<T>(process: Process, work: (execute: SqlDatabase["execute"]) => Promise<T>): Promise<T> {
    if (this.settings.hasUnlockedSteps) await process.step("store", true);

    const { promise: granted, resolve: grant } = Promise.withResolvers<void>();
    const lock = { process, grant };
    if (this.locks.push(lock) === 1) this.begin();
    await granted;

    const writes: Statement[] = [];
    let hasWritten = false;
    const step = async (isRoutine: boolean): Promise<void> => {
      await process.step("store", isRoutine);
      if (this.locks[0] !== lock) throw new MqbError("MQB_TEST", "connection", "the transaction has timed out");
    };
    try {
      const result = await work(async (sql, values) => {
        hasWritten ||= sql.startsWith("INSERT") || sql.startsWith("DELETE");
        await step(!hasWritten);
        const rows = current.run(sql, values);
        if (rows && !isQuery(sql)) writes.push([sql, values]);
        return rows ?? [];
      });
      await step(!hasWritten);
      current.run("COMMIT");
      for (const write of writes) committed.run(...write);
      if (hasWritten) this.settings.onWrite(process);
      this.unlock();
      await process.step("store", !hasWritten);
      return result;
    } finally {
      if (this.locks[0] === lock) this.unlock();
    }
  }

  private begin(): void {
    current.run("BEGIN");
    this.cancelTimeout = this.world.timer(TRANSACTION_TIMEOUT_MS, () => this.unlock());
    this.locks[0]!.grant();
  }

  private unlock(): void {
    this.cancelTimeout();
    if (current.connection.isTransaction) current.run("ROLLBACK");
    this.locks = this.locks.slice(1).filter(({ process }) => !process.isDead);
    if (this.locks.length > 0) this.begin();
  }
}
