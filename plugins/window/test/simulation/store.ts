import { DatabaseSync, type StatementSync } from "node:sqlite";
import { MqbError } from "@mqb/sdk";
import type { SqlDatabase, SqlDriver, SqlValue } from "@mqb/sql/unstable";
import sqlite from "@mqb/sqlite";
import type { Process, World } from "./world.ts";

export const TABLE = "windows";
/** The server ends the transaction of a process that has died or is paused. */
const TRANSACTION_TIMEOUT_MS = 4000;

// Runs follow each other in one database, because preparing their statements again would take a fifth of the time.
const sqliteDatabase = new DatabaseSync(":memory:", { returnArrays: true });
const statements = new Map<string, StatementSync>();

function run(sql: string, values: readonly SqlValue[] = []): SqlValue[][] {
  // The times in a statement become parameters, so that it can be reused.
  const times: Record<string, bigint> = {};
  const text = sql.replace(/\d{13}/g, (time, offset: number) => {
    times[`t${offset}`] = BigInt(time);
    return `$t${offset}`;
  });
  if (!statements.has(text)) statements.set(text, sqliteDatabase.prepare(text));
  return statements.get(text)!.all(times, ...values) as unknown as SqlValue[][];
}

/** The right to use the database, which one transaction has at a time. */
interface Lock {
  readonly process: Process;
  readonly grant: () => void;
}

/** A SQLite database that the replicas share like a server. Each statement and both sides of a commit are steps. */
export class SimulatedStore {
  /** As of the latest commit. */
  rows = 0;
  unsentRows = 0;
  private readonly world: World;
  /** The first is the holder. */
  private locks: Lock[] = [];
  private cancelTimeout = (): void => {};
  private claims = new Map<unknown, unknown>();

  constructor(world: World) {
    this.world = world;
    if (sqliteDatabase.isTransaction) run("ROLLBACK");
    if (run("SELECT name FROM sqlite_schema").length > 0) run(`DELETE FROM ${TABLE}`);
  }

  driverFor(process: Process): SqlDriver {
    const database: Partial<SqlDatabase> = {
      target: "the simulated store",
      describe: async () => undefined,
      execute: (sql, values) => this.transaction(process, (execute) => execute(sql, values)),
      transaction: (work) => this.transaction(process, work),
      close: async () => {},
    };
    return { ...sqlite.services!["sql:sqlite"]!, connect: async () => database as SqlDatabase };
  }

  private async transaction<T>(process: Process, work: (execute: SqlDatabase["execute"]) => Promise<T>): Promise<T> {
    const { promise: granted, resolve: grant } = Promise.withResolvers<void>();
    const lock = { process, grant };
    if (this.locks.push(lock) === 1) this.begin();
    await granted;

    let hasWritten = false;
    const step = async (isRoutine: boolean): Promise<void> => {
      await process.step("store", isRoutine);
      if (this.locks[0] !== lock) throw new MqbError("MQB_TEST", "connection", "the transaction has timed out");
    };
    try {
      const result = await work(async (sql, values) => {
        hasWritten ||= sql.startsWith("INSERT") || sql.startsWith("DELETE");
        await step(!hasWritten);
        return run(sql, values);
      });
      await step(!hasWritten);
      run("COMMIT");
      if (hasWritten) this.inspect(process);
      this.unlock();
      await process.step("store", !hasWritten);
      return result;
    } finally {
      if (this.locks[0] === lock) this.unlock();
    }
  }

  private begin(): void {
    run("BEGIN");
    this.cancelTimeout = this.world.timer(TRANSACTION_TIMEOUT_MS, () => this.unlock());
    this.locks[0]!.grant();
  }

  private unlock(): void {
    this.cancelTimeout();
    if (sqliteDatabase.isTransaction) run("ROLLBACK");
    this.locks = this.locks.slice(1).filter(({ process }) => !process.isDead);
    if (this.locks.length > 0) this.begin();
  }

  private inspect(process: Process): void {
    const { world } = this;
    const [header, ...rows] = run(`SELECT id, header, claimed_by, version > sent_version FROM ${TABLE} ORDER BY id`);
    this.rows = rows.length;
    this.unsentRows = rows.filter(([, , , isUnsent]) => isUnsent).length;
    const { unsentRows } = JSON.parse(header![1] as string) as { unsentRows: number };
    world.check(unsentRows === this.unsentRows, `the header has ${unsentRows} unsent rows of ${this.unsentRows}`);

    const claims = new Map(rows.map(([id, , owner]) => [id, owner]));
    process.log(
      `commits: ${this.rows} rows, ${unsentRows} unsent, ${rows.filter(([, , owner]) => owner).length} claimed`,
    );
    for (const [id, owner] of claims)
      if (owner && this.claims.get(id) && this.claims.get(id) !== owner) world.reached.add("expired claim");
    this.claims = claims;
  }
}
