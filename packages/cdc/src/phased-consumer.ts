import { type Consumer, type Delivery, type EndpointStatus, isEndOfInput } from "@mqb/sdk";
import { compareTables, type SourceTable } from "@mqb/sql";
import type { LatestWriter } from "./latest-writer.ts";
import { SnapshotConsumer, type SnapshotProgress, type SnapshotReader } from "./snapshot-consumer.ts";

export interface PhasedSetup {
  readonly reader: SnapshotReader;
  readonly tables: readonly SourceTable[];
  /** Where an interrupted snapshot continues. A table without a single-column key is read from its start. */
  readonly from: SnapshotProgress | undefined;
  readonly checkpointer: Pick<LatestWriter<SnapshotProgress>, "save" | "settled">;
  /** Called when every row is acked. */
  finished(): Promise<void>;
  /** Opens the change stream, which then owns the resources. Absent if the input ends with the snapshot. */
  readonly openStream?: (() => Promise<Consumer>) | undefined;
  /** Thrown instead of `endOfInput()` if there is no stream. */
  readonly end?: Error | undefined;
  release(): Promise<void>;
}

/** Reads a snapshot, then optionally the change stream: `consume: capture_all` and `consume: snapshot`. */
export class PhasedConsumer implements Consumer {
  private readonly setup: PhasedSetup;
  private readonly snapshot: SnapshotConsumer;
  private stream: Consumer | undefined;
  private closed = false;

  constructor(setup: PhasedSetup) {
    const { reader, tables, from, checkpointer } = setup;
    this.setup = setup;
    const scans = tables
      .toSorted(compareTables)
      .filter((table) => !from || compareTables(table, from) >= 0)
      .map(({ schema, table }) => ({
        schema,
        table,
        after: from?.schema === schema && from.table === table ? from.key : undefined,
      }));
    const onProgress = (progress: SnapshotProgress): Promise<void> => checkpointer.save(progress);
    this.snapshot = new SnapshotConsumer({ reader, scans, rows: from?.rows, onProgress });
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.stream) return this.stream.receive(max, signal);
    try {
      return await this.snapshot.receive(max, signal);
    } catch (error) {
      if (!isEndOfInput(error)) throw error;
      const { openStream, end } = this.setup;
      await this.setup.finished();
      if (!openStream || this.closed) throw end ?? error;
      await this.snapshot.close();
      this.stream = await openStream();
      if (this.closed) await this.stream.close();
      return this.stream.receive(max, signal);
    }
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.snapshot.close();
    await this.setup.checkpointer.settled();
    await (this.stream ? this.stream.close() : this.setup.release());
  }

  status(): EndpointStatus {
    return (this.stream ?? this.snapshot).status!();
  }
}
