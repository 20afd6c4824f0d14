import {
  ACCEPTED,
  failed,
  isMqbError,
  kindOf,
  type MessageBatch,
  MqbError,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { Coverage, FieldWatch } from "@mqb/sdk/unstable";
import {
  beginLoad,
  changeMetadata,
  copyLinesOf,
  sqlErrors as errors,
  followsSourceTables,
  type SqlConnection,
  type TableLoad,
  TableSchema,
  type TableSetup,
  writeUncovered,
} from "@mqb/sql/unstable";
import type { CopyConnection } from "./copy-connection.ts";
import { type CopyPlan, type CopyRequest, isSame, needsOverwrite, planCopy } from "./copy-plan.ts";

interface CopySetup extends CopyRequest {
  /** Throws in a transaction of a former leader. */
  readonly guard: (connection: SqlConnection) => Promise<void>;
  readonly asReplica: boolean;
  readonly connection: CopyConnection;
  /** Writes rows like changes, each batch in a transaction. */
  readonly stream: Pick<Publisher, "send">;
}

/**
 * One copy of a source table into its target. It is planned with the first message, because the source's description is
 * not available earlier, and because a `switch` may send none to this sink.
 *
 * States: announced → started (`plan`, and `load` unless the rows create the table) → committed or closed.
 */
export class TableCopy {
  private readonly setup: CopySetup;
  private plan: CopyPlan | undefined;
  private load: TableLoad | undefined;
  private hasGaps = false;
  private isCommitted = false;
  private coverage: Coverage | undefined;

  constructor(setup: CopySetup) {
    this.setup = setup;
  }

  get table(): CopySetup["table"] {
    return this.setup.table;
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { context, table } = this.setup;
    // The truncate event comes first, and the load replaces the rows even if a filter has removed it.
    const skipped = changeMetadata(batch, 0).get(CHANGE_METADATA.operation) === "truncate" ? 1 : 0;
    if (skipped === batch.length) return undefined;
    const rows = skipped ? batch.select(Uint32Array.from({ length: batch.length - 1 }, (_, i) => i + 1)) : batch;
    let outcomes: readonly Outcome[] | undefined;
    try {
      if (!this.plan) await this.start(rows);
      outcomes = await this.writeOnce(rows, signal);
    } catch (error) {
      this.hasGaps = true;
      throw error;
    }
    if (!outcomes?.some(({ type }) => type === "failed")) return undefined;
    this.hasGaps = true;
    if (this.load && context.stopsAtFailure && outcomes.some(isRejection)) await this.widenAndRestart(rows);
    const named = outcomes.map((outcome) => withTable(outcome, table.target));
    return skipped ? [ACCEPTED, ...named] : named;
  }

  async commit(): Promise<void> {
    const { context, database, source, table } = this.setup;
    if (!this.plan && this.isExpected) await this.start(undefined);
    if (this.plan?.replacesOtherRows) FieldWatch.checkTable(source.table, context);
    if (this.load) await this.load.commit(context.signal);
    else if (this.plan) await this.finish(database);
    else await this.markKnown();
    this.isCommitted = true;
    if (!this.plan) return;
    table.stale = undefined;
    table.hasCopied = true;
    table.invalidate();
  }

  async close(): Promise<void> {
    await this.load?.close();
    // A failed load may leave session settings behind, and `PreviousRows` a temporary table.
    if (!this.isCommitted || this.plan?.previous) await this.setup.connection.close();
  }

  /** Records that this mirror writes the table, or would if the route sent it any rows. */
  async markKnown(): Promise<void> {
    const { database, source, table } = this.setup;
    const { known = [] } = table.record;
    if (!known.some((other) => isSame(other, source))) await table.update(database, { known: [...known, source] });
  }

  /** Whether a copy without rows means that the table is to be empty, and not that the route sends its rows elsewhere. */
  private get isExpected(): boolean {
    const { config, context, source, table } = this.setup;
    if (context.tables.receives === "all" || table.record.sources?.some((other) => isSame(other, source))) return true;
    if (!table.traits) return followsSourceTables(config) && config.auto_create_table === true;

    return context.tables.receives !== "some" && (followsSourceTables(config) || config.load_mode === "replace");
  }

  /** A row arrives again if another output of the route has failed, or an earlier row of its batch. */
  private async writeOnce(rows: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const { context, stream, table } = this.setup;
    let send = (part: MessageBatch) => (this.load ?? stream).send(part, signal);
    const partition = context.acks.positionLink?.isIntact ? rows.positions?.(0)?.partition : undefined;
    if (!partition) return await send(rows);
    const coverage = (this.coverage ??= new Coverage(partition, undefined));
    coverage.advance();
    // Piped rows are adjacent, so those that arrive for the first time are covered as one range.
    const first = rows.positions!(0)!;
    const last = copyLinesOf(rows) && rows.positions!(rows.length - 1);
    if (last && !coverage.hasAny(first.offset, last.offset + 1n)) {
      const outcomes = await send(rows);
      if (!outcomes) return void coverage.add({ ...last, previous: first.offset - 1n }, undefined);
      send = async () => outcomes;
    }
    const positions = Array.from({ length: rows.length }, (_, index) => rows.positions!(index));
    return await writeUncovered(rows, positions, new Map([[partition, coverage]]), {
      target: table.target,
      stopsAtFailure: context.stopsAtFailure === true,
      sequenceOf: () => undefined,
      onSkip() {},
      send,
    });
  }

  private async start(rows: MessageBatch | undefined): Promise<void> {
    const { config, guard, asReplica, table } = this.setup;
    const plan = await planCopy(this.setup, rows && keyFields(rows));
    const { mode, definition, key, previous } = plan;
    if (plan.isMissing) await this.recordCreation(plan);
    if (mode === "create") {
      table.stale = undefined;
      await table.saveStale(this.setup.database);
    } else {
      if (rows && !plan.record.isDescribed) await this.evolve(rows);
      const upserts = mode === "append" && key.length > 0;
      this.load = await beginLoad(
        { ...this.tableSetup, config: upserts ? { ...config, key: key.join() } : config },
        {
          mode,
          definition,
          asReplica,
          connection: await this.setup.connection.get(this.setup.context.signal),
          async guard(connection) {
            await guard(connection);
            await previous?.save(connection);
          },
          beforeCommit: (connection) => this.finish(connection),
        },
      );
    }
    this.plan = plan;
  }

  /** A table must not exist without its record, so that comes first unless one transaction commits both. */
  private async recordCreation({ definition, record }: CopyPlan): Promise<void> {
    const { connection, context, database, table } = this.setup;
    if (definition && (await connection.get(context.signal)).hasTransactionalDdl) table.anticipate(record);
    else await table.update(database, { ...record, inferred: [] });
  }

  /** Runs in the transaction that makes the rows visible, if there is one. */
  private async finish(database: CopySetup["database"]): Promise<void> {
    const { table } = this.setup;
    const { previous, keepsKeys, record } = this.plan!;
    const lost = keepsKeys ? await previous!.countLost(database) : 0;
    if (lost > 0) throw needsOverwrite(this.setup, `it already has rows, and the source lacks ${lost} of them`);
    await previous?.restore(database);
    const traits = await database.traits(table.name);
    const columns = record.isDescribed ? record.columns : traits?.columns.map((column) => [column, ""] as const);
    await table.saveCopy(database, { ...record, columns, id: traits?.id, hasGaps: this.hasGaps });
  }

  /** Adds and widens the columns that mqb inferred. A load cannot, so this runs while none is open. */
  private async evolve(rows: MessageBatch): Promise<void> {
    const { table, database } = this.setup;
    if (!table.isOwned) return;
    await table.update(database, { isDescribed: false });
    const schemaState = { samples: new Map(), inferred: new Map() };
    const schema = new TableSchema({ ...this.tableSetup, mode: "apply", schemaState });
    await schema.prepare(rows);
    await schema.evolve(rows);
  }

  /** Makes the route reconnect, and so copy again, if the table can be altered to take these rows. */
  private async widenAndRestart(rows: MessageBatch): Promise<void> {
    const { database, table } = this.setup;
    if (!table.isOwned || this.plan!.record.isDescribed) return;
    await this.close();
    const before = JSON.stringify(await database.describe(table.name));
    await this.evolve(rows);
    if (JSON.stringify(await database.describe(table.name)) !== before)
      throw errors.ENVIRONMENT({ target: table.target, reason: "its columns have changed, so its copy starts again" });
  }

  private get tableSetup(): TableSetup {
    const { config, context, database, table } = this.setup;
    const { name, target } = table;
    const release = async (): Promise<void> => {};
    return {
      config,
      context,
      database,
      dialect: database.dialect,
      table: name,
      target,
      managed: table,
      pool: database,
      release,
    };
  }
}

export function isRejection(outcome: Outcome): boolean {
  return outcome.type === "failed" && kindOf(outcome.error, "retryable") === "permanent";
}

/** Names the table in a rejection. The database's own message may name a staging table, or none. */
export function withTable(outcome: Outcome, target: string): Outcome {
  if (outcome.type !== "failed" || !isRejection(outcome) || !isMqbError(outcome.error)) return outcome;
  const { code, kind, message, cause, hint } = outcome.error;
  return failed(new MqbError(code, kind, `cannot write to ${target}: ${message}`, { cause, ...(hint && { hint }) }));
}

function keyFields(rows: MessageBatch): string[] {
  return Object.keys(JSON.parse(rows.metadata(0).get(CHANGE_METADATA.key) ?? "{}") as object);
}
