import type { OpenContext } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { sourceTableName, TABLE_SINKS } from "@mqb/sql/unstable";
import type { MirrorState, MirrorTable } from "./mirror-state.ts";
import { CopyPartition } from "./partition.ts";
import { mirrorTargets } from "./sink/attach.ts";
import { SnapshotConsumer, type SnapshotReader } from "./snapshot-consumer.ts";

export type MirrorContext = Pick<OpenContext, "clock" | "acks" | "log" | "local" | "route" | "routeOutput">;

const LOCK_POLL_MS = 250;

/**
 * Copies the tables of one snapshot, one at a time, so that a sink can replace each of them atomically.
 *
 * A table is stored as incomplete before its first row is read, and as complete only after the sinks have committed it.
 * `next` is called only when every row of the previous table is acked.
 *
 * The snapshot locks the source's tables. So it ends before the last table is committed, and as soon as a sink waits for a
 * lock after its table was read. The remaining tables then stay pending, and get another snapshot.
 */
export class MirrorCopy {
  private readonly reader: SnapshotReader;
  private readonly remaining: MirrorTable[];
  private readonly state: MirrorState;
  private readonly context: MirrorContext;
  private current: MirrorTable | undefined;
  private description: TableDescription | undefined;
  /** The table whose first copy has begun, as long as the target has accepted none of its rows. */
  private unwritten: MirrorTable | undefined;
  private rows = 0;
  private cancelLockPoll: () => void = () => {};
  private isClosed = false;
  private progress: { readonly reason: string | undefined; readonly rows: () => number } | undefined;
  /** The names of the tables that are complete. */
  readonly copied: string[] = [];

  constructor(reader: SnapshotReader, tables: readonly MirrorTable[], state: MirrorState, context: MirrorContext) {
    this.reader = reader;
    this.remaining = tables.filter((table) => !reader.omits?.(table));
    this.state = state;
    this.context = context;
  }

  /** Commits the current table. Returns the rows of the next one, or `undefined` after the last. */
  async next(): Promise<SnapshotConsumer | undefined> {
    if (this.remaining.length === 0) await this.close();
    if (this.current) await this.commit(this.current);
    this.cancelLockPoll();
    this.progress = this.description = undefined;
    this.current = this.remaining.shift();
    try {
      return this.current && (await this.begin(this.current));
    } finally {
      // Usually `begin` has stored the completion of the previous table together with its own start.
      await this.state.save();
    }
  }

  isCopying(name: string): boolean {
    return this.current !== undefined && sourceTableName(this.current) === name;
  }

  /** Describes the table that is being copied. The snapshot keeps its definition from changing, so it is read once. */
  async describe(
    read: (table: MirrorTable) => Promise<TableDescription | undefined>,
  ): Promise<TableDescription | undefined> {
    const { current } = this;
    if (!current) return undefined;
    const description = this.description ?? (await read(current));
    if (this.current === current) this.description = description;
    return description;
  }

  /** Returns `undefined` unless the table is being copied. */
  progressOf(name: string): { readonly copiedRows: number; readonly reason: string | undefined } | undefined {
    if (!this.isCopying(name)) return undefined;
    return { copiedRows: this.progress?.rows() ?? 0, reason: this.progress?.reason };
  }

  /** Call it when the target may have accepted a row. */
  markWritten(): void {
    this.unwritten = undefined;
  }

  /**
   * Makes the next start treat the current table as new if its first copy has written nothing, as after a wrong password.
   * Otherwise that start would empty the target. Call it only while no delivery is in flight.
   */
  async forgetIfUnwritten(): Promise<void> {
    if (!this.unwritten || !this.context.routeOutput?.emptiesOnRecopy) return;
    this.state.forget(this.unwritten);
    await this.state.save();
  }

  /** Ends the snapshot, and interrupts a table that is being read. */
  close(): Promise<void> {
    this.isClosed = true;
    this.remaining.length = 0;
    this.cancelLockPoll();
    return this.reader.close();
  }

  private pollLockWaits(): void {
    const { context } = this;
    if (this.isClosed) return;

    this.cancelLockPoll = context.clock.timer(LOCK_POLL_MS, () => {
      const isBlocked = [...TABLE_SINKS.of(context)].some(({ database }) => database.lockWait?.() !== undefined);
      if (isBlocked) void this.close();
      else this.pollLockWaits();
    });
  }

  private async begin(table: MirrorTable): Promise<SnapshotConsumer> {
    const { reader, state, context } = this;
    const name = sourceTableName(table);
    const isFirst = !state.wasStarted(table);
    const reason = isFirst ? undefined : state.reason(table);
    if (isFirst) context.log.info(`copying ${name}`);
    else context.log.warn(`copying ${name} again: ${reason}`);
    // Rows from two snapshots could not be reconciled with one stream.
    const truncate = !isFirst;
    for (const target of mirrorTargets(context)) await target.beginCopy(name, isFirst);
    state.start(table);
    this.unwritten = isFirst ? table : undefined;
    await state.save();
    const consumer = new SnapshotConsumer({
      reader: {
        ...reader,
        fields: { ...reader.fields, partition: new CopyPartition() },
        read: (scan, output) => reader.read(scan, output).then(() => this.pollLockWaits()),
        close: async () => {},
      },
      scans: [{ ...table, truncate }],
      rows: this.rows,
      clock: context.clock,
      deferredAcks: context.acks.deferredAcks,
      onProgress: async ({ rows }) => {
        this.rows = rows;
      },
    });
    this.progress = { reason, rows: () => Math.max(0, consumer.log.ackedRows - Number(truncate)) };
    return consumer;
  }

  private async commit(table: MirrorTable): Promise<void> {
    const { reader, state, context } = this;
    this.markWritten();
    for (const target of mirrorTargets(context)) await target.commitCopy();
    state.complete(table, reader.position, reader.upperBound);
    this.copied.push(sourceTableName(table));
  }
}
