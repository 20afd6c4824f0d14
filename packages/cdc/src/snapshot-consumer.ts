import { type Consumer, type Delivery, type EndpointStatus, endOfInput, once } from "@mqb/sdk";
import { type SourceTable, sourceTableName } from "@mqb/sql";
import { changedTable, INSERT } from "./chunk.ts";
import { type CommitResult, DeliveryQueue, EMPTY_DELIVERY } from "./delivery-queue.ts";
import type { FieldOptions } from "./fields.ts";
import { FlowControl } from "./flow-control.ts";
import { ChangeLog } from "./log.ts";
import { RowIndexer } from "./row-indexer.ts";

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
  readonly fields: Omit<FieldOptions, "isSnapshot">;
  readonly status: Pick<EndpointStatus, "target" | "details">;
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

export interface SnapshotSetup {
  readonly reader: SnapshotReader;
  readonly scans: readonly TableScan[];
  /** Rows that an earlier run has acked. */
  readonly rows?: number | undefined;
  readonly onProgress: (progress: SnapshotProgress) => Promise<void>;
}

/** Reads tables one after another. `receive` throws `endOfInput()` once every row is acked. */
export class SnapshotConsumer implements Consumer, SnapshotOutput {
  readonly log: ChangeLog;
  private readonly setup: SnapshotSetup;
  private readonly deliveries: DeliveryQueue;
  private readonly flow = new FlowControl();
  private readonly reading: Promise<void>;
  private failure: Error | undefined;
  private isRead = false;
  private ordinal: number;
  private acked: number;
  private pendingSaves = 0;
  private current: TableScan | undefined;

  constructor(setup: SnapshotSetup) {
    const { reader, rows = 0 } = setup;
    this.setup = setup;
    this.log = new ChangeLog(reader.position);
    const fields = { ...reader.fields, isSnapshot: true, pass: Date.now() };
    this.deliveries = new DeliveryQueue(this.log, fields, (settled) => this.settled(settled));
    this.ordinal = this.acked = rows;
    this.reading = this.read().catch((error: unknown) => this.fail(error));
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    for (;;) {
      if (this.failure) throw this.failure;
      const delivery = this.deliveries.next(max);
      if (delivery) {
        this.flow.notifyCapacity();
        return delivery;
      }
      if (signal.aborted) return EMPTY_DELIVERY;
      if (this.isRead && this.log.isIdle && this.pendingSaves === 0) throw endOfInput();
      await this.flow.waitForRows(signal);
    }
  }

  readonly close: () => Promise<void> = once(async () => {
    this.fail(new Error("the snapshot was closed"));
    await this.setup.reader.close();
    await this.reading;
  });

  status(): EndpointStatus {
    const { reader, scans } = this.setup;
    return {
      healthy: !this.failure,
      target: reader.status.target,
      ...(this.failure && { error: this.failure.message }),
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
    this.flow.notifyRows();
  }

  async drained(): Promise<void> {
    while (this.log.isFull && !this.failure) await this.flow.waitForCapacity();
    if (this.failure) throw this.failure;
  }

  private async read(): Promise<void> {
    for (const scan of this.setup.scans) {
      await this.drained();
      this.current = scan;
      if (scan.truncate) this.append((next) => new RowIndexer(this.log).truncate(changedTable(scan, []), next()));
      await this.setup.reader.read(scan, this);
    }
    this.isRead = true;
    this.flow.notifyRows();
  }

  private fail(error: unknown): void {
    this.failure ??= this.setup.reader.classify(error);
    this.flow.notifyRows();
    this.flow.notifyCapacity();
  }

  private async settled({ range: { chunk, from }, to }: CommitResult): Promise<void> {
    this.pendingSaves++;
    try {
      if (to === from) return;
      this.acked += to - from;
      const row = to - 1;
      const { schema, table } = chunk.relations[chunk.relationOf[row]!]!;
      const payload = chunk.bytes.subarray(chunk.starts[row], chunk.ends[row]);
      const key =
        chunk.operations[row] === INSERT ? this.setup.reader.resumeKey({ schema, table }, payload) : undefined;
      await this.setup.onProgress({ schema, table, key, rows: this.acked });
    } finally {
      this.pendingSaves--;
      this.flow.notifyRows();
    }
  }
}
