import { isDeepStrictEqual } from "node:util";
import type { ChangeFilter, MirrorSource, MirrorState, MirrorTable, SnapshotReader, StreamConsumer } from "@mqb/cdc";
import type { TableDescription } from "@mqb/sdk/tables";
import { sourceTableName, type TablePatterns } from "@mqb/sql/unstable";
import type { Session } from "../../client/session.ts";
import { parsePosition } from "../binlog-position.ts";
import { unloggedCascades } from "../cascades.ts";
import type { Resources } from "../resources.ts";
import { committedEnd, endOfLog, type Server } from "../server.ts";
import { describeTable, findSelectedTables, type SelectedTable } from "../tables.ts";
import type { History } from "./history.ts";
import { openMirrorSnapshot } from "./snapshot.ts";
import { Watcher } from "./watcher.ts";

interface SourceSetup {
  readonly resources: Resources;
  readonly server: Server;
  readonly patterns: TablePatterns;
  readonly state: MirrorState;
  readonly history: History;
}

/**
 * The catalog, the snapshots and the streams of a mirror. The list of tables is cached until the log shows a statement
 * that may have changed it, or a snapshot begins.
 */
export class MysqlMirrorSource implements MirrorSource {
  /** The patterns that selected no table in the latest list. */
  unmatched: readonly string[] = [];
  private readonly setup: SourceSetup;
  private readonly watcher: Watcher;
  private tables: readonly SelectedTable[] = [];
  private listedVersion = -1;
  private refresh: () => Promise<void> = async () => {};

  constructor(setup: SourceSetup) {
    const { resources, server, state, history } = setup;
    this.setup = setup;
    this.watcher = new Watcher({
      state,
      history,
      ignoresCase: server.lowerCaseNames > 0,
      withSession: (work) => resources.withSession(work),
      refresh: () => this.refresh(),
    });
  }

  async listTables(): Promise<readonly SelectedTable[]> {
    const version = this.watcher.schemaVersion;
    if (version === this.listedVersion) return this.tables;
    await this.setup.resources.withSession((session) => this.list(session));
    this.listedVersion = version;
    return this.tables;
  }

  describe(table: MirrorTable): Promise<TableDescription | undefined> {
    return this.setup.resources.withSession((session) => describeTable(session, table as SelectedTable));
  }

  async beginSnapshot(requested: readonly MirrorTable[]): Promise<SnapshotReader> {
    const { resources, state, history } = this.setup;
    const parts = new Map(requested.map((table) => [sourceTableName(table), table.parts]));
    const isRequested = (table: SelectedTable): boolean =>
      isDeepStrictEqual(parts.get(sourceTableName(table)), table.parts);
    const locked = this.tables.filter(isRequested);
    const reader = await openMirrorSnapshot(resources, locked, history);
    try {
      await resources.withSession((session) => this.list(session));
    } catch (error) {
      await reader.close();
      throw error;
    }
    // The watcher trusts the listed definition of each table that has a copy.
    state.reconcile(this.tables);
    const unchanged = new Set(this.tables.filter(isRequested).map(sourceTableName));
    const included = new Set(locked.filter((table) => !reader.omits!(table)).map(sourceTableName));
    reader.omits = (table) => !unchanged.has(sourceTableName(table)) || !included.has(sourceTableName(table));
    return reader;
  }

  async settle(): Promise<void> {
    this.watcher.excludePrepared();
  }

  async openStream(skips: ChangeFilter, refresh: () => Promise<void>): Promise<StreamConsumer> {
    const { resources, server, patterns, state, history } = this.setup;
    this.refresh = refresh;
    let stored = (await resources.checkpoint!.readPosition(parsePosition))?.value.position ?? 0n;
    history.prune(stored);
    return resources.openStream(server, patterns, {
      skips,
      hooks: this.watcher,
      // The position must not pass an event before its consequences are stored.
      beforeCheckpoint: async (position) => {
        await this.watcher.settled();
        await state.save();
        history.prune(stored);
        stored = position;
      },
    });
  }

  close(): Promise<void> {
    return this.setup.resources.dispose();
  }

  private async list(session: Session): Promise<void> {
    const { resources, patterns, history } = this.setup;
    const known = new Set(history.list("cascade"));
    // MySQL logs a statement before the catalog shows it.
    await committedEnd(session, resources.context.signal);
    const { tables: all, unmatched } = await findSelectedTables(session, patterns);
    const tables = all.filter(({ isVersioned }) => !isVersioned);
    const found = await unloggedCascades(session, tables);
    const { position } = await endOfLog(session);
    this.tables = tables;
    this.unmatched = unmatched;
    this.watcher.listed(tables, found);
    // A foreign key that is gone still applies to the events that were logged before now.
    for (const entry of history.list("cascade"))
      if (known.has(entry) && entry.until === undefined) history.set("cascade", entry.fact, position);
    for (const table of all.filter(({ isVersioned }) => isVersioned))
      resources.reportOmission({
        subject: `the table ${sourceTableName(table)}`,
        reason: "a system-versioned table cannot be mirrored",
        hint: resources.exclusionHint(table, "*", "cursor_id"),
      });
    for (const { child } of found?.cascades.filter(({ child }) => patterns.matches(child)) ?? [])
      resources.warnOnce(
        `the server does not log foreign key actions (CASCADE, SET NULL) on ${sourceTableName(child)}, so the whole table is copied again whenever one may have run`,
      );
    for (const table of found?.hidden ?? [])
      resources.warnOnce(
        `the foreign keys of ${sourceTableName(table)} cannot be read, so actions that cascade through it are missed; grant SELECT on it`,
      );
  }
}
