import { codeOf, type MessageBatch, Mutex, type OpenContext, type Outcome, type Publisher } from "@mqb/sdk";
import {
  type ChangeSink,
  sqlErrors as errors,
  type SinkController,
  type SqlDatabase,
  type SqlxConfig,
  type TableName,
  type TableSink,
  TableVersions,
} from "@mqb/sql/unstable";
import { CopyConnection } from "./copy-connection.ts";
import { checkCopy, isSame } from "./copy-plan.ts";
import { MirroredTable, type TableOwner } from "./mirrored-table.ts";
import { readVersions } from "./record.ts";
import { sendChanges } from "./send-changes.ts";
import { TableCopy } from "./table-copy.ts";
import type { MirrorTarget } from "./target.ts";

/**
 * The target side of a mirror. It controls one SQL sink, from the start of the source until the sink closes.
 *
 * States: streaming ↔ copying (`copy`). Batches and the calls of the source run one at a time, so only `sendChanges`
 * runs while a transaction is open on the connection.
 */
export class MirrorSink implements MirrorTarget, SinkController, TableOwner {
  readonly config: SqlxConfig;
  readonly context: OpenContext;
  readonly database: SqlDatabase;
  readonly storesPositions: boolean;
  readonly tableFor: (source: string) => TableName;
  readonly versions: TableVersions;
  origin: string | undefined;
  onStale: MirrorTarget["onStale"];
  mayBeReplayed: MirrorTarget["mayBeReplayed"];
  replicaError: unknown;
  hasRegistry = false;
  private readonly sink: ChangeSink;
  private readonly tables = new Map<string, MirroredTable>();
  /** The stale tables that the source knows of. */
  private readonly reported = new Set<MirroredTable>();
  private readonly mutex = new Mutex();
  /** Open from the first copy until the stream or a refresh follows. */
  private readonly copyConnection: CopyConnection;
  private isActive = false;
  private copy: TableCopy | undefined;

  constructor(sink: ChangeSink, { database, tableFor }: TableSink) {
    this.sink = sink;
    this.config = sink.config;
    this.context = sink.context;
    this.database = database;
    this.storesPositions = sink.positions.skipsReplays;
    this.tableFor = tableFor;
    this.versions = new TableVersions((tables) => readVersions(sink.positions.connection, tables), sink.context.clock);
    this.copyConnection = new CopyConnection(database);
  }

  send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    return this.run(async () => {
      if (this.copy) return await this.copy.send(batch, signal);
      await this.endCopies();
      return await this.sink.stream.send(batch, signal);
    }).finally(() => this.report());
  }

  sendInTransaction(
    tables: Publisher,
    batch: MessageBatch,
    signal: AbortSignal,
  ): Promise<readonly Outcome[] | undefined> {
    if (!this.isActive || this.copy) return tables.send(batch, signal);

    const setup = {
      database: this.sink.positions.connection,
      tableFor: (source: string) => this.manage(this.tableFor(source)),
      stopsAtFailure: this.context.stopsAtFailure === true,
    };
    return sendChanges(setup, tables, batch, signal);
  }

  manage(name: TableName): MirroredTable {
    let table = this.tables.get(name.written);
    if (!table) this.tables.set(name.written, (table = new MirroredTable(this, name)));
    return table;
  }

  tableNames(): TableName[] {
    return Array.from(this.tables.values(), (table) => table.name);
  }

  async close(): Promise<void> {
    await this.copy?.close();
    await this.copyConnection.close();
  }

  async staleTables(sources: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const names = sources.map(this.tableFor);
    const versions = await this.run(async () => {
      if (!this.copy) await this.endCopies();
      return await readVersions(this.database, names);
    });

    const stale = new Map<string, string>();
    for (const [index, source] of sources.entries()) {
      const table = this.manage(this.tableFor(source));
      const reason = await this.run(async () => {
        await table.loadIfChanged(this.database, versions[index]!);
        const found = table.findStale(source);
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
      const table = this.manage(this.tableFor(source));
      await table.load(this.database);
      // In a table without a description, the first change with the new field adds its column.
      if (!table.record.isDescribed || !table.record.sources?.some((other) => other.table === source)) return;
      await table.update(this.database, { needsColumns: true });
      await this.addDescribedColumns(table, source);
    });
  }

  checkCopy(name: string): Promise<void> {
    return this.run(async () => {
      const { config, context, database } = this;
      // Otherwise this sink may get no row of the table.
      if (context.tables.receives !== "all") return;

      const table = this.manage(this.tableFor(name));
      if (!(await database.exists(table.name))) return;

      await table.load(database);
      await checkCopy({
        config,
        context,
        database,
        table,
        source: { origin: this.origin ?? context.route, table: name },
      });
    });
  }

  beginCopy(name: string, isFirst: boolean): Promise<void> {
    return this.run(async () => {
      await this.copy?.close();
      const { config, context, database } = this;
      const table = this.manage(this.tableFor(name));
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
        stream: this.sink.stream,
        asReplica,
        connection: this.copyConnection,
        guard: this.sink.positions.guard,
      });
      if (isFirst) await this.copy.markKnown();
      this.sink.forget(table.name);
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
      this.sink.reopen(copy.table.name);
    });
  }

  /** Discards what one copy keeps for the next. */
  private async endCopies(): Promise<void> {
    this.hasRegistry = false;
    await this.copyConnection.close();
  }

  private run<T>(work: () => Promise<T>): Promise<T> {
    return this.mutex.run(async () => {
      if (!this.isActive) await this.activate();
      return await work();
    });
  }

  /** Acts as a replica even if no table needs it yet, so that a trigger that is added later never fires. */
  private async activate(): Promise<void> {
    await this.sink.positions.connection.actAsReplica().catch((error: unknown) => {
      if (codeOf(error) !== errors.ENVIRONMENT.code) throw error;
      this.replicaError = error;
    });
    this.isActive = true;
    this.sink.reopen();
  }

  /** The source has no description while it opens, so this is repeated until it succeeds. */
  private async addDescribedColumns(table: MirroredTable, source: string): Promise<void> {
    const [description] = await this.context.tables.describeInput(source);
    if (!description) return;
    await table.addColumns(this.database, description);
    if (table.stale !== undefined) await table.saveStale(this.database);
    await table.update(this.database, { needsColumns: false });
    this.sink.reopen(table.name);
  }

  private report(): void {
    for (const table of this.tables.values()) {
      if (table.stale === undefined || this.reported.has(table)) continue;
      this.reported.add(table);
      this.onStale?.();
    }
  }
}
