import {
  type Consumer,
  type Delivery,
  describeError,
  EMPTY_DELIVERY,
  type EndpointStatus,
  endOfInput,
  kindOf,
  type MessageBatch,
  type OpenContext,
  sessionKey,
  type TableDescription,
} from "@mqb/core/plugin";
import { Notifier, once } from "../../async.ts";
import { errors, scanErrors } from "../../errors.ts";

/** Consecutive rows of a scan. */
export interface ScanPage {
  readonly length: number;
  /** Returns the rows from `start` up to, but not including, `end`. Called once for each row. */
  slice(start: number, end: number): MessageBatch;
}

/** A statement that is ready to run, and the connection that it owns. */
export interface ScanReader {
  readonly target: string;
  /** A scan of several tables describes each by its name. */
  describe(): Promise<TableDescription | TableDescription[]>;
  /**
   * Passes the rows to `onPage`, and continues only when it resolves. Must reject unless the server has confirmed that
   * the result is complete.
   */
  run(onPage: (page: ScanPage) => Promise<void>, signal: AbortSignal): Promise<void>;
  /** The failure that a reader retries by itself, while it lasts. It makes the route unhealthy. */
  readonly retriedError?: unknown;
  /** Additional status fields. */
  details?(): Readonly<Record<string, unknown>>;
  close(): Promise<void>;
}

type Context = Pick<OpenContext, "clock" | "acks" | "drain" | "session" | "closing">;

/** Holds the scan in progress, or `null` once the input is known not to be one. */
const SCAN = sessionKey<Scan | null>("scan");

/**
 * Opens a source that reads a table or query once, and then completes the route. After a reconnect it continues the same
 * statement. If that statement fails after a row was delivered, `receive` rejects with `MQB_SCAN_INTERRUPTED`.
 * @param prepare Returns `undefined` if the input must be read in another way, which is then also the result.
 */
export async function openScan(
  context: Context,
  prepare: () => Promise<ScanReader | undefined>,
): Promise<Consumer | undefined> {
  const { session } = context;
  if (!session.has(SCAN)) {
    const reader = await prepare();
    session.set(SCAN, reader ? new Scan(reader, context) : null);
  }
  const scan = session.get(SCAN);
  return scan?.consumer(context, async () => {
    if (context.closing()?.reason === "reconnect" && !scan.canRestart) return;
    session.delete(SCAN);
    await scan[Symbol.asyncDispose]();
  });
}

/**
 * Reads the rows of a table or query once, with backpressure. A statement cannot be resumed, so the scan keeps its
 * connection and its unacked rows while the route reconnects because of its sink.
 *
 * The statement runs until `end` is set. Until it is settled, a row is in exactly one of `pages`, `inFlight` and
 * `nacked`. Nacked rows are delivered first, and closing a consumer nacks its rows in flight. The end or failure of the
 * statement is reported only when no row is left to deliver.
 */
class Scan {
  private readonly reader: ScanReader;
  private readonly target: string;
  private readonly context: Context;
  private readonly changed: Notifier;
  private readonly closing = new AbortController();
  private readonly running: Promise<void>;
  /** The page that is being delivered, and one that was prefetched. */
  private readonly pages: ScanPage[] = [];
  private nextRow = 0;
  /** The unsettled rows of each delivered batch. */
  private readonly inFlight = new Map<MessageBatch, MessageBatch>();
  private readonly nacked: MessageBatch[] = [];
  private delivered = 0;
  /** The unsettled batches whose rows are no longer in memory. The scan fails if the route abandons one. */
  private detached = 0;
  private end: { readonly error?: unknown } | undefined;

  constructor(reader: ScanReader, context: Context) {
    this.reader = reader;
    this.target = reader.target;
    this.context = context;
    this.changed = new Notifier(context.clock);
    this.running = reader
      .run((page) => this.push(page), this.closing.signal)
      .then(
        () => ({}),
        (error: unknown) => ({ error }),
      )
      .then((end) => {
        this.end = end;
        this.changed.notify();
      });
  }

  /** Whether the scan failed before it delivered a row, so that starting over repeats nothing. */
  get canRestart(): boolean {
    return this.end?.error !== undefined && this.delivered === 0;
  }

  /** Returns a consumer for one connection of the route. `onClose` decides whether the scan is kept. */
  consumer({ acks }: Context, onClose: () => Promise<void>): Consumer {
    const closed = new AbortController();
    const hasLostRows = this.detached > 0;
    return {
      finite: true,
      receive: async (max, signal) => {
        if (hasLostRows) {
          const cause = new Error("the target failed to store rows that the scan cannot repeat");
          throw scanErrors.INTERRUPTED({ target: this.target, rows: this.delivered }, { cause });
        }
        while (!signal.aborted && !closed.signal.aborted) {
          const batch = this.take(max);
          if (batch) return this.deliver(batch, closed.signal);
          this.throwIfEnded();
          if (this.end) acks.deferredAcks?.demand();
          await this.changed.wait(signal);
        }
        return EMPTY_DELIVERY;
      },
      describe: async (table) =>
        [await this.reader.describe()].flat().filter(({ name = table }) => table === undefined || name === table),
      status: () => this.status(),
      close: once(async () => {
        closed.abort();
        this.nacked.unshift(...[...this.inFlight.values()].filter(({ length }) => length > 0));
        this.inFlight.clear();
        this.changed.notify();
        await onClose();
      }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.closing.abort(errors.CLOSED({ target: this.target }));
    this.changed.notify();
    await Promise.all([this.running, this.reader.close()]);
  }

  private status(): EndpointStatus {
    const error = this.end?.error ?? this.reader.retriedError;
    return {
      healthy: error === undefined,
      target: this.target,
      details: { mode: "once", rows: this.delivered, ...this.reader.details?.() },
      ...(error !== undefined && { error: describeError(error) }),
    };
  }

  private async push(page: ScanPage): Promise<void> {
    const { signal } = this.closing;
    if (page.length > 0) this.pages.push(page);
    this.changed.notify();
    await this.changed.until(() => this.pages.length <= 1, signal);
    signal.throwIfAborted();
  }

  private take(max: number): MessageBatch | undefined {
    const redelivery = this.nacked.shift();
    if (redelivery) {
      if (redelivery.length <= max) return redelivery;
      const indices = Uint32Array.from({ length: redelivery.length }, (_, index) => index);
      this.nacked.unshift(redelivery.select(indices.subarray(max)));
      return redelivery.select(indices.subarray(0, max));
    }
    const [page] = this.pages;
    if (!page) return undefined;
    const end = Math.min(this.nextRow + max, page.length);
    const batch = page.slice(this.nextRow, end);
    const firstRow = this.delivered + 1;
    if (batch.length > 0) batch.locate ??= rowLocator(firstRow, this.target);
    this.delivered += batch.length;
    this.nextRow = end % page.length;
    if (this.nextRow === 0) {
      this.pages.shift();
      this.changed.notify();
    }
    return batch;
  }

  private deliver(batch: MessageBatch, closed: AbortSignal): Delivery {
    this.inFlight.set(batch, batch);
    return {
      batch,
      commit: async (dispositions) => {
        if (closed.aborted) throw errors.CLOSED({ target: this.target });
        this.inFlight.delete(batch);
        const nacks = dispositions?.flatMap(({ type }, index) => (type === "nack" ? index : [])) ?? [];
        if (nacks.length > 0) this.nacked.push(batch.select(Uint32Array.from(nacks)));
        this.changed.notify();
      },
      commitPart: async (dispositions) => {
        if (closed.aborted) throw errors.CLOSED({ target: this.target });
        const unfinished = Uint32Array.from(dispositions.keys()).filter((index) => !dispositions[index]);
        this.inFlight.set(batch, batch.select(unfinished));
      },
      unsafeDetach: () => {
        this.inFlight.delete(batch);
        return this.detach(closed);
      },
    };
  }

  private detach(closed: AbortSignal): () => Promise<void> {
    this.detached += 1;
    return async () => {
      if (closed.aborted) throw errors.CLOSED({ target: this.target });
      this.detached -= 1;
      this.changed.notify();
    };
  }

  private throwIfEnded(): void {
    const { end, target, delivered: rows } = this;
    if (!end) return;
    if (end.error !== undefined) {
      if (rows === 0 || kindOf(end.error, "connection") === "permanent") throw end.error;
      throw scanErrors.INTERRUPTED({ target, rows }, { cause: end.error });
    }
    if (this.context.drain) throw endOfInput();
    if (this.inFlight.size + this.detached === 0) throw errors.FINISHED({ target });
  }
}

function rowLocator(firstRow: number, target: string): (index: number) => string {
  return (index) => `row ${firstRow + index} read from ${target}`;
}
