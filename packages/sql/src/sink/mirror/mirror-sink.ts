import { codeOf, Mutex, type OpenContext, type Publisher, wrapPublisher } from "@mqb/sdk";
import type { MirrorTarget } from "../../change-capture.ts";
import type { SqlxConfig } from "../../config.ts";
import type { Dialect, SqlDatabase } from "../../contract.ts";
import { errors } from "../../errors.ts";
import type { TableName } from "../../table-name.ts";
import type { PositionStore } from "../position/position-store.ts";
import { isSame } from "./copy-plan.ts";
import { MirroredTable, type TableOwner } from "./mirrored-table.ts";
import { sendChanges } from "./send-changes.ts";
import { TableCopy } from "./table-copy.ts";

interface MirrorSinkSetup {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
  readonly positions: PositionStore;
  readonly tableFor: (source: string) => TableName;
  /** Discards what the sink has learned about a table. */
  readonly forget: (table: TableName) => void;
}

/**
 * The target side of a mirror. It passes messages through until a mirror source sets `onStale`.
 *
 * States: streaming ↔ copying (`copy`). Batches and the calls of the source run one at a time, so only `sendChanges`
 * runs while a transaction is open on the connection.
 */
export class MirrorSink implements MirrorTarget, TableOwner {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
  readonly dialect: Dialect;
  readonly storesPositions: boolean;
  readonly tableFor: (source: string) => TableName;
  origin: string | undefined;
  onStale: MirrorTarget["onStale"];
  mayBeReplayed: MirrorTarget["mayBeReplayed"];
  replicaError: unknown;
  private readonly setup: MirrorSinkSetup;
  private readonly tables = new Map<string, MirroredTable>();
  /** The stale tables that the source knows of. */
  private readonly reported = new Set<MirroredTable>();
  private readonly mutex = new Mutex();
  private isActive = false;
  private stream!: Publisher;
  private reopen: () => void = () => {};
  private copy: TableCopy | undefined;

  constructor(setup: MirrorSinkSetup) {
    this.setup = setup;
    this.config = setup.config;
    this.context = setup.context;
    this.database = setup.database;
    this.dialect = setup.database.dialect;
    this.storesPositions = setup.positions.skipsReplays;
    this.tableFor = setup.tableFor;
  }

  /** Returns the table's state, or `undefined` if the route's input is not a mirror. */
  mirrored(name: TableName): MirroredTable | undefined {
    return this.isActive ? this.tableNamed(name) : undefined;
  }

  /**
   * Returns the sink's publisher.
   * @param first Writes the tables on the connection of `positions`.
   * @param open Replaces `first` after each copy, which may have changed a table.
   */
  wrap(first: Publisher, open: () => Publisher): Publisher {
    const stream = (this.stream = this.setup.positions.wrap(this.wrapTables(first, open)));
    return wrapPublisher(stream, {
      send: (batch, signal) => {
        if (!this.onStale || batch.length === 0) return stream.send(batch, signal);
        return this.run(() => (this.copy ?? stream).send(batch, signal)).finally(() => this.report());
      },
      close: async () => {
        await this.copy?.close();
        await stream.close();
      },
    });
  }

  async staleTables(sources: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const stale = new Map<string, string>();
    for (const source of sources) {
      const table = this.tableNamed(this.tableFor(source));
      const reason = await this.run(async () => {
        const found = await table.findStale(this.database, source);
        if (found !== undefined || !table.record.needsColumns) return found;
        await this.addDescribedColumns(table, source);
        return table.stale;
      });
      if (reason !== undefined) stale.set(source, reason);
    }
    return stale;
  }

  addColumns(source: string): Promise<void> {
    return this.run(async () => {
      const table = this.tableNamed(this.tableFor(source));
      await table.load(this.database);
      // In a table without a description, the first change with the new field adds its column.
      if (!table.record.isDescribed || !table.record.sources?.some((other) => other.table === source)) return;
      await table.update(this.database, { needsColumns: true });
      await this.addDescribedColumns(table, source);
    });
  }

  beginCopy(name: string, isFirst: boolean): Promise<void> {
    return this.run(async () => {
      await this.copy?.close();
      const { config, context, database, stream } = this;
      const table = this.tableNamed(this.tableFor(name));
      const source = { origin: this.origin ?? context.route, table: name };
      await table.load(database);
      const { sources = [], known = [] } = table.record;
      const isUnknown = ![...sources, ...known].some((other) => isSame(other, source));
      // A mirror that has copied the table before, under another name, has been given a new address for its source.
      if (!isFirst && isUnknown && sources.length === 1 && sources[0]!.table === name)
        await table.update(database, { sources: [source] });
      const asReplica = this.replicaError === undefined;
      this.copy = new TableCopy({
        config,
        context,
        database,
        table,
        source,
        stream,
        asReplica,
        guard: this.setup.positions.guard,
      });
      if (isFirst) await this.copy.markKnown();
      this.forget(table);
    });
  }

  commitCopy(): Promise<void> {
    return this.run(async () => {
      const copy = this.copy!;
      try {
        await copy.commit();
      } finally {
        await copy.close();
      }
      this.copy = undefined;
      this.reported.clear();
      this.reopen();
    });
  }

  /** Returns the layer that runs within the transaction of a batch. */
  private wrapTables(first: Publisher, open: () => Publisher): Publisher {
    let inner: Publisher | undefined = first;
    const current = (): Publisher => (inner ??= open());
    this.reopen = () => (inner = undefined);
    const setup = {
      database: this.setup.positions.connection,
      tableFor: (source: string) => this.tableNamed(this.tableFor(source)),
      stopsAtFailure: this.context.stopsAtFailure === true,
    };
    return {
      send: (batch, signal) =>
        this.isActive && !this.copy ? sendChanges(setup, current(), batch, signal) : current().send(batch, signal),
      flush: async () => (this.isActive ? undefined : current().flush?.()),
      status: () => current().status!(),
      close: () => first.close(),
    };
  }

  private run<T>(work: () => Promise<T>): Promise<T> {
    return this.mutex.run(async () => {
      if (!this.isActive) await this.activate();
      return await work();
    });
  }

  /** Acts as a replica even if no table needs it yet, so that a trigger that is added later never fires. */
  private async activate(): Promise<void> {
    await this.setup.positions.connection.actAsReplica().catch((error: unknown) => {
      if (codeOf(error) !== errors.ENVIRONMENT.code) throw error;
      this.replicaError = error;
    });
    this.isActive = true;
    this.reopen();
  }

  /** The source has no description while it opens, so this is repeated until it succeeds. */
  private async addDescribedColumns(table: MirroredTable, source: string): Promise<void> {
    const [description] = await this.context.describeInput(source);
    if (!description) return;
    await table.addColumns(this.database, description);
    if (table.stale !== undefined) await table.saveStale(this.database);
    await table.update(this.database, { needsColumns: false });
    this.reopen();
  }

  private forget({ name }: MirroredTable): void {
    this.setup.forget(name);
    this.reopen();
  }

  private report(): void {
    for (const table of this.tables.values()) {
      if (table.stale === undefined || this.reported.has(table)) continue;
      this.reported.add(table);
      this.onStale?.();
    }
  }

  private tableNamed(name: TableName): MirroredTable {
    let table = this.tables.get(name.written);
    if (!table) this.tables.set(name.written, (table = new MirroredTable(this, name)));
    return table;
  }
}

/** A sink that appends change events as rows. It takes no part in copies. */
export function passiveTarget(database: SqlDatabase, tableFor: MirrorTarget["tableFor"]): MirrorTarget {
  const nothing = async (): Promise<void> => {};
  return {
    database,
    dialect: database.dialect,
    tableFor,
    storesPositions: false,
    staleTables: async () => new Map(),
    beginCopy: nothing,
    commitCopy: nothing,
    addColumns: nothing,
  };
}
