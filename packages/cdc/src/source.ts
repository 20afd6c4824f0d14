import { fencePredecessor } from "@mqb/core/plugin";
import { type Consumer, type OpenContext, sessionKey } from "@mqb/sdk";
import { isCopyPosition } from "@mqb/sdk/commands";
import type { TableDescription } from "@mqb/sdk/tables";
import { type SourceTable, sourceTableName } from "@mqb/sql/unstable";
import { ChangeIds } from "./change-id.ts";
import { type ChangeCheckpoint, LatestWriter } from "./checkpoint.ts";
import { type CaptureConfig, type ConsumeMode, consumeOf } from "./config.ts";
import { cdcErrors } from "./errors.ts";
import type { ChangeNames, FieldOptions } from "./fields.ts";
import type { ChangeFilter } from "./log-consumer.ts";
import { MirrorConsumer } from "./mirror-consumer.ts";
import { LogPartition } from "./partition.ts";
import {
  type Overlap,
  type PartialProgress,
  PhasedConsumer,
  type PhasedOptions,
  PROGRESS,
  type Progress,
} from "./phased-consumer.ts";
import { ACKED, type LogReader, PARTIAL_TRANSACTION, StreamConsumer, type StreamHost } from "./stream-consumer.ts";

const WARNED = sessionKey<Set<string>>("logged warnings");
const STARTED = sessionKey("the source has opened");
const REPORTED = sessionKey<Set<string>>("reported omissions");

interface Omission {
  /** Such as `the table public.carts`. */
  readonly subject: string;
  readonly reason: string;
  readonly hint: string;
}

export interface StreamOptions {
  /** The stream has the changes after this position. */
  readonly position: bigint;
  /** For a drain: the end of the server's log. */
  readonly end: bigint | undefined;
  readonly names: ChangeNames;
  /** Identifies the server in the checkpoint. */
  readonly server: string;
  /** Set by a mirror, which opens several streams and disposes of the source itself. */
  readonly skips?: ChangeFilter | undefined;
  /** Runs before each write of the position. */
  readonly beforeCheckpoint?: ((position: bigint) => Promise<void>) | undefined;
}

/**
 * The steps of opening a change source that all databases share. A connector extends it with its connections. One
 * instance lives from an `open` to the `close` of the consumer; anything that must survive a reconnect is in the session.
 */
export abstract class CaptureSource<Config extends CaptureConfig> {
  readonly config: Config;
  readonly context: OpenContext;
  readonly consume: ConsumeMode;
  /** The server and the database, without credentials. */
  readonly target: string;
  /** Absent until the connector opens it, and without a `checkpoint_store`. */
  checkpoint: ChangeCheckpoint | undefined;
  /** The last position that a stream of this source has written to the checkpoint, or 0. */
  storedPosition = 0n;
  /** The slot or cursor that owns the position. */
  readonly owner: string;
  /** Set by `fence`. */
  private partition: LogPartition | undefined;

  constructor(config: Config, context: OpenContext, target: string, owner: string) {
    this.config = config;
    this.context = context;
    this.consume = consumeOf(config);
    this.target = target;
    this.owner = owner;
  }

  /** Closes the connections and the checkpoint. */
  abstract dispose(): Promise<void>;

  /** Waits as a standby while another process holds the checkpoint. */
  async acquire(): Promise<void> {
    const onMoved = (): void => {
      this.forgetAcks();
      this.context.session.delete(PROGRESS);
    };
    await this.checkpoint?.acquire(this.context, onMoved);
  }

  /**
   * Makes the sinks that store positions reject the writes of a former leader. Call it once this process is the only reader.
   * @param identify Called only if there is such a sink. `server` stays the same through a failover, and `timeline` does not.
   */
  async fence(
    identify: () => Promise<{ readonly server: string; readonly timeline?: string | undefined }>,
    endOfLog: () => Promise<bigint>,
  ): Promise<void> {
    const { acks, readOnly } = this.context;
    if (!acks.positionLink || readOnly) return;
    const { server, timeline = "" } = await identify();
    const incarnation = timeline + ((await this.checkpoint?.incarnation()) ?? "");
    this.partition = new LogPartition(`${server}/${this.owner}`, incarnation, endOfLog);
    await fencePredecessor(acks.positionLink, this.partition);
    // A process that was suspended just before would have fenced its successor.
    await this.checkpoint?.renewLease();
  }

  /** Makes the sinks forget their positions, because the log may repeat them for other changes. */
  protected async beginIncarnation(): Promise<void> {
    const { checkpoint, partition } = this;
    await checkpoint!.endIncarnation();
    if (!partition) return;
    partition.incarnation = await checkpoint!.incarnation();
    partition.beginStream();
  }

  /** Discards the position that the session has, so that the next stream starts at a stored one. */
  forgetAcks(): void {
    this.context.session.delete(ACKED);
    this.context.session.delete(PARTIAL_TRANSACTION);
  }

  /** Whether the snapshot of `capture_all` is complete, or else where an interrupted snapshot continues. */
  async snapshotProgress(): Promise<{
    readonly isDone: boolean;
    readonly from?: PartialProgress | undefined;
    readonly overlap?: Overlap | undefined;
  }> {
    // A load needs all rows, wherever an earlier copy has stopped.
    if (this.consume === "snapshot" && this.context.acks.load) return { isDone: false };

    const progress = this.context.session.get(PROGRESS) ?? (await this.checkpoint?.readDocument<Progress>("backfill"));
    // `null` is a reset, which overrides what mq-bridge has finished.
    if (progress === undefined && (await this.checkpoint?.hasFinishedPhases())) return { isDone: true };

    return progress && "done" in progress
      ? { isDone: true, overlap: progress.overlap }
      : { isDone: false, from: progress ?? undefined };
  }

  /** Makes the next start of `capture_all` read all rows again. The stream keeps its position. */
  async resetSnapshot(): Promise<void> {
    this.context.session.delete(PROGRESS);
    await this.checkpoint?.writeDocument("backfill", null);
  }

  /** The options for the ids and the metadata of changes. */
  fieldOptions(names: ChangeNames): Omit<FieldOptions, "isSnapshot"> {
    const { config, context } = this;
    const sourceMetadata = context.positions || config.source_metadata === true;
    const oldRows = config.old_values === true;
    return { ids: new ChangeIds(config.id_hash ?? "fnv1a"), names, source: this.owner, sourceMetadata, oldRows };
  }

  /** Logs each distinct message once per route. */
  warnOnce(message: string): void {
    const warned = this.context.session.ensure(WARNED, () => new Set());
    if (!warned.has(message)) this.context.log.warn(message);
    warned.add(message);
  }

  /**
   * Reports selected data that the source cannot deliver. It refuses the start of a route. In a running route it counts as a
   * dropped message instead, once, so that a migration of one table does not stop the others.
   */
  reportOmission({ subject, reason, hint }: Omission): void {
    const { session } = this.context;
    const error = cdcErrors.NOT_CAPTURED({ subject, target: this.target, reason }, { hint });
    if (!session.has(STARTED)) throw error;

    const reported = session.ensure(REPORTED, () => new Set());
    if (!reported.has(subject)) this.context.reportDropped(subject, error);
    reported.add(subject);
  }

  /**
   * Returns the hint that shows how to exclude a table. A copy derives its name from `tables`, so the hint also pins that name.
   * @param all The pattern for all tables.
   * @param ownerOption The option that sets `owner`.
   */
  exclusionHint(table: SourceTable, all: string, ownerOption: string): string {
    const hint = `exclude the table with tables=${String(this.config.tables ?? all)},!${sourceTableName(table)}`;
    return isCopyPosition(this.owner) ? `${hint}&${ownerOption}=${this.owner}` : hint;
  }

  /** Reads a snapshot, and then the stream if there is one. Closing the consumer disposes of this source. */
  readTables(options: PhasedOptions): Consumer {
    const { target, checkpoint, context } = this;
    return new PhasedConsumer({ ...options, target, checkpoint, context, release: () => this.dispose() });
  }

  /** Starts a stream. Unless it belongs to a mirror, closing it disposes of this source. */
  stream(options: StreamOptions, createReader: (host: StreamHost) => LogReader): Promise<StreamConsumer> {
    const { position, end, names, server, skips, beforeCheckpoint } = options;
    const { target, checkpoint, context } = this;
    const write = async (confirmed: bigint): Promise<void> => {
      await beforeCheckpoint?.(confirmed);
      await checkpoint!.writePosition(names.formatPosition(confirmed), server);
      this.storedPosition = confirmed;
    };
    const description = `the position of ${this.owner} in the log of ${target}`;
    const checkpointer = checkpoint && new LatestWriter(write, context.log, description);
    const release = async (): Promise<void> => (skips ? undefined : this.dispose());
    const fields = { ...this.fieldOptions(names), partition: this.partition };
    this.partition?.beginStream();
    return StreamConsumer.open({ target, position, end, fields, skips, checkpointer, context, release }, createReader);
  }

  /**
   * The last step of opening: makes the consumer fail when the lease is lost, and lets it describe its tables.
   * In a dry run, a commit must reach nothing but memory and temporary objects.
   */
  finish(consumer: Consumer, describe: (name: string | undefined) => Promise<TableDescription[]>): Consumer {
    const { fieldChecks, session } = this.context;
    session.set(STARTED, true);
    if (fieldChecks && this.checkpoint) fieldChecks.store = this.checkpoint.columnStore();

    this.checkpoint?.guard(consumer);
    if (this.context.readOnly) commitAtOnce(consumer);
    consumer.describe = async (name) => {
      // A sink asks once for each table, and `describe` lists them all each time.
      const listed = name !== undefined && consumer instanceof MirrorConsumer && (await consumer.describeListed(name));
      return listed ? [listed] : await describe(name);
    };
    return consumer;
  }
}

/** A change source ends or starts its next phase only after its deliveries are committed, which a dry run never does. */
function commitAtOnce(consumer: Consumer): void {
  const receive = consumer.receive.bind(consumer);
  consumer.receive = async (max, signal) => {
    const delivery = await receive(max, signal);
    await delivery.commit();
    return delivery;
  };
}
