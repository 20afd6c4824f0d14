import {
  type Consumer,
  type Delivery,
  type EndpointStatus,
  errors,
  isEndOfInput,
  type OpenContext,
  sessionKey,
} from "@mqb/sdk";
import { declareResumedCopy, scanErrors } from "@mqb/sdk/tables";
import { ChangeStep } from "@mqb/sdk/unstable";
import { compareTables, type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import { type ChangeCheckpoint, LatestWriter } from "./checkpoint.ts";
import { SnapshotConsumer, type SnapshotProgress, type SnapshotReader } from "./snapshot-consumer.ts";

/** The changes that a snapshot includes although the stream delivers them too, because it was taken after the stream's start. */
export interface Overlap {
  /** The log position of the last snapshot. */
  readonly end: string;
  /** The tables before this one were read at the stream's start. */
  readonly firstTable?: SourceTable | undefined;
}

/** An unfinished snapshot. `position` is the log position at which it began. */
export type PartialProgress = SnapshotProgress & { readonly position: string; readonly overlap?: Overlap | undefined };
export type Progress = PartialProgress | { readonly done: true; readonly overlap?: Overlap | undefined };

export const PROGRESS = sessionKey<Progress>("snapshot progress");

export interface PhasedOptions {
  readonly reader: SnapshotReader;
  readonly tables: readonly SourceTable[];
  /** The tables in which a target cannot recognize a repeated row. Not needed with `openStream`. */
  readonly keyless?: readonly SourceTable[];
  /** Where an interrupted snapshot continues. A table without a single-column key is read from its start. */
  readonly from: SnapshotProgress | undefined;
  /** Is stored with the progress, for the stream of a later run. */
  readonly overlap?: Overlap | undefined;
  /** Opens the change stream, which then owns the resources. Absent if the input ends with the snapshot. */
  readonly openStream?: (() => Promise<Consumer>) | undefined;
}

interface PhasedSetup extends PhasedOptions {
  readonly target: string;
  readonly checkpoint: ChangeCheckpoint | undefined;
  readonly context: Pick<OpenContext, "clock" | "acks" | "drain" | "local" | "log" | "route" | "session">;
  release(): Promise<void>;
}

/**
 * Reads a snapshot, then optionally the change stream: `consume: capture_all` and `consume: snapshot`.
 *
 * The stream opens only after every row is acked and the snapshot is stored as done. Without a stream the progress is
 * deleted instead, so that the next run reads the tables again.
 */
export class PhasedConsumer implements Consumer {
  private readonly setup: PhasedSetup;
  private readonly snapshot: SnapshotConsumer;
  private readonly writer: LatestWriter<Progress>;
  private stream: Consumer | undefined;
  private closed = false;
  /** Set if the snapshot must not continue. */
  private readonly refusal: Error | undefined;

  constructor(setup: PhasedSetup) {
    const { reader, tables, from, checkpoint, context } = setup;
    this.setup = setup;
    const write = async (progress: Progress): Promise<void> => checkpoint?.writeDocument("backfill", progress);
    this.writer = new LatestWriter(write, context.log, "the snapshot progress");
    declareResumedCopy(context, from !== undefined);
    this.refusal = checkRepeatedRows(setup);
    const scans = tables
      .toSorted(compareTables)
      .filter((table) => !from || compareTables(table, from) >= 0)
      .map(({ schema, table }) => ({
        schema,
        table,
        after: from?.schema === schema && from.table === table ? from.key : undefined,
      }));
    const position = reader.fields.names.formatPosition(reader.position);
    const onProgress = (last: SnapshotProgress): Promise<void> => {
      // The rows of a load are not stored before its commit, so no later run may skip them.
      if (context.acks.load && !setup.openStream) return Promise.resolve();
      const progress = { position, ...last, overlap: setup.overlap };
      context.session.set(PROGRESS, progress);
      return this.writer.save(ChangeStep.hidesKeys(context) ? { ...progress, key: undefined } : progress);
    };
    const { clock, acks } = context;
    this.snapshot = new SnapshotConsumer({
      reader,
      scans,
      rows: from?.rows,
      clock,
      deferredAcks: acks.deferredAcks,
      onProgress,
    });
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    if (this.refusal) throw this.refusal;
    if (this.stream) return this.stream.receive(max, signal);
    try {
      return await this.snapshot.receive(max, signal);
    } catch (error) {
      if (!isEndOfInput(error)) throw error;
      const { openStream, overlap, checkpoint, context, target } = this.setup;
      if (!openStream) {
        await checkpoint?.clear();
        context.session.delete(PROGRESS);
        throw context.drain ? error : errors.FINISHED({ target: `the snapshot of ${target}` });
      }
      context.session.set(PROGRESS, { done: true, overlap });
      await checkpoint?.writeDocument("backfill", { done: true, overlap });
      if (this.closed) throw error;
      await this.snapshot.close();
      this.stream = await openStream();
      if (this.closed) await this.stream.close();
      return this.stream.receive(max, signal);
    }
  }

  async close(): Promise<void> {
    this.closed = true;
    await this.snapshot.close();
    await this.writer.settled();
    await (this.stream ? this.stream.close() : this.setup.release());
  }

  status(): EndpointStatus {
    return (this.stream ?? this.snapshot).status!();
  }
}

/**
 * Warns if an interrupted table is read from its first row again. Returns an error instead if that would double rows in
 * a plain copy. A stream or a stored progress must be able to continue, so these deliver at least once.
 */
function checkRepeatedRows({ from, keyless, openStream, checkpoint, context, target }: PhasedSetup): Error | undefined {
  if (!from || from.key !== undefined) return undefined;

  const table = `${sourceTableName(from)} of ${target}`;
  if (!openStream && !checkpoint && keyless?.some((other) => compareTables(other, from) === 0)) {
    const hint = "the table has no primary key; empty the target and run it again";
    const copyHint = "the table has no primary key; run the copy again with --overwrite";
    return scanErrors.INTERRUPTED({ target: table, rows: from.rows }, { hint, copyHint });
  }

  context.log.warn(
    `the interrupted snapshot reads ${table} from its first row again, so a target that does not update rows by a key gets some of them twice`,
  );
  return undefined;
}
