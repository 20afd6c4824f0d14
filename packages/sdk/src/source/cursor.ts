import {
  AbortScope,
  type Backoff,
  type Consumer,
  type Delivery,
  type Disposition,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  fencePredecessor,
  type InputCapabilities,
  type Message,
  type MessageBatch,
  type MqbError,
  type OpenContext,
  type SourcePartition,
  type TableDescription,
} from "@mqb/core/plugin";
import type {} from "@mqb/core/unstable";
import { bestEffort, Notifier, once } from "../async.ts";
import type { Checkpoint } from "../state/checkpoint-types.ts";
import type { RawConfig } from "../commands/copy.ts";
import { CLOSE_STEP_MS, openWith } from "../connector/connection.ts";
import { StatusReporter } from "../connector/status.ts";
import type { Connection, ConnectorContext, RoleOptions, Source, StatusHandlers } from "../connector/types.ts";
import { errors } from "../errors.ts";
import { isCopyPosition } from "../state/position-names.ts";
import { checkpointHolder, logStart } from "../position/start-log.ts";
import { AckTracker, finishedPrefix, firstNack, type Span } from "./ack-tracker.ts";
import { Checkpointer, splitPosition } from "../state/checkpointer.ts";
import { CursorPartition } from "./cursor-partition.ts";
import { type PollInterval, pollBackoff } from "./poll.ts";
import { restartIfEmpty } from "./restart.ts";

/** Consecutive messages of a cursor source. */
export interface Page {
  /** May be empty, to advance the position past records that are skipped. */
  readonly batch: MessageBatch;
  /** Where to continue after this page. It is stored once the page and all earlier ones are acked. */
  readonly position: string;
  /**
   * Returns the position from which the message at `index` is read next, so that a nack or a restart repeats none of
   * the messages before it. It may be an earlier one, or `undefined` for the start of the page, which is also the default.
   * @param index At least 1.
   */
  readonly positionBefore?: (index: number) => string | undefined;
  /** The position is not stored, because messages may still appear before it. All later pages must be provisional too. */
  readonly isProvisional?: boolean;
  /** For a source that declares `replies`: sends the reply to the message at `index`, before that message is acked. */
  readonly reply?: (index: number, message: Message) => Promise<void>;
  /** See `Delivery.unsafeRecycle`. */
  readonly unsafeRecycle?: () => void;
}

/** An open cursor source. */
export interface CursorReader extends StatusHandlers, PollInterval, Pick<Consumer, "describe"> {
  /**
   * For a start that moves with time, such as the end of a log: the position that it has now. An empty checkpoint gets it before
   * the route starts, so that a restart before the first ack skips nothing.
   */
  readonly initialPosition?: string | undefined;
  /**
   * Reads at most `max` messages after a position. Calls never overlap. `after` is the position of the previous page,
   * or an earlier one after a nack, in which case a reader that streams or prefetches must start over.
   * @param after `undefined` for the beginning.
   * @param signal Aborts when the source closes.
   * @returns `undefined` if there are no messages now.
   */
  read(after: string | undefined, max: number, signal: AbortSignal): Promise<Page | undefined>;
  /**
   * For a source that declares `tracksPositions`: returns the offset from which a read after this position can deliver
   * messages. Offsets are not negative.
   */
  readonly offsetAfter?: ((position: string) => bigint) | undefined;
  /** Called when a nack rewinds the position, so that a blocked `read` can end. Its result or error is ignored. */
  onRewind?(): void;
  /** Called after an empty read in a drain. Return `false` to keep polling. Default: `true`. */
  isDrained?(): boolean;
  /** Called after an empty read once everything is acked. Return `true` to complete the route, as a snapshot does. */
  isFinished?(): boolean;
  /** Limited to 900 ms. */
  close?(): unknown;
}

export interface CursorSourceOptions<Config, Client>
  extends RoleOptions<Config, InputCapabilities>,
    Pick<Source<Config, Client>, "checkpoint" | "resume"> {
  /**
   * @param position The restored position, if any.
   * @param partition For `MessageBatch.positions`. Set if there is a checkpoint, and a sink stores positions.
   */
  open(
    context: ConnectorContext<Config, Client>,
    position: string | undefined,
    partition?: SourcePartition,
  ): Promise<CursorReader>;
}

/**
 * Creates a source that reads a log or a sorted table from a position. A nack rewinds to the last acked position, which
 * can be within a page that has `positionBefore`.
 * `checkpoint` makes the position survive a restart, makes further processes standbys, and enables `mqb checkpoint`; `--resume` sets `cursor_id` unless
 * `resume` is given. The capabilities default to `redelivery: "durable"` and `bounded: true`.
 *
 * @example
 * cursorSource<Config, Client>({
 *   capabilities: () => ({}),
 *   resume: resumeCursor,
 *   checkpoint({ log, cursor_id, checkpoint_store }, context) {
 *     if (cursor_id === undefined) return undefined;
 *     const key = checkpointKey(log, cursor_id);
 *     const open = () => context.openStore(checkpoint_store, { purpose: "checkpoint", namespace: log }).then(stateStorage);
 *     return storedCheckpoint({ key, source: `acme:${log}`, open }, () => context.clock.now());
 *   },
 *   open: async ({ client }) => ({
 *     async read(after, max) {
 *       const events = await client.list({ after, limit: max });
 *       return events.length === 0 ? undefined : { batch: batchOf(events.map(toMessage)), position: events.at(-1).id };
 *     },
 *   }),
 * });
 */
export function cursorSource<Config, Client>(options: CursorSourceOptions<Config, Client>): Source<Config, Client> {
  return {
    ...(options.checkpoint && { resume: (rawConfig, id) => resumeCursor(rawConfig, id) }),
    ...options,
    capabilities: (config) => ({
      redelivery: "durable",
      bounded: true,
      ...options.capabilities(config),
      orderedCommit: true,
    }),
    open(config, context, connect) {
      const open = async (opened: ConnectorContext<Config, Client>, connection: Connection<Config, Client>) => {
        const checkpoint = options.checkpoint?.(config, context, async () => opened.client);
        const checkpointer = new Checkpointer(checkpoint, context);
        const link = context.readOnly ? undefined : context.acks.positionLink;
        const { cursor_id: name = "", restart_if_empty: restarts } = config as RawConfig;
        const partition =
          link &&
          checkpoint &&
          new CursorPartition(`${checkpoint.source}/${name} of ${connection.target}`, checkpointer);
        let consumer: CursorConsumer | undefined;
        let reader: CursorReader | undefined;
        try {
          if (checkpoint && restarts) await restartIfEmpty(checkpoint, context);
          // If the lease is lost before the consumer exists, its first commit fails.
          const position = await checkpointer.load((error) => {
            consumer?.fail(error);
            if (consumer) context.acks.ownership?.lose();
          });
          reader = await options.open(opened, position, partition);
          if (checkpoint) logPosition(checkpoint, position, reader, config as RawConfig, context);
          const isFirstRun = checkpoint && position === undefined && !context.readOnly;
          if (isFirstRun && reader.initialPosition !== undefined) await checkpointer.save(reader.initialPosition);
          if (partition) {
            partition.offsetAfter = reader.offsetAfter;
            await fencePredecessor(link, partition);
            await checkpointer.renewLease();
          }
          consumer = new CursorConsumer(reader, checkpointer, connection, context);
          return consumer;
        } catch (error) {
          await bestEffort(context.clock, CLOSE_STEP_MS, () => reader?.close?.());
          await bestEffort(context.clock, CLOSE_STEP_MS, () => checkpointer.close());
          throw error;
        }
      };
      return openWith(connect, context, open, (late) => late.close());
    },
  };
}

function logPosition(
  checkpoint: Checkpoint,
  position: string | undefined,
  reader: CursorReader,
  { cursor_id: id, group_id: group, cursor_column: column }: RawConfig,
  context: OpenContext,
): void {
  const holder = checkpointHolder(String(id ?? group ?? checkpoint.source));
  if (position === undefined) {
    const beginning = column == null ? "the beginning" : "the first row";
    logStart(context, holder, undefined, reader.initialPosition === undefined ? beginning : "the configured start");
    return;
  }

  // A resume token means nothing to a reader, and that of an API may be a secret.
  const value = splitPosition(position).value.replace(/^(?:u?int|str):/, "");
  const isOpaque = value === "" || value.startsWith("{");
  const last = column == null ? value : `${column} ${value}`;
  logStart(context, holder, isOpaque ? "at the checkpoint" : `after ${last}`, "");
}

/**
 * Implements `EndpointCommands.resume` for a source with the options `cursor_id` and `checkpoint_store`.
 * @param store Keeps the position, unless the user has named one, which stays where a route would keep it.
 */
export function resumeCursor(rawConfig: RawConfig, id: string | undefined, store?: string): RawConfig {
  const { cursor_id: named } = rawConfig;
  // The id of a copy is written out to continue that copy under another host name.
  const isInStore = store !== undefined && (named == null || isCopyPosition(named));
  if (id !== undefined) return { cursor_id: id, ...(isInStore && { checkpoint_store: store }), ...rawConfig };
  const { cursor_id: _id, checkpoint_store: _store, ...rest } = rawConfig;
  return rest;
}

/**
 * From this many uncommitted pages on, a commit does not wait for its checkpoint. A durable write can take longer than a
 * batch, and would then limit the route's speed, although the next commit replaces the position at once.
 */
const COMMIT_BACKLOG_PAGES = 8;

/** What is needed of a delivered page to compute a position. */
interface PageEnd {
  readonly length: number;
  readonly position: string;
  /** Cleared when the delivery is detached, because it references the payloads. */
  positionBefore: Page["positionBefore"];
  readonly isProvisional: boolean | undefined;
}

/** The position to store once a span and everything before it is acked, if there is one. */
function positionAfter({ item: page, to }: Pick<Span<PageEnd>, "item" | "to">): string | undefined {
  if (page.isProvisional) return undefined;
  return to === page.length ? page.position : page.positionBefore?.(to);
}

/**
 * Reads one page at a time. It is idle, `reading`, or holds a `result` for the next `receive`; `failure` and closing are
 * final. `position` is the end of the last delivered page, and is never before the checkpointer's acked position. A nack
 * moves it back there, and discards the result of any read that began earlier.
 */
class CursorConsumer implements Consumer {
  private readonly reader: CursorReader;
  private readonly checkpointer: Checkpointer;
  private readonly connection: Connection<unknown, unknown>;
  private readonly context: OpenContext;
  private readonly reporter: StatusReporter;
  private readonly backoff: Backoff;
  private readonly changed: Notifier;
  private readonly acks = new AckTracker<PageEnd>("rewind");
  private readonly closing = new AbortScope();
  /** The position after the last page that was read. */
  private position: string | undefined;
  private reading: Promise<void> | undefined;
  /** The result of a read that no `receive` has taken yet. */
  private result: { readonly page: Page | undefined } | undefined;
  private failure: MqbError | undefined;
  private uncommittedPages = 0;

  constructor(
    reader: CursorReader,
    checkpointer: Checkpointer,
    connection: Connection<unknown, unknown>,
    context: OpenContext,
  ) {
    this.reader = reader;
    this.checkpointer = checkpointer;
    this.connection = connection;
    this.context = context;
    this.position = checkpointer.acked;
    this.reporter = new StatusReporter(reader, connection.target, context.clock);
    this.backoff = pollBackoff(reader);
    this.changed = new Notifier(context.clock);
    connection.onFailure((error) => {
      this.fail(error);
      // A route that waits at a failed message does not call `receive`, so it would not notice.
      if (this.failure) context.acks.ownership?.release();
    });
  }

  async receive(max: number, signal: AbortSignal): Promise<Delivery> {
    while (!signal.aborted && !this.closing.signal.aborted) {
      if (this.failure) throw this.failure;
      const { result } = this;
      this.result = undefined;
      if (result?.page) return this.deliver(result.page);
      if (result) await this.idle(signal);
      else {
        this.reading ??= this.read(max);
        await this.changed.wait(signal);
      }
    }
    return EMPTY_DELIVERY;
  }

  readonly close = once(async () => {
    this.closing.abort(errors.CLOSED({ target: this.connection.target }));
    this.changed.notify();
    await bestEffort(this.context.clock, CLOSE_STEP_MS, () =>
      Promise.all([this.checkpointer.close(), (async () => await this.reader.close?.())(), this.reading]),
    );
    await this.connection.release();
  });

  async describe(table?: string): Promise<readonly TableDescription[]> {
    return (await this.reader.describe?.(table)) ?? [];
  }

  status(): EndpointStatus {
    const status = this.reporter.status(this.failure ?? this.checkpointer.problem);
    const { saved } = this.checkpointer;
    const position = saved === undefined ? null : splitPosition(saved).value;
    return { ...status, details: { position, ...status.details } };
  }

  private read(max: number): Promise<void> {
    const { epoch } = this.acks;
    return (async () => await this.reader.read(this.position, max, this.closing.signal))()
      .then(
        (page) => {
          if (epoch === this.acks.epoch) this.result = { page };
        },
        (error: unknown) => {
          if (epoch === this.acks.epoch || !this.reader.onRewind) this.fail(error);
        },
      )
      .finally(() => {
        this.reading = undefined;
        this.changed.notify();
      });
  }

  private async idle(signal: AbortSignal): Promise<void> {
    if (this.context.drain && (this.reader.isDrained?.() ?? true)) throw endOfInput();
    if (this.reader.isFinished?.()) {
      if (this.position === this.checkpointer.acked) throw errors.FINISHED({ target: this.connection.target });
      this.context.acks.deferredAcks?.demand();
    }
    await this.changed.wait(signal, this.backoff.next());
  }

  private deliver({ batch, unsafeRecycle, position, positionBefore, isProvisional, reply }: Page): Delivery {
    const { length } = batch;
    const span = this.acks.deliver({ position, positionBefore, isProvisional, length }, length);
    this.position = position;
    this.uncommittedPages++;
    this.backoff.reset();
    const sendReplies = reply && this.replySender(reply);
    return {
      batch,
      ...(unsafeRecycle && { unsafeRecycle }),
      commit: async (dispositions) => {
        if (sendReplies && dispositions) await sendReplies(dispositions);
        await this.commit(span, firstNack(dispositions));
      },
      commitPart: async (dispositions) => {
        const finished = finishedPrefix(dispositions);
        if (sendReplies) await sendReplies(dispositions);
        await this.commitPart(span, finished);
      },
      unsafeDetach: () => this.detach(span),
    };
  }

  /** Sends each reply of a page once, although every commit repeats the dispositions of the earlier ones. */
  private replySender(reply: NonNullable<Page["reply"]>) {
    const sent = new Map<number, Promise<void>>();
    return async (dispositions: readonly (Disposition | undefined)[]): Promise<void> => {
      try {
        for (const [index, disposition] of dispositions.entries())
          if (disposition?.type === "reply" && !sent.has(index)) sent.set(index, reply(index, disposition.message));
        await Promise.all(sent.values());
      } catch (error) {
        throw this.connection.classify(error);
      }
    };
  }

  private detach(span: Span<PageEnd>): () => Promise<void> {
    span.item.positionBefore = undefined;
    return () => this.commit(span, undefined);
  }

  private async commit(span: Span<PageEnd>, nacked: number | undefined): Promise<void> {
    if (this.closing.signal.aborted) throw errors.CLOSED({ target: this.connection.target });
    const acked = this.acks.settle(span, nacked);
    const position = acked && positionAfter(acked);
    this.uncommittedPages--;
    if (span.state === "nacked") this.rewind(position ?? this.checkpointer.acked);
    if (position === undefined) return;

    if (this.uncommittedPages >= COMMIT_BACKLOG_PAGES) this.checkpointer.saveSoon(position);
    else await this.checkpointer.save(position);
  }

  private async commitPart(span: Span<PageEnd>, count: number): Promise<void> {
    if (this.closing.signal.aborted) throw errors.CLOSED({ target: this.connection.target });
    // A prefix that ends where the reader has no position would hide the end of the previous page.
    if (count === 0 || positionAfter({ item: span.item, to: count }) === undefined) return;

    const acked = this.acks.settlePart(span, count);
    const position = acked && positionAfter(acked);
    if (position !== undefined) await this.checkpointer.save(position);
  }

  private rewind(position: string | undefined): void {
    this.position = position;
    this.result = undefined;
    this.reader.onRewind?.();
    this.changed.notify();
  }

  fail(error: unknown): void {
    if (!this.closing.signal.aborted) this.failure ??= this.connection.classify(error);
    this.changed.notify();
  }
}
