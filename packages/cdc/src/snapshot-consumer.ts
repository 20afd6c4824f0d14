import { type Clock, type EndpointStatus, once } from "@mqb/sdk";
import type { DeferredAcks } from "@mqb/sdk/unstable";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import { payloadOf } from "./batches.ts";
import { changedTable, INSERT } from "./chunk.ts";
import type { FieldOptions } from "./fields.ts";
import { ChangeLog } from "./log.ts";
import { type CommitResult, LogConsumer } from "./log-consumer.ts";
import { RowIndexer } from "./row-writer.ts";

/** One table of a snapshot. */
export interface TableScan extends SourceTable {
  /** Resume after this value of a single-column primary key. */
  readonly after?: string | undefined;
  /** Emit a truncate event before the rows. */
  readonly truncate?: boolean;
}

/** Receives the rows that a `SnapshotReader` produces. */
export interface SnapshotOutput {
  readonly log: ChangeLog;
  /** Runs `write`, which appends rows to `log`, and makes them ready. */
  append(write: (nextOrdinal: () => number) => void): void;
  /** Resolves when `log` has capacity. Rejects if the consumer was closed. */
  drained(): Promise<void>;
}

/** A transaction that sees one consistent state of the tables. */
export interface SnapshotReader {
  /** The state includes every change up to this log position. */
  readonly position: bigint;
  /** Set if the state may also include later changes, up to this position. */
  readonly upperBound?: bigint | undefined;
  readonly fields: Omit<FieldOptions, "isSnapshot">;
  readonly status: Pick<EndpointStatus, "target" | "details">;
  /** For a mirror: the table was locked, altered or dropped when the snapshot began, and needs another one. */
  omits?(table: SourceTable): boolean;
  read(scan: TableScan, output: SnapshotOutput): Promise<void>;
  /** The payload's value of a single-column primary key, as `TableScan.after` takes it. */
  resumeKey(table: SourceTable, payload: Buffer): string | undefined;
  classify(error: unknown): Error;
  /** Interrupts a pending `read` and ends the transaction. */
  close(): Promise<void>;
}

/** The last acked row. `rows` counts the acked rows of all tables. */
export interface SnapshotProgress extends SourceTable {
  readonly key?: string | undefined;
  readonly rows: number;
}

interface SnapshotSetup {
  readonly reader: SnapshotReader;
  readonly scans: readonly TableScan[];
  /** Rows that an earlier run has acked. */
  readonly rows?: number | undefined;
  readonly clock: Clock;
  readonly deferredAcks?: DeferredAcks | undefined;
  readonly onProgress: (progress: SnapshotProgress) => Promise<void>;
}

/**
 * Reads tables one after another. States: reading → read, and stopped from either. `receive` throws `endOfInput()` only
 * when every row is acked and its progress is stored, so the next phase never overlaps the snapshot.
 */
export class SnapshotConsumer extends LogConsumer implements SnapshotOutput {
  private readonly setup: SnapshotSetup;
  private readonly reading: Promise<void>;
  private isRead = false;
  private ordinal: number;
  private pendingSaves = 0;
  private current: TableScan | undefined;

  constructor(setup: SnapshotSetup) {
    const { reader, rows = 0, clock } = setup;
    super(new ChangeLog(reader.position), { ...reader.fields, isSnapshot: true, pass: Date.now() }, clock);
    this.setup = setup;
    this.ordinal = rows;
    this.reading = this.read().catch((error: unknown) => this.stop(reader.classify(error)));
  }

  readonly close: () => Promise<void> = once(async () => {
    const { reader } = this.setup;
    this.stop(reader.classify(new Error("the snapshot was closed")));
    await reader.close();
    await this.reading;
  });

  status(): EndpointStatus {
    const { reader, scans } = this.setup;
    return {
      healthy: !this.isStopped,
      target: reader.status.target,
      ...(this.stopReason && { error: this.stopReason.message }),
      details: {
        mode: "snapshot",
        ...reader.status.details,
        tables: scans.length,
        table: this.current ? sourceTableName(this.current) : null,
        rows: this.acked,
        unsettled: this.log.unsettled,
      },
    };
  }

  append(write: (nextOrdinal: () => number) => void): void {
    this.log.begin();
    write(() => this.ordinal++);
    this.log.commit(this.setup.reader.position);
    this.rows.notify();
  }

  async drained(): Promise<void> {
    await this.waitForCapacity();
    if (this.stopReason) throw this.stopReason;
  }

  protected get isFinished(): boolean {
    return this.isRead && this.log.isIdle && this.pendingSaves === 0;
  }

  protected override waitForRows(signal: AbortSignal): Promise<void> {
    if (this.isRead) this.setup.deferredAcks?.demand();
    return super.waitForRows(signal);
  }

  /** Includes the rows of an earlier run. */
  private get acked(): number {
    return (this.setup.rows ?? 0) + this.log.ackedRows;
  }

  private async read(): Promise<void> {
    for (const scan of this.setup.scans) {
      await this.drained();
      this.current = scan;
      if (scan.truncate) this.append((next) => new RowIndexer(this.log).truncate(changedTable(scan, []), next()));
      await this.setup.reader.read(scan, this);
    }
    this.isRead = true;
    this.rows.notify();
  }

  protected async onCommit({ last }: CommitResult): Promise<void> {
    if (!last) return;
    const { chunk, row } = last;
    this.pendingSaves++;
    try {
      const { schema, table } = chunk.relations[chunk.relationOf[row]!]!;
      const payload = payloadOf(chunk, row);
      const key =
        chunk.operations[row] === INSERT ? this.setup.reader.resumeKey({ schema, table }, payload) : undefined;
      await this.setup.onProgress({ schema, table, key, rows: this.acked });
    } finally {
      this.pendingSaves--;
      this.rows.notify();
    }
  }
}
