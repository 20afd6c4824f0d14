import { slabBatch } from "@mqb/core/unstable";
import {
  type Consumer,
  type Delivery,
  describeError,
  EMPTY_DELIVERY,
  endOfInput,
  type EndpointStatus,
  errors as commonErrors,
  kindOf,
  type MessageBatch,
  type Metadata,
  Notifier,
  once,
  type OpenContext,
  type TableDescription,
} from "@mqb/sdk";
import type { PreparedScan, RowPage, SqlDatabase } from "../contract.ts";
import { errors } from "../errors.ts";
import { JSON_NULLS } from "../metadata.ts";
import { Warnings } from "../sink/warnings.ts";
import { reportAmbiguous } from "./page-reader.ts";

type Context = Pick<OpenContext, "clock" | "log" | "draining">;

/**
 * Reads the rows of a table or query once, with backpressure. A statement cannot be resumed, so the scan keeps its
 * connection and its unacked rows while the route reconnects because of its sink.
 *
 * The statement runs until `end` is set. Until it is settled, a row is in exactly one of `pages`, `inFlight` and
 * `nacked`. Nacked rows are delivered first, and closing a consumer nacks its rows in flight. The end or failure of the
 * statement is reported only when no row is left to deliver.
 */
export class Scan {
  private readonly database: SqlDatabase;
  private readonly description: TableDescription;
  private readonly target: string;
  private readonly context: Context;
  private readonly warnings: Warnings;
  private readonly changed: Notifier;
  private readonly closing = new AbortController();
  private readonly running: Promise<void>;
  /** The page that is being delivered, and one that was prefetched. */
  private readonly pages: RowPage[] = [];
  private nextRow = 0;
  private readonly inFlight = new Set<MessageBatch>();
  private readonly nacked: MessageBatch[] = [];
  private delivered = 0;
  private end: { readonly error?: unknown } | undefined;

  /** Takes ownership of `database`. */
  constructor(
    database: SqlDatabase,
    scan: PreparedScan,
    description: TableDescription,
    target: string,
    context: Context,
  ) {
    this.database = database;
    this.description = description;
    this.target = target;
    this.context = context;
    this.warnings = new Warnings(context.log, target);
    this.changed = new Notifier(context.clock);
    this.running = scan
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
  consumer(onClose: () => Promise<void>): Consumer {
    const closed = new AbortController();
    return {
      finite: true,
      receive: async (max, signal) => {
        while (!signal.aborted && !closed.signal.aborted) {
          const batch = this.take(max);
          if (batch) return this.deliver(batch, closed.signal);
          this.throwIfEnded();
          await this.changed.wait(signal);
        }
        return EMPTY_DELIVERY;
      },
      describe: async () => [this.description],
      status: () => this.status(),
      close: once(async () => {
        closed.abort();
        this.nacked.unshift(...this.inFlight);
        this.inFlight.clear();
        this.changed.notify();
        await onClose();
      }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.closing.abort(commonErrors.CLOSED({ target: this.target }));
    this.changed.notify();
    await Promise.all([this.running, this.database.close()]);
  }

  private status(): EndpointStatus {
    const error = this.end?.error;
    return {
      healthy: error === undefined,
      target: this.target,
      details: { mode: "once", rows: this.delivered, ...this.warnings.counts },
      ...(error !== undefined && { error: describeError(error) }),
    };
  }

  private async push(page: RowPage): Promise<void> {
    const { signal } = this.closing;
    if (page.starts.length > 0) this.pages.push(page);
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
    const { jsonNulls, ambiguous, ...slab } = page;
    const start = this.nextRow;
    const end = Math.min(start + max, slab.starts.length);
    const metadata = (index: number): Metadata | undefined => {
      const names = jsonNulls?.get(start + index);
      return names && new Map([[JSON_NULLS, JSON.stringify(names)]]);
    };
    const part = { ...slab, starts: slab.starts.subarray(start, end), ends: slab.ends.subarray(start, end) };
    const batch = slabBatch(part, jsonNulls && { metadata });
    if (ambiguous) reportAmbiguous(this.warnings, ambiguous, batch, start);
    this.delivered += batch.length;
    this.nextRow = end % slab.starts.length;
    if (this.nextRow === 0) {
      this.pages.shift();
      this.changed.notify();
    }
    return batch;
  }

  private deliver(batch: MessageBatch, closed: AbortSignal): Delivery {
    this.inFlight.add(batch);
    return {
      batch,
      commit: async (dispositions) => {
        if (closed.aborted) throw commonErrors.CLOSED({ target: this.target });
        this.inFlight.delete(batch);
        const nacks = dispositions?.flatMap(({ type }, index) => (type === "nack" ? index : [])) ?? [];
        if (nacks.length > 0) this.nacked.push(batch.select(Uint32Array.from(nacks)));
        this.changed.notify();
      },
    };
  }

  private throwIfEnded(): void {
    const { end, target, delivered: rows } = this;
    if (!end) return;
    if (end.error !== undefined) {
      if (rows === 0 || kindOf(end.error, "connection") === "permanent") throw end.error;
      throw errors.INTERRUPTED({ target, rows }, { cause: end.error });
    }
    if (this.context.draining) throw endOfInput();
    if (this.inFlight.size === 0) throw commonErrors.FINISHED({ target });
  }
}
