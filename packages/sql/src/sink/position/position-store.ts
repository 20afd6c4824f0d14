import type { PositionLink } from "@mqb/core/plugin";
import {
  codeOf,
  describeError,
  kindOf,
  type MessageBatch,
  Mutex,
  type OpenContext,
  type Outcome,
  once,
  type Publisher,
  type SourcePartition,
  type SourcePosition,
  wrapPublisher,
} from "@mqb/sdk";
import { Coverage, changeErrors, NO_POSITIONS } from "@mqb/sdk/unstable";
import type { SqlxConfig } from "../../options/config.ts";
import type { SqlConnection, SqlDatabase } from "../../contract/database.ts";
import { errors, invalidConfig } from "../../errors.ts";
import { parseTableName, type TableName } from "../../options/table-name.ts";
import { changeModeOf, isTemplated, logsChanges, storedPositionsOf } from "../mode.ts";
import { type PositionOwner, PositionTable } from "./position-table.ts";
import { type WriteSetup, writeUncovered } from "./positioned-write.ts";
import { POSITIONS_TABLE } from "./row-locks.ts";

const FINAL_STORE_TIMEOUT_MS = 1000;
/** About 400,000 messages that are not adjacent. It fits the column of every database. */
const MAX_STORED_LENGTH = 8 * 1024 * 1024;

/**
 * Makes each batch of a SQL sink one transaction that also stores the source positions of its messages.
 *
 * One task at a time uses `connection`. A transaction locks the row of every partition in its batch, in the order of their
 * ids, and reads the coverage under that lock; nothing is cached, so a commit with an unknown outcome does no harm. Each
 * assignment takes its epoch once: a leader's when its input has the lease, and any other with its first batch.
 */
export class PositionStore {
  /** The publisher that is passed to `wrap` must write through it. */
  readonly connection: SqlConnection;
  private readonly table: PositionTable;
  private readonly config: SqlxConfig;
  private readonly context: OpenContext;
  private readonly link: PositionLink;
  private readonly mutex = new Mutex();
  /** The latest assignment of each partition that has taken its epoch. */
  private readonly acquired = new Map<string, SourcePartition>();
  private readonly appliesChanges: boolean;
  /** The input reads a database's log, as opposed to events that a broker forwards. */
  private readonly hasChangeSource: boolean;
  private readonly warned = new Set<"skipped" | "no positions">();

  private constructor(connection: SqlConnection, table: PositionTable, config: SqlxConfig, context: OpenContext) {
    this.connection = connection;
    this.table = table;
    this.config = config;
    this.context = context;
    this.link = context.acks.positionLink!;
    this.appliesChanges = changeModeOf(config, context) === "apply";
    this.hasChangeSource = readsLog(context);
    this.link.sinks.add(this.onLeader);
  }

  /** Returns `undefined` if the sink stores no positions, as outside a route. */
  static async open(
    database: SqlDatabase,
    config: SqlxConfig,
    context: OpenContext,
  ): Promise<PositionStore | undefined> {
    const { route, path, signal, acks, storesDeadLetters, routeInput } = context;
    if (config.exactly_once && storesDeadLetters && routeInput)
      throw invalidConfig("exactly_once is not supported: dead letters have no source position");
    const sink = `${path} ${config.table ?? config.insert_query ?? ""}`.trim();
    if (!config.exactly_once && logsChanges(config, context))
      await rejectFormerMirror(database, { route, sink }, signal);
    if (!acks.positionLink || !storedPositionsOf(config, context)) return undefined;
    // For a change source, create the table later: a mirror may still find that this database is its own source.
    const table = routeInput?.changes
      ? new PositionTable(database, { route, sink })
      : await PositionTable.open(database, { route, sink }, signal);
    await table.checkFormat(signal);
    // A change source copies a missing table again. Any other input can only be rewound.
    const created = readsLog(context) ? undefined : createdTable(config);
    if (created && (await table.clearIfMissing(created, signal)))
      context.log.warn(`the table ${created.written} is missing, so its positions in ${POSITIONS_TABLE} were cleared`);
    return new PositionStore(await database.reserve(signal), table, config, context);
  }

  /** Whether a replayed message is recognized. Otherwise the sink only rejects the writes of a former leader. */
  get skipsReplays(): boolean {
    return this.link.isIntact;
  }

  /**
   * Locks the leader's row for the open transaction of another connection.
   * @throws A `connection` error if another process has taken over.
   */
  readonly guard = async (connection: SqlConnection): Promise<void> => {
    const { leader } = this.link;
    if (leader) await this.table.lock(connection, leader.id);
  };

  wrap(inner: Publisher): Publisher {
    return wrapPublisher(inner, {
      send: (batch, signal) => this.mutex.run(() => this.send(inner, batch, signal)),
      flush: () => this.mutex.run(async () => await inner.flush?.()),
    });
  }

  /** Stores the final acked prefix if it can, and closes the connection. */
  readonly close = once(async () => {
    this.link.sinks.delete(this.onLeader);
    if (this.context.closing()?.reason !== "reconnect") await this.storeSettled().catch(() => {});
    await this.connection.close();
  });

  private readonly onLeader = (partition: SourcePartition): Promise<void> =>
    this.mutex.run(() => this.acquire(partition, this.context.signal));

  private async send(
    inner: Publisher,
    batch: MessageBatch,
    signal: AbortSignal,
  ): Promise<readonly Outcome[] | undefined> {
    if (batch.length === 0) return inner.send(batch, signal);
    const { target } = this.connection;
    const positions = this.positionsOf(batch);
    const partitions = new Set(this.link.leader && [this.link.leader]);
    for (const position of positions) if (position) partitions.add(position.partition);
    const setup: WriteSetup = {
      target,
      stopsAtFailure: this.context.stopsAtFailure === true,
      sequenceOf: this.sequenceOf,
      onSkip: (index, position) => this.logSkip(batch, index, position),
      send: (part) => inner.send(part, signal),
    };
    try {
      for (const partition of partitions) await this.acquire(partition, signal);
      return await this.update(partitions, signal, (coverages) => {
        const index = positions.findIndex((one) => one && coverages.get(one.partition)!.contradicts(one));
        if (index < 0) return writeUncovered(batch, positions, coverages, setup);
        const record = locate(batch, index, positions[index]!);
        throw this.replaced(positions[index]!.partition, `${record} is newer than the messages that followed it`);
      });
    } catch (cause) {
      // Only a reconnect keeps later batches from overtaking nacked change events.
      if (!this.appliesChanges || kindOf(cause, "retryable") !== "retryable") throw cause;
      throw errors.ENVIRONMENT({ target, reason: describeError(cause) }, { cause });
    }
  }

  private positionsOf({ length, positions }: MessageBatch): (SourcePosition | undefined)[] {
    if (!this.skipsReplays || positions === NO_POSITIONS) return new Array(length).fill(undefined);
    if (positions)
      return Array.from({ length }, (_, index) => positions(index)).map((one) =>
        one?.partition.isTransient ? undefined : one,
      );
    const problem = "a middleware has passed on messages without their source positions";
    const hint = "build it with batchStage, or call inheritPositions for each batch that it creates";
    if (this.config.exactly_once) throw invalidConfig(`exactly_once is not possible: ${problem}`, { hint });
    if (this.isFirst("no positions"))
      this.context.log.warn(`${problem}, so they are applied again after a crash; ${hint}`);
    return new Array(length).fill(undefined);
  }

  /** A change source names the table itself. Any other message can only overwrite a row by a key. */
  private readonly sequenceOf = ({ table }: SourcePosition): string | undefined => {
    if (this.appliesChanges && table !== undefined) return table;
    const overwrites = this.config.key != null || (this.appliesChanges && !this.hasChangeSource);
    return overwrites ? "" : undefined;
  };

  /** Runs `work` in a transaction, with the coverage of each partition, and stores them afterwards. */
  private update<T>(
    partitions: Iterable<SourcePartition>,
    signal: AbortSignal,
    work: (coverages: ReadonlyMap<SourcePartition, Coverage>) => Promise<T>,
  ): Promise<T> {
    const { connection, table } = this;
    const sorted = [...partitions].sort((a, b) => (a.id < b.id ? -1 : 1));
    return connection.atomically(async () => {
      const coverages = new Map<SourcePartition, Coverage>();
      const rows = new Map<string, { readonly text: string | undefined; readonly coverage: Coverage }>();
      for (const partition of sorted) {
        const { id } = partition;
        // A buffer can join the messages of two assignments of one partition.
        if (!rows.has(id)) {
          const text = await (partition.isShared ? table.lockShared(connection, id) : table.lock(connection, id));
          rows.set(id, { text, coverage: new Coverage(partition, text) });
        }
        coverages.set(partition, rows.get(id)!.coverage);
      }
      const result = await work(coverages);
      for (const [id, { text, coverage }] of rows) {
        const updated = coverage.serialize();
        if (updated.length > MAX_STORED_LENGTH) throw tooManyUnsettled(id);
        if (updated !== text) await table.store(connection, id, updated);
      }
      return result;
    }, signal);
  }

  private async acquire(partition: SourcePartition, signal: AbortSignal): Promise<void> {
    const { connection, table, context } = this;
    const { id } = partition;
    if (this.acquired.get(id) === partition) return;
    await table.create(signal);
    if (!partition.isShared) await table.acquire(id, signal);
    if (partition.compare && !partition.isShared) {
      const text = await connection.atomically(() => table.lock(connection, id), signal);
      const { offsets, isReplaced } = new Coverage(partition, text);
      if (isReplaced) throw this.replaced(partition, `it has a new id, ${partition.streamId}`);
      const relation = offsets ? await partition.compare(offsets) : "same";
      if (relation === "replaced") throw this.replaced(partition, "its log ends before the stored position");
      if (relation === "reset") {
        context.log.warn(`the position of ${id} has moved back, so its messages are written again`);
        await connection.atomically(async () => {
          await table.lock(connection, id);
          await table.store(connection, id, undefined);
        }, signal);
      }
    }
    this.acquired.set(id, partition);
  }

  private logSkip(batch: MessageBatch, index: number, position: SourcePosition): void {
    if (!this.isFirst("skipped")) return;
    const skipping = `skipping redelivered messages from ${locate(batch, index, position)} on, because ${POSITIONS_TABLE} lists them as settled`;
    if (this.hasChangeSource) this.context.log.info(skipping);
    else
      this.context.log.warn(
        `${skipping}. This is expected after a crash; to write them again, stop the route, rewind its source and run: ${this.table.deleteStatement}`,
      );
  }

  private replaced(partition: SourcePartition, evidence: string): Error {
    // Nothing more may be stored for it, or the next run would lack the evidence.
    this.acquired.delete(partition.id);
    const message = `${partition.id} is not the stream whose positions ${this.connection.target} has stored: ${evidence}`;
    return invalidConfig(message, {
      hint: `if it was recreated or has lost messages, stop the route and run: ${this.table.deleteStatement}`,
    });
  }

  /** Without it, the stored floor would lag by the last batches, and a later reset of the source could go unnoticed. */
  private async storeSettled(): Promise<void> {
    const signal = AbortSignal.timeout(FINAL_STORE_TIMEOUT_MS);
    const partitions = [...this.acquired.values()].filter(({ settled }) => settled);
    await this.mutex.run(async () => {
      // One may have been fenced.
      for (const partition of partitions) await this.update([partition], signal, async () => {}).catch(() => {});
    });
  }

  private isFirst(event: "skipped" | "no positions"): boolean {
    return !this.warned.has(event) && Boolean(this.warned.add(event));
  }
}

function locate(batch: MessageBatch, index: number, { offset }: SourcePosition): string {
  return batch.locate?.(index) ?? `offset ${offset}`;
}

function tooManyUnsettled(id: string): Error {
  const hint = "resolve the message that keeps failing, or use a cursor_column that fewer rows share";
  return invalidConfig(`too many messages of ${id} were written while its position did not advance`, { hint });
}

function readsLog({ routeInput }: OpenContext): boolean {
  return routeInput?.changes === true && !routeInput.forwardsChanges;
}

/** The sink's only table, if the sink creates it when it is missing. */
function createdTable(config: SqlxConfig): TableName | undefined {
  const { table, auto_create_table: creates } = config;
  return creates && table != null && !isTemplated(config) ? parseTableName(table, "table") : undefined;
}

/** Throws if the sink has stored positions before. Without `exactly_once`, it does so only when it applies change events. */
async function rejectFormerMirror(database: SqlDatabase, owner: PositionOwner, signal: AbortSignal): Promise<void> {
  if (!database.dialect.positionLocks) return;

  const hasPositions = await new PositionTable(database, owner).hasPositions(signal).catch((error: unknown) => {
    // A user who may not read the table has stored nothing in it.
    if (codeOf(error) !== errors.ENVIRONMENT.code) throw error;
  });
  const evidence = `${POSITIONS_TABLE} has a position of route ${owner.route}`;
  if (hasPositions) throw changeErrors.WERE_APPLIED({ target: database.target, evidence });
}
