import { AbortScope, codeOf, errors as commonErrors, describeError, kindOf, type MqbError, Mutex } from "@mqb/sdk";
import type { SqlConnection, SqlDatabase } from "../contract/database.ts";
import { errors } from "../errors.ts";
import { afterGrace, endPool } from "./pool.ts";

/** A server ends a transaction of `atomically` whose client sends nothing for this long, and so releases its locks. */
export const IDLE_TRANSACTION_SECONDS = 30;
/** Ends the repetition of work that runs DDL every time. */
const MAX_RUNS = 10;
const SAVEPOINT = "SAVEPOINT mqb_operation";

type Work<C, T> = (client: C) => Promise<T>;

/** The dialect-specific part of `SqlDatabase.reserve`, on a pool with one connection of type `C`. */
export interface ReservationDriver<C> {
  readonly target: string;
  readonly hasTransactionalDdl: boolean;
  /** A savepoint replaces an earlier one with the same name. Otherwise `command` accepts several statements. */
  readonly replacesSavepoints?: boolean;
  /** Lends the connection to `work`, and discards it if `work` rejects. Starts no transaction. */
  hold(work: Work<C, void>, signal: AbortSignal): Promise<void>;
  /** @param isShort Apply `IDLE_TRANSACTION_SECONDS`. */
  begin(client: C, isShort: boolean): Promise<unknown>;
  command(client: C, sql: string): Promise<unknown>;
  commit(client: C): Promise<unknown>;
  /** Returns a function that throws if a deferred constraint has been violated since this call. */
  watchConstraints?(client: C): () => Promise<unknown>;
  /** Makes the pending calls on the connection reject. */
  destroy(client: C): void;
  classify(error: unknown): MqbError;
  close(): Promise<void>;
}

interface Transaction<C> {
  readonly client: C;
  readonly release: (broken?: Error) => Promise<void>;
  /** `current`: nothing was written after it. */
  savepoint: "none" | "current" | "outdated";
  checkConstraints?: (() => Promise<unknown>) | undefined;
}

/** One run of the work of `atomically`. */
interface Run {
  readonly signal: AbortSignal;
  readonly checksConstraints: boolean;
  /** A statement has rolled back part of the work, so the rest must not be committed. */
  mustRepeat: boolean;
}

/**
 * The transaction of a `SqlConnection`. It is idle, open (`open` is set, and holds the pool's connection) or failed
 * (`failure` is set, and the connection has been discarded). Only `rollback` leaves the failed state. While it is idle,
 * operations use the pool, which replaces a connection that the server has closed. Operations and changes of state run
 * one at a time.
 */
export class Reservation<C> {
  private readonly driver: ReservationDriver<C>;
  private readonly mutex = new Mutex();
  private open: Transaction<C> | undefined;
  private failure: MqbError | undefined;
  private currentRun: Run | undefined;
  private rollbacks = 0;
  private usesSavepoints = true;
  private closing: Promise<void> | undefined;

  constructor(driver: ReservationDriver<C>) {
    this.driver = driver;
  }

  /**
   * Adds the transaction methods to a database whose operations go through this reservation.
   * @param execute Runs a statement of `executeOrAbort`.
   */
  connection(
    database: SqlDatabase,
    execute: (client: C, ...statement: Parameters<SqlDatabase["execute"]>) => ReturnType<SqlDatabase["execute"]>,
    actAsReplica: () => Promise<void>,
  ): SqlConnection {
    return {
      ...database,
      hasTransactionalDdl: this.driver.hasTransactionalDdl,
      begin: (signal) => this.serialized(() => this.start(signal)),
      commit: () => this.commit(),
      rollback: () => this.rollback(),
      rollbacks: () => this.rollbacks,
      atomically: (work, signal) => this.atomically(work, signal),
      executeOrAbort: (sql, values) => this.runOrAbort((client) => execute(client, sql, values)),
      withoutSavepoints: (work) => this.withoutSavepoints(work),
      actAsReplica,
      close: () => this.close(),
    };
  }

  /** Runs `work` atomically within the open transaction, or calls `whenIdle` if there is none. */
  run<T>(work: Work<C, T>, whenIdle: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.serialized(async () => {
      const { open } = this;
      if (!open) return await whenIdle();
      const stopWaiting = afterGrace(signal, () => this.driver.destroy(open.client));
      try {
        return await (this.usesSavepoints ? this.withSavepoint(open, work) : this.unprotected(open, work));
      } finally {
        stopWaiting();
      }
    });
  }

  /**
   * Runs an operation that no transaction can contain. Within `atomically`, the work continues in a new transaction
   * that is never committed, and then runs again.
   * @param what Names the operation in the error for a transaction of `begin`.
   */
  runOutside<T>(what: string, operation: () => Promise<T>): Promise<T> {
    return this.serialized(async () => {
      const run = this.currentRun;
      if (!this.open) return await operation();
      if (!run) throw errors.STATEMENT({ field: what, reason: `${this.driver.target} cannot run it in a transaction` });
      await this.discard();
      run.mustRepeat = true;
      try {
        return await operation();
      } finally {
        await this.start(run.signal).catch((error: unknown) => this.fail(error));
      }
    });
  }

  close(): Promise<void> {
    return (this.closing ??= Promise.all([this.rollback(), this.driver.close()]).then(() => {}));
  }

  private serialized<T>(work: () => Promise<T>): Promise<T> {
    return this.mutex.run(() => {
      if (this.closing) throw commonErrors.CLOSED({ target: this.driver.target });
      if (this.failure) throw this.failure;
      return work();
    });
  }

  private runOrAbort<T>(work: Work<C, T>): Promise<T> {
    return this.serialized(async () => {
      const open = this.required();
      if (open.savepoint === "current") open.savepoint = "outdated";
      try {
        return await work(open.client);
      } catch (error) {
        throw await this.fail(error);
      }
    });
  }

  private async withoutSavepoints<T>(work: () => Promise<T>): Promise<T> {
    this.usesSavepoints = false;
    try {
      return await work();
    } finally {
      this.usesSavepoints = true;
    }
  }

  private async unprotected<T>(open: Transaction<C>, work: Work<C, T>): Promise<T> {
    if (open.savepoint === "current") open.savepoint = "outdated";
    try {
      return await work(open.client);
    } catch (thrown) {
      const error = this.driver.classify(thrown);
      await this.fail(error);
      throw error;
    }
  }

  private async withSavepoint<T>(open: Transaction<C>, work: Work<C, T>): Promise<T> {
    const { driver } = this;
    try {
      // Releasing the previous savepoint here saves a round trip.
      const release = open.savepoint === "outdated" && !driver.replacesSavepoints ? `RELEASE ${SAVEPOINT}; ` : "";
      if (open.savepoint !== "current") await driver.command(open.client, release + SAVEPOINT);
    } catch (error) {
      throw await this.fail(error);
    }
    open.savepoint = "outdated";
    try {
      const result = await work(open.client);
      await open.checkConstraints?.();
      return result;
    } catch (thrown) {
      const error = driver.classify(thrown);
      if (isLost(error)) throw await this.fail(error);
      // The savepoint is gone if the server has rolled back the whole transaction.
      await driver.command(open.client, `ROLLBACK TO ${SAVEPOINT}`).catch(async () => {
        throw await this.fail(error);
      });
      open.savepoint = "current";
      throw error;
    }
  }

  private async atomically<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const stopWaiting = afterGrace(signal, () => this.interrupt());
    try {
      let checksConstraints = false;
      for (let n = 0; n < MAX_RUNS; n++) {
        const run: Run = { signal, checksConstraints, mustRepeat: false };
        await this.serialized(() => this.start(signal, run));
        let isCommitting = false;
        try {
          const result = await work();
          if (run.mustRepeat) continue;
          isCommitting = true;
          await this.commit();
          return result;
        } catch (error) {
          // Only a deferred constraint rejects a commit. Checking after each operation finds the row that violates it.
          if (isCommitting && kindOf(error, "retryable") === "permanent") checksConstraints = true;
          else if (!run.mustRepeat || this.failure || signal.aborted || n === MAX_RUNS - 1) throw error;
        } finally {
          await this.rollback();
        }
      }
      const reason = `a transaction was rolled back ${MAX_RUNS} times by DDL or a deferred constraint`;
      throw errors.ENVIRONMENT({ target: this.driver.target, reason });
    } finally {
      stopWaiting();
    }
  }

  private async start(signal: AbortSignal, run = this.currentRun): Promise<void> {
    if (this.open) throw new Error("a transaction is already open on this connection");
    for (let isRetry = false; ; isRetry = true) {
      const open = await this.pin(signal);
      const stopWaiting = afterGrace(signal, () => this.driver.destroy(open.client));
      try {
        await this.driver.begin(open.client, run !== undefined);
        if (run?.checksConstraints) open.checkConstraints = this.driver.watchConstraints?.(open.client);
        this.open = open;
        this.currentRun = run;
        return;
      } catch (thrown) {
        const error = this.driver.classify(thrown);
        await open.release(error);
        // The server may have closed the idle connection without the client noticing.
        if (isRetry || signal.aborted || !isLost(error)) throw error;
      } finally {
        stopWaiting();
      }
    }
  }

  /** Takes the pool's connection until `release`. `signal` applies only to the wait for it. */
  private pin(signal: AbortSignal): Promise<Transaction<C>> {
    const scope = new AbortScope(signal);
    return new Promise<Transaction<C>>((pinned, failed) => {
      const lend: Work<C, void> = (client) =>
        new Promise((keep, discard) => {
          const release = (broken?: Error): Promise<void> => {
            if (broken) discard(commonErrors.CLOSED({ target: this.driver.target }));
            else keep();
            return held;
          };
          pinned({ client, release, savepoint: "none" });
        });
      const held: Promise<void> = this.driver.hold(lend, scope.signal).catch(failed);
    }).finally(() => scope.release());
  }

  private commit(): Promise<void> {
    return this.serialized(async () => {
      const open = this.required();
      try {
        await this.driver.commit(open.client);
      } catch (thrown) {
        const error = this.driver.classify(thrown);
        await this.discard();
        throw error;
      }
      this.open = undefined;
      await open.release();
    });
  }

  private rollback(): Promise<void> {
    const ended = this.mutex.run(async () => {
      await this.discard();
      this.failure = undefined;
      this.currentRun = undefined;
    });
    return endPool(ended, () => this.interrupt());
  }

  private async discard(): Promise<void> {
    const { open } = this;
    if (!open) return;
    this.rollbacks += 1;
    const broken = await this.driver.command(open.client, "ROLLBACK").then(
      () => undefined,
      (error: Error) => error,
    );
    this.open = undefined;
    await open.release(broken);
  }

  /** Enters the failed state, and returns its error. */
  private async fail(thrown: unknown): Promise<MqbError> {
    const cause = this.driver.classify(thrown);
    const { open } = this;
    const reason = `the transaction was rolled back: ${describeError(cause)}`;
    const failure =
      cause.kind === "connection" ? cause : commonErrors.UNAVAILABLE({ target: this.driver.target, reason }, { cause });
    this.rollbacks += 1;
    this.failure = failure;
    this.open = undefined;
    await open?.release(failure);
    return failure;
  }

  private interrupt(): void {
    if (this.open) this.driver.destroy(this.open.client);
  }

  private required(): Transaction<C> {
    if (!this.open) throw new Error("no transaction is open on this connection");
    return this.open;
  }
}

function isLost(error: unknown): boolean {
  return codeOf(error) === commonErrors.UNAVAILABLE.code;
}
