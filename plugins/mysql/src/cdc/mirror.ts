import {
  type ChangedTable,
  cdcErrors,
  MirrorConsumer,
  MirrorState,
  rejectSelfMirror,
  type SessionLock,
} from "@mqb/cdc";
import { type Consumer, describeError } from "@mqb/sdk";
import { compareTables, type SourceTable, sourceTableName, type TablePatterns } from "@mqb/sql";
import { type Cascade, unloggedCascades } from "./cascades.ts";
import type { MirrorHooks } from "./decode/decoder.ts";
import { replacesRows, tablesIn } from "./decode/statement.ts";
import type { Resources } from "./resources.ts";
import { committedEnd, type Server } from "./server.ts";
import { openSnapshot } from "./snapshot.ts";
import { findSelectedTables, type SelectedTable } from "./tables.ts";

/** A named lock is visible to all sessions of the server. */
const SERVER_LOCK: SessionLock = {
  dialect: "mysql",
  take: (id) => `SELECT GET_LOCK('mqb_${id}', 0)`,
  probe: (id) => `SELECT DATABASE() FROM DUAL WHERE IS_USED_LOCK('mqb_${id}') IS NOT NULL`,
};

export async function openMirror(resources: Resources, server: Server, patterns: TablePatterns): Promise<Consumer> {
  const { config, context, target } = resources;
  const state = await MirrorState.load(resources.checkpoint, context.session, server.identity);
  const catalog = new MirrorCatalog(resources, patterns, state);
  const tables = await catalog.listTables();
  await resources.withSession((session) => rejectSelfMirror(context, SERVER_LOCK, tables, (sql) => session.query(sql)));
  // Later, a pattern without a match means that a table was dropped, which must not stop the others.
  const [unmatched] = catalog.unmatched;
  if (state.isNew && unmatched !== undefined) throw cdcErrors.NO_TABLE({ table: unmatched, target });
  const invalid = await resources.positionError(server);
  if (invalid) context.log.warn(`all tables are copied again: ${describeError(invalid)}`);
  if (invalid || !(await resources.hasPosition())) {
    state.invalidateAll();
    if (!state.isNew) await state.save();
    await resources.resetPosition(
      await resources.withSession((session) => committedEnd(session, context.signal)),
      server,
    );
  }
  return MirrorConsumer.open({
    origin: target,
    state,
    context,
    refreshIntervalMs: config.refresh_interval_ms,
    source: {
      listTables: () => catalog.listTables(),
      beginSnapshot: async (tables) => (await openSnapshot(resources, tables, undefined)).reader,
      // The position must not pass an event that invalidated a table before that is stored.
      openStream: (skips) =>
        resources.openStream(server, patterns, { skips, hooks: catalog, beforeCheckpoint: () => state.save() }),
      close: () => resources.dispose(),
    },
  });
}

/** Tracks the selected tables, and invalidates those whose rows change without row events. */
class MirrorCatalog implements MirrorHooks {
  unmatched: readonly string[] = [];
  private readonly resources: Resources;
  private readonly patterns: TablePatterns;
  private readonly state: MirrorState;
  private tables: readonly SelectedTable[] = [];
  private cascades: readonly Cascade[] = [];
  private schemaVersion = 1;
  private listedVersion = 0;

  constructor(resources: Resources, patterns: TablePatterns, state: MirrorState) {
    this.resources = resources;
    this.patterns = patterns;
    this.state = state;
  }

  /** Queries the catalog only if the log has shown a schema change. */
  async listTables(): Promise<readonly SelectedTable[]> {
    const version = this.schemaVersion;
    if (version === this.listedVersion) return this.tables;
    await this.resources.withSession(async (session) => {
      const { tables, unmatched } = await findSelectedTables(session, this.patterns);
      for (const table of tables.filter(({ isVersioned }) => isVersioned))
        this.resources.warnOnce(`${sourceTableName(table)} is skipped: system-versioned tables cannot be mirrored`);
      this.tables = tables.filter(({ isVersioned }) => !isVersioned);
      this.unmatched = unmatched;
      this.cascades = await unloggedCascades(session, this.tables);
    });
    for (const { child, parent } of this.cascades) {
      const effect = this.patterns.matches(parent)
        ? "so the whole table is copied again whenever one may have run"
        : `so they are not mirrored; add ${sourceTableName(parent)} to tables`;
      this.resources.warnOnce(
        `the server does not log foreign key actions (CASCADE, SET NULL) on ${sourceTableName(child)}, ${effect}`,
      );
    }
    this.listedVersion = version;
    return this.tables;
  }

  schemaChanged(defaultSchema: string, sql: string, position: bigint): void {
    this.schemaVersion++;
    const scope = replacesRows(sql);
    if (!scope) return;
    const named = tablesIn(sql, defaultSchema);
    const isSame = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();
    const isNamed = ({ schema, table }: SourceTable): boolean =>
      named.some((candidate) =>
        scope === "schema"
          ? isSame(candidate.table, schema)
          : isSame(candidate.schema, schema) && isSame(candidate.table, table),
      );
    for (const table of this.tables.filter(isNamed)) this.invalidate(table, position);
  }

  rowsChanged(table: ChangedTable, change: "delete" | "update" | "key update", position: bigint): void {
    for (const { parent, child, parentColumns, onDelete, onUpdate } of this.cascades) {
      if (parent.table !== table.table || parent.schema !== table.schema) continue;
      const mayUpdate = change === "key update" || !parentColumns.every((name) => table.keyColumns.includes(name));
      if (change === "delete" ? onDelete : onUpdate && mayUpdate) this.invalidateWithChildren(child, position);
    }
  }

  private invalidateWithChildren(root: SourceTable, position: bigint): void {
    const affected = [root];
    for (const table of affected) {
      this.invalidate(table, position);
      for (const { parent, child } of this.cascades)
        if (compareTables(parent, table) === 0 && !affected.some((candidate) => compareTables(candidate, child) === 0))
          affected.push(child);
    }
  }

  private invalidate(table: SourceTable, position: bigint): void {
    if (!this.state.includes(table, position)) this.state.invalidate(table);
  }
}
