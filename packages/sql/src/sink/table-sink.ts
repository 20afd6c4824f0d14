import {
  kindOf,
  type MessageBatch,
  type OpenContext,
  type Outcome,
  type Publisher,
  routeKey,
  sessionKey,
  wrapPublisher,
} from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import type { SqlDatabase } from "../contract/database.ts";
import type { TableName } from "../options/table-name.ts";
import type { ManagedTable } from "./managed-table.ts";
import type { PositionStore } from "./position/position-store.ts";
import { RoutingPublisher } from "./routing-publisher.ts";

/**
 * The hook by which the source of a route takes control of a SQL sink. `@mqb/cdc` implements it, in order to copy whole
 * tables between the changes. Without a controller, the sink writes each batch as it arrives.
 */
export interface SinkController {
  /** Receives each batch that is not empty, instead of `TableSink.stream`. */
  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined>;
  /** Receives each batch of `TableSink.stream` within its transaction, and writes it to `tables`. */
  sendInTransaction(
    tables: Publisher,
    batch: MessageBatch,
    signal: AbortSignal,
  ): Promise<readonly Outcome[] | undefined>;
  manage(table: TableName): ManagedTable;
  /** The tables that it manages, whether or not this run has written to them. */
  tableNames(): TableName[];
  /** Called before the sink closes. */
  close(): Promise<void>;
}

/** An open SQL sink that writes fields to columns, as the source of the same route sees it. */
export interface TableSink {
  /** The pool. */
  readonly database: SqlDatabase;
  /** Returns the table that receives a source table, which is named as in `mqb.change.table`. */
  readonly tableFor: (source: string) => TableName;
  /** Throws if the sink would create one of these tables beside an existing one that was probably meant. */
  readonly checkNames: (tables: readonly TableName[]) => Promise<void>;
  /** `undefined` if the sink appends change events as rows. */
  readonly changes: ChangeSink | undefined;
}

/** The SQL sinks of a route. Each registers itself while it is open, which begins before the source opens. */
export const TABLE_SINKS = routeKey<Set<TableSink>>("@mqb/sql table sinks", () => new Set());

/** Set once the sink has opened a table whose writes a rollback does not undo. */
export const LACKS_ROLLBACK = sessionKey("a table without transactions");

interface ChangeSinkSetup {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly positions: PositionStore;
  /** Writes the tables on the connection of `positions`. Closing it closes the sink. */
  readonly tables: Publisher;
  /** Returns a publisher like `tables`, which has not read any table's definition yet. */
  readonly openTables: () => Publisher;
  /** Discards what the sink has learned about a table. */
  readonly forget: (table: TableName) => void;
}

/** A sink that applies each batch of changes in one transaction with its position. */
export class ChangeSink {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly positions: PositionStore;
  /** Writes a batch in a transaction. */
  readonly stream: Publisher;
  /** The publisher of the route. */
  readonly publisher: Publisher;
  /** Set at most once, before the first batch. */
  controller: SinkController | undefined;
  private readonly setup: ChangeSinkSetup;
  private tables: Publisher | undefined;
  /** The batches that were sent, except those that are known to have stored nothing. */
  private writes = 0;

  constructor(setup: ChangeSinkSetup) {
    this.setup = setup;
    this.config = setup.config;
    this.context = setup.context;
    this.positions = setup.positions;
    this.tables = setup.tables;

    this.stream = setup.positions.wrap({
      send: (batch, signal) =>
        this.controller?.sendInTransaction(this.current(), batch, signal) ?? this.current().send(batch, signal),
      flush: async () => (this.controller ? undefined : this.current().flush?.()),
      status: () => this.current().status!(),
      close: () => setup.tables.close(),
    });
    this.publisher = wrapPublisher(this.stream, {
      send: (batch, signal) => (batch.length > 0 ? this.write(batch, signal) : this.stream.send(batch, signal)),
      close: async () => {
        await this.controller?.close();
        await this.stream.close();
      },
    });
  }

  /** `false` if it is certain that this sink has stored no message since it opened. */
  get mayHaveWritten(): boolean {
    return this.writes > 0 || this.context.session.has(LACKS_ROLLBACK);
  }

  /** Makes the next batch read the definition of this table again, or by default those of all tables. */
  reopen(table?: TableName): void {
    if (table && this.tables instanceof RoutingPublisher) this.tables.reopen(table);
    else this.tables = undefined;
  }

  /** Like `reopen`, and also discards what the sink has inferred for a table. */
  forget(table: TableName): void {
    this.setup.forget(table);
    this.reopen(table);
  }

  private async write(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    this.writes++;
    try {
      const outcomes = await (this.controller ?? this.stream).send(batch, signal);
      if (outcomes?.every(({ type }) => type === "failed")) this.writes--;
      return outcomes;
    } catch (error) {
      // The transaction was rolled back. After other errors, such as a lost connection, it may have committed.
      if (kindOf(error, "retryable") === "config") this.writes--;
      throw error;
    }
  }

  private current(): Publisher {
    return (this.tables ??= this.setup.openTables());
  }
}
