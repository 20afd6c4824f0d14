import { describeError, kindOf, type MessageBatch, type Outcome } from "@mqb/sdk";
import type { SqlxConfig } from "../../options/config.ts";
import { errors } from "../../errors.ts";
import { writesColumns } from "../mode.ts";
import { openTable } from "../open-table.ts";
import type { TableSetup, TableState } from "../table-setup.ts";
import type { SqlPublisher } from "../publisher.ts";
import { TableDdl } from "../schema/ddl.ts";
import { allowingNulls } from "../values/unstorable.ts";
import type { LoadOptions, LoadPlan, TableLoad } from "./contract.ts";
import { LoadJob } from "./load-job.ts";

/** Begins a load of `setup.table` on a reserved connection. It never calls `setup.release`. */
export async function beginLoad(setup: TableSetup, options: LoadOptions): Promise<TableLoad> {
  const { database, dialect, table, target } = setup;
  const ddl = new TableDdl(database, await database.schemaDialect(), dialect, table, target);
  ddl.checkNames();
  const definition = options.definition && allowingNulls(options.definition, setup.config);
  return new Load(setup, { ...options, definition }, ddl);
}

interface Started {
  readonly plan: LoadPlan;
  readonly publisher: SqlPublisher;
}

/**
 * idle → started → closed. The first `send` or `commit` starts the load: a transaction that began earlier would block
 * the source's snapshot if both use one PostgreSQL server. If starting fails, every later call fails in the same way.
 */
class Load implements TableLoad {
  private readonly setup: TableSetup;
  private readonly options: LoadOptions;
  private readonly ddl: TableDdl;
  /** Aborts when the signal of a call does, or on `close`. */
  private readonly aborter = new AbortController();
  private job: LoadJob | undefined;
  private starting: Promise<Started> | undefined;
  private closing: Promise<void> | undefined;

  constructor(setup: TableSetup, options: LoadOptions, ddl: TableDdl) {
    this.setup = setup;
    this.options = options;
    this.ddl = ddl;
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    return this.whenStarted(signal, async ({ publisher }) => {
      const outcomes = await publisher.send(batch, signal);
      this.job!.hasContent ||= batch.length > 0 && (outcomes?.some(({ type }) => type === "accepted") ?? true);
      return outcomes;
    });
  }

  commit(signal: AbortSignal): Promise<void> {
    return this.whenStarted(signal, async ({ plan, publisher }) => {
      await publisher.flush();
      await this.job!.connection.withoutSavepoints(() => plan.commit());
    });
  }

  close(): Promise<void> {
    return (this.closing ??= this.release());
  }

  private async whenStarted<T>(signal: AbortSignal, work: (started: Started) => Promise<T>): Promise<T> {
    const abort = (): void => this.aborter.abort(signal.reason);
    signal.throwIfAborted();
    this.aborter.signal.throwIfAborted();
    signal.addEventListener("abort", abort);
    try {
      return await work(await (this.starting ??= this.start()));
    } catch (cause) {
      // The statement that failed wrote no particular message.
      if (kindOf(cause, "retryable") !== "permanent") throw cause;
      const hint = "correct the rows or the table's constraints";
      throw errors.LOAD({ target: this.setup.target, reason: describeError(cause) }, { cause, hint });
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  private async start(): Promise<Started> {
    const { setup, options, aborter } = this;
    const connection = options.connection ?? (await setup.database.reserve(aborter.signal));
    const job = (this.job = new LoadJob(setup, options, connection, this.ddl, aborter.signal));
    if (options.asReplica) await connection.actAsReplica();
    // Only a rejected row leaves a load usable, so the steps before and after the rows need no savepoints.
    const plan = await connection.withoutSavepoints(() => connection.startLoad(job));
    const states = new Map<string, TableState>();
    const config = this.configFor(plan);
    const publisher = openTable(
      { ...setup, config, database: connection, table: plan.into, release: async () => {} },
      states,
    );
    if (options.guard || options.definition) states.get(plan.into.written)!.schemaState.writes = "columns";
    return { plan, publisher };
  }

  private configFor({ canCopy }: LoadPlan): SqlxConfig {
    const { guard, definition } = this.options;
    let { config } = this.setup;
    if (guard || definition) config = { ...config, apply_changes: false, key: definition ? undefined : config.key };
    // `columns: detect` updates the rows that a cursor reads again, unless it writes with COPY.
    const mayUpdate = config.key != null || (!guard && this.setup.context.routeInput?.rereadsRows);
    if (!writesColumns(config)) return config;
    return { ...config, bulk_copy: config.bulk_copy ?? (canCopy === true && !mayUpdate) };
  }

  private async release(): Promise<void> {
    this.aborter.abort();
    await this.starting?.catch(() => {});
    if (!this.job) return;
    const { connection, cleanups } = this.job;
    await connection.rollback();
    for (const cleanup of cleanups.toReversed()) await cleanup().catch(() => {});
    if (!this.options.connection) await connection.close().catch(() => {});
  }
}
